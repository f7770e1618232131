//! The new data beside the old, then in its place, then served.

use super::super::choose::can_bump_revision;
use super::super::survivor::SnapshotMethod;
use super::super::{MARGIN_BYTES, Site};
use super::{RecoverySteps, SERVE_TIMEOUT_S};
use crate::plan::run_files::run_path;
use crate::plan::{
    DisarmLeftovers, EndLocks, LOCAL_HOST, MakeRoom, NoLeftoverAlarm, Phase, RaiseRevision, Restore,
    SendFile, VerifyDirectory, VerifyWrites,
};
use crate::site::planned_rename::PlannedRename;
use crate::site::steps::{free_space, parent_dir, path_absent, path_exists};
use std::path::PathBuf;

impl RecoverySteps<'_> {
    /// Returns the snapshot for the restore tool, and by how much the tool has to raise its revision.
    fn prepare_snapshot(&mut self) -> (PathBuf, u64) {
        let c = self.chosen;
        if c.bump == 0 || can_bump_revision(&c.tool.1) {
            return (c.snapshot_path(), c.bump);
        }
        let to = c.evidence_dir().join("raised.db");
        let raise = RaiseRevision { from: c.snapshot_path(), to: to.clone(), bump: c.bump };
        self.steps.add("raise-revision", Phase::Restore, LOCAL_HOST, raise, |step| {
            step.what = format!("Copy the snapshot to {}, with a higher revision", to.display());
            step.why = format!("The restore tool of {} has no --bump-revision.", c.tool.1);
            step.pre = vec![free_space(LOCAL_HOST, &c.situation.run_dir, c.source().db_bytes())];
            step.effect = vec![path_exists(LOCAL_HOST, &to)];
        });
        (to, 0)
    }

    pub(super) fn restore_snapshot(&mut self) {
        let c = self.chosen;
        let site = c.seed.site;
        let host = site.host.as_str();
        let (snapshot, bump) = self.prepare_snapshot();
        let mut on_host = snapshot.clone();
        if host != LOCAL_HOST {
            on_host = run_path(&site.data_part(), c.run_id(), "snapshot");
            let send = SendFile { host: host.into(), from: snapshot, to: on_host.clone(), mode: 0o600 };
            self.steps.add(&format!("send-{}", c.seed.member.label()), Phase::Restore, host, send, |step| {
                step.what = format!("Copy the snapshot to {}", on_host.display());
                step.why = "The restore tool reads it on that host.".into();
                step.pre = vec![free_space(host, parent_dir(&site.data_part()), c.source().db_bytes())];
                step.effect = vec![path_exists(host, &on_host)];
            });
        }
        let restore = Restore {
            host: host.into(),
            tool: c.tool.0.clone(),
            snapshot: on_host,
            name: c.seed.member.name.clone(),
            peer_url: c.seed.member.peer_urls.concat(),
            token: c.situation.token.clone(),
            dir: c.restored_dir(),
            part: site.part.clone(),
            wal_dir: c.restored_wal_dir(),
            bump,
            owner: site.owner(),
            cluster_id: c.new_cluster_id.clone(),
            member_id: c.new_member_id.clone(),
        };
        self.steps.add(
            &format!("restore-{}", c.seed.member.label()),
            Phase::Restore,
            host,
            restore,
            |step| {
                step.what =
                    format!("Restore it to {}, as a cluster with one member", c.restored_dir().display());
                step.why = "The new cluster gets its own id. The old data is not changed.".into();
                let bytes = c.source().db_bytes() + MARGIN_BYTES;
                step.pre = vec![free_space(host, parent_dir(&site.data_part()), bytes)];
                step.effect = vec![c.directory_of_seed(&[c.restored_dir(), site.data_part()])];
            },
        );
        let verify = VerifyDirectory {
            host: host.into(),
            dir: c.restored_dir(),
            part: site.part.clone(),
            wal_dir: c.restored_wal_dir(),
            snapshot: c.snapshot_path(),
            record: c.record_path("restored"),
        };
        self.steps.add("verify-offline", Phase::Verify, host, verify, |step| {
            step.what = "Read the restored directory and compare it with the snapshot".into();
            step.why = "Errors must be found before a server is stopped.".into();
            step.pre = vec![path_exists(host, &c.restored_dir())];
            step.effect = vec![path_exists(LOCAL_HOST, &c.record_path("restored"))];
        });
    }

    pub(super) fn swap_data(&mut self) {
        let c = self.chosen;
        let site = c.seed.site;
        let name = c.seed.member.label();
        if !c.is_seed_stopped() {
            self.stop_seed();
        }
        self.set_aside(&name, site, "log", site.set_log_aside(c.run_id()));
        self.set_aside(&name, site, "data", site.set_data_aside(c.run_id()));
        self.put_log_in_place(&name, site);
        self.swap_in(&name, site);
    }

    fn stop_seed(&mut self) {
        let c = self.chosen;
        let site = c.seed.site;
        let name = c.seed.member.label();
        if !c.seed.member.reachable {
            return self.hold_server(
                c.seed.member,
                site,
                "It must not start while its directory is exchanged.",
            );
        }
        let host = site.host.as_str();
        let stop = site.stop_service(None);
        self.steps.add(&format!("stop-{name}"), Phase::Swap, host, stop, |step| {
            step.what = format!("Stop {name}");
            step.why = "Its directory is renamed next. Without a quorum, it accepts no writes.".into();
            step.pre = c.still_as_planned();
            if c.method == SnapshotMethod::Live && c.source().member.name == c.seed.member.name {
                step.pre.push(c.still_at_snapshot());
            }
            step.pre.extend(c.others_silent());
            step.effect = c.old_server_gone(c.seed.member, site);
            step.settle_s = site.start_limit(30);
            step.undo = site.undo_stop();
            step.danger =
                Some("Serializable reads also fail from now on, until the new cluster serves.".into());
        });
        if site.is_container() {
            self.hold_server(
                c.seed.member,
                site,
                "A container that is silent may still end, or be about to start again.",
            );
        }
    }

    /// Old files get another name: nothing is deleted.
    pub(super) fn set_aside(&mut self, name: &str, site: &Site, what: &str, change: Option<PlannedRename>) {
        let (c, Some(change)) = (self.chosen, change) else { return };
        let verb = if change.moves_files() { "Move" } else { "Rename" };
        self.steps.add(&format!("aside-{what}-{name}"), Phase::Swap, &site.host, change.action, |step| {
            step.what = format!("{verb} the old {what} of {name} to {}", change.to.display());
            step.why = "Nothing is deleted: a rollback moves the old data back.".into();
            step.pre = c.still_as_planned();
            step.pre.extend(site.unused_conditions());
            step.pre.extend(change.pre);
            step.effect = change.effect;
            step.undo = change.undo;
        });
    }

    pub(super) fn put_log_in_place(&mut self, name: &str, site: &Site) {
        let c = self.chosen;
        let Some((from, change)) =
            site.new_log(c.run_id()).zip(site.put_log_in_place(c.run_id(), &c.new_cluster_id))
        else {
            return;
        };
        let moves_files = change.moves_files();
        self.steps.add(&format!("swap-in-log-{name}"), Phase::Swap, &site.host, change.action, |step| {
            step.what = format!("Rename {} to {}", from.display(), change.to.display());
            step.why = "A rename is atomic.".into();
            if moves_files {
                step.what = format!("Move the files in {} to {}", from.display(), change.to.display());
                step.why = "A mount point cannot be renamed.".into();
            }
            step.pre = change.pre;
            step.effect = change.effect;
            step.undo = change.undo;
        });
    }

    fn swap_in(&mut self, name: &str, site: &Site) {
        let c = self.chosen;
        let from = c.restored_dir();
        let to = site.data_part();
        let host = site.host.as_str();
        let rename = site.rename(&from, &to);
        self.steps.add(&format!("swap-in-{name}"), Phase::Swap, host, rename, |step| {
            step.what = format!("Rename {} to {}", from.display(), to.display());
            step.why = "A rename is atomic.".into();
            step.pre = vec![path_exists(host, &from), path_absent(host, &to)];
            step.effect = vec![c.directory_of_seed(std::slice::from_ref(&to))];
            step.undo = site.undo_rename(&to, &from, path_exists(host, &from));
            // Asked once more when the server has stopped: a client may have written until then.
            step.undo_pre = vec![c.only_our_writes()];
        });
    }

    pub(super) fn start_seed(&mut self) {
        let c = self.chosen;
        let site = c.seed.site;
        let name = c.seed.member.label();
        let start = c.situation.start_first_voter(site, !c.joiners.is_empty());
        self.steps.add(&format!("start-{name}"), Phase::Start, &site.host, start, |step| {
            step.what = format!("Start {name} as the new cluster");
            step.why = "A cluster with one member has a quorum: reads and writes succeed from now on.".into();
            step.pre = c.still_as_planned();
            step.pre.push(c.directory_of_seed(&[site.data_part()]));
            step.pre.extend(c.others_silent());
            step.effect = vec![c.serves_new_cluster(c.seed_url())];
            step.settle_s = site.start_limit(SERVE_TIMEOUT_S);
            step.undo = site.undo_start(vec![c.directory_of_seed(&[site.data_part()])]);
            step.undo_pre = vec![c.only_our_writes()];
            step.danger = Some("Once a client has written to it, this cannot be rolled back.".into());
        });
        if c.source().is_out_of_space() {
            self.make_room();
        }
        if c.source().has_alarms() {
            let disarm = DisarmLeftovers { endpoint: c.seed_url(), cluster_id: c.new_cluster_id.clone() };
            // Before the first write, which an alarm for space would refuse.
            self.steps.add("disarm-alarms", Phase::Start, LOCAL_HOST, disarm, |step| {
                step.what = "Disarm alarms of members that no longer exist".into();
                step.why = "Alarms remain after a restore, and keep the new cluster read-only.".into();
                step.effect = vec![
                    NoLeftoverAlarm { endpoint: c.seed_url(), cluster_id: c.new_cluster_id.clone() }.into(),
                ];
            });
        }
        let verify = VerifyWrites {
            endpoint: c.seed_url(),
            cluster_id: c.new_cluster_id.clone(),
            key: c.scratch_key(),
            record: c.record_path("serving"),
        };
        self.steps.add("verify-online", Phase::Start, LOCAL_HOST, verify, |step| {
            step.what = format!("Write the key {}, and check the revision and the members", c.scratch_key());
            step.why = "A server that answers may still refuse writes.".into();
            step.pre = vec![c.serves_new_cluster(c.seed_url())];
            step.effect = vec![path_exists(LOCAL_HOST, &c.record_path("serving"))];
        });
        self.end_locks();
    }

    /// A client with a long session would keep a lock that it gave back after the snapshot.
    fn end_locks(&mut self) {
        let c = self.chosen;
        let end = EndLocks {
            endpoint: c.seed_url(),
            cluster_id: c.new_cluster_id.clone(),
            key: c.scratch_key(),
            epoch: (c.bump == 0 || c.needs_lock_epoch).then(|| c.situation.next_lock_epoch()),
            record: c.record_path("locks"),
        };
        let tokens = if end.epoch.is_some() { ", and raise the epoch of fencing tokens" } else { "" };
        self.steps.add("end-locks", Phase::Start, LOCAL_HOST, end, |step| {
            step.what = format!("End the locks that the snapshot contains{tokens}");
            step.why = "Locks in the snapshot are stale.".into();
            step.pre = vec![c.serves_new_cluster(c.seed_url())];
            step.effect = vec![path_exists(LOCAL_HOST, &c.record_path("locks"))];
        });
    }

    /// The quota counts the file, not what is in use: without this the next write raises the alarm again.
    fn make_room(&mut self) {
        let c = self.chosen;
        let record = c.record_path("defragmented");
        let shrink =
            MakeRoom { endpoint: c.seed_url(), cluster_id: c.new_cluster_id.clone(), record: record.clone() };
        self.steps.add("make-room", Phase::Start, LOCAL_HOST, shrink, |step| {
            step.what = "Compact old revisions, and defragment the database".into();
            step.why =
                "The quota limits the size of the whole file: without this, the next write would set the \
                        alarm again."
                    .into();
            step.pre = vec![c.serves_new_cluster(c.seed_url())];
            step.effect = vec![path_exists(LOCAL_HOST, &record)];
        });
    }
}
