//! The trace that etcd logs for a request of more than 100 ms, since 3.5. Its longest step says where the request waited.

use crate::facts::history::SignKind;
use crate::value::parse_go_duration_ms;

pub(super) struct Trace<'a> {
    pub(super) kind: SignKind,
    pub(super) prefix: Option<&'a str>,
    pub(super) ms: f64,
}

/// `trace[1] range: detail={range_begin:/a; range_end:; …} duration=1s … steps=["trace[1] 'STEP'  (duration: 1s)",…]`.
pub(super) fn parse_trace(message: &str) -> Option<Trace<'_>> {
    let (_, rest) = message.strip_prefix("trace[")?.split_once(' ')?;
    let (operation, fields) = rest.split_once(':')?;
    if !matches!(operation, "range" | "put" | "transaction" | "delete_range") {
        return None;
    }
    let (fields, steps) = fields.rsplit_once(" steps=")?;
    let ms = parse_go_duration_ms(fields.rsplit_once(" duration=")?.1.split(' ').next()?)?;
    let timed = steps.split("] '").skip(1).filter_map(|step| {
        let (name, rest) = step.split_once('\'')?;
        Some((name, parse_go_duration_ms(rest.rsplit_once("duration: ")?.1.split(')').next()?)?))
    });
    let (longest, _) = timed.max_by(|a, b| a.1.total_cmp(&b.1))?;
    let find = |name| Some(fields.split_once(name)?.1.split_once(';')?.0);
    let is_range = find("range_end:").is_some_and(|end| !end.is_empty());
    let kind = match longest.split(' ').next()? {
        "process" => SignKind::CommitWait,
        "agreement" => SignKind::QuorumWait,
        "range" | "count" | "filter" | "assemble" if is_range => SignKind::LargeRead,
        _ => SignKind::DatabaseWait,
    };
    let prefix = find("range_begin:").filter(|_| kind == SignKind::LargeRead).map(cut_to_prefix);
    Some(Trace { kind, prefix, ms })
}

/// A later page of a list begins at the last key of the page before.
fn cut_to_prefix(key: &str) -> &str {
    const PARTS: usize = 3;
    key.match_indices('/')
        .take(PARTS + usize::from(key.split('/').nth(2).is_some_and(|group| group.contains('.'))))
        .last()
        .map_or(key, |(at, _)| &key[..=at])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_step_gives_the_kind() {
        let read = |end: &str, agreement: &str| {
            let line = format!(
                "trace[7] range: caller=traceutil/trace.go:172 detail={{range_begin:/registry/pods/a/b; range_end:{end}; response_count:1; }} \
                 duration=1.5s end=x start=y step_count=2 steps=[\"trace[7] 'agreement among raft nodes before linearized reading'  \
                 (duration: {agreement})\",\"trace[7] 'range keys from bolt db'  (duration: 493.3ms)\"]"
            );
            parse_trace(&line).map(|trace| (trace.kind, trace.prefix.map(str::to_owned), trace.ms))
        };
        assert_eq!(read("/registry/pods0", "1s"), Some((SignKind::QuorumWait, None, 1500.0)));
        assert_eq!(
            read("/registry/pods0", "3µs"),
            Some((SignKind::LargeRead, Some("/registry/pods/".into()), 1500.0))
        );
        assert_eq!(read("", "3µs"), Some((SignKind::DatabaseWait, None, 1500.0)));
    }
}
