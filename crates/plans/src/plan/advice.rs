//! What to do with an application when its data may go back in time. `tests/applications/` follows these sentences.
//!
//! A plan keeps them among its notes. They contain nothing from a cluster, so a note that equals one of them can be stored
//! with the cluster, and taken from there.

use super::Plan;
use crate::advice::QuorateCommand;
use crate::facts::Application;

/// Stored plans are recognised by these two: they must not change.
const BEFORE: &str = "BEFORE, ";
const AFTER: &str = "AFTER, ";

/// What follows if the application runs on older metadata, as a clause. The API servers of Kubernetes list again, because revisions jump.
pub(crate) fn describe_harm(application: Application) -> Option<&'static str> {
    Some(match application {
        Application::Kafka => "Kafka's brokers lose acknowledged messages on older metadata",
        Application::BookKeeper => "bookies delete the ledgers that older metadata lacks",
        Application::Solr => "Solr deletes the index of every replica that older metadata lacks",
        Application::HBase => {
            "the servers of HBase abort on older znodes, and its replication peers go back in time"
        }
        Application::Patroni => "Patroni promotes a former primary, and newer transactions are lost",
        Application::Vault => "Vault writes secrets with keys that the restored data lacks",
        Application::Kubernetes => return None,
    })
}

/// What to do before the recovery, as sentences.
pub(crate) fn describe_stop(application: Application) -> &'static str {
    list_sentences(application).before
}

pub(crate) fn advise(application: Application) -> [String; 2] {
    let ApplicationAdvice { before, after, runbook } = list_sentences(application);
    let name = application.name();
    [format!("{BEFORE}{name}: {before}"), format!("{AFTER}{name}: {after}: `quorate runbook show {runbook}`")]
}

struct ApplicationAdvice {
    before: &'static str,
    after: &'static str,
    runbook: &'static str,
}

fn list_sentences(application: Application) -> ApplicationAdvice {
    let (before, after, runbook) = match application {
        Application::Kafka => (
            "Stop all brokers. On older metadata, they lose acknowledged messages.",
            "Repair the metadata from the brokers' disks, then start the brokers, and restart their clients",
            "recover-kafka",
        ),
        Application::BookKeeper => (
            "Stop all bookies, AutoRecovery and the clients. A bookie deletes the ledgers that older metadata lacks.",
            "Restore the metadata of newer ledgers and skip their ids, then start the bookies and the clients",
            "recover-bookkeeper",
        ),
        Application::Solr => (
            "Stop all Solr nodes. A running node deletes the index of every replica that older metadata lacks.",
            "Set aside the cores that ZooKeeper does not know, start the nodes, and restore newer collections and logins",
            "recover-solr",
        ),
        Application::HBase => (
            "Stop the masters and the region servers. Older znodes name servers that are gone, and older replication peers.",
            "Remove HBase's znodes except those of replication, then start the masters and the region servers, and correct \
             the replication peers",
            "recover-hbase",
        ),
        Application::Patroni => (
            "Stop Patroni and PostgreSQL on all nodes, the replicas first. An old leader key promotes a former primary, \
             and newer transactions are lost.",
            "Remove the old state with `patronictl remove`, then start the last primary before the other nodes",
            "recover-patroni",
        ),
        Application::Vault => (
            "Stop every Vault server first. Make sure that you have the unseal keys from the time of the recovered data.",
            "Start the servers, unseal them with the keys of that time, and repeat later revocations",
            "recover-vault",
        ),
        Application::Kubernetes => (
            "The API servers can keep running if revisions jump; if not, stop the control plane, and restart the kubelets \
             afterwards. Stop controllers that must not act on older objects.",
            "Apply the lost changes again, then start the controllers that you stopped",
            "after-recovery",
        ),
    };
    ApplicationAdvice { before, after, runbook }
}

impl Plan {
    /// What to do with the applications before the confirmation.
    pub fn list_advice_before(&self) -> impl Iterator<Item = &String> {
        self.notes.iter().filter(|note| note.starts_with(BEFORE))
    }

    /// What to do with them when the cluster serves again, and the command that shows their runbook.
    pub fn list_advice_after(&self) -> impl Iterator<Item = (String, QuorateCommand)> {
        let find = |note: &String| {
            Application::ALL.into_iter().find(|one| note.starts_with(&format!("{AFTER}{}: ", one.name())))
        };
        self.notes.iter().filter_map(find).map(|application| {
            let ApplicationAdvice { after, runbook, .. } = list_sentences(application);
            (format!("{}: {after}", application.name()), QuorateCommand::new("runbook show").operand(runbook))
        })
    }

    /// The notes that are word for word advice of this program.
    pub(crate) fn copy_known_advice(&self) -> Vec<String> {
        Application::ALL.into_iter().flat_map(advise).filter(|note| self.notes.contains(note)).collect()
    }
}
