//! The seal service of a Vault with auto-unseal: the only thing outside its sandbox that the restored server may reach.

use crate::address::Address;
use crate::error::{ErrorChain, format_err};
use crate::facts::VaultData;
use crate::format::vault::{SealBlock, VaultSettings};
use crate::input::{self, InputPurpose};
use crate::lab::state::LabMember;
use crate::lab::{self, NO_ROUTE};
use crate::text::decode_text;
use crate::trust;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Their key is in a file, or in a device of the machine.
const LOCAL_SEALS: [&str; 2] = ["static", "pkcs11"];
const MAX_REASON_CHARS: usize = 400;

#[derive(Debug)]
pub struct SealService {
    settings: SealBlock,
    addresses: Vec<Address>,
}

#[derive(Debug, thiserror::Error)]
pub enum SealServiceError {
    #[error("cannot read {}: {}", .0.display(), .1)]
    Unreadable(PathBuf, std::io::Error),
    #[error("{} must have one block `seal` that is not disabled, and it has {}", .0.display(), .1)]
    NotOne(PathBuf, usize),
    #[error(
        "the address of the {0} seal is not known: give --seal-address HOST:PORT for each host that it needs"
    )]
    NoAddress(String),
    #[error(
        "the transit seal has no `token`: write it into the block, or `token = \"file:///PATH\"`. The drill passes no variables on"
    )]
    NoToken,
    #[error("an address of the seal is not valid: {0}")]
    Address(#[source] ErrorChain),
}

impl SealService {
    /// Only the block `seal` of the file is used, so it can be the whole configuration of a server.
    pub fn read(file: &Path, more_addresses: &[String]) -> Result<SealService, SealServiceError> {
        let bytes = input::read_input(file, InputPurpose::Seal)
            .map_err(|error| SealServiceError::Unreadable(file.to_owned(), error))?;
        let seals =
            VaultSettings::parse(&[decode_text(&bytes).unwrap_or_default().to_string()], &BTreeMap::new())
                .seals;
        let [settings] = <[SealBlock; 1]>::try_from(seals)
            .map_err(|seals| SealServiceError::NotOne(file.to_owned(), seals.len()))?;
        if settings.kind == "transit" && !settings.values.contains_key("token") {
            return Err(SealServiceError::NoToken);
        }
        let parse =
            |text: &String| Address::parse(text, false, if text.starts_with("http://") { 80 } else { 443 });
        let addresses = settings.find_transit_address().into_iter().chain(more_addresses).map(parse);
        let addresses: Vec<Address> =
            addresses.collect::<Result<_, _>>().map_err(SealServiceError::Address)?;
        if addresses.is_empty() && !LOCAL_SEALS.contains(&settings.kind.as_str()) {
            return Err(SealServiceError::NoAddress(settings.kind));
        }
        Ok(SealService { settings, addresses })
    }

    pub(super) fn describe(&self) -> String {
        let addresses: Vec<String> = self.addresses.iter().map(Address::authority).collect();
        let place = if addresses.is_empty() { "" } else { " at " };
        format!("the {} seal{place}{}", self.settings.kind, addresses.join(", "))
    }

    /// Installs the seal settings for the next start of this server.
    pub(super) fn install(&self, member: &LabMember) -> std::io::Result<()> {
        let dir = member.data_dir.with_file_name("");
        lab::vault::set_seal(&dir, &self.settings)?;
        lab::open_routes(dir.parent().unwrap_or(&dir), &self.addresses)
    }
}

/// Another seal is no fault of the backup.
pub(super) fn check_seal(data: &VaultData, service: Option<&SealService>) -> Result<(), ErrorChain> {
    let Some(seal) = &data.seal else { return Ok(()) };
    let instead = match service {
        None if seal.is_automatic() => "Give --seal-config with a file that has the server's block `seal`",
        Some(_) if !seal.is_automatic() => "Leave out --seal-config",
        Some(service) if service.settings.kind != seal.kind => {
            "The file of --seal-config has another kind of seal"
        }
        None | Some(_) => return Ok(()),
    };
    Err(format_err!("the backup is undamaged, but it opens only with {}. {instead}", seal.describe_keys()))
}

/// What the log of the server says about its seal.
pub(super) fn explain_seal_failure(member: &LabMember) -> String {
    let log = String::from_utf8_lossy(&trust::read_record(&member.log).unwrap_or_default()).into_owned();
    if let Some(line) = log.lines().find(|line| line.starts_with(NO_ROUTE)) {
        return format!("{line}. If the seal needs it, add --seal-address");
    }
    let starts = [
        "cannot connect to",
        "error parsing Seal configuration",
        "Error configuring seal",
        "failed to unseal core",
    ];
    let Some(start) = starts.iter().find_map(|words| log.rfind(words)) else {
        return "its log in the evidence says why".to_owned();
    };
    // The answer of the service is on further lines, and the next entry begins with its year.
    let lines = log[start..].lines().take_while(|line| !line.starts_with(|c: char| c.is_ascii_digit()));
    lines
        .flat_map(str::split_whitespace)
        .collect::<Vec<_>>()
        .join(" ")
        .chars()
        .take(MAX_REASON_CHARS)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_seal_on_this_machine_needs_no_address() {
        let dir = tempfile::tempdir().expect("a directory");
        let read = |kind: &str| {
            let file = dir.path().join(kind);
            std::fs::write(&file, format!("seal \"{kind}\" {{\n  current_key_id = \"k1\"\n}}\n"))
                .expect("a file");
            SealService::read(&file, &[])
        };
        assert_eq!(read("static").expect("a seal").describe(), "the static seal");
        assert!(matches!(read("awskms"), Err(SealServiceError::NoAddress(_))));
    }
}
