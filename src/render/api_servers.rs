//! The API servers of a kubeadm control plane, in the last lines of a recovery.

use crate::plan::api_servers::ApiServer;
use crate::service::ApiServerState;

const SHOW_LOG: &str = "tail /var/log/containers/kube-apiserver-*";

pub fn describe_api_servers(servers: &[ApiServer]) -> String {
    let restarted: Vec<&str> =
        servers.iter().filter(|one| one.is_kubelet_restarted).map(|one| one.member.as_str()).collect();
    let mut text = match restarted[..] {
        [] => String::new(),
        _ => format!(
            "The kubelet was restarted to end its back-off, on the host of {}.\n",
            restarted.join(", ")
        ),
    };
    if !servers.is_empty() && servers.iter().all(|one| one.state == ApiServerState::Answers) {
        return text + "The API server answers on the host of each member.\n";
    }
    for ApiServer { member, state, is_kubelet_restarted } in servers {
        let words = match state {
            ApiServerState::Answers => "answers.".to_owned(),
            ApiServerState::Stopped if *is_kubelet_restarted => {
                format!("does not start. To see why, run there:\n  systemctl status kubelet; {SHOW_LOG}")
            }
            ApiServerState::Stopped => "does not run.\n  The kubelet can wait 5 minutes before it starts it. To end that, run there,\n  \
                 unless the kubelet's certificate has expired:\n  systemctl restart kubelet".to_owned(),
            ApiServerState::NotReady => format!("is not ready. To see why, run there:\n  {SHOW_LOG}"),
            ApiServerState::Unknown(why) => format!("could not be asked: {why}"),
        };
        text.push_str(&format!("The API server on the host of {member} {words}\n"));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_that_has_not_helped_is_not_advised_again() {
        let describe = |state, is_kubelet_restarted| {
            describe_api_servers(&[ApiServer { member: "cp2".into(), state, is_kubelet_restarted }])
        };
        assert!(describe(ApiServerState::Stopped, false).contains("systemctl restart kubelet"));
        let failed = describe(ApiServerState::Stopped, true);
        assert!(failed.contains("cp2 does not start") && !failed.contains("systemctl restart"), "{failed}");
        assert!(describe(ApiServerState::Answers, true).starts_with("The kubelet was restarted"));
        assert_eq!(describe_api_servers(&[]), "");
    }
}
