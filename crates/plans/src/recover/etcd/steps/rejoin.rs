//! The other members, one at a time, and the end.

use super::super::Site;
use super::{RecoverySteps, SERVE_TIMEOUT_S};
use crate::facts::Member;
use crate::plan::run_files::{GIVEN_UP, run_path};
use crate::plan::{
    AddLearner, ClusterWhole, DeleteKey, KeyAbsent, LOCAL_HOST, MemberListed, NotAhead, Phase, Promote,
    SaveSnapshot, SeedJoiner, SnapshotWhole, Undo, VerifyWhole,
};
use crate::recover::marks::{add_finished_mark, add_rejoined_mark};
use crate::site::steps::{path_absent, path_exists};

impl RecoverySteps<'_> {
    pub(super) fn rejoin_member(&mut self, member: &Member, site: &Site) {
        let c = self.chosen;
        let name = member.label();
        let host = site.host.as_str();
        self.set_aside(&name, site, "data", site.set_data_aside(c.run_id()));
        self.set_aside(&name, site, "log", site.set_log_aside(c.run_id()));
        let peer_url = member.peer_urls.concat();
        let listed = |voter| {
            MemberListed {
                through: c.seed_url(),
                cluster_id: c.new_cluster_id.clone(),
                peer_url: peer_url.clone(),
                voter,
            }
            .into()
        };
        let add = AddLearner {
            through: c.seed_url(),
            cluster_id: c.new_cluster_id.clone(),
            name: name.clone(),
            peer_url: peer_url.clone(),
        };
        self.steps.add(&format!("add-{name}"), Phase::Rejoin, LOCAL_HOST, add, |step| {
            step.what = format!("Add {name} ({peer_url}) as a learner");
            step.why =
                "A learner does not count in the quorum: if it does not start, writes still succeed.".into();
            step.pre = vec![c.serves_new_cluster(c.seed_url())];
            step.effect = vec![listed(false)];
            step.undo = Undo::NotNeeded("the whole new cluster is removed".into());
        });
        self.seed_joiner(member, site, &peer_url);
        self.put_log_in_place(&name, site);
        // A rollback comes to this step when the member has stopped. A shell cannot read a log.
        if let Some(step) = self.steps.0.last_mut().filter(|_| !c.situation.for_scripts) {
            step.undo_pre.push(NotAhead { at: site.copy_dirs(), of: c.seed.site.copy_dirs() }.into());
        }
        let start = site.start_service();
        self.steps.add(&format!("start-{name}"), Phase::Rejoin, host, start, |step| {
            step.what = format!("Start {name}; the leader sends it all data");
            step.why = "It joins with an empty data directory, without old data.".into();
            step.pre = vec![c.directory_of_new_cluster(site)];
            // The effect is that the server runs, not that it serves: it fetches everything before that, and the leader says when it is
            // ready for a vote.
            step.effect = vec![site.running_condition()];
            step.settle_s = site.start_limit(SERVE_TIMEOUT_S);
            step.undo = site.undo_start(vec![c.directory_of_new_cluster(site)]);
        });
        let promote = Promote {
            through: c.seed_url(),
            cluster_id: c.new_cluster_id.clone(),
            peer_url: peer_url.clone(),
        };
        self.steps.add(&format!("promote-{name}"), Phase::Rejoin, LOCAL_HOST, promote, |step| {
            step.what = format!("Promote {name} to a voter as soon as it has the data");
            step.why = "With a vote, it counts in the quorum.".into();
            step.pre = vec![site.running_condition()];
            step.effect = vec![listed(true)];
            step.undo = Undo::NotNeeded("the whole new cluster is removed".into());
        });
        self.steps.release_first_voter(&c.seed.member.label(), c.seed.site, Phase::Rejoin);
        if site.disk.known().is_none_or(Option::is_some) || site.wal_is_there {
            add_rejoined_mark(&mut self.steps, site, &name, c.run_id(), Phase::Rejoin);
        }
    }

    fn seed_joiner(&mut self, member: &Member, site: &Site, peer_url: &str) {
        let c = self.chosen;
        let name = member.label();
        let host = site.host.as_str();
        let joiner = SeedJoiner {
            host: host.into(),
            through: c.seed_url(),
            cluster_id: c.new_cluster_id.clone(),
            name: name.clone(),
            peer_url: peer_url.to_owned(),
            initial_cluster: c.initial_cluster(member),
            dir: site.data_part(),
            part: site.part.clone(),
            wal_dir: site.wal_dir.clone(),
            new_log: site.new_log(c.run_id()),
            owner: site.owner().or_else(|| c.seed.site.owner()),
        };
        let data = site.data_part();
        let given_up = run_path(&site.data_part(), c.run_id(), GIVEN_UP);
        self.steps.add(&format!("prepare-{name}"), Phase::Rejoin, host, joiner, |step| {
            step.what = format!("Create {} with a log that contains the identity of {name}", data.display());
            step.why =
                "This makes the server join the new cluster, even if its --initial-cluster is out of date."
                    .into();
            step.pre = vec![path_absent(host, &data), site.stopped_condition()];
            step.effect = vec![c.directory_of_new_cluster(site)];
            step.undo = site.undo_rename(&data, &given_up, path_absent(host, &data));
        });
    }

    pub(super) fn finish_recovery(&mut self) {
        let c = self.chosen;
        let mut endpoints = vec![c.seed_url()];
        endpoints.extend(c.joiners.iter().map(|(member, _)| member.client_url()));
        let whole = ClusterWhole {
            endpoints: endpoints.clone(),
            cluster_id: c.new_cluster_id.clone(),
            voters: endpoints.len(),
        }
        .into();
        let verify =
            VerifyWhole { endpoints, cluster_id: c.new_cluster_id.clone(), record: c.record_path("whole") };
        self.steps.add("verify-whole", Phase::Finish, LOCAL_HOST, verify, |step| {
            step.what = "Compare the data of all members".into();
            step.why = "All members must have the same data at the same revision.".into();
            // Who could not be held may have come back meanwhile, as a second cluster with the old data.
            step.pre.extend(c.left_out_silent());
            step.effect = vec![path_exists(LOCAL_HOST, &c.record_path("whole")), whole];
            step.settle_s = SERVE_TIMEOUT_S;
        });
        let endpoint = c.seed_url();
        let cluster_id = c.new_cluster_id.clone();
        let key = c.scratch_key();
        let delete =
            DeleteKey { endpoint: endpoint.clone(), cluster_id: cluster_id.clone(), key: key.clone() };
        self.steps.add("remove-scratch-key", Phase::Finish, LOCAL_HOST, delete, |step| {
            step.what = format!("Delete {}", c.scratch_key());
            step.why = "The key was only used by this run.".into();
            step.effect = vec![KeyAbsent { endpoint, cluster_id, key }.into()];
        });
        // What raises the revision counts from the last row, which may have been compacted away.
        let min_revision = if c.bump > 0 { c.bump } else { c.source().revision() };
        let save = SaveSnapshot {
            endpoint: c.seed_url(),
            cluster_id: c.new_cluster_id.clone(),
            to: c.new_snapshot_path(),
            min_revision,
        };
        self.steps.add("snapshot-new", Phase::Finish, LOCAL_HOST, save, |step| {
            step.what = format!("Save a snapshot of the new cluster to {}", c.new_snapshot_path().display());
            step.why = "Older backups are from the old cluster.".into();
            step.effect = vec![SnapshotWhole { path: c.new_snapshot_path(), min_revision }.into()];
        });
        add_finished_mark(&mut self.steps, c.seed.site, &c.seed.member.label(), c.run_id());
    }
}
