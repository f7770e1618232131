//! The counters that a JVM keeps in `/tmp/hsperfdata_USER/PID`, which `jstat` reads too (hotspot/share/runtime/perfMemory.hpp).

use crate::facts::activity::Collections;
use std::collections::BTreeMap;

const MAGIC: [u8; 4] = [0xca, 0xfe, 0xc0, 0xc0];
const LITTLE_ENDIAN: u8 = 1;

/// Reads the 64-bit counters from the output of `od -An -v -tx1`.
fn read_counters(dump: &str) -> Option<BTreeMap<String, u64>> {
    let bytes: Vec<u8> =
        dump.split_whitespace().map(|byte| u8::from_str_radix(byte, 16).ok()).collect::<Option<_>>()?;
    if !bytes.starts_with(&MAGIC) || bytes.get(4) != Some(&LITTLE_ENDIAN) {
        return None;
    }
    let read_offset =
        |bytes: &[u8], at: usize| Some(u32::from_le_bytes(*bytes.get(at..)?.first_chunk()?) as usize);
    let mut rest = bytes.get(read_offset(&bytes, 24)?..)?;
    let mut counters = BTreeMap::new();
    for _ in 0..read_offset(&bytes, 28)? {
        let (entry, later) = rest.split_at_checked(read_offset(rest, 0)?)?;
        let name = entry.get(read_offset(entry, 4)?..)?.split(|byte| *byte == 0).next()?;
        if entry.get(12) == Some(&b'J') {
            let value = u64::from_le_bytes(*entry.get(read_offset(entry, 16)?..)?.first_chunk()?);
            counters.insert(String::from_utf8_lossy(name).into_owned(), value);
        }
        rest = later;
    }
    Some(counters)
}

pub(super) fn measure_collections(dump: &str, earlier: &str, seconds: f64) -> Option<Collections> {
    let (now, before) = (read_counters(dump)?, read_counters(earlier)?);
    let grown = |name: &str| now.get(name)?.checked_sub(*before.get(name)?);
    // Collector 0 is that of the young generation, 1 that of the whole heap, and 2 has the pauses of a concurrent cycle.
    let ticks = (0..3)
        .filter_map(|number| grown(&format!("sun.gc.collector.{number}.time")))
        .reduce(u64::saturating_add)?;
    let frequency = now.get("sun.os.hrt.frequency").filter(|frequency| **frequency > 0)?;
    Some(Collections {
        paused_percent: (ticks as f64 / *frequency as f64 / seconds * 100.0).round(),
        full_count: grown("sun.gc.collector.1.invocations").unwrap_or_default(),
        old_bytes: now.get("sun.gc.generation.1.space.0.used").copied(),
        old_limit_bytes: now.get("sun.gc.generation.1.maxCapacity").copied(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write_dump(counters: &[(&str, u64)]) -> String {
        let mut bytes = [
            &MAGIC[..],
            &[LITTLE_ENDIAN],
            &[0; 19],
            &32_u32.to_le_bytes(),
            &(counters.len() as u32).to_le_bytes(),
        ]
        .concat();
        for (name, value) in counters {
            let header = [92, 20, 0, u32::from(b'J'), 84].map(u32::to_le_bytes).concat();
            bytes.extend([&header[..], format!("{name:\0<64}").as_bytes(), &value.to_le_bytes()].concat());
        }
        bytes.iter().map(|byte| format!(" {byte:02x}")).collect()
    }

    #[test]
    fn pauses_are_those_of_the_window() {
        let dump = |young, full, count| {
            let names = [
                "sun.gc.collector.0.time",
                "sun.gc.collector.1.time",
                "sun.gc.collector.1.invocations",
                "sun.os.hrt.frequency",
            ];
            write_dump(&names.into_iter().zip([young, full, count, 1000]).collect::<Vec<_>>())
        };
        let measured = measure_collections(&dump(600, 9000, 12), &dump(500, 6100, 5), 10.0).expect("valid");
        assert_eq!((measured.paused_percent, measured.full_count), (30.0, 7));
        let whole = dump(1, 1, 1);
        assert!((0..whole.len()).step_by(3).all(|length| read_counters(&whole[..length]).is_none()));
    }
}
