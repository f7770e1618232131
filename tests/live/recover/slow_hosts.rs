//! Hosts behind a slow login, without a shared connection.

use super::reseed::{filled, has_keys, lose_two};
use super::ssh::Ssh;
use crate::versions;

#[test]
fn a_slow_host_is_waited_for_or_refused_but_never_left_out() {
    let (cluster, _client) = filled("consul", versions::consul());
    let ssh = Ssh::to(&cluster, |member| format!("box-{member}"));
    let program = cluster.home.path("bin/ssh");
    let script = std::fs::read_to_string(&program).expect("readable");
    std::fs::write(
        &program,
        script.replace("exec /usr/bin/ssh", "sleep 2; exec /usr/bin/ssh -o ControlPath=none"),
    )
    .expect("written");
    lose_two(&cluster);
    let run = ["recover", "run", "--yes", "--assume-dead=n2", "--assume-dead=n3"];
    let refused = ssh.run(&cluster, &[&run[..], &["--host-timeout=1s"]].concat()).exits(4);
    refused.says(&["does not answer in time", "--host-timeout"]);
    ssh.run(&cluster, &run).exits(0);
    assert_eq!(cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"]["serving"], 3);
    has_keys(&cluster, &[]);
}
