//! What is being made has a name of its own until it is whole.

use crate::host::Owner;
use crate::plan::prelude::*;
use crate::trust::random_hex;

/// What is between a name and the digits that an unfinished part of it has.
const PART_INFIX: &str = ".part-";

/// A new name beside the path, which no attempt had before: `PATH.part-0123456789abcdef`. Of a run that was
/// killed, what it had started may still be at work on the name it was given. Nothing is deleted, so that stays too.
pub(super) fn new_part_path(path: &Path) -> Result<PathBuf, ErrorChain> {
    let random = random_hex::<8>()?;
    let mut name = path.as_os_str().to_owned();
    name.push(format!("{PART_INFIX}{random}"));
    Ok(PathBuf::from(name))
}

/// The name of which `name` is an unfinished part.
pub(crate) fn split_part_name(name: &str) -> Option<&str> {
    let (whole, digits) = name.rsplit_once(PART_INFIX)?;
    (digits.len() == 16 && digits.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(whole)
}

/// Gives a finished directory its owner and its name.
pub(super) async fn publish_dir(
    host: &dyn Host,
    consent: &Consent,
    part: &Path,
    to: &Path,
    owner: Option<Ownership>,
) -> Result<(), ErrorChain> {
    let deadline = Deadline::after(SERVER_TIMEOUT);
    if let Some(Ownership { uid, gid, mode }) = owner {
        let now = host.stat(part, deadline).await?;
        if now.is_none_or(|now| (now.uid, now.gid) != (uid, gid)) {
            host.chown_tree(consent, part, Owner { uid, gid }, deadline).await?;
        }
        host.chmod(consent, part, mode, deadline).await?;
    }
    host.rename(consent, part, to, deadline).await.map_err(ErrorChain::from)
}
