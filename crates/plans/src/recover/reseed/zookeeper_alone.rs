//! ZooKeeper without a place for a lost server: the survivor goes on as the only voter, with a configuration that lists
//! only itself.

use super::ReseedChoice;
use super::alone::StoppedSurvivor;
use super::steps::ReseedSteps;
use super::zookeeper::CopiedData;
use crate::format::java::properties::{PropertyLine, split_lines};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::run_files::run_path;
use crate::plan::{Phase, WriteFile};
use crate::quote::shell_join;
use crate::site::steps::{path_absent, path_exists};
use crate::site::{ServerConfig, Site};

impl ServerConfig {
    /// The same settings for a server that is the only voter. `None` if the file does not list it.
    fn make_lone_config(&self, id: &str) -> Option<String> {
        let of_list =
            ["server.", "group", "weight", "dynamicConfigFile", "standaloneEnabled", "reconfigEnabled"];
        let key = |line: &PropertyLine<'_>| line.property.as_ref().map(|(key, _)| key.trim().to_owned());
        let is_kept = |line: &PropertyLine<'_>| {
            key(line).is_none_or(|key| !of_list.iter().any(|start| key.starts_with(start)))
        };
        let list = split_lines(self.dynamic.as_deref().unwrap_or(&self.text));
        let own = list.filter(|line| key(line) == Some(format!("server.{id}"))).last()?.to_portable_text();
        let kept: String =
            split_lines(&self.text).filter(is_kept).map(|line| line.to_portable_text() + "\n").collect();
        Some(format!("{kept}standaloneEnabled=false\nreconfigEnabled=true\n{own}\n"))
    }
}

/// Refuses where the survivor's configuration cannot be exchanged.
pub(super) fn check_config(chosen: &ReseedChoice<'_>, survivor: &StoppedSurvivor<'_>) -> Result<(), Refusal> {
    let name = survivor.member.label();
    let refuse = |why: String| {
        let instead = "Set up new machines at the old addresses, with the same configuration and an empty data directory. Then \
                       add `host`, `data_dir` and `service` of these members to the config file.";
        Err(Refusal::new(RefusalRule::NoSite, why, instead))
    };
    if chosen.common.votes != crate::facts::VoteRule::Majority {
        return refuse(format!("the ensemble of {name} has groups, which one server cannot make"));
    }
    match survivor.site.zookeeper.config.known() {
        None => refuse(format!(
            "the zoo.cfg of {name} is not known: {}",
            survivor.site.zookeeper.config.reason().unwrap_or_default()
        )),
        Some(config) if !config.is_replaceable => refuse(format!(
            "{name} runs in a container, and it is not known whether it would read a new {} after a restart",
            config.path.display()
        )),
        Some(config) if config.make_lone_config(&survivor.member.id).is_none() => {
            refuse(format!("{} does not list server {}", config.path.display(), survivor.member.id))
        }
        Some(config) => check_writable(config, survivor),
    }
}

/// Refuses where the server could not write its configuration, which it does when `reconfigEnabled` is set: it would not start.
fn check_writable(config: &ServerConfig, survivor: &StoppedSurvivor<'_>) -> Result<(), Refusal> {
    let StoppedSurvivor { member, site } = survivor;
    let dir = config.path.parent().unwrap_or(&config.path);
    let owner = config.dir_owner;
    let Some(user) = site.owner().filter(|user| user.uid != 0) else { return Ok(()) };
    let may_write = match () {
        () if owner.uid == user.uid => owner.mode & 0o200 != 0,
        () if owner.gid == user.gid => owner.mode & 0o020 != 0,
        () => owner.mode & 0o002 != 0,
    };
    if may_write {
        return Ok(());
    }
    let own = shell_join(&["chown".into(), user.uid.to_string(), dir.display().to_string()]);
    Err(Refusal::new(
        RefusalRule::CannotStart,
        format!(
            "the server of {} runs as user {}, which cannot write to {}: it stores new members there, and does not start \
             otherwise",
            member.label(),
            user.uid,
            dir.display()
        ),
        format!("Run `{own}` on {}. Then make the plan again.", site.describe_shell()),
    ))
}

impl ReseedSteps<'_> {
    pub(super) fn prepare_lone_zookeeper(&mut self, survivor: StoppedSurvivor<'_>, data: &CopiedData<'_>) {
        let StoppedSurvivor { member, site } = survivor;
        let Some(config) = site.zookeeper.config.known() else { return };
        self.hold_server(member, site, "It reads its list of members only when it starts.");
        self.set_old_data_aside(member, site);
        self.seed_server(member, site, data);
        self.exchange_config(&member.label(), &member.id, site, config);
    }

    fn exchange_config(&mut self, name: &str, id: &str, site: &Site, config: &ServerConfig) {
        let run = self.chosen.situation.run_id.clone();
        let path = &config.path;
        let aside = site.set_aside(path, run_path(path, &run, ""));
        self.change_name(&format!("aside-config-{name}"), site, path, aside);
        let write = WriteFile {
            host: site.host.clone(),
            path: path.clone(),
            text: config.make_lone_config(id).unwrap_or_default(),
            mode: config.owner.mode,
            owner: Some(config.owner),
        };
        let given_up = self.given_up_path(path);
        self.steps.add(&format!("configure-{name}"), Phase::Restore, &site.host, write, |step| {
            step.what = format!("Write {} with {name} as the only member", path.display());
            step.why = "With the old list, it would wait for the lost members. `reconfigEnabled` lets others join it.".into();
            step.pre = vec![path_absent(&site.host, path)];
            step.effect = vec![path_exists(&site.host, path)];
            step.undo = site.undo_rename(path, &given_up, path_absent(&site.host, path));
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::Ownership;

    fn lone(text: &str, dynamic: Option<&str>) -> Option<String> {
        let config = ServerConfig {
            is_replaceable: true,
            path: "/etc/zoo.cfg".into(),
            text: text.into(),
            dynamic: dynamic.map(str::to_owned),
            properties: Default::default(),
            dir_owner: Ownership { uid: 0, gid: 0, mode: 0o755 },
            has_next: false,
            sasl: None,
            owner: Ownership { uid: 0, gid: 0, mode: 0o644 },
        };
        config.make_lone_config("2")
    }

    #[test]
    fn everything_but_the_list_is_kept() {
        let list = "server.1=a:1:2\nserver.2 = b:1:2;3\nserver.22=c:1:2\n";
        let expected = "# ours\ndataDir=/d\nclientPort=3\nstandaloneEnabled=false\nreconfigEnabled=true\nserver.2 = b:1:2;3\n";
        let settings = "# ours\ndataDir=/d\nclientPort=3\n";
        assert_eq!(lone(&format!("{settings}{list}"), None).as_deref(), Some(expected));
        let dynamic = format!("{settings}standaloneEnabled=true\ndynamicConfigFile=/x.100000000\n");
        assert_eq!(lone(&dynamic, Some(list)).as_deref(), Some(expected));
        assert_eq!(lone(settings, None), None);
    }
}
