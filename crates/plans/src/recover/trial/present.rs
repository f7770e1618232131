//! A private copy of the data that the backup replaces, to compare the two.

use super::{Trial, TrialFiles};
use crate::backend::open_backend;
use crate::backend::snapshots::SnapshotSource;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::Member;
use crate::host::{HOST_TIMEOUT, Hosts};
use crate::profile::SnapshotFormat;
use crate::snapshot::{
    HostDisk, ServerFiles, UnnamedSnapshot, copy_server_files, receive_archive, receive_snapshot,
};
use crate::transport::Deadline;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub(super) const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3600);

pub(super) struct PresentData {
    pub(super) path: PathBuf,
}

impl Trial<'_> {
    /// The error is why there is none.
    pub(super) async fn copy_present_data(&self, files: &TrialFiles) -> Result<PresentData, ErrorChain> {
        let member = self.situation.find_present_source(&self.situation.facts.common);
        let saved = self.receive_from(member.context("the cluster has no quorum")?, files.dir.path()).await?;
        let present = PresentData { path: files.dir.path().join("present") };
        saved.save_at(&present.path)?;
        files.present.get_or_init(|| present.path.clone());
        Ok(present)
    }

    pub(super) async fn receive_from(
        &self,
        member: &Member,
        dir: &Path,
    ) -> Result<UnnamedSnapshot, ErrorChain> {
        if self.target.backend.profile().backups.format == SnapshotFormat::ServerFiles {
            let site =
                self.situation.sites.get(&member.name).context("the host of the leader is not known")?;
            let volumes = self.target.containers.as_ref().map(|containers| containers.volumes.clone());
            let host = Hosts::new(HOST_TIMEOUT).with_volumes(volumes).open(&site.spec)?;
            let log_dir = site.wal_dir.as_deref().and_then(Path::parent).map(Path::to_owned);
            let at = ServerFiles { data_dir: site.data_dir.clone(), log_dir };
            let deadline = Deadline::after(TRANSFER_TIMEOUT);
            return Ok(copy_server_files(&HostDisk(host.as_ref()), &at, dir, deadline, &mut |_, _| {}).await?);
        }
        let backend = open_backend(self.target)?;
        let endpoint =
            member.endpoint.as_ref().or(member.client_urls.first()).context("the leader has no address")?;
        let api = backend.snapshots().context("it has no snapshots")?;
        let stream =
            api.open_stream(endpoint, SnapshotSource::Member, Deadline::after(IDLE_TIMEOUT), IDLE_TIMEOUT);
        let mut stream = stream.await?;
        Ok(match self.target.backend.profile().backups.format {
            SnapshotFormat::Database => receive_snapshot(stream.as_mut(), dir, &mut |_, _| {}).await?.into(),
            SnapshotFormat::RaftArchive | SnapshotFormat::ServerFiles => {
                receive_archive(self.target.backend, stream.as_mut(), dir, &mut |_, _| {}).await?
            }
        })
    }
}
