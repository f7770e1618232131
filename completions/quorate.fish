# Print an optspec for argparse to handle cmd's options that are independent of any subcommand.
function __fish_quorate_global_optspecs
    string join \n config= color= v/verbose h/help V/version
end

function __fish_quorate_needs_command
    # Figure out if the current invocation already has a command.
    set -l cmd (commandline -opc)
    set -e cmd[1]
    argparse -s (__fish_quorate_global_optspecs) -- $cmd 2>/dev/null
    or return
    if set -q argv[1]
        # Also print the command, so this can be used to figure out what it is.
        echo $argv[1]
        return 1
    end
    return 0
end

function __fish_quorate_using_subcommand
    set -l cmd (__fish_quorate_needs_command)
    test -z "$cmd"
    and return 1
    contains -- $cmd[1] $argv
end

complete -c quorate -n "__fish_quorate_needs_command" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_needs_command" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_needs_command" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_needs_command" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_needs_command" -s V -l version -d 'Print version'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "check" -d 'Check clusters; report problems and how to fix them'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "diagnose" -d 'Find why a cluster is slow, grows, or keeps electing'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "status" -d 'Show members: role, version, lag, fsync, certificates'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "inspect" -d 'Read data directories, logs and snapshots offline'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "lab" -d 'Start, break and remove test clusters of real servers'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "probe" -d 'Measure fsync and commit latency; show a listener\'s TLS'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "member" -d 'List, add, remove, promote and replace members safely'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "defrag" -d 'Shrink etcd\'s database files; get out of NOSPACE'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "restart" -d 'Restart or upgrade one member at a time'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "snapshot" -d 'Save, verify, compare and prune snapshots'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "backup" -d 'Save a snapshot to the place in the config file'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "recover" -d 'Recover a cluster that has lost its quorum'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "lock" -d 'Run a command while no other client does'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "elect" -d 'Elect one of several machines to run a job'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "fence" -d 'Make a database refuse writers that have lost their lock'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "drill" -d 'Practise recovery on a test cluster; keep the evidence'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "config" -d 'Write, show and check the config file'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "runbook" -d 'Built-in runbooks for on-call'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "serve" -d 'Run a Prometheus exporter with a status page'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "baseline" -d 'Record who is a member; show what has changed since'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "merge" -d 'Join the reports of `check --shard` into one'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "explain" -d 'Explain a check, its limits, and how to fix its findings'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "size" -d 'Show how many failures a cluster of N voters tolerates'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "schema" -d 'Print the JSON schema of an output, or of the config file'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "completions" -d 'Print shell completions'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "man" -d 'Print a manual page, or write all of them'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "doctor" -d 'Show which servers, tools and limits this machine has'
complete -c quorate -n "__fish_quorate_needs_command" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand check" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -s o -l output -d 'Output: table, json, …' -r -f -a "table\t'for people'
json\t'for scripts, as in `quorate schema check`'
markdown\t'for a ticket or a job summary'
html\t'a status page in one file'
junit\t'for CI: a suite per cluster, a case per check'
sarif\t'for code scanning, SARIF 2.1.0'
github\t'annotations for GitHub Actions'
prometheus\t'for the node exporter\'s textfile collector'
nagios\t'one line with performance data; exit codes 0 to 3'"
complete -c quorate -n "__fish_quorate_using_subcommand check" -l report -d 'Also write the result to a file in another format' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l fail-on -d 'Severity that fails [default: critical]' -r -f -a "warning\t''
critical\t''
never\t''"
complete -c quorate -n "__fish_quorate_using_subcommand check" -l only -d 'Run only these checks or families' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l skip -d 'Do not run these checks or families' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l timeout -d 'Time limit [default: 2s; forwarded: 5s]' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l window -d 'Query twice, with this interval, to measure rates [default: compare with the previous run]' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l before-restart -d 'Check if this member may restart now' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l shard -d 'With --all: check only part I of N, counted from 0' -r
complete -c quorate -n "__fish_quorate_using_subcommand check" -l save-facts -d 'Save all data that was read, to check it again with --facts' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l snapshot -d 'Check a snapshot or data directory' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l wal-dir -d 'With --snapshot: log directory, if it is separate' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l facts -d 'Check the data that --save-facts saved' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand check" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand check" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand check" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand check" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand check" -l deep -d 'Also run expensive checks'
complete -c quorate -n "__fish_quorate_using_subcommand check" -l accept-data-loss -d 'Forget the position that this machine remembers'
complete -c quorate -n "__fish_quorate_using_subcommand check" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand check" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -s o -l output -d 'Output: table, json, …' -r -f -a "table\t'for people'
json\t'for scripts, as in `quorate schema check`'
markdown\t'for a ticket or a job summary'
html\t'a status page in one file'
junit\t'for CI: a suite per cluster, a case per check'
sarif\t'for code scanning, SARIF 2.1.0'
github\t'annotations for GitHub Actions'
prometheus\t'for the node exporter\'s textfile collector'
nagios\t'one line with performance data; exit codes 0 to 3'"
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l report -d 'Also write the result to a file in another format' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l symptom -d 'What you see, even if it is below quorate\'s limits' -r -f -a "slow\t'Requests take too long'
errors\t'Requests or connections fail'
sessions\t'Clients lose their sessions'
elections\t'The leader changes'
growth\t'The data or its files grow'
memory\t'A server uses too much memory'"
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l since -d 'How far back to read the logs' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l window -d 'How long to measure' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l save -d 'Also write an archive to keep or send' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l from -d 'Judge an archive instead of a cluster' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l fail-on -d 'Severity that fails [default: critical]' -r -f -a "warning\t''
critical\t''
never\t''"
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l only -d 'Run only these checks or families' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l skip -d 'Do not run these checks or families' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l timeout -d 'Time limit [default: 2s; forwarded: 5s]' -r
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -l deep -d 'Also read what is expensive'
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand diagnose" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand status" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand status" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand status" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand status" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand status" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand status" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand status" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand status" -l timeout -d 'Time limit for each update [default: 2s; forwarded: 5s]' -r
complete -c quorate -n "__fish_quorate_using_subcommand status" -l watch -d 'Repeat at this interval [2s if omitted]' -r
complete -c quorate -n "__fish_quorate_using_subcommand status" -l count -d 'With --watch: stop after N updates' -r
complete -c quorate -n "__fish_quorate_using_subcommand status" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand status" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand status" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand status" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand status" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand status" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand status" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l wal-dir -d 'Log directory, if it is separate' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l from-index -d 'With --log: first index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l to-index -d 'With --log: last index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l prefix -d 'With --log: only keys with this prefix' -r
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l type -d 'With --log: only entries of these types' -r -f -a "put\t''
delete\t''
txn\t''
range\t''
compaction\t''
lease-grant\t''
lease-revoke\t''
lease-checkpoint\t''
conf-change\t''
member-attributes\t''
cluster-version\t''
alarm\t''
auth\t''
downgrade\t''
v2\t''
empty\t''
create-session\t''
close-session\t''
create\t''
create-ephemeral\t''
create-container\t''
create-ttl\t''
delete-container\t''
set-data\t''
set-acl\t''
check\t''
reconfig\t''
multi\t''
error\t''
kvs\t''
register\t''
deregister\t''
session\t''
configuration\t''"
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l voters -d 'With --survivors: number of voters in the cluster, if the copies do not contain it' -r
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l log -d 'Print the log, entry by entry'
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l values -d 'With --log: also show the first 256 bytes of each value; values may be secrets'
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -l survivors -d 'Rank copies of one cluster for a recovery'
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand inspect" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "up" -d 'Start a cluster and wait until every member is ready'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "status" -d 'Show labs and the state of their members'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "kill" -d 'Kill members'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "pause" -d 'Pause members (SIGSTOP)'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "resume" -d 'Resume paused members (SIGCONT)'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "start" -d 'Start stopped members, with the same arguments as before'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "partition" -d 'Block the network between groups of members: \'n1,n2|n3\''
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "heal" -d 'Restore the network between all members'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "down" -d 'Stop labs and delete their files'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and not __fish_seen_subcommand_from up status kill pause resume start partition heal down help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l nodes -d 'Number of members' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l tls-days -d 'Validity of the certificates in days (not of the CA)' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l server-version -d 'Version [default: first one found]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l dir -d 'Directory for the lab' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l name -d 'Name of the lab [default: the backend]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l server-arg -d 'Additional argument for every server' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l timeout -d 'Maximum wait until ready' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l tls -d 'Use TLS, with new certificates'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l no-client-cert-auth -d 'Do not require client certificates'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l isolated -d 'Allow `lab partition` (needs root)'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -l with-apiserver -d 'Also start a Kubernetes API server on it'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from up" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from status" -l dir -d 'Directory of the lab' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from status" -l member -d 'Exit with 0 only if this member is running' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from status" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from status" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from status" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from status" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from kill" -s s -l signal -d 'Signal, as number or name' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from kill" -l name -d 'Name of the lab [default: the only one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from kill" -l dir -d 'Directory of the lab' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from kill" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from kill" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from kill" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from kill" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from kill" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from pause" -l name -d 'Name of the lab [default: the only one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from pause" -l dir -d 'Directory of the lab' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from pause" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from pause" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from pause" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from pause" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from pause" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from resume" -l name -d 'Name of the lab [default: the only one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from resume" -l dir -d 'Directory of the lab' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from resume" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from resume" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from resume" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from resume" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from resume" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from start" -l timeout -d 'Maximum wait until ready' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from start" -l name -d 'Name of the lab [default: the only one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from start" -l dir -d 'Directory of the lab' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from start" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from start" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from start" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from start" -l wait -d 'Wait until they are ready'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from start" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from start" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from partition" -l name -d 'Name of the lab [default: the only one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from partition" -l dir -d 'Directory of the lab' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from partition" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from partition" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from partition" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from partition" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from partition" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from heal" -l dir -d 'Directory of the lab' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from heal" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from heal" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from heal" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from heal" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from heal" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from down" -l dir -d 'Directory of the lab' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from down" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from down" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from down" -l all -d 'All labs'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from down" -l keep-data -d 'Stop the servers, but keep data and logs'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from down" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from down" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "up" -d 'Start a cluster and wait until every member is ready'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "status" -d 'Show labs and the state of their members'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "kill" -d 'Kill members'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "pause" -d 'Pause members (SIGSTOP)'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "resume" -d 'Resume paused members (SIGCONT)'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "start" -d 'Start stopped members, with the same arguments as before'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "partition" -d 'Block the network between groups of members: \'n1,n2|n3\''
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "heal" -d 'Restore the network between all members'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "down" -d 'Stop labs and delete their files'
complete -c quorate -n "__fish_quorate_using_subcommand lab; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and not __fish_seen_subcommand_from disk commit tls help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and not __fish_seen_subcommand_from disk commit tls help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand probe; and not __fish_seen_subcommand_from disk commit tls help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and not __fish_seen_subcommand_from disk commit tls help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and not __fish_seen_subcommand_from disk commit tls help" -f -a "disk" -d 'Measure how fast a disk syncs writes'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and not __fish_seen_subcommand_from disk commit tls help" -f -a "commit" -d 'Measure how long a cluster takes to commit a write'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and not __fish_seen_subcommand_from disk commit tls help" -f -a "tls" -d 'Show the TLS settings of a listener'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and not __fish_seen_subcommand_from disk commit tls help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -l size -d 'Total size to write' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -l block -d 'Size of each write' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -l max-time -d 'Stop after this time' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -l fail-on -d 'Fail if the disk is too slow' -r -f -a "warning\t''
never\t''"
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -l dry-run -d 'Show what would be written; write nothing'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from disk" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -s n -l count -d 'Number of writes' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l timeout -d 'Timeout for each write' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l dry-run -d 'Show what would be written; write nothing'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from commit" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from tls" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from tls" -l cacert -d 'CA certificates [default: the system\'s]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from tls" -l truststore-password-file -d 'File that contains the password of --cacert, if that is a PKCS#12 store' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from tls" -l server-name -d 'Name to expect instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from tls" -l timeout -d 'Time limit for everything' -r
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from tls" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from tls" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from tls" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from tls" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from help" -f -a "disk" -d 'Measure how fast a disk syncs writes'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from help" -f -a "commit" -d 'Measure how long a cluster takes to commit a write'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from help" -f -a "tls" -d 'Show the TLS settings of a listener'
complete -c quorate -n "__fish_quorate_using_subcommand probe; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -f -a "list" -d 'List members: role, and whether they started and answer'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -f -a "add" -d 'Add a member'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -f -a "remove" -d 'Remove a member permanently'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -f -a "promote" -d 'Give a learner a vote'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -f -a "replace" -d 'Replace a dead member'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -f -a "update" -d 'Change the peer URLs of a member'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -f -a "lead" -d 'Make another voter the leader'
complete -c quorate -n "__fish_quorate_using_subcommand member; and not __fish_seen_subcommand_from list add remove promote replace update lead help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l peer-urls -d 'Peer URLs of the new member' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l service-timeout -d 'How long a service may take to start or stop' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l timeout -d 'Maximum wait for the servers [default: 60s; on a machine, 5m]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l voter -d 'Add it as a voter at once'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l list-only -d 'Change only the member list, and print how to start the server'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l assume-paused -d 'The operator, Argo CD or Flux that owns the StatefulSet is paused'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l dry-run -d 'Show the effect and the steps; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from add" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l service-timeout -d 'How long a service may take to start or stop' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l timeout -d 'Maximum wait for the servers [default: 60s; on a machine, 5m]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l list-only -d 'Change only the member list, and leave the server alone'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l dry-run -d 'Show the effect and the steps; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from remove" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l timeout -d 'Maximum wait for the servers [default: 60s; on a machine, 5m]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l wait -d 'Also wait until it answers'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l dry-run -d 'Show the effect and the steps; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from promote" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l peer-urls -d 'New peer URLs [default: the old ones]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l name -d 'New name [default: the old one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l service-timeout -d 'How long a service may take to start or stop' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l timeout -d 'Maximum wait for the servers [default: 60s; on a machine, 5m]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l even-if-alive -d 'Replace it even if it answers'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l list-only -d 'Change only the member list, and print how to start the server'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l assume-paused -d 'The operator, Argo CD or Flux that owns the StatefulSet is paused'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l dry-run -d 'Show the effect and the steps; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from replace" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l peer-urls -d 'Its new peer URLs' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l timeout -d 'Maximum wait for the servers [default: 60s; on a machine, 5m]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l dry-run -d 'Show the effect and the steps; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from update" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l timeout -d 'Maximum wait for the servers [default: 60s; on a machine, 5m]' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l dry-run -d 'Show the effect and the steps; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from lead" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "list" -d 'List members: role, and whether they started and answer'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "add" -d 'Add a member'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "remove" -d 'Remove a member permanently'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "promote" -d 'Give a learner a vote'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "replace" -d 'Replace a dead member'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "update" -d 'Change the peer URLs of a member'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "lead" -d 'Make another voter the leader'
complete -c quorate -n "__fish_quorate_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l min-free -d 'Leave out members with less of their file free' -r
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l skip -d 'Go on without these checks' -r -f -a "version-known-bug\t''
disk-space\t''
running-snapshot\t''"
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l timeout -d 'How long a member may take to catch up' -r
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -s o -l output -d 'Output: table or json' -r -f -a "table\t''
json\t''"
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l compact -d 'First drop the history of all keys'
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l dry-run -d 'Show the plan and check it; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand defrag" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l command -d 'Shell command for each machine, while its member is stopped' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l members -d 'Restart only these members [default: all]' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l skip -d 'Go on despite findings of these checks' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l command-timeout -d 'How long the command may take on one machine' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l timeout -d 'How long a member may take to catch up' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -s o -l output -d 'Output: table or json' -r -f -a "table\t''
json\t''"
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l service-timeout -d 'How long a service may take to start or stop' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l without-quorum -d 'Restart a cluster that has no quorum'
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l dry-run -d 'Show the plan and check it; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand restart" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand restart" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand restart" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "save" -d 'Save a snapshot and verify it'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "follow" -d 'Save snapshots, and every change between them'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "rebuild" -d 'Write the snapshot of one moment of a repository'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "salvage" -d 'Rescue a damaged data directory as a snapshot'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "verify" -d 'Verify a snapshot: digest, all pages, all records'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "inspect" -d 'Show the content of a snapshot: members, keys, users, alarms'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "diff" -d 'Compare a snapshot with another one or with a cluster'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "get" -d 'Read keys and values from a backup'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "restore" -d 'Write chosen keys of a backup into the cluster'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "list" -d 'List the snapshots in a directory or a bucket'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "prune" -d 'Delete old snapshots in a directory or a bucket'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and not __fish_seen_subcommand_from save follow rebuild salvage verify inspect diff get restore list prune help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l to -d 'Output file or directory, instead of the second argument' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l member -d 'Member to save from' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l encrypt-to -d 'Public key of age, or a file with some' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l timeout -d 'Time limit to start the stream' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l idle -d 'Maximum pause of the stream' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l all-members -d 'Save one snapshot per member to DIR'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l rename-existing -d 'Rename an existing FILE, then save'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l accept-data-loss -d 'Accept that the cluster lacks data of its earlier backups'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from save" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l to -d 'Repository, instead of the second argument' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l encrypt-to -d 'Public key of age, or a file with some' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l every -d 'Time between full snapshots' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l hash-every -d 'etcd: time between hashes, with which a rebuild is compared' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from follow" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from rebuild" -l to-revision -d 'With a repository: the last revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from rebuild" -l cluster -d 'Name or id of the cluster, if several share the repository' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from rebuild" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from rebuild" -l to-time -d 'Moment of a repository [default: the newest]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from rebuild" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from rebuild" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from rebuild" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from rebuild" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from rebuild" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from salvage" -l wal-dir -d 'Log directory, if it is separate' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from salvage" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from salvage" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from salvage" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from salvage" -l confirmed-only -d 'Leave out writes that may have had no majority'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from salvage" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from salvage" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from verify" -l wal-dir -d 'Log directory, if it is separate' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from verify" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from verify" -l to-time -d 'Moment of a repository [default: the newest]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from verify" -l to-revision -d 'With a repository: the last revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from verify" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from verify" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from verify" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from verify" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from verify" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from inspect" -l wal-dir -d 'Log directory, if it is separate' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from inspect" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from inspect" -l to-time -d 'Moment of a repository [default: the newest]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from inspect" -l to-revision -d 'With a repository: the last revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from inspect" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from inspect" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from inspect" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from inspect" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from inspect" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l from-time -d 'With a repository: the first moment, such as 2026-03-01T14:03:00Z or "10m ago"' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l from-revision -d 'With a repository: the first revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l to-time -d 'Moment of a repository [default: the newest]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l to-revision -d 'With a repository: the last revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l examples -d 'Number of keys to show' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l timeout -d 'Time limit for each member' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from diff" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l key -d 'Select this key; can be repeated' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l prefix -d 'Select this prefix; can be repeated' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l kubernetes-namespace -d 'Select a namespace and its objects' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l to-revision -d 'With a repository: the last revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l from-time -d 'With a repository: search its changes from this time on' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l cluster -d 'Name or id of the cluster, if several share the repository' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l wal-dir -d 'Log directory of a data directory, if it is separate' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l to-time -d 'Moment of a repository' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l all-keys -d 'Select all keys'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l hex -d 'Keys and prefixes are given in hexadecimal'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l before-deletion -d 'Use the moment before their deletion'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -l history -d 'Show their changes and deletions'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from get" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l key -d 'Select this key; can be repeated' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l prefix -d 'Select this prefix; can be repeated' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l kubernetes-namespace -d 'Select a namespace and its objects' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l to-revision -d 'With a repository: the last revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l from-time -d 'With a repository: search its changes from this time on' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l cluster -d 'Name or id of the cluster, if several share the repository' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l wal-dir -d 'Log directory of a data directory, if it is separate' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l rate -d 'Most keys a second; 0 for no limit' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l skip -d 'Go on without these checks' -r -f -a "quota\t''
encryption-key\t''"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -s o -l output -d 'Output: table or json' -r -f -a "table\t''
json\t''"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l to-time -d 'Moment of a repository' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l client-key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l timeout -d 'How long a request is repeated without success' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l all-keys -d 'Select all keys'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l hex -d 'Keys and prefixes are given in hexadecimal'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l before-deletion -d 'Use the moment before their deletion'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l overwrite -d 'Also replace keys with another value'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l allow-foreign-snapshot -d 'Accept the backup of another cluster'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l allow-inexact -d 'Accept the closest moment that the repository has'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l dry-run -d 'Show the plan and check it; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from list" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l keep-last -d 'Keep the newest N of each cluster' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l keep-days -d 'Keep those younger than D days' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l keep-hourly -d 'Keep the last one of each of N hours' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l keep-daily -d 'Keep the last one of each of N days' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l keep-weekly -d 'Keep the last one of each of N weeks' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l keep-monthly -d 'Keep the last one of each of N months' -r
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l yes -d 'Delete them; without it, only list them'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -l dry-run -d 'Only list them, even with --yes'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from prune" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "save" -d 'Save a snapshot and verify it'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "follow" -d 'Save snapshots, and every change between them'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "rebuild" -d 'Write the snapshot of one moment of a repository'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "salvage" -d 'Rescue a damaged data directory as a snapshot'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "verify" -d 'Verify a snapshot: digest, all pages, all records'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "inspect" -d 'Show the content of a snapshot: members, keys, users, alarms'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "diff" -d 'Compare a snapshot with another one or with a cluster'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "get" -d 'Read keys and values from a backup'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "restore" -d 'Write chosen keys of a backup into the cluster'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the snapshots in a directory or a bucket'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "prune" -d 'Delete old snapshots in a directory or a bucket'
complete -c quorate -n "__fish_quorate_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l member -d 'Member to save from' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l encrypt-to -d 'Public key of age, or a file with some' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l timeout -d 'Time limit to start the stream' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l idle -d 'Maximum pause of the stream' -r
complete -c quorate -n "__fish_quorate_using_subcommand backup" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l all-members -d 'Save one snapshot per member to DIR'
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l accept-data-loss -d 'Accept that the cluster lacks data of its earlier backups'
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l rename-existing -d 'Rename an existing FILE, then save'
complete -c quorate -n "__fish_quorate_using_subcommand backup" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand backup" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand backup" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -f -a "plan" -d 'Show what a recovery would do and which data may be lost'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -f -a "run" -d 'Plan a recovery, ask for confirmation, and run it'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -f -a "resume" -d 'Continue an interrupted recovery, or other run'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -f -a "rollback" -d 'Undo an interrupted recovery, or other run'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -f -a "abandon" -d 'End an interrupted run, and start no server'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -f -a "status" -d 'List recoveries and unfinished runs, or show one'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -f -a "clean" -d 'Delete the old data that a run has set aside'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and not __fish_seen_subcommand_from plan run resume rollback abandon status clean help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l assume-dead -d 'Members that will not come back' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l replace -d 'New machine in the place of a lost one: OLD=NAME,PEER_URL[,ssh=USER@HOST][,sudo]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l snapshot -d 'Recover from this snapshot, or from a repository' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l to-time -d 'Moment of a repository [default: the newest]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l to-revision -d 'With a repository: the last revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l backup-password-file -d 'etcd: file with the password at the time of the backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l backup-user -d 'etcd: the user of --backup-password-file [default: that of the usual login]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l backup-token-file -d 'Consul, Vault: file with a token from the time of the backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l restart-survivor -d 'Consul: restart the server that is left, so that no fencing token is given twice' -r -f -a "true\t''
false\t''"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -s o -l output -d 'Output format' -r -f -a "table\t'For people'
json\t'For scripts, as in `quorate schema plan`'
markdown\t'For a ticket'
script\t'A shell script with comments for each host, if you cannot install quorate there'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l to -d 'With -o script: output directory' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l assume-no-jobs -d 'No job uses fencing tokens until the recovery ends'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l assume-paused -d 'The operator, Argo CD or Flux that owns the StatefulSet is paused'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l replace-data -d 'Go back to the snapshot, although members have newer data'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l allow-inexact -d 'Accept another moment of a repository than the one asked for'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l ignore-repository -d 'Do not look whether the repository has newer data than the members'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l allow-foreign-snapshot -d 'Accept a snapshot that was saved from another cluster'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l skip-trial -d 'Do not try the backup first'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l alone -d 'Except for etcd: make the server that is left the only voter'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from plan" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l assume-dead -d 'Members that will not come back' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l replace -d 'New machine in the place of a lost one: OLD=NAME,PEER_URL[,ssh=USER@HOST][,sudo]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l snapshot -d 'Recover from this snapshot, or from a repository' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l to-time -d 'Moment of a repository [default: the newest]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l to-revision -d 'With a repository: the last revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l backup-password-file -d 'etcd: file with the password at the time of the backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l backup-user -d 'etcd: the user of --backup-password-file [default: that of the usual login]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l backup-token-file -d 'Consul, Vault: file with a token from the time of the backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l restart-survivor -d 'Consul: restart the server that is left, so that no fencing token is given twice' -r -f -a "true\t''
false\t''"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l service-timeout -d 'How long a service may take to start or stop' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l idle -d 'Stop a snapshot if no data arrives for this long' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l assume-no-jobs -d 'No job uses fencing tokens until the recovery ends'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l assume-paused -d 'The operator, Argo CD or Flux that owns the StatefulSet is paused'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l replace-data -d 'Go back to the snapshot, although members have newer data'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l allow-inexact -d 'Accept another moment of a repository than the one asked for'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l ignore-repository -d 'Do not look whether the repository has newer data than the members'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l allow-foreign-snapshot -d 'Accept a snapshot that was saved from another cluster'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l skip-trial -d 'Do not try the backup first'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l alone -d 'Except for etcd: make the server that is left the only voter'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l dry-run -d 'Check all preconditions; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from run" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l run -d 'Run [default: the only unfinished one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l assume-dead -d 'Members that were lost during the run, and will not come back' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l command -d 'To take over a restart: the command that it got with --command' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l timeout -d 'After defrag, restart or member: how long a member may take to catch up' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l backup-password-file -d 'etcd: file with the password at the time of the backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l backup-user -d 'etcd: the user of --backup-password-file [default: that of the usual login]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l backup-token-file -d 'Consul, Vault: file with a token from the time of the backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l service-timeout -d 'How long a service may take to start or stop' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l idle -d 'Stop a snapshot if no data arrives for this long' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from resume" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l run -d 'Run [default: the only unfinished one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l assume-dead -d 'Members that were lost during the run, and will not come back' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l command -d 'To take over a restart: the command that it got with --command' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l timeout -d 'After defrag, restart or member: how long a member may take to catch up' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l backup-password-file -d 'etcd: file with the password at the time of the backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l backup-user -d 'etcd: the user of --backup-password-file [default: that of the usual login]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l backup-token-file -d 'Consul, Vault: file with a token from the time of the backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l service-timeout -d 'How long a service may take to start or stop' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l idle -d 'Stop a snapshot if no data arrives for this long' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from rollback" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l run -d 'Run [default: the only unfinished one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l assume-dead -d 'Members that were lost during the run, and will not come back' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l service-timeout -d 'How long a service may take to start or stop' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l idle -d 'Stop a snapshot if no data arrives for this long' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from abandon" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from status" -s o -l output -d 'Output format' -r -f -a "table\t'For people'
json\t'For scripts'
markdown\t'The report of one run'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from status" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from status" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from status" -l with-ended -d 'Also list runs of defrag, restart and member that have ended'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from status" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l run -d 'Run [default: the only one that has left old data]' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l host-timeout -d 'How long an SSH login or one query of a host may take' -r
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l dry-run -d 'List the paths and their sizes; delete nothing'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from clean" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from help" -f -a "plan" -d 'Show what a recovery would do and which data may be lost'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from help" -f -a "run" -d 'Plan a recovery, ask for confirmation, and run it'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from help" -f -a "resume" -d 'Continue an interrupted recovery, or other run'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from help" -f -a "rollback" -d 'Undo an interrupted recovery, or other run'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from help" -f -a "abandon" -d 'End an interrupted run, and start no server'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from help" -f -a "status" -d 'List recoveries and unfinished runs, or show one'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from help" -f -a "clean" -d 'Delete the old data that a run has set aside'
complete -c quorate -n "__fish_quorate_using_subcommand recover; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and not __fish_seen_subcommand_from exec show release help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and not __fish_seen_subcommand_from exec show release help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lock; and not __fish_seen_subcommand_from exec show release help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and not __fish_seen_subcommand_from exec show release help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and not __fish_seen_subcommand_from exec show release help" -f -a "exec" -d 'Run a command while holding a lock'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and not __fish_seen_subcommand_from exec show release help" -f -a "show" -d 'Show who holds a lock and who waits for it'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and not __fish_seen_subcommand_from exec show release help" -f -a "release" -d 'Take a lock from its holder'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and not __fish_seen_subcommand_from exec show release help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l ttl -d 'How long the cluster keeps the lock if this machine is silent' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l grace -d 'Time between TERM and KILL when the lock is lost [default: 5s]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l max-wait -d 'Maximum wait for the lock; 0 does not wait [default: no limit]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from exec" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l force -d 'Take the lock from a holder that is still alive'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l yes -d 'Do not ask for confirmation'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l dry-run -d 'Show the holder; change nothing'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from release" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from help" -f -a "exec" -d 'Run a command while holding a lock'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from help" -f -a "show" -d 'Show who holds a lock and who waits for it'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from help" -f -a "release" -d 'Take a lock from its holder'
complete -c quorate -n "__fish_quorate_using_subcommand lock; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and not __fish_seen_subcommand_from run show help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and not __fish_seen_subcommand_from run show help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand elect; and not __fish_seen_subcommand_from run show help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and not __fish_seen_subcommand_from run show help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and not __fish_seen_subcommand_from run show help" -f -a "run" -d 'Run a command on one machine of several'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and not __fish_seen_subcommand_from run show help" -f -a "show" -d 'Show who leads, and when the job ran last'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and not __fish_seen_subcommand_from run show help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l ttl -d 'How long the cluster keeps the lock if this machine is silent' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l grace -d 'Time between TERM and KILL when the lock is lost [default: 5s]' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l every -d 'Run COMMAND once in each period, on whichever machine leads' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from run" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from help" -f -a "run" -d 'Run a command on one machine of several'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from help" -f -a "show" -d 'Show who leads, and when the job ran last'
complete -c quorate -n "__fish_quorate_using_subcommand elect; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand fence; and not __fish_seen_subcommand_from sql help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand fence; and not __fish_seen_subcommand_from sql help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand fence; and not __fish_seen_subcommand_from sql help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand fence; and not __fish_seen_subcommand_from sql help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand fence; and not __fish_seen_subcommand_from sql help" -f -a "sql" -d 'Print SQL that makes a database refuse old fencing tokens'
complete -c quorate -n "__fish_quorate_using_subcommand fence; and not __fish_seen_subcommand_from sql help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand fence; and __fish_seen_subcommand_from sql" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand fence; and __fish_seen_subcommand_from sql" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand fence; and __fish_seen_subcommand_from sql" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand fence; and __fish_seen_subcommand_from sql" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand fence; and __fish_seen_subcommand_from help" -f -a "sql" -d 'Print SQL that makes a database refuse old fencing tokens'
complete -c quorate -n "__fish_quorate_using_subcommand fence; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and not __fish_seen_subcommand_from list run due show help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and not __fish_seen_subcommand_from list run due show help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and not __fish_seen_subcommand_from list run due show help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and not __fish_seen_subcommand_from list run due show help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and not __fish_seen_subcommand_from list run due show help" -f -a "list" -d 'List scenarios and past drills'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and not __fish_seen_subcommand_from list run due show help" -f -a "run" -d 'Run a drill: break a temporary cluster and recover it'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and not __fish_seen_subcommand_from list run due show help" -f -a "due" -d 'Check if a drill is due, for example in CI'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and not __fish_seen_subcommand_from list run due show help" -f -a "show" -d 'Show a past drill'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and not __fish_seen_subcommand_from list run due show help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from list" -l evidence -d 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from list" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from list" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from list" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l note -d 'Text for the evidence, such as a ticket' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l snapshot -d 'Backup for `restore` or `readiness`; only read' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l token-file -d 'File that contains the token of TARGET, for Consul or Vault' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l to-time -d 'Moment of a repository [default: the newest]' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l to-revision -d 'With a repository: the last revision, raft index or zxid' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l identity -d 'File with the private key of an encrypted backup' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l backend -d 'etcd, zookeeper, consul or vault [default: etcd]' -r -f -a "etcd\t''
zookeeper\t''
consul\t''
vault\t''"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l server-version -d 'Server version [default: first one found]' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l nodes -d 'Number of members' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l verify-with -d 'Your own test of the recovered cluster' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l unseal-with -d 'With `restore` of Vault: a command that unseals it' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l seal-config -d 'With `restore` of Vault with auto-unseal: a file with its block `seal`' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l seal-address -d 'An address that another kind of seal needs, such as that of a KMS; can be repeated' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l max-outage -d 'Longest outage allowed [default: 5m; by hand 30m]' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l evidence -d 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -s o -l output -d 'Output: table, json, …' -r -f -a "table\t'for people'
json\t'for scripts, as in `quorate schema drill`'
markdown\t'for a ticket or an audit'
html\t'a page with a timeline'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l report -d 'Also write the result to a file in another format' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l by-hand -d 'stuck-quorum: you recover it, the drill judges'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l allow-network -d 'Run `restore` even if its server cannot be isolated'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l tls -d 'Use TLS'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -l keep-lab -d 'Do not remove the lab at the end'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from run" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -l max-age -d 'Maximum age of the last drill' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -l scenario -d 'Scenarios that must have passed' -r -f -a "stuck-quorum\t''
readiness\t''
dead-return\t''
corrupt-survivor\t''
minority-partition\t''
slow-disk\t''
restore\t''
singleton-job\t''
naive-lock\t''"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -l backend -d 'Count only drills of this system' -r -f -a "etcd\t''
zookeeper\t''
consul\t''
vault\t''"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -l server-version -d 'Count only drills with this server version, such as 3.6 or 3.6.18' -r
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -l fail-on -d 'Severity that fails' -r -f -a "warning\t'Also one that is due soon'
critical\t'One that is due'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -l evidence -d 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from due" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from show" -l evidence -d 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from show" -s o -l output -d 'Output: table, json, …' -r -f -a "table\t'for people'
json\t'for scripts, as in `quorate schema drill`'
markdown\t'for a ticket or an audit'
html\t'a page with a timeline'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from show" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from show" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from show" -l verify -d 'Verify the checksums of all evidence'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from help" -f -a "list" -d 'List scenarios and past drills'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from help" -f -a "run" -d 'Run a drill: break a temporary cluster and recover it'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from help" -f -a "due" -d 'Check if a drill is due, for example in CI'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from help" -f -a "show" -d 'Show a past drill'
complete -c quorate -n "__fish_quorate_using_subcommand drill; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand config; and not __fish_seen_subcommand_from init show check help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and not __fish_seen_subcommand_from init show check help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand config; and not __fish_seen_subcommand_from init show check help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand config; and not __fish_seen_subcommand_from init show check help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand config; and not __fish_seen_subcommand_from init show check help" -f -a "init" -d 'Write a config file for a cluster'
complete -c quorate -n "__fish_quorate_using_subcommand config; and not __fish_seen_subcommand_from init show check help" -f -a "show" -d 'Show the settings in force, and where each comes from'
complete -c quorate -n "__fish_quorate_using_subcommand config; and not __fish_seen_subcommand_from init show check help" -f -a "check" -d 'Compare the config file with the cluster and its machines'
complete -c quorate -n "__fish_quorate_using_subcommand config; and not __fish_seen_subcommand_from init show check help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l ssh -d 'User for SSH to the machines of the other members' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l name -d 'Name of the cluster in the file [default: name of its system]' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l snapshots -d 'Where `backup` is to save: a directory, or s3://BUCKET/PREFIX' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l to -d 'File to write, or - for stdout' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l sudo -d 'Become root with sudo after the SSH login'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from init" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from show" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from show" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from show" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from check" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from help" -f -a "init" -d 'Write a config file for a cluster'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from help" -f -a "show" -d 'Show the settings in force, and where each comes from'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from help" -f -a "check" -d 'Compare the config file with the cluster and its machines'
complete -c quorate -n "__fish_quorate_using_subcommand config; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and not __fish_seen_subcommand_from list show run help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and not __fish_seen_subcommand_from list show run help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and not __fish_seen_subcommand_from list show run help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and not __fish_seen_subcommand_from list show run help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and not __fish_seen_subcommand_from list show run help" -f -a "list" -d 'List the runbooks, and the checks that refer to them'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and not __fish_seen_subcommand_from list show run help" -f -a "show" -d 'Show a runbook'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and not __fish_seen_subcommand_from list show run help" -f -a "run" -d 'Run the commands of a runbook, one after the other'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and not __fish_seen_subcommand_from list show run help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from list" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from list" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from list" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from show" -l set -d 'Value that replaces {NAME}' -r
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from show" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from show" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from show" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from run" -l set -d 'Value that replaces {NAME}' -r
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from run" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from run" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from run" -l dry-run -d 'Show the commands; run nothing'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from run" -l yes -d 'Do not ask; pass --yes to each change'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from run" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from run" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the runbooks, and the checks that refer to them'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from help" -f -a "show" -d 'Show a runbook'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from help" -f -a "run" -d 'Run the commands of a runbook, one after the other'
complete -c quorate -n "__fish_quorate_using_subcommand runbook; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l listen -d 'Address; :PORT is every interface' -r
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l tls-cert -d 'Serve HTTPS with this certificate' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l tls-key -d 'Its key, if it is in another file' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l require-token-file -d 'Require the token in this file' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l accept -d 'Go on despite these hazards' -r -f -a "active-operator\t''
client-outage\t''
copy-reaches-original\t''
copy-revokes-leases\t''
diverged-backup\t''
empty-volumes\t''
foreign-backup\t''
foreign-disk\t''
incomplete-backup\t''
inexact-moment\t''
locked-out-clients\t''
newer-backup\t''
newer-disk\t''
no-upkeep-lock\t''
open-access\t''
plain-secrets\t''
repeated-ids\t''
repeated-jobs\t''
repeated-tokens\t''
revoked-leases\t''
running-application\t''
sealed-member\t''
second-cluster\t''
unchecked-objects\t''
unfinished-keys\t''
unknown-members\t''
unproven-backup\t''
unproven-id\t''
unproven-start\t''
unreachable-member\t''
unreadable-secrets\t''"
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l allow-host -d 'Also answer to this name, such as that of a proxy' -r
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l max-requests -d 'Requests at a time; more get 429' -r
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l max-connected -d 'Clusters whose connections stay open' -r
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l refresh -d 'Longest life of connections to a healthy cluster' -r
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand serve" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand serve" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand serve" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and not __fish_seen_subcommand_from save diff help" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and not __fish_seen_subcommand_from save diff help" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and not __fish_seen_subcommand_from save diff help" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and not __fish_seen_subcommand_from save diff help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and not __fish_seen_subcommand_from save diff help" -f -a "save" -d 'Write members, certificates and security settings to a file'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and not __fish_seen_subcommand_from save diff help" -f -a "diff" -d 'Show what has changed since the baseline was saved'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and not __fish_seen_subcommand_from save diff help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l timeout -d 'Time limit [default: 2s; forwarded: 5s]' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -l dry-run -d 'Show the changes, and write nothing'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -s y -l yes -d 'Replace a baseline that differs without asking'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from save" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l backend -d 'System at --endpoints [default: that of the scheme or the port, else etcd]' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l cacert -d 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l cert -d 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l key -d 'Client key, if it is not in the file of --cert' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l keystore-password-file -d 'File that contains the password of --cert or its key, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l truststore-password-file -d 'File that contains the password of --cacert, if that is another' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l server-name -d 'Name to expect in the servers\' certificates, instead of the host' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l user -d 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l password-file -d 'File that contains the password, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l jaas-file -d 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l keytab -d 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l server-principal -d 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l token-file -d 'File that contains the token of Consul or Vault, or - for stdin' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l kubeconfig -d 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod\'s own account]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l context -d 'Context of the kubeconfig [default: its current one]' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l timeout -d 'Time limit [default: 2s; forwarded: 5s]' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l endpoints -d 'Client URLs of one cluster, separated by commas; instead of TARGET' -r
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l insecure-skip-tls-verify -d 'Connect even if a server\'s certificate is invalid; `check` still reports it'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l kerberos -d 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -l all -d 'All clusters in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from diff" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from help" -f -a "save" -d 'Write members, certificates and security settings to a file'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from help" -f -a "diff" -d 'Show what has changed since the baseline was saved'
complete -c quorate -n "__fish_quorate_using_subcommand baseline; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand merge" -s o -l output -d 'Output: table, json, …' -r -f -a "table\t'for people'
json\t'for scripts, as in `quorate schema check`'
markdown\t'for a ticket or a job summary'
html\t'a status page in one file'
junit\t'for CI: a suite per cluster, a case per check'
sarif\t'for code scanning, SARIF 2.1.0'
github\t'annotations for GitHub Actions'
prometheus\t'for the node exporter\'s textfile collector'
nagios\t'one line with performance data; exit codes 0 to 3'"
complete -c quorate -n "__fish_quorate_using_subcommand merge" -l report -d 'Also write the result to a file in another format' -r
complete -c quorate -n "__fish_quorate_using_subcommand merge" -l fail-on -d 'Severity that fails [default: that of each check]' -r -f -a "warning\t''
critical\t''
never\t''"
complete -c quorate -n "__fish_quorate_using_subcommand merge" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand merge" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand merge" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand merge" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand explain" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand explain" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand explain" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand explain" -l list -d 'List all checks with their questions'
complete -c quorate -n "__fish_quorate_using_subcommand explain" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand explain" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand size" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand size" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand size" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand size" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand size" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand schema" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand schema" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand schema" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand schema" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand completions" -l to -d 'Write the files for all shells to a directory' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand completions" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand completions" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand completions" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand completions" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand man" -l to -d 'Write one page for each command to a directory' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand man" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand man" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand man" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand man" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand doctor" -s o -l output -d 'Output: table or json' -r -f -a "table\t'For people'
json\t'For scripts'"
complete -c quorate -n "__fish_quorate_using_subcommand doctor" -l config -d 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]' -r -F
complete -c quorate -n "__fish_quorate_using_subcommand doctor" -l color -d 'When to use colour' -r -f -a "auto\t'On a terminal, unless NO_COLOR is set'
always\t'Always'
never\t'Never'"
complete -c quorate -n "__fish_quorate_using_subcommand doctor" -s v -l verbose -d 'Show more, such as checks that passed and all rows of long lists'
complete -c quorate -n "__fish_quorate_using_subcommand doctor" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "check" -d 'Check clusters; report problems and how to fix them'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "diagnose" -d 'Find why a cluster is slow, grows, or keeps electing'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "status" -d 'Show members: role, version, lag, fsync, certificates'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "inspect" -d 'Read data directories, logs and snapshots offline'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "lab" -d 'Start, break and remove test clusters of real servers'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "probe" -d 'Measure fsync and commit latency; show a listener\'s TLS'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "member" -d 'List, add, remove, promote and replace members safely'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "defrag" -d 'Shrink etcd\'s database files; get out of NOSPACE'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "restart" -d 'Restart or upgrade one member at a time'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "snapshot" -d 'Save, verify, compare and prune snapshots'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "backup" -d 'Save a snapshot to the place in the config file'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "recover" -d 'Recover a cluster that has lost its quorum'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "lock" -d 'Run a command while no other client does'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "elect" -d 'Elect one of several machines to run a job'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "fence" -d 'Make a database refuse writers that have lost their lock'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "drill" -d 'Practise recovery on a test cluster; keep the evidence'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "config" -d 'Write, show and check the config file'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "runbook" -d 'Built-in runbooks for on-call'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "serve" -d 'Run a Prometheus exporter with a status page'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "baseline" -d 'Record who is a member; show what has changed since'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "merge" -d 'Join the reports of `check --shard` into one'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "explain" -d 'Explain a check, its limits, and how to fix its findings'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "size" -d 'Show how many failures a cluster of N voters tolerates'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "schema" -d 'Print the JSON schema of an output, or of the config file'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "completions" -d 'Print shell completions'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "man" -d 'Print a manual page, or write all of them'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "doctor" -d 'Show which servers, tools and limits this machine has'
complete -c quorate -n "__fish_quorate_using_subcommand help; and not __fish_seen_subcommand_from check diagnose status inspect lab probe member defrag restart snapshot backup recover lock elect fence drill config runbook serve baseline merge explain size schema completions man doctor help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lab" -f -a "up" -d 'Start a cluster and wait until every member is ready'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lab" -f -a "status" -d 'Show labs and the state of their members'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lab" -f -a "kill" -d 'Kill members'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lab" -f -a "pause" -d 'Pause members (SIGSTOP)'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lab" -f -a "resume" -d 'Resume paused members (SIGCONT)'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lab" -f -a "start" -d 'Start stopped members, with the same arguments as before'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lab" -f -a "partition" -d 'Block the network between groups of members: \'n1,n2|n3\''
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lab" -f -a "heal" -d 'Restore the network between all members'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lab" -f -a "down" -d 'Stop labs and delete their files'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from probe" -f -a "disk" -d 'Measure how fast a disk syncs writes'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from probe" -f -a "commit" -d 'Measure how long a cluster takes to commit a write'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from probe" -f -a "tls" -d 'Show the TLS settings of a listener'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "list" -d 'List members: role, and whether they started and answer'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "add" -d 'Add a member'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "remove" -d 'Remove a member permanently'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "promote" -d 'Give a learner a vote'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "replace" -d 'Replace a dead member'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "update" -d 'Change the peer URLs of a member'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "lead" -d 'Make another voter the leader'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "save" -d 'Save a snapshot and verify it'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "follow" -d 'Save snapshots, and every change between them'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "rebuild" -d 'Write the snapshot of one moment of a repository'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "salvage" -d 'Rescue a damaged data directory as a snapshot'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "verify" -d 'Verify a snapshot: digest, all pages, all records'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "inspect" -d 'Show the content of a snapshot: members, keys, users, alarms'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "diff" -d 'Compare a snapshot with another one or with a cluster'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "get" -d 'Read keys and values from a backup'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "restore" -d 'Write chosen keys of a backup into the cluster'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "list" -d 'List the snapshots in a directory or a bucket'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "prune" -d 'Delete old snapshots in a directory or a bucket'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from recover" -f -a "plan" -d 'Show what a recovery would do and which data may be lost'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from recover" -f -a "run" -d 'Plan a recovery, ask for confirmation, and run it'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from recover" -f -a "resume" -d 'Continue an interrupted recovery, or other run'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from recover" -f -a "rollback" -d 'Undo an interrupted recovery, or other run'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from recover" -f -a "abandon" -d 'End an interrupted run, and start no server'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from recover" -f -a "status" -d 'List recoveries and unfinished runs, or show one'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from recover" -f -a "clean" -d 'Delete the old data that a run has set aside'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lock" -f -a "exec" -d 'Run a command while holding a lock'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lock" -f -a "show" -d 'Show who holds a lock and who waits for it'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from lock" -f -a "release" -d 'Take a lock from its holder'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from elect" -f -a "run" -d 'Run a command on one machine of several'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from elect" -f -a "show" -d 'Show who leads, and when the job ran last'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from fence" -f -a "sql" -d 'Print SQL that makes a database refuse old fencing tokens'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from drill" -f -a "list" -d 'List scenarios and past drills'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from drill" -f -a "run" -d 'Run a drill: break a temporary cluster and recover it'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from drill" -f -a "due" -d 'Check if a drill is due, for example in CI'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from drill" -f -a "show" -d 'Show a past drill'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from config" -f -a "init" -d 'Write a config file for a cluster'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from config" -f -a "show" -d 'Show the settings in force, and where each comes from'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from config" -f -a "check" -d 'Compare the config file with the cluster and its machines'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from runbook" -f -a "list" -d 'List the runbooks, and the checks that refer to them'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from runbook" -f -a "show" -d 'Show a runbook'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from runbook" -f -a "run" -d 'Run the commands of a runbook, one after the other'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from baseline" -f -a "save" -d 'Write members, certificates and security settings to a file'
complete -c quorate -n "__fish_quorate_using_subcommand help; and __fish_seen_subcommand_from baseline" -f -a "diff" -d 'Show what has changed since the baseline was saved'
