//! Facts about unpacked files name the file that the user gave: the temporary one is gone when they are read.

use super::OpenedBackup;
use crate::advice::Advice;
use crate::facts::{EtcdFiles, FileFacts, FileNote, NoteSeverity, Reason, UNPACKED_NOTE};
use crate::failure::Failure;
use crate::files::check_read_access;

impl OpenedBackup {
    pub fn relabel_text(&self, text: &str) -> String {
        match &self.unpacked {
            Some(_) => text.replace(&*self.content.to_string_lossy(), &self.given.to_string_lossy()),
            None => text.to_owned(),
        }
    }

    pub fn relabel_failure(&self, failure: Failure) -> Failure {
        if self.unpacked.is_none() {
            return failure;
        }
        let message = self.relabel_text(&failure.to_string());
        failure.with_error(message)
    }

    pub fn relabel_advice(&self, advice: &mut Advice) {
        if self.unpacked.is_some() {
            advice.replace_path(&self.content.to_string_lossy(), &self.given.to_string_lossy());
        }
    }

    /// Relabels the facts, and adds a note on what was unpacked, and what was passed over.
    pub fn relabel(&self, mut facts: FileFacts) -> FileFacts {
        let Some(unpacked) = &self.unpacked else { return facts };
        match &mut facts {
            FileFacts::Etcd(files) => self.relabel_etcd(files),
            FileFacts::Zookeeper(files) => {
                let damages = files.damages.iter_mut().flat_map(|damage| [&mut damage.at, &mut damage.what]);
                self.relabel_all(damages.chain(&mut files.notes).chain([&mut files.path]));
                files.notes.insert(0, unpacked.note.clone());
            }
            FileFacts::Vault(files) => {
                let damages = files.damages.iter_mut().flat_map(|damage| [&mut damage.at, &mut damage.what]);
                self.relabel_all(damages.chain(&mut files.notes).chain([&mut files.path]));
                self.relabel_reasons(files.unread.iter_mut());
                files.notes.insert(0, unpacked.note.clone());
            }
            FileFacts::Consul(files) => {
                let damages = files.damages.iter_mut().flat_map(|damage| [&mut damage.at, &mut damage.what]);
                self.relabel_all(damages.chain(&mut files.notes).chain([&mut files.path]));
                self.relabel_reasons(files.unread.iter_mut());
                files.notes.insert(0, unpacked.note.clone());
                if let Some(snapshot) = &mut files.snapshot {
                    snapshot.file = self.relabel_text(&snapshot.file);
                    // The unpacked copy is always private, so the mode of the original counts.
                    snapshot.readers = check_read_access(&self.given).ok();
                }
            }
        }
        facts
    }

    pub(super) fn relabel_etcd(&self, files: &mut EtcdFiles) {
        let Some(unpacked) = &self.unpacked else { return };
        self.relabel_all(files.damage.iter_mut().flat_map(|damage| [&mut damage.file, &mut damage.what]));
        self.relabel_all(files.gaps.iter_mut().map(|gap| &mut gap.what));
        self.relabel_reasons(files.gaps.iter_mut().map(|gap| &mut gap.why));
        self.relabel_all(files.notes.iter_mut().map(|note| &mut note.says));
        self.relabel_all(files.database.iter_mut().map(|database| &mut database.path));
        self.relabel_all(files.log.iter_mut().map(|log| &mut log.path));
        self.relabel_all(files.leftovers.iter_mut().chain([&mut files.path]));
        // Only the way to the temporary directory can have links.
        files.links.clear();
        files.notes.push(FileNote {
            kind: UNPACKED_NOTE.to_owned(),
            weight: NoteSeverity::Info,
            says: unpacked.note.clone(),
        });
    }

    fn relabel_reasons<'a>(&self, reasons: impl Iterator<Item = &'a mut Reason>) {
        let (read, shown) = (self.content.to_string_lossy(), self.given.to_string_lossy());
        reasons.for_each(|reason| *reason = reason.replace_path(&read, &shown));
    }

    fn relabel_all<'a>(&self, texts: impl Iterator<Item = &'a mut String>) {
        texts.for_each(|text| *text = self.relabel_text(text));
    }
}
