//! A log whose directory is a mount point cannot get another name: its files are moved to a directory in it, and back.
//!
//! A server that finds no `.wal` there removes everything in the directory, and only then finds that it cannot remove
//! the mount point. Therefore the name of a directory with an old log ends with `.wal`: etcd ignores it with a warning, and
//! removes nothing.

use crate::host::FileKind;
use crate::plan::prelude::*;

/// Moves all files of a log out of the mount point in which its server has them, to a directory in it, or back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MoveLog {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path of the directory whose files are moved: the mount point, or a directory in it.
    pub from: PathBuf,
    /// Absolute path of the other one.
    pub to: PathBuf,
}

#[async_trait(?Send)]
impl Operation for MoveLog {
    fn commands(&self) -> Vec<Vec<String>> {
        let files = move_files_command(&self.from, &self.to);
        if self.moves_out() {
            vec![to_argv(["mkdir", &path_text(&self.to)]), files]
        } else {
            vec![files, to_argv(["rmdir", &path_text(&self.from)])]
        }
    }

    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let function = if self.moves_out() { "move_log_out" } else { "move_log_in" };
        Some(vec![function_call(function, &[&path_text(&self.from), &path_text(&self.to)])])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Path(&self.host, &self.from), Resource::Path(&self.host, &self.to)]
    }

    /// While files are on their way, the directory has another name: an attempt that was killed is seen by it, and can be
    /// completed, or undone.
    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let deadline = Deadline::after(SERVER_TIMEOUT);
        if self.moves_out() {
            let moving = moving_path(&self.to);
            if host.stat(&moving, deadline).await?.is_none() {
                host.make_dir(consent, &moving, 0o700, deadline).await?;
            }
            move_files(host, consent, &self.from, &moving, deadline).await?;
            return host.rename(consent, &moving, &self.to, deadline).await.map_err(ErrorChain::from);
        }
        let moving = moving_path(&self.from);
        if host.stat(&moving, deadline).await?.is_none() {
            host.rename(consent, &self.from, &moving, deadline).await?;
        }
        move_files(host, consent, &moving, &self.to, deadline).await?;
        host.remove_empty_dir(consent, &moving, deadline).await.map_err(ErrorChain::from)
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.rename_path(&self.from, &self.to)
    }
}

impl MoveLog {
    fn moves_out(&self) -> bool {
        self.to.starts_with(&self.from)
    }
}

/// What a person would type to move the files that are directly in a directory.
pub(crate) fn move_files_command(from: &Path, to: &Path) -> Vec<String> {
    let from = path_text(from);
    let to = path_text(to);
    to_argv(["find", &from, "-maxdepth", "1", "-type", "f", "-exec", "mv", "-nt", &to, "{}", "+"])
}

/// The name that a directory has while its files are moved.
pub(crate) fn moving_path(dir: &Path) -> PathBuf {
    let mut name = dir.with_extension("").into_os_string();
    match dir.extension() {
        Some(end) if end == "wal" => name.push(".moving.wal"),
        _ => {
            name = dir.as_os_str().to_owned();
            name.push(".moving");
        }
    }
    PathBuf::from(name)
}

/// Moves the files that are directly in one directory to another, and no directories.
async fn move_files(
    host: &dyn Host,
    consent: &Consent,
    from: &Path,
    to: &Path,
    deadline: Deadline,
) -> Result<(), ErrorChain> {
    for name in host.list_dir(from, deadline).await? {
        let file = from.join(&name);
        let found = host.stat(&file, deadline).await?;
        if found.is_some_and(|found| found.kind == FileKind::File) {
            host.rename(consent, &file, &to.join(&name), deadline).await?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_etcd_must_not_remove_has_a_name_that_it_takes_for_a_log() {
        assert_eq!(
            moving_path(Path::new("/w/log.quorate-r1.wal")),
            Path::new("/w/log.quorate-r1.moving.wal")
        );
        assert_eq!(
            moving_path(Path::new("/w/log.quorate-r1.new")),
            Path::new("/w/log.quorate-r1.new.moving")
        );
    }
}
