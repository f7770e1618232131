//! What a member of etcd that serves does not publish, and its host knows: the variables that set it up, and the certificate with
//! which the API server beside it connects.

use super::environment::read_variables_on_host;
use crate::error::ErrorChain;
use crate::facts::{Facts, Observed, OwnCertificate};
use crate::host::{Host, HostError, HostSpec, Hosts};
use crate::port_probe::certificate::parse_certificate;
use crate::service::{ServiceManager, find_etcd_client_certificate};
use crate::target::Target;
use crate::transport::Deadline;
use futures_util::future::join_all;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A chain has a few thousand bytes.
const CERTIFICATE_LIMIT: u64 = 256 << 10;

/// What the selected checks would use. Each costs a login.
#[derive(Debug, Clone, Copy)]
pub struct HostTopics {
    pub variables: bool,
    pub api_server_certificate: bool,
}

/// What to read on the host of one member.
pub struct HostQuestion {
    member: String,
    host: HostSpec,
    /// The arguments of a server whose settings are all in variables.
    cmdline: Option<Vec<String>>,
    /// The manifest of the server's static pod.
    manifest: Option<PathBuf>,
}

pub struct HostAnswer {
    member: String,
    variables: Option<Observed<BTreeMap<String, String>>>,
    certificate: Option<Observed<OwnCertificate>>,
}

/// Empty for most clusters, whose check then logs in nowhere.
pub fn list_host_questions(target: &Target, facts: &Facts, topics: HostTopics) -> Vec<HostQuestion> {
    let Some(etcd) = facts.native.etcd().filter(|_| target.containers.is_none()) else { return Vec::new() };
    let questions = etcd.responding_members(&facts.common).filter_map(|(native, _)| {
        let member = native.label();
        let declared = target.members.get(&member)?;
        let host = declared.host.clone()?;
        // The variables of a local process are read without a host.
        let is_remote = host.ssh_destination().is_some();
        let vars =
            native.vars.known().filter(|vars| topics.variables && is_remote && vars.cmdline.len() == 1);
        let cmdline = vars.map(|vars| vars.cmdline.clone());
        let manifest = match &declared.service {
            Some(ServiceManager::StaticPod(pod)) if topics.api_server_certificate => Some(pod.0.clone()),
            _ => None,
        };
        (cmdline.is_some() || manifest.is_some()).then_some(HostQuestion { member, host, cmdline, manifest })
    });
    questions.collect()
}

/// Asks all hosts at once.
pub async fn ask_hosts(questions: &[HostQuestion], deadline: Deadline) -> Vec<HostAnswer> {
    let hosts = &Hosts::for_one_look(deadline.remaining());
    let ask = async |question: &HostQuestion| {
        let why = match hosts.open(&question.host) {
            Ok(host) => match deadline.run(ask_host(host.as_ref(), question, deadline)).await {
                Some(answer) => return answer,
                None => format!("{} did not answer in time", question.host.name()),
            },
            Err(error) => error.to_string(),
        };
        HostAnswer {
            member: question.member.clone(),
            variables: question.cmdline.as_ref().map(|_| Observed::unknown(&why)),
            certificate: question.manifest.as_ref().map(|_| Observed::unknown(&why)),
        }
    };
    join_all(questions.iter().map(ask)).await
}

async fn ask_host(host: &dyn Host, question: &HostQuestion, deadline: Deadline) -> HostAnswer {
    let mut answer = HostAnswer { member: question.member.clone(), variables: None, certificate: None };
    if let Some(cmdline) = &question.cmdline {
        answer.variables = Some(read_variables_on_host(host, &question.member, cmdline, deadline).await);
    }
    if let Some(manifest) = &question.manifest {
        let read = read_api_server_certificate(host, manifest, deadline).await;
        answer.certificate = read.unwrap_or_else(|error| Some(Observed::unknown(ErrorChain::from(error))));
    }
    answer
}

/// `None` if no API server beside this manifest of etcd has a client certificate.
async fn read_api_server_certificate(
    host: &dyn Host,
    manifest: &Path,
    deadline: Deadline,
) -> Result<Option<Observed<OwnCertificate>>, HostError> {
    let Some(file) = find_etcd_client_certificate(host, manifest, deadline).await? else { return Ok(None) };
    let pem = host.read_file(&file, CERTIFICATE_LIMIT, deadline).await?;
    let path = file.display().to_string();
    Ok(Some(match CertificateDer::from_pem_slice(&pem).ok().and_then(|der| parse_certificate(&der).ok()) {
        Some(certificate) => Observed::Known(OwnCertificate { path, certificate }),
        None => Observed::unknown(format!("{path} has no certificate")),
    }))
}

pub fn add_host_answers(facts: &mut Facts, answers: Vec<HostAnswer>) {
    for HostAnswer { member, variables, certificate } in answers {
        let mut members = facts.native.etcd_mut().into_iter().flat_map(|etcd| &mut etcd.members);
        if let Some(native) = members.find(|native| native.label() == member)
            && let (Observed::Known(vars), Some(variables)) = (&mut native.vars, variables)
        {
            vars.environment = variables;
        }
        facts.common.api_server_certificates.extend(certificate.map(|certificate| (member, certificate)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::local::LocalHost;
    use crate::transport::block_on;
    use std::time::Duration;

    /// The parts of kubeadm's manifest that lead to the file.
    fn write_manifest(dir: &Path) {
        let manifest = format!(
            "spec:
  containers:
  - command:
    - kube-apiserver
    - --etcd-certfile=/etc/kubernetes/pki/apiserver-etcd-client.crt
    - --etcd-servers=https://127.0.0.1:2379
    volumeMounts:
    - {{mountPath: /etc/kubernetes/pki, name: k8s-certs, readOnly: true}}
  volumes:
  - hostPath: {{path: {}, type: DirectoryOrCreate}}
    name: k8s-certs
",
            dir.display()
        );
        std::fs::write(dir.join("kube-apiserver.yaml"), manifest).expect("a manifest");
    }

    #[test]
    fn the_manifest_of_the_api_server_leads_to_its_certificate() {
        let dir = tempfile::tempdir().expect("a directory");
        let read = || {
            let question = HostQuestion {
                member: "cp1".into(),
                host: HostSpec::Local,
                cmdline: None,
                manifest: Some(dir.path().join("etcd.yaml")),
            };
            let deadline = Deadline::after(Duration::from_secs(60));
            block_on(ask_host(&LocalHost, &question, deadline)).expect("a runtime").certificate
        };
        assert_eq!(read(), None, "a node with etcd alone");
        write_manifest(dir.path());
        assert!(read().expect("it is named").reason().is_some(), "the file is missing");
        let file = dir.path().join("apiserver-etcd-client.crt");
        let made = rcgen::generate_simple_self_signed(["api".to_owned()]).expect("a certificate");
        std::fs::write(&file, made.cert.pem()).expect("a file");
        let found = read().expect("it is named");
        let found = found.known().expect("it is read");
        assert_eq!(found.path, file.display().to_string());
        assert_eq!(found.certificate.names, ["api"]);
    }
}
