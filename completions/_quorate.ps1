
using namespace System.Management.Automation
using namespace System.Management.Automation.Language

Register-ArgumentCompleter -Native -CommandName 'quorate' -ScriptBlock {
    param($wordToComplete, $commandAst, $cursorPosition)

    $commandElements = $commandAst.CommandElements
    $command = @(
        'quorate'
        for ($i = 1; $i -lt $commandElements.Count; $i++) {
            $element = $commandElements[$i]
            if ($element -isnot [StringConstantExpressionAst] -or
                $element.StringConstantType -ne [StringConstantType]::BareWord -or
                $element.Value.StartsWith('-') -or
                $element.Value -eq $wordToComplete) {
                break
        }
        $element.Value
    }) -join ';'

    $completions = @(switch ($command) {
        'quorate' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('check', 'check', [CompletionResultType]::ParameterValue, 'Check clusters; report problems and how to fix them')
            [CompletionResult]::new('diagnose', 'diagnose', [CompletionResultType]::ParameterValue, 'Find why a cluster is slow, grows, or keeps electing')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show members: role, version, lag, fsync, certificates')
            [CompletionResult]::new('inspect', 'inspect', [CompletionResultType]::ParameterValue, 'Read data directories, logs and snapshots offline')
            [CompletionResult]::new('lab', 'lab', [CompletionResultType]::ParameterValue, 'Start, break and remove test clusters of real servers')
            [CompletionResult]::new('probe', 'probe', [CompletionResultType]::ParameterValue, 'Measure fsync and commit latency; show a listener''s TLS')
            [CompletionResult]::new('member', 'member', [CompletionResultType]::ParameterValue, 'List, add, remove, promote and replace members safely')
            [CompletionResult]::new('defrag', 'defrag', [CompletionResultType]::ParameterValue, 'Shrink etcd''s database files; get out of NOSPACE')
            [CompletionResult]::new('restart', 'restart', [CompletionResultType]::ParameterValue, 'Restart or upgrade one member at a time')
            [CompletionResult]::new('snapshot', 'snapshot', [CompletionResultType]::ParameterValue, 'Save, verify, compare and prune snapshots')
            [CompletionResult]::new('backup', 'backup', [CompletionResultType]::ParameterValue, 'Save a snapshot to the place in the config file')
            [CompletionResult]::new('recover', 'recover', [CompletionResultType]::ParameterValue, 'Recover a cluster that has lost its quorum')
            [CompletionResult]::new('lock', 'lock', [CompletionResultType]::ParameterValue, 'Run a command while no other client does')
            [CompletionResult]::new('elect', 'elect', [CompletionResultType]::ParameterValue, 'Elect one of several machines to run a job')
            [CompletionResult]::new('fence', 'fence', [CompletionResultType]::ParameterValue, 'Make a database refuse writers that have lost their lock')
            [CompletionResult]::new('drill', 'drill', [CompletionResultType]::ParameterValue, 'Practise recovery on a test cluster; keep the evidence')
            [CompletionResult]::new('config', 'config', [CompletionResultType]::ParameterValue, 'Write, show and check the config file')
            [CompletionResult]::new('runbook', 'runbook', [CompletionResultType]::ParameterValue, 'Built-in runbooks for on-call')
            [CompletionResult]::new('serve', 'serve', [CompletionResultType]::ParameterValue, 'Run a Prometheus exporter with a status page')
            [CompletionResult]::new('baseline', 'baseline', [CompletionResultType]::ParameterValue, 'Record who is a member; show what has changed since')
            [CompletionResult]::new('merge', 'merge', [CompletionResultType]::ParameterValue, 'Join the reports of `check --shard` into one')
            [CompletionResult]::new('explain', 'explain', [CompletionResultType]::ParameterValue, 'Explain a check, its limits, and how to fix its findings')
            [CompletionResult]::new('size', 'size', [CompletionResultType]::ParameterValue, 'Show how many failures a cluster of N voters tolerates')
            [CompletionResult]::new('schema', 'schema', [CompletionResultType]::ParameterValue, 'Print the JSON schema of an output, or of the config file')
            [CompletionResult]::new('completions', 'completions', [CompletionResultType]::ParameterValue, 'Print shell completions')
            [CompletionResult]::new('man', 'man', [CompletionResultType]::ParameterValue, 'Print a manual page, or write all of them')
            [CompletionResult]::new('doctor', 'doctor', [CompletionResultType]::ParameterValue, 'Show which servers, tools and limits this machine has')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;check' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--report', '--report', [CompletionResultType]::ParameterName, 'Also write the result to a file in another format')
            [CompletionResult]::new('--fail-on', '--fail-on', [CompletionResultType]::ParameterName, 'Severity that fails [default: critical]')
            [CompletionResult]::new('--only', '--only', [CompletionResultType]::ParameterName, 'Run only these checks or families')
            [CompletionResult]::new('--skip', '--skip', [CompletionResultType]::ParameterName, 'Do not run these checks or families')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Time limit [default: 2s; forwarded: 5s]')
            [CompletionResult]::new('--window', '--window', [CompletionResultType]::ParameterName, 'Query twice, with this interval, to measure rates [default: compare with the previous run]')
            [CompletionResult]::new('--before-restart', '--before-restart', [CompletionResultType]::ParameterName, 'Check if this member may restart now')
            [CompletionResult]::new('--shard', '--shard', [CompletionResultType]::ParameterName, 'With --all: check only part I of N, counted from 0')
            [CompletionResult]::new('--save-facts', '--save-facts', [CompletionResultType]::ParameterName, 'Save all data that was read, to check it again with --facts')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Check a snapshot or data directory')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--wal-dir', '--wal-dir', [CompletionResultType]::ParameterName, 'With --snapshot: log directory, if it is separate')
            [CompletionResult]::new('--facts', '--facts', [CompletionResultType]::ParameterName, 'Check the data that --save-facts saved')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--deep', '--deep', [CompletionResultType]::ParameterName, 'Also run expensive checks')
            [CompletionResult]::new('--accept-data-loss', '--accept-data-loss', [CompletionResultType]::ParameterName, 'Forget the position that this machine remembers')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;diagnose' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--report', '--report', [CompletionResultType]::ParameterName, 'Also write the result to a file in another format')
            [CompletionResult]::new('--symptom', '--symptom', [CompletionResultType]::ParameterName, 'What you see, even if it is below quorate''s limits')
            [CompletionResult]::new('--since', '--since', [CompletionResultType]::ParameterName, 'How far back to read the logs')
            [CompletionResult]::new('--window', '--window', [CompletionResultType]::ParameterName, 'How long to measure')
            [CompletionResult]::new('--save', '--save', [CompletionResultType]::ParameterName, 'Also write an archive to keep or send')
            [CompletionResult]::new('--from', '--from', [CompletionResultType]::ParameterName, 'Judge an archive instead of a cluster')
            [CompletionResult]::new('--fail-on', '--fail-on', [CompletionResultType]::ParameterName, 'Severity that fails [default: critical]')
            [CompletionResult]::new('--only', '--only', [CompletionResultType]::ParameterName, 'Run only these checks or families')
            [CompletionResult]::new('--skip', '--skip', [CompletionResultType]::ParameterName, 'Do not run these checks or families')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Time limit [default: 2s; forwarded: 5s]')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--deep', '--deep', [CompletionResultType]::ParameterName, 'Also read what is expensive')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;status' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Time limit for each update [default: 2s; forwarded: 5s]')
            [CompletionResult]::new('--watch', '--watch', [CompletionResultType]::ParameterName, 'Repeat at this interval [2s if omitted]')
            [CompletionResult]::new('--count', '--count', [CompletionResultType]::ParameterName, 'With --watch: stop after N updates')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;inspect' {
            [CompletionResult]::new('--wal-dir', '--wal-dir', [CompletionResultType]::ParameterName, 'Log directory, if it is separate')
            [CompletionResult]::new('--from-index', '--from-index', [CompletionResultType]::ParameterName, 'With --log: first index or zxid')
            [CompletionResult]::new('--to-index', '--to-index', [CompletionResultType]::ParameterName, 'With --log: last index or zxid')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'With --log: only keys with this prefix')
            [CompletionResult]::new('--type', '--type', [CompletionResultType]::ParameterName, 'With --log: only entries of these types')
            [CompletionResult]::new('--voters', '--voters', [CompletionResultType]::ParameterName, 'With --survivors: number of voters in the cluster, if the copies do not contain it')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--log', '--log', [CompletionResultType]::ParameterName, 'Print the log, entry by entry')
            [CompletionResult]::new('--values', '--values', [CompletionResultType]::ParameterName, 'With --log: also show the first 256 bytes of each value; values may be secrets')
            [CompletionResult]::new('--survivors', '--survivors', [CompletionResultType]::ParameterName, 'Rank copies of one cluster for a recovery')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('up', 'up', [CompletionResultType]::ParameterValue, 'Start a cluster and wait until every member is ready')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show labs and the state of their members')
            [CompletionResult]::new('kill', 'kill', [CompletionResultType]::ParameterValue, 'Kill members')
            [CompletionResult]::new('pause', 'pause', [CompletionResultType]::ParameterValue, 'Pause members (SIGSTOP)')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Resume paused members (SIGCONT)')
            [CompletionResult]::new('start', 'start', [CompletionResultType]::ParameterValue, 'Start stopped members, with the same arguments as before')
            [CompletionResult]::new('partition', 'partition', [CompletionResultType]::ParameterValue, 'Block the network between groups of members: ''n1,n2|n3''')
            [CompletionResult]::new('heal', 'heal', [CompletionResultType]::ParameterValue, 'Restore the network between all members')
            [CompletionResult]::new('down', 'down', [CompletionResultType]::ParameterValue, 'Stop labs and delete their files')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;lab;up' {
            [CompletionResult]::new('--nodes', '--nodes', [CompletionResultType]::ParameterName, 'Number of members')
            [CompletionResult]::new('--tls-days', '--tls-days', [CompletionResultType]::ParameterName, 'Validity of the certificates in days (not of the CA)')
            [CompletionResult]::new('--server-version', '--server-version', [CompletionResultType]::ParameterName, 'Version [default: first one found]')
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Directory for the lab')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Name of the lab [default: the backend]')
            [CompletionResult]::new('--server-arg', '--server-arg', [CompletionResultType]::ParameterName, 'Additional argument for every server')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Maximum wait until ready')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--tls', '--tls', [CompletionResultType]::ParameterName, 'Use TLS, with new certificates')
            [CompletionResult]::new('--no-client-cert-auth', '--no-client-cert-auth', [CompletionResultType]::ParameterName, 'Do not require client certificates')
            [CompletionResult]::new('--isolated', '--isolated', [CompletionResultType]::ParameterName, 'Allow `lab partition` (needs root)')
            [CompletionResult]::new('--with-apiserver', '--with-apiserver', [CompletionResultType]::ParameterName, 'Also start a Kubernetes API server on it')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab;status' {
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Directory of the lab')
            [CompletionResult]::new('--member', '--member', [CompletionResultType]::ParameterName, 'Exit with 0 only if this member is running')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab;kill' {
            [CompletionResult]::new('-s', '-s', [CompletionResultType]::ParameterName, 'Signal, as number or name')
            [CompletionResult]::new('--signal', '--signal', [CompletionResultType]::ParameterName, 'Signal, as number or name')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Name of the lab [default: the only one]')
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Directory of the lab')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab;pause' {
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Name of the lab [default: the only one]')
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Directory of the lab')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab;resume' {
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Name of the lab [default: the only one]')
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Directory of the lab')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab;start' {
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Maximum wait until ready')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Name of the lab [default: the only one]')
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Directory of the lab')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--wait', '--wait', [CompletionResultType]::ParameterName, 'Wait until they are ready')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab;partition' {
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Name of the lab [default: the only one]')
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Directory of the lab')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab;heal' {
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Directory of the lab')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab;down' {
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Directory of the lab')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All labs')
            [CompletionResult]::new('--keep-data', '--keep-data', [CompletionResultType]::ParameterName, 'Stop the servers, but keep data and logs')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lab;help' {
            [CompletionResult]::new('up', 'up', [CompletionResultType]::ParameterValue, 'Start a cluster and wait until every member is ready')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show labs and the state of their members')
            [CompletionResult]::new('kill', 'kill', [CompletionResultType]::ParameterValue, 'Kill members')
            [CompletionResult]::new('pause', 'pause', [CompletionResultType]::ParameterValue, 'Pause members (SIGSTOP)')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Resume paused members (SIGCONT)')
            [CompletionResult]::new('start', 'start', [CompletionResultType]::ParameterValue, 'Start stopped members, with the same arguments as before')
            [CompletionResult]::new('partition', 'partition', [CompletionResultType]::ParameterValue, 'Block the network between groups of members: ''n1,n2|n3''')
            [CompletionResult]::new('heal', 'heal', [CompletionResultType]::ParameterValue, 'Restore the network between all members')
            [CompletionResult]::new('down', 'down', [CompletionResultType]::ParameterValue, 'Stop labs and delete their files')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;lab;help;up' {
            break
        }
        'quorate;lab;help;status' {
            break
        }
        'quorate;lab;help;kill' {
            break
        }
        'quorate;lab;help;pause' {
            break
        }
        'quorate;lab;help;resume' {
            break
        }
        'quorate;lab;help;start' {
            break
        }
        'quorate;lab;help;partition' {
            break
        }
        'quorate;lab;help;heal' {
            break
        }
        'quorate;lab;help;down' {
            break
        }
        'quorate;lab;help;help' {
            break
        }
        'quorate;probe' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('disk', 'disk', [CompletionResultType]::ParameterValue, 'Measure how fast a disk syncs writes')
            [CompletionResult]::new('commit', 'commit', [CompletionResultType]::ParameterValue, 'Measure how long a cluster takes to commit a write')
            [CompletionResult]::new('tls', 'tls', [CompletionResultType]::ParameterValue, 'Show the TLS settings of a listener')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;probe;disk' {
            [CompletionResult]::new('--size', '--size', [CompletionResultType]::ParameterName, 'Total size to write')
            [CompletionResult]::new('--block', '--block', [CompletionResultType]::ParameterName, 'Size of each write')
            [CompletionResult]::new('--max-time', '--max-time', [CompletionResultType]::ParameterName, 'Stop after this time')
            [CompletionResult]::new('--fail-on', '--fail-on', [CompletionResultType]::ParameterName, 'Fail if the disk is too slow')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show what would be written; write nothing')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;probe;commit' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-n', '-n', [CompletionResultType]::ParameterName, 'Number of writes')
            [CompletionResult]::new('--count', '--count', [CompletionResultType]::ParameterName, 'Number of writes')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Timeout for each write')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show what would be written; write nothing')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;probe;tls' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates [default: the system''s]')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is a PKCS#12 store')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect instead of the host')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Time limit for everything')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;probe;help' {
            [CompletionResult]::new('disk', 'disk', [CompletionResultType]::ParameterValue, 'Measure how fast a disk syncs writes')
            [CompletionResult]::new('commit', 'commit', [CompletionResultType]::ParameterValue, 'Measure how long a cluster takes to commit a write')
            [CompletionResult]::new('tls', 'tls', [CompletionResultType]::ParameterValue, 'Show the TLS settings of a listener')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;probe;help;disk' {
            break
        }
        'quorate;probe;help;commit' {
            break
        }
        'quorate;probe;help;tls' {
            break
        }
        'quorate;probe;help;help' {
            break
        }
        'quorate;member' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List members: role, and whether they started and answer')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a member')
            [CompletionResult]::new('remove', 'remove', [CompletionResultType]::ParameterValue, 'Remove a member permanently')
            [CompletionResult]::new('promote', 'promote', [CompletionResultType]::ParameterValue, 'Give a learner a vote')
            [CompletionResult]::new('replace', 'replace', [CompletionResultType]::ParameterValue, 'Replace a dead member')
            [CompletionResult]::new('update', 'update', [CompletionResultType]::ParameterValue, 'Change the peer URLs of a member')
            [CompletionResult]::new('lead', 'lead', [CompletionResultType]::ParameterValue, 'Make another voter the leader')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;member;list' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;member;add' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--peer-urls', '--peer-urls', [CompletionResultType]::ParameterName, 'Peer URLs of the new member')
            [CompletionResult]::new('--service-timeout', '--service-timeout', [CompletionResultType]::ParameterName, 'How long a service may take to start or stop')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Maximum wait for the servers [default: 60s; on a machine, 5m]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--voter', '--voter', [CompletionResultType]::ParameterName, 'Add it as a voter at once')
            [CompletionResult]::new('--list-only', '--list-only', [CompletionResultType]::ParameterName, 'Change only the member list, and print how to start the server')
            [CompletionResult]::new('--assume-paused', '--assume-paused', [CompletionResultType]::ParameterName, 'The operator, Argo CD or Flux that owns the StatefulSet is paused')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the effect and the steps; change nothing')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;member;remove' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--service-timeout', '--service-timeout', [CompletionResultType]::ParameterName, 'How long a service may take to start or stop')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Maximum wait for the servers [default: 60s; on a machine, 5m]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--list-only', '--list-only', [CompletionResultType]::ParameterName, 'Change only the member list, and leave the server alone')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the effect and the steps; change nothing')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;member;promote' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Maximum wait for the servers [default: 60s; on a machine, 5m]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--wait', '--wait', [CompletionResultType]::ParameterName, 'Also wait until it answers')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the effect and the steps; change nothing')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;member;replace' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--peer-urls', '--peer-urls', [CompletionResultType]::ParameterName, 'New peer URLs [default: the old ones]')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'New name [default: the old one]')
            [CompletionResult]::new('--service-timeout', '--service-timeout', [CompletionResultType]::ParameterName, 'How long a service may take to start or stop')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Maximum wait for the servers [default: 60s; on a machine, 5m]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--even-if-alive', '--even-if-alive', [CompletionResultType]::ParameterName, 'Replace it even if it answers')
            [CompletionResult]::new('--list-only', '--list-only', [CompletionResultType]::ParameterName, 'Change only the member list, and print how to start the server')
            [CompletionResult]::new('--assume-paused', '--assume-paused', [CompletionResultType]::ParameterName, 'The operator, Argo CD or Flux that owns the StatefulSet is paused')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the effect and the steps; change nothing')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;member;update' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--peer-urls', '--peer-urls', [CompletionResultType]::ParameterName, 'Its new peer URLs')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Maximum wait for the servers [default: 60s; on a machine, 5m]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the effect and the steps; change nothing')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;member;lead' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Maximum wait for the servers [default: 60s; on a machine, 5m]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the effect and the steps; change nothing')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;member;help' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List members: role, and whether they started and answer')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a member')
            [CompletionResult]::new('remove', 'remove', [CompletionResultType]::ParameterValue, 'Remove a member permanently')
            [CompletionResult]::new('promote', 'promote', [CompletionResultType]::ParameterValue, 'Give a learner a vote')
            [CompletionResult]::new('replace', 'replace', [CompletionResultType]::ParameterValue, 'Replace a dead member')
            [CompletionResult]::new('update', 'update', [CompletionResultType]::ParameterValue, 'Change the peer URLs of a member')
            [CompletionResult]::new('lead', 'lead', [CompletionResultType]::ParameterValue, 'Make another voter the leader')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;member;help;list' {
            break
        }
        'quorate;member;help;add' {
            break
        }
        'quorate;member;help;remove' {
            break
        }
        'quorate;member;help;promote' {
            break
        }
        'quorate;member;help;replace' {
            break
        }
        'quorate;member;help;update' {
            break
        }
        'quorate;member;help;lead' {
            break
        }
        'quorate;member;help;help' {
            break
        }
        'quorate;defrag' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--min-free', '--min-free', [CompletionResultType]::ParameterName, 'Leave out members with less of their file free')
            [CompletionResult]::new('--skip', '--skip', [CompletionResultType]::ParameterName, 'Go on without these checks')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'How long a member may take to catch up')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--compact', '--compact', [CompletionResultType]::ParameterName, 'First drop the history of all keys')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the plan and check it; change nothing')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;restart' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--command', '--command', [CompletionResultType]::ParameterName, 'Shell command for each machine, while its member is stopped')
            [CompletionResult]::new('--members', '--members', [CompletionResultType]::ParameterName, 'Restart only these members [default: all]')
            [CompletionResult]::new('--skip', '--skip', [CompletionResultType]::ParameterName, 'Go on despite findings of these checks')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'How long the command may take on one machine')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'How long a member may take to catch up')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--service-timeout', '--service-timeout', [CompletionResultType]::ParameterName, 'How long a service may take to start or stop')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--without-quorum', '--without-quorum', [CompletionResultType]::ParameterName, 'Restart a cluster that has no quorum')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the plan and check it; change nothing')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('save', 'save', [CompletionResultType]::ParameterValue, 'Save a snapshot and verify it')
            [CompletionResult]::new('follow', 'follow', [CompletionResultType]::ParameterValue, 'Save snapshots, and every change between them')
            [CompletionResult]::new('rebuild', 'rebuild', [CompletionResultType]::ParameterValue, 'Write the snapshot of one moment of a repository')
            [CompletionResult]::new('salvage', 'salvage', [CompletionResultType]::ParameterValue, 'Rescue a damaged data directory as a snapshot')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Verify a snapshot: digest, all pages, all records')
            [CompletionResult]::new('inspect', 'inspect', [CompletionResultType]::ParameterValue, 'Show the content of a snapshot: members, keys, users, alarms')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Compare a snapshot with another one or with a cluster')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Read keys and values from a backup')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Write chosen keys of a backup into the cluster')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the snapshots in a directory or a bucket')
            [CompletionResult]::new('prune', 'prune', [CompletionResultType]::ParameterValue, 'Delete old snapshots in a directory or a bucket')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;snapshot;save' {
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'Output file or directory, instead of the second argument')
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--member', '--member', [CompletionResultType]::ParameterName, 'Member to save from')
            [CompletionResult]::new('--encrypt-to', '--encrypt-to', [CompletionResultType]::ParameterName, 'Public key of age, or a file with some')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Time limit to start the stream')
            [CompletionResult]::new('--idle', '--idle', [CompletionResultType]::ParameterName, 'Maximum pause of the stream')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all-members', '--all-members', [CompletionResultType]::ParameterName, 'Save one snapshot per member to DIR')
            [CompletionResult]::new('--rename-existing', '--rename-existing', [CompletionResultType]::ParameterName, 'Rename an existing FILE, then save')
            [CompletionResult]::new('--accept-data-loss', '--accept-data-loss', [CompletionResultType]::ParameterName, 'Accept that the cluster lacks data of its earlier backups')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;follow' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'Repository, instead of the second argument')
            [CompletionResult]::new('--encrypt-to', '--encrypt-to', [CompletionResultType]::ParameterName, 'Public key of age, or a file with some')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--every', '--every', [CompletionResultType]::ParameterName, 'Time between full snapshots')
            [CompletionResult]::new('--hash-every', '--hash-every', [CompletionResultType]::ParameterName, 'etcd: time between hashes, with which a rebuild is compared')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;rebuild' {
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'With a repository: the last revision, raft index or zxid')
            [CompletionResult]::new('--cluster', '--cluster', [CompletionResultType]::ParameterName, 'Name or id of the cluster, if several share the repository')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Moment of a repository [default: the newest]')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;salvage' {
            [CompletionResult]::new('--wal-dir', '--wal-dir', [CompletionResultType]::ParameterName, 'Log directory, if it is separate')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--confirmed-only', '--confirmed-only', [CompletionResultType]::ParameterName, 'Leave out writes that may have had no majority')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;verify' {
            [CompletionResult]::new('--wal-dir', '--wal-dir', [CompletionResultType]::ParameterName, 'Log directory, if it is separate')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Moment of a repository [default: the newest]')
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'With a repository: the last revision, raft index or zxid')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;inspect' {
            [CompletionResult]::new('--wal-dir', '--wal-dir', [CompletionResultType]::ParameterName, 'Log directory, if it is separate')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Moment of a repository [default: the newest]')
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'With a repository: the last revision, raft index or zxid')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;diff' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--from-time', '--from-time', [CompletionResultType]::ParameterName, 'With a repository: the first moment, such as 2026-03-01T14:03:00Z or "10m ago"')
            [CompletionResult]::new('--from-revision', '--from-revision', [CompletionResultType]::ParameterName, 'With a repository: the first revision, raft index or zxid')
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Moment of a repository [default: the newest]')
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'With a repository: the last revision, raft index or zxid')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--examples', '--examples', [CompletionResultType]::ParameterName, 'Number of keys to show')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Time limit for each member')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;get' {
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Select this key; can be repeated')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Select this prefix; can be repeated')
            [CompletionResult]::new('--kubernetes-namespace', '--kubernetes-namespace', [CompletionResultType]::ParameterName, 'Select a namespace and its objects')
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'With a repository: the last revision, raft index or zxid')
            [CompletionResult]::new('--from-time', '--from-time', [CompletionResultType]::ParameterName, 'With a repository: search its changes from this time on')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--cluster', '--cluster', [CompletionResultType]::ParameterName, 'Name or id of the cluster, if several share the repository')
            [CompletionResult]::new('--wal-dir', '--wal-dir', [CompletionResultType]::ParameterName, 'Log directory of a data directory, if it is separate')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Moment of a repository')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--all-keys', '--all-keys', [CompletionResultType]::ParameterName, 'Select all keys')
            [CompletionResult]::new('--hex', '--hex', [CompletionResultType]::ParameterName, 'Keys and prefixes are given in hexadecimal')
            [CompletionResult]::new('--before-deletion', '--before-deletion', [CompletionResultType]::ParameterName, 'Use the moment before their deletion')
            [CompletionResult]::new('--history', '--history', [CompletionResultType]::ParameterName, 'Show their changes and deletions')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;restore' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Select this key; can be repeated')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Select this prefix; can be repeated')
            [CompletionResult]::new('--kubernetes-namespace', '--kubernetes-namespace', [CompletionResultType]::ParameterName, 'Select a namespace and its objects')
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'With a repository: the last revision, raft index or zxid')
            [CompletionResult]::new('--from-time', '--from-time', [CompletionResultType]::ParameterName, 'With a repository: search its changes from this time on')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--cluster', '--cluster', [CompletionResultType]::ParameterName, 'Name or id of the cluster, if several share the repository')
            [CompletionResult]::new('--wal-dir', '--wal-dir', [CompletionResultType]::ParameterName, 'Log directory of a data directory, if it is separate')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Most keys a second; 0 for no limit')
            [CompletionResult]::new('--skip', '--skip', [CompletionResultType]::ParameterName, 'Go on without these checks')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Moment of a repository')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'How long a request is repeated without success')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all-keys', '--all-keys', [CompletionResultType]::ParameterName, 'Select all keys')
            [CompletionResult]::new('--hex', '--hex', [CompletionResultType]::ParameterName, 'Keys and prefixes are given in hexadecimal')
            [CompletionResult]::new('--before-deletion', '--before-deletion', [CompletionResultType]::ParameterName, 'Use the moment before their deletion')
            [CompletionResult]::new('--overwrite', '--overwrite', [CompletionResultType]::ParameterName, 'Also replace keys with another value')
            [CompletionResult]::new('--allow-foreign-snapshot', '--allow-foreign-snapshot', [CompletionResultType]::ParameterName, 'Accept the backup of another cluster')
            [CompletionResult]::new('--allow-inexact', '--allow-inexact', [CompletionResultType]::ParameterName, 'Accept the closest moment that the repository has')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the plan and check it; change nothing')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;list' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;prune' {
            [CompletionResult]::new('--keep-last', '--keep-last', [CompletionResultType]::ParameterName, 'Keep the newest N of each cluster')
            [CompletionResult]::new('--keep-days', '--keep-days', [CompletionResultType]::ParameterName, 'Keep those younger than D days')
            [CompletionResult]::new('--keep-hourly', '--keep-hourly', [CompletionResultType]::ParameterName, 'Keep the last one of each of N hours')
            [CompletionResult]::new('--keep-daily', '--keep-daily', [CompletionResultType]::ParameterName, 'Keep the last one of each of N days')
            [CompletionResult]::new('--keep-weekly', '--keep-weekly', [CompletionResultType]::ParameterName, 'Keep the last one of each of N weeks')
            [CompletionResult]::new('--keep-monthly', '--keep-monthly', [CompletionResultType]::ParameterName, 'Keep the last one of each of N months')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Delete them; without it, only list them')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Only list them, even with --yes')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;snapshot;help' {
            [CompletionResult]::new('save', 'save', [CompletionResultType]::ParameterValue, 'Save a snapshot and verify it')
            [CompletionResult]::new('follow', 'follow', [CompletionResultType]::ParameterValue, 'Save snapshots, and every change between them')
            [CompletionResult]::new('rebuild', 'rebuild', [CompletionResultType]::ParameterValue, 'Write the snapshot of one moment of a repository')
            [CompletionResult]::new('salvage', 'salvage', [CompletionResultType]::ParameterValue, 'Rescue a damaged data directory as a snapshot')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Verify a snapshot: digest, all pages, all records')
            [CompletionResult]::new('inspect', 'inspect', [CompletionResultType]::ParameterValue, 'Show the content of a snapshot: members, keys, users, alarms')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Compare a snapshot with another one or with a cluster')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Read keys and values from a backup')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Write chosen keys of a backup into the cluster')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the snapshots in a directory or a bucket')
            [CompletionResult]::new('prune', 'prune', [CompletionResultType]::ParameterValue, 'Delete old snapshots in a directory or a bucket')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;snapshot;help;save' {
            break
        }
        'quorate;snapshot;help;follow' {
            break
        }
        'quorate;snapshot;help;rebuild' {
            break
        }
        'quorate;snapshot;help;salvage' {
            break
        }
        'quorate;snapshot;help;verify' {
            break
        }
        'quorate;snapshot;help;inspect' {
            break
        }
        'quorate;snapshot;help;diff' {
            break
        }
        'quorate;snapshot;help;get' {
            break
        }
        'quorate;snapshot;help;restore' {
            break
        }
        'quorate;snapshot;help;list' {
            break
        }
        'quorate;snapshot;help;prune' {
            break
        }
        'quorate;snapshot;help;help' {
            break
        }
        'quorate;backup' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--member', '--member', [CompletionResultType]::ParameterName, 'Member to save from')
            [CompletionResult]::new('--encrypt-to', '--encrypt-to', [CompletionResultType]::ParameterName, 'Public key of age, or a file with some')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Time limit to start the stream')
            [CompletionResult]::new('--idle', '--idle', [CompletionResultType]::ParameterName, 'Maximum pause of the stream')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all-members', '--all-members', [CompletionResultType]::ParameterName, 'Save one snapshot per member to DIR')
            [CompletionResult]::new('--accept-data-loss', '--accept-data-loss', [CompletionResultType]::ParameterName, 'Accept that the cluster lacks data of its earlier backups')
            [CompletionResult]::new('--rename-existing', '--rename-existing', [CompletionResultType]::ParameterName, 'Rename an existing FILE, then save')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;recover' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('plan', 'plan', [CompletionResultType]::ParameterValue, 'Show what a recovery would do and which data may be lost')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Plan a recovery, ask for confirmation, and run it')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Continue an interrupted recovery, or other run')
            [CompletionResult]::new('rollback', 'rollback', [CompletionResultType]::ParameterValue, 'Undo an interrupted recovery, or other run')
            [CompletionResult]::new('abandon', 'abandon', [CompletionResultType]::ParameterValue, 'End an interrupted run, and start no server')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'List recoveries and unfinished runs, or show one')
            [CompletionResult]::new('clean', 'clean', [CompletionResultType]::ParameterValue, 'Delete the old data that a run has set aside')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;recover;plan' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--assume-dead', '--assume-dead', [CompletionResultType]::ParameterName, 'Members that will not come back')
            [CompletionResult]::new('--replace', '--replace', [CompletionResultType]::ParameterName, 'New machine in the place of a lost one: OLD=NAME,PEER_URL[,ssh=USER@HOST][,sudo]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Recover from this snapshot, or from a repository')
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Moment of a repository [default: the newest]')
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'With a repository: the last revision, raft index or zxid')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--backup-password-file', '--backup-password-file', [CompletionResultType]::ParameterName, 'etcd: file with the password at the time of the backup')
            [CompletionResult]::new('--backup-user', '--backup-user', [CompletionResultType]::ParameterName, 'etcd: the user of --backup-password-file [default: that of the usual login]')
            [CompletionResult]::new('--backup-token-file', '--backup-token-file', [CompletionResultType]::ParameterName, 'Consul, Vault: file with a token from the time of the backup')
            [CompletionResult]::new('--restart-survivor', '--restart-survivor', [CompletionResultType]::ParameterName, 'Consul: restart the server that is left, so that no fencing token is given twice')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'With -o script: output directory')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--assume-no-jobs', '--assume-no-jobs', [CompletionResultType]::ParameterName, 'No job uses fencing tokens until the recovery ends')
            [CompletionResult]::new('--assume-paused', '--assume-paused', [CompletionResultType]::ParameterName, 'The operator, Argo CD or Flux that owns the StatefulSet is paused')
            [CompletionResult]::new('--replace-data', '--replace-data', [CompletionResultType]::ParameterName, 'Go back to the snapshot, although members have newer data')
            [CompletionResult]::new('--allow-inexact', '--allow-inexact', [CompletionResultType]::ParameterName, 'Accept another moment of a repository than the one asked for')
            [CompletionResult]::new('--ignore-repository', '--ignore-repository', [CompletionResultType]::ParameterName, 'Do not look whether the repository has newer data than the members')
            [CompletionResult]::new('--allow-foreign-snapshot', '--allow-foreign-snapshot', [CompletionResultType]::ParameterName, 'Accept a snapshot that was saved from another cluster')
            [CompletionResult]::new('--skip-trial', '--skip-trial', [CompletionResultType]::ParameterName, 'Do not try the backup first')
            [CompletionResult]::new('--alone', '--alone', [CompletionResultType]::ParameterName, 'Except for etcd: make the server that is left the only voter')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;recover;run' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--assume-dead', '--assume-dead', [CompletionResultType]::ParameterName, 'Members that will not come back')
            [CompletionResult]::new('--replace', '--replace', [CompletionResultType]::ParameterName, 'New machine in the place of a lost one: OLD=NAME,PEER_URL[,ssh=USER@HOST][,sudo]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Recover from this snapshot, or from a repository')
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Moment of a repository [default: the newest]')
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'With a repository: the last revision, raft index or zxid')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--backup-password-file', '--backup-password-file', [CompletionResultType]::ParameterName, 'etcd: file with the password at the time of the backup')
            [CompletionResult]::new('--backup-user', '--backup-user', [CompletionResultType]::ParameterName, 'etcd: the user of --backup-password-file [default: that of the usual login]')
            [CompletionResult]::new('--backup-token-file', '--backup-token-file', [CompletionResultType]::ParameterName, 'Consul, Vault: file with a token from the time of the backup')
            [CompletionResult]::new('--restart-survivor', '--restart-survivor', [CompletionResultType]::ParameterName, 'Consul: restart the server that is left, so that no fencing token is given twice')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--service-timeout', '--service-timeout', [CompletionResultType]::ParameterName, 'How long a service may take to start or stop')
            [CompletionResult]::new('--idle', '--idle', [CompletionResultType]::ParameterName, 'Stop a snapshot if no data arrives for this long')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--assume-no-jobs', '--assume-no-jobs', [CompletionResultType]::ParameterName, 'No job uses fencing tokens until the recovery ends')
            [CompletionResult]::new('--assume-paused', '--assume-paused', [CompletionResultType]::ParameterName, 'The operator, Argo CD or Flux that owns the StatefulSet is paused')
            [CompletionResult]::new('--replace-data', '--replace-data', [CompletionResultType]::ParameterName, 'Go back to the snapshot, although members have newer data')
            [CompletionResult]::new('--allow-inexact', '--allow-inexact', [CompletionResultType]::ParameterName, 'Accept another moment of a repository than the one asked for')
            [CompletionResult]::new('--ignore-repository', '--ignore-repository', [CompletionResultType]::ParameterName, 'Do not look whether the repository has newer data than the members')
            [CompletionResult]::new('--allow-foreign-snapshot', '--allow-foreign-snapshot', [CompletionResultType]::ParameterName, 'Accept a snapshot that was saved from another cluster')
            [CompletionResult]::new('--skip-trial', '--skip-trial', [CompletionResultType]::ParameterName, 'Do not try the backup first')
            [CompletionResult]::new('--alone', '--alone', [CompletionResultType]::ParameterName, 'Except for etcd: make the server that is left the only voter')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Check all preconditions; change nothing')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;recover;resume' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--run', '--run', [CompletionResultType]::ParameterName, 'Run [default: the only unfinished one]')
            [CompletionResult]::new('--assume-dead', '--assume-dead', [CompletionResultType]::ParameterName, 'Members that were lost during the run, and will not come back')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--command', '--command', [CompletionResultType]::ParameterName, 'To take over a restart: the command that it got with --command')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'After defrag, restart or member: how long a member may take to catch up')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--backup-password-file', '--backup-password-file', [CompletionResultType]::ParameterName, 'etcd: file with the password at the time of the backup')
            [CompletionResult]::new('--backup-user', '--backup-user', [CompletionResultType]::ParameterName, 'etcd: the user of --backup-password-file [default: that of the usual login]')
            [CompletionResult]::new('--backup-token-file', '--backup-token-file', [CompletionResultType]::ParameterName, 'Consul, Vault: file with a token from the time of the backup')
            [CompletionResult]::new('--service-timeout', '--service-timeout', [CompletionResultType]::ParameterName, 'How long a service may take to start or stop')
            [CompletionResult]::new('--idle', '--idle', [CompletionResultType]::ParameterName, 'Stop a snapshot if no data arrives for this long')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;recover;rollback' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--run', '--run', [CompletionResultType]::ParameterName, 'Run [default: the only unfinished one]')
            [CompletionResult]::new('--assume-dead', '--assume-dead', [CompletionResultType]::ParameterName, 'Members that were lost during the run, and will not come back')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--command', '--command', [CompletionResultType]::ParameterName, 'To take over a restart: the command that it got with --command')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'After defrag, restart or member: how long a member may take to catch up')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--backup-password-file', '--backup-password-file', [CompletionResultType]::ParameterName, 'etcd: file with the password at the time of the backup')
            [CompletionResult]::new('--backup-user', '--backup-user', [CompletionResultType]::ParameterName, 'etcd: the user of --backup-password-file [default: that of the usual login]')
            [CompletionResult]::new('--backup-token-file', '--backup-token-file', [CompletionResultType]::ParameterName, 'Consul, Vault: file with a token from the time of the backup')
            [CompletionResult]::new('--service-timeout', '--service-timeout', [CompletionResultType]::ParameterName, 'How long a service may take to start or stop')
            [CompletionResult]::new('--idle', '--idle', [CompletionResultType]::ParameterName, 'Stop a snapshot if no data arrives for this long')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;recover;abandon' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--run', '--run', [CompletionResultType]::ParameterName, 'Run [default: the only unfinished one]')
            [CompletionResult]::new('--assume-dead', '--assume-dead', [CompletionResultType]::ParameterName, 'Members that were lost during the run, and will not come back')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--service-timeout', '--service-timeout', [CompletionResultType]::ParameterName, 'How long a service may take to start or stop')
            [CompletionResult]::new('--idle', '--idle', [CompletionResultType]::ParameterName, 'Stop a snapshot if no data arrives for this long')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;recover;status' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--with-ended', '--with-ended', [CompletionResultType]::ParameterName, 'Also list runs of defrag, restart and member that have ended')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;recover;clean' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--run', '--run', [CompletionResultType]::ParameterName, 'Run [default: the only one that has left old data]')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--host-timeout', '--host-timeout', [CompletionResultType]::ParameterName, 'How long an SSH login or one query of a host may take')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'List the paths and their sizes; delete nothing')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;recover;help' {
            [CompletionResult]::new('plan', 'plan', [CompletionResultType]::ParameterValue, 'Show what a recovery would do and which data may be lost')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Plan a recovery, ask for confirmation, and run it')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Continue an interrupted recovery, or other run')
            [CompletionResult]::new('rollback', 'rollback', [CompletionResultType]::ParameterValue, 'Undo an interrupted recovery, or other run')
            [CompletionResult]::new('abandon', 'abandon', [CompletionResultType]::ParameterValue, 'End an interrupted run, and start no server')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'List recoveries and unfinished runs, or show one')
            [CompletionResult]::new('clean', 'clean', [CompletionResultType]::ParameterValue, 'Delete the old data that a run has set aside')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;recover;help;plan' {
            break
        }
        'quorate;recover;help;run' {
            break
        }
        'quorate;recover;help;resume' {
            break
        }
        'quorate;recover;help;rollback' {
            break
        }
        'quorate;recover;help;abandon' {
            break
        }
        'quorate;recover;help;status' {
            break
        }
        'quorate;recover;help;clean' {
            break
        }
        'quorate;recover;help;help' {
            break
        }
        'quorate;lock' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('exec', 'exec', [CompletionResultType]::ParameterValue, 'Run a command while holding a lock')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show who holds a lock and who waits for it')
            [CompletionResult]::new('release', 'release', [CompletionResultType]::ParameterValue, 'Take a lock from its holder')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;lock;exec' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--ttl', '--ttl', [CompletionResultType]::ParameterName, 'How long the cluster keeps the lock if this machine is silent')
            [CompletionResult]::new('--grace', '--grace', [CompletionResultType]::ParameterName, 'Time between TERM and KILL when the lock is lost [default: 5s]')
            [CompletionResult]::new('--max-wait', '--max-wait', [CompletionResultType]::ParameterName, 'Maximum wait for the lock; 0 does not wait [default: no limit]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lock;show' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lock;release' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Take the lock from a holder that is still alive')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the holder; change nothing')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;lock;help' {
            [CompletionResult]::new('exec', 'exec', [CompletionResultType]::ParameterValue, 'Run a command while holding a lock')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show who holds a lock and who waits for it')
            [CompletionResult]::new('release', 'release', [CompletionResultType]::ParameterValue, 'Take a lock from its holder')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;lock;help;exec' {
            break
        }
        'quorate;lock;help;show' {
            break
        }
        'quorate;lock;help;release' {
            break
        }
        'quorate;lock;help;help' {
            break
        }
        'quorate;elect' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Run a command on one machine of several')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show who leads, and when the job ran last')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;elect;run' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--ttl', '--ttl', [CompletionResultType]::ParameterName, 'How long the cluster keeps the lock if this machine is silent')
            [CompletionResult]::new('--grace', '--grace', [CompletionResultType]::ParameterName, 'Time between TERM and KILL when the lock is lost [default: 5s]')
            [CompletionResult]::new('--every', '--every', [CompletionResultType]::ParameterName, 'Run COMMAND once in each period, on whichever machine leads')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;elect;show' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;elect;help' {
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Run a command on one machine of several')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show who leads, and when the job ran last')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;elect;help;run' {
            break
        }
        'quorate;elect;help;show' {
            break
        }
        'quorate;elect;help;help' {
            break
        }
        'quorate;fence' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('sql', 'sql', [CompletionResultType]::ParameterValue, 'Print SQL that makes a database refuse old fencing tokens')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;fence;sql' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;fence;help' {
            [CompletionResult]::new('sql', 'sql', [CompletionResultType]::ParameterValue, 'Print SQL that makes a database refuse old fencing tokens')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;fence;help;sql' {
            break
        }
        'quorate;fence;help;help' {
            break
        }
        'quorate;drill' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List scenarios and past drills')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Run a drill: break a temporary cluster and recover it')
            [CompletionResult]::new('due', 'due', [CompletionResultType]::ParameterValue, 'Check if a drill is due, for example in CI')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show a past drill')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;drill;list' {
            [CompletionResult]::new('--evidence', '--evidence', [CompletionResultType]::ParameterName, 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;drill;run' {
            [CompletionResult]::new('--note', '--note', [CompletionResultType]::ParameterName, 'Text for the evidence, such as a ticket')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Backup for `restore` or `readiness`; only read')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of TARGET, for Consul or Vault')
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Moment of a repository [default: the newest]')
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'With a repository: the last revision, raft index or zxid')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'File with the private key of an encrypted backup')
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'etcd, zookeeper, consul or vault [default: etcd]')
            [CompletionResult]::new('--server-version', '--server-version', [CompletionResultType]::ParameterName, 'Server version [default: first one found]')
            [CompletionResult]::new('--nodes', '--nodes', [CompletionResultType]::ParameterName, 'Number of members')
            [CompletionResult]::new('--verify-with', '--verify-with', [CompletionResultType]::ParameterName, 'Your own test of the recovered cluster')
            [CompletionResult]::new('--unseal-with', '--unseal-with', [CompletionResultType]::ParameterName, 'With `restore` of Vault: a command that unseals it')
            [CompletionResult]::new('--seal-config', '--seal-config', [CompletionResultType]::ParameterName, 'With `restore` of Vault with auto-unseal: a file with its block `seal`')
            [CompletionResult]::new('--seal-address', '--seal-address', [CompletionResultType]::ParameterName, 'An address that another kind of seal needs, such as that of a KMS; can be repeated')
            [CompletionResult]::new('--max-outage', '--max-outage', [CompletionResultType]::ParameterName, 'Longest outage allowed [default: 5m; by hand 30m]')
            [CompletionResult]::new('--evidence', '--evidence', [CompletionResultType]::ParameterName, 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--report', '--report', [CompletionResultType]::ParameterName, 'Also write the result to a file in another format')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--by-hand', '--by-hand', [CompletionResultType]::ParameterName, 'stuck-quorum: you recover it, the drill judges')
            [CompletionResult]::new('--allow-network', '--allow-network', [CompletionResultType]::ParameterName, 'Run `restore` even if its server cannot be isolated')
            [CompletionResult]::new('--tls', '--tls', [CompletionResultType]::ParameterName, 'Use TLS')
            [CompletionResult]::new('--keep-lab', '--keep-lab', [CompletionResultType]::ParameterName, 'Do not remove the lab at the end')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;drill;due' {
            [CompletionResult]::new('--max-age', '--max-age', [CompletionResultType]::ParameterName, 'Maximum age of the last drill')
            [CompletionResult]::new('--scenario', '--scenario', [CompletionResultType]::ParameterName, 'Scenarios that must have passed')
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'Count only drills of this system')
            [CompletionResult]::new('--server-version', '--server-version', [CompletionResultType]::ParameterName, 'Count only drills with this server version, such as 3.6 or 3.6.18')
            [CompletionResult]::new('--fail-on', '--fail-on', [CompletionResultType]::ParameterName, 'Severity that fails')
            [CompletionResult]::new('--evidence', '--evidence', [CompletionResultType]::ParameterName, 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;drill;show' {
            [CompletionResult]::new('--evidence', '--evidence', [CompletionResultType]::ParameterName, 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--verify', '--verify', [CompletionResultType]::ParameterName, 'Verify the checksums of all evidence')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;drill;help' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List scenarios and past drills')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Run a drill: break a temporary cluster and recover it')
            [CompletionResult]::new('due', 'due', [CompletionResultType]::ParameterValue, 'Check if a drill is due, for example in CI')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show a past drill')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;drill;help;list' {
            break
        }
        'quorate;drill;help;run' {
            break
        }
        'quorate;drill;help;due' {
            break
        }
        'quorate;drill;help;show' {
            break
        }
        'quorate;drill;help;help' {
            break
        }
        'quorate;config' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('init', 'init', [CompletionResultType]::ParameterValue, 'Write a config file for a cluster')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show the settings in force, and where each comes from')
            [CompletionResult]::new('check', 'check', [CompletionResultType]::ParameterValue, 'Compare the config file with the cluster and its machines')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;config;init' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('--ssh', '--ssh', [CompletionResultType]::ParameterName, 'User for SSH to the machines of the other members')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Name of the cluster in the file [default: name of its system]')
            [CompletionResult]::new('--snapshots', '--snapshots', [CompletionResultType]::ParameterName, 'Where `backup` is to save: a directory, or s3://BUCKET/PREFIX')
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'File to write, or - for stdout')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--sudo', '--sudo', [CompletionResultType]::ParameterName, 'Become root with sudo after the SSH login')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;config;show' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;config;check' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;config;help' {
            [CompletionResult]::new('init', 'init', [CompletionResultType]::ParameterValue, 'Write a config file for a cluster')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show the settings in force, and where each comes from')
            [CompletionResult]::new('check', 'check', [CompletionResultType]::ParameterValue, 'Compare the config file with the cluster and its machines')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;config;help;init' {
            break
        }
        'quorate;config;help;show' {
            break
        }
        'quorate;config;help;check' {
            break
        }
        'quorate;config;help;help' {
            break
        }
        'quorate;runbook' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the runbooks, and the checks that refer to them')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show a runbook')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Run the commands of a runbook, one after the other')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;runbook;list' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;runbook;show' {
            [CompletionResult]::new('--set', '--set', [CompletionResultType]::ParameterName, 'Value that replaces {NAME}')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;runbook;run' {
            [CompletionResult]::new('--set', '--set', [CompletionResultType]::ParameterName, 'Value that replaces {NAME}')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the commands; run nothing')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask; pass --yes to each change')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;runbook;help' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the runbooks, and the checks that refer to them')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show a runbook')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Run the commands of a runbook, one after the other')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;runbook;help;list' {
            break
        }
        'quorate;runbook;help;show' {
            break
        }
        'quorate;runbook;help;run' {
            break
        }
        'quorate;runbook;help;help' {
            break
        }
        'quorate;serve' {
            [CompletionResult]::new('--listen', '--listen', [CompletionResultType]::ParameterName, 'Address; :PORT is every interface')
            [CompletionResult]::new('--tls-cert', '--tls-cert', [CompletionResultType]::ParameterName, 'Serve HTTPS with this certificate')
            [CompletionResult]::new('--tls-key', '--tls-key', [CompletionResultType]::ParameterName, 'Its key, if it is in another file')
            [CompletionResult]::new('--require-token-file', '--require-token-file', [CompletionResultType]::ParameterName, 'Require the token in this file')
            [CompletionResult]::new('--accept', '--accept', [CompletionResultType]::ParameterName, 'Go on despite these hazards')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Also answer to this name, such as that of a proxy')
            [CompletionResult]::new('--max-requests', '--max-requests', [CompletionResultType]::ParameterName, 'Requests at a time; more get 429')
            [CompletionResult]::new('--max-connected', '--max-connected', [CompletionResultType]::ParameterName, 'Clusters whose connections stay open')
            [CompletionResult]::new('--refresh', '--refresh', [CompletionResultType]::ParameterName, 'Longest life of connections to a healthy cluster')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;baseline' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('save', 'save', [CompletionResultType]::ParameterValue, 'Write members, certificates and security settings to a file')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Show what has changed since the baseline was saved')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;baseline;save' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Time limit [default: 2s; forwarded: 5s]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the changes, and write nothing')
            [CompletionResult]::new('-y', '-y', [CompletionResultType]::ParameterName, 'Replace a baseline that differs without asking')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Replace a baseline that differs without asking')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;baseline;diff' {
            [CompletionResult]::new('--backend', '--backend', [CompletionResultType]::ParameterName, 'System at --endpoints [default: that of the scheme or the port, else etcd]')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Client key, if it is not in the file of --cert')
            [CompletionResult]::new('--keystore-password-file', '--keystore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cert or its key, or - for stdin')
            [CompletionResult]::new('--truststore-password-file', '--truststore-password-file', [CompletionResultType]::ParameterName, 'File that contains the password of --cacert, if that is another')
            [CompletionResult]::new('--server-name', '--server-name', [CompletionResultType]::ParameterName, 'Name to expect in the servers'' certificates, instead of the host')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File that contains the password, or - for stdin')
            [CompletionResult]::new('--jaas-file', '--jaas-file', [CompletionResultType]::ParameterName, 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos')
            [CompletionResult]::new('--keytab', '--keytab', [CompletionResultType]::ParameterName, 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals')
            [CompletionResult]::new('--server-principal', '--server-principal', [CompletionResultType]::ParameterName, 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'File that contains the token of Consul or Vault, or - for stdin')
            [CompletionResult]::new('--kubeconfig', '--kubeconfig', [CompletionResultType]::ParameterName, 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]')
            [CompletionResult]::new('--context', '--context', [CompletionResultType]::ParameterName, 'Context of the kubeconfig [default: its current one]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'Time limit [default: 2s; forwarded: 5s]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Client URLs of one cluster, separated by commas; instead of TARGET')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Connect even if a server''s certificate is invalid; `check` still reports it')
            [CompletionResult]::new('--kerberos', '--kerberos', [CompletionResultType]::ParameterName, 'Log in to ZooKeeper with the Kerberos ticket of `kinit`')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'All clusters in the config file')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;baseline;help' {
            [CompletionResult]::new('save', 'save', [CompletionResultType]::ParameterValue, 'Write members, certificates and security settings to a file')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Show what has changed since the baseline was saved')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;baseline;help;save' {
            break
        }
        'quorate;baseline;help;diff' {
            break
        }
        'quorate;baseline;help;help' {
            break
        }
        'quorate;merge' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table, json, …')
            [CompletionResult]::new('--report', '--report', [CompletionResultType]::ParameterName, 'Also write the result to a file in another format')
            [CompletionResult]::new('--fail-on', '--fail-on', [CompletionResultType]::ParameterName, 'Severity that fails [default: that of each check]')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;explain' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('--list', '--list', [CompletionResultType]::ParameterName, 'List all checks with their questions')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;size' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;schema' {
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;completions' {
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'Write the files for all shells to a directory')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;man' {
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'Write one page for each command to a directory')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;doctor' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output: table or json')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colour')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Show more, such as checks that passed and all rows of long lists')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'quorate;help' {
            [CompletionResult]::new('check', 'check', [CompletionResultType]::ParameterValue, 'Check clusters; report problems and how to fix them')
            [CompletionResult]::new('diagnose', 'diagnose', [CompletionResultType]::ParameterValue, 'Find why a cluster is slow, grows, or keeps electing')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show members: role, version, lag, fsync, certificates')
            [CompletionResult]::new('inspect', 'inspect', [CompletionResultType]::ParameterValue, 'Read data directories, logs and snapshots offline')
            [CompletionResult]::new('lab', 'lab', [CompletionResultType]::ParameterValue, 'Start, break and remove test clusters of real servers')
            [CompletionResult]::new('probe', 'probe', [CompletionResultType]::ParameterValue, 'Measure fsync and commit latency; show a listener''s TLS')
            [CompletionResult]::new('member', 'member', [CompletionResultType]::ParameterValue, 'List, add, remove, promote and replace members safely')
            [CompletionResult]::new('defrag', 'defrag', [CompletionResultType]::ParameterValue, 'Shrink etcd''s database files; get out of NOSPACE')
            [CompletionResult]::new('restart', 'restart', [CompletionResultType]::ParameterValue, 'Restart or upgrade one member at a time')
            [CompletionResult]::new('snapshot', 'snapshot', [CompletionResultType]::ParameterValue, 'Save, verify, compare and prune snapshots')
            [CompletionResult]::new('backup', 'backup', [CompletionResultType]::ParameterValue, 'Save a snapshot to the place in the config file')
            [CompletionResult]::new('recover', 'recover', [CompletionResultType]::ParameterValue, 'Recover a cluster that has lost its quorum')
            [CompletionResult]::new('lock', 'lock', [CompletionResultType]::ParameterValue, 'Run a command while no other client does')
            [CompletionResult]::new('elect', 'elect', [CompletionResultType]::ParameterValue, 'Elect one of several machines to run a job')
            [CompletionResult]::new('fence', 'fence', [CompletionResultType]::ParameterValue, 'Make a database refuse writers that have lost their lock')
            [CompletionResult]::new('drill', 'drill', [CompletionResultType]::ParameterValue, 'Practise recovery on a test cluster; keep the evidence')
            [CompletionResult]::new('config', 'config', [CompletionResultType]::ParameterValue, 'Write, show and check the config file')
            [CompletionResult]::new('runbook', 'runbook', [CompletionResultType]::ParameterValue, 'Built-in runbooks for on-call')
            [CompletionResult]::new('serve', 'serve', [CompletionResultType]::ParameterValue, 'Run a Prometheus exporter with a status page')
            [CompletionResult]::new('baseline', 'baseline', [CompletionResultType]::ParameterValue, 'Record who is a member; show what has changed since')
            [CompletionResult]::new('merge', 'merge', [CompletionResultType]::ParameterValue, 'Join the reports of `check --shard` into one')
            [CompletionResult]::new('explain', 'explain', [CompletionResultType]::ParameterValue, 'Explain a check, its limits, and how to fix its findings')
            [CompletionResult]::new('size', 'size', [CompletionResultType]::ParameterValue, 'Show how many failures a cluster of N voters tolerates')
            [CompletionResult]::new('schema', 'schema', [CompletionResultType]::ParameterValue, 'Print the JSON schema of an output, or of the config file')
            [CompletionResult]::new('completions', 'completions', [CompletionResultType]::ParameterValue, 'Print shell completions')
            [CompletionResult]::new('man', 'man', [CompletionResultType]::ParameterValue, 'Print a manual page, or write all of them')
            [CompletionResult]::new('doctor', 'doctor', [CompletionResultType]::ParameterValue, 'Show which servers, tools and limits this machine has')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'quorate;help;check' {
            break
        }
        'quorate;help;diagnose' {
            break
        }
        'quorate;help;status' {
            break
        }
        'quorate;help;inspect' {
            break
        }
        'quorate;help;lab' {
            [CompletionResult]::new('up', 'up', [CompletionResultType]::ParameterValue, 'Start a cluster and wait until every member is ready')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show labs and the state of their members')
            [CompletionResult]::new('kill', 'kill', [CompletionResultType]::ParameterValue, 'Kill members')
            [CompletionResult]::new('pause', 'pause', [CompletionResultType]::ParameterValue, 'Pause members (SIGSTOP)')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Resume paused members (SIGCONT)')
            [CompletionResult]::new('start', 'start', [CompletionResultType]::ParameterValue, 'Start stopped members, with the same arguments as before')
            [CompletionResult]::new('partition', 'partition', [CompletionResultType]::ParameterValue, 'Block the network between groups of members: ''n1,n2|n3''')
            [CompletionResult]::new('heal', 'heal', [CompletionResultType]::ParameterValue, 'Restore the network between all members')
            [CompletionResult]::new('down', 'down', [CompletionResultType]::ParameterValue, 'Stop labs and delete their files')
            break
        }
        'quorate;help;lab;up' {
            break
        }
        'quorate;help;lab;status' {
            break
        }
        'quorate;help;lab;kill' {
            break
        }
        'quorate;help;lab;pause' {
            break
        }
        'quorate;help;lab;resume' {
            break
        }
        'quorate;help;lab;start' {
            break
        }
        'quorate;help;lab;partition' {
            break
        }
        'quorate;help;lab;heal' {
            break
        }
        'quorate;help;lab;down' {
            break
        }
        'quorate;help;probe' {
            [CompletionResult]::new('disk', 'disk', [CompletionResultType]::ParameterValue, 'Measure how fast a disk syncs writes')
            [CompletionResult]::new('commit', 'commit', [CompletionResultType]::ParameterValue, 'Measure how long a cluster takes to commit a write')
            [CompletionResult]::new('tls', 'tls', [CompletionResultType]::ParameterValue, 'Show the TLS settings of a listener')
            break
        }
        'quorate;help;probe;disk' {
            break
        }
        'quorate;help;probe;commit' {
            break
        }
        'quorate;help;probe;tls' {
            break
        }
        'quorate;help;member' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List members: role, and whether they started and answer')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a member')
            [CompletionResult]::new('remove', 'remove', [CompletionResultType]::ParameterValue, 'Remove a member permanently')
            [CompletionResult]::new('promote', 'promote', [CompletionResultType]::ParameterValue, 'Give a learner a vote')
            [CompletionResult]::new('replace', 'replace', [CompletionResultType]::ParameterValue, 'Replace a dead member')
            [CompletionResult]::new('update', 'update', [CompletionResultType]::ParameterValue, 'Change the peer URLs of a member')
            [CompletionResult]::new('lead', 'lead', [CompletionResultType]::ParameterValue, 'Make another voter the leader')
            break
        }
        'quorate;help;member;list' {
            break
        }
        'quorate;help;member;add' {
            break
        }
        'quorate;help;member;remove' {
            break
        }
        'quorate;help;member;promote' {
            break
        }
        'quorate;help;member;replace' {
            break
        }
        'quorate;help;member;update' {
            break
        }
        'quorate;help;member;lead' {
            break
        }
        'quorate;help;defrag' {
            break
        }
        'quorate;help;restart' {
            break
        }
        'quorate;help;snapshot' {
            [CompletionResult]::new('save', 'save', [CompletionResultType]::ParameterValue, 'Save a snapshot and verify it')
            [CompletionResult]::new('follow', 'follow', [CompletionResultType]::ParameterValue, 'Save snapshots, and every change between them')
            [CompletionResult]::new('rebuild', 'rebuild', [CompletionResultType]::ParameterValue, 'Write the snapshot of one moment of a repository')
            [CompletionResult]::new('salvage', 'salvage', [CompletionResultType]::ParameterValue, 'Rescue a damaged data directory as a snapshot')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Verify a snapshot: digest, all pages, all records')
            [CompletionResult]::new('inspect', 'inspect', [CompletionResultType]::ParameterValue, 'Show the content of a snapshot: members, keys, users, alarms')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Compare a snapshot with another one or with a cluster')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Read keys and values from a backup')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Write chosen keys of a backup into the cluster')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the snapshots in a directory or a bucket')
            [CompletionResult]::new('prune', 'prune', [CompletionResultType]::ParameterValue, 'Delete old snapshots in a directory or a bucket')
            break
        }
        'quorate;help;snapshot;save' {
            break
        }
        'quorate;help;snapshot;follow' {
            break
        }
        'quorate;help;snapshot;rebuild' {
            break
        }
        'quorate;help;snapshot;salvage' {
            break
        }
        'quorate;help;snapshot;verify' {
            break
        }
        'quorate;help;snapshot;inspect' {
            break
        }
        'quorate;help;snapshot;diff' {
            break
        }
        'quorate;help;snapshot;get' {
            break
        }
        'quorate;help;snapshot;restore' {
            break
        }
        'quorate;help;snapshot;list' {
            break
        }
        'quorate;help;snapshot;prune' {
            break
        }
        'quorate;help;backup' {
            break
        }
        'quorate;help;recover' {
            [CompletionResult]::new('plan', 'plan', [CompletionResultType]::ParameterValue, 'Show what a recovery would do and which data may be lost')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Plan a recovery, ask for confirmation, and run it')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Continue an interrupted recovery, or other run')
            [CompletionResult]::new('rollback', 'rollback', [CompletionResultType]::ParameterValue, 'Undo an interrupted recovery, or other run')
            [CompletionResult]::new('abandon', 'abandon', [CompletionResultType]::ParameterValue, 'End an interrupted run, and start no server')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'List recoveries and unfinished runs, or show one')
            [CompletionResult]::new('clean', 'clean', [CompletionResultType]::ParameterValue, 'Delete the old data that a run has set aside')
            break
        }
        'quorate;help;recover;plan' {
            break
        }
        'quorate;help;recover;run' {
            break
        }
        'quorate;help;recover;resume' {
            break
        }
        'quorate;help;recover;rollback' {
            break
        }
        'quorate;help;recover;abandon' {
            break
        }
        'quorate;help;recover;status' {
            break
        }
        'quorate;help;recover;clean' {
            break
        }
        'quorate;help;lock' {
            [CompletionResult]::new('exec', 'exec', [CompletionResultType]::ParameterValue, 'Run a command while holding a lock')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show who holds a lock and who waits for it')
            [CompletionResult]::new('release', 'release', [CompletionResultType]::ParameterValue, 'Take a lock from its holder')
            break
        }
        'quorate;help;lock;exec' {
            break
        }
        'quorate;help;lock;show' {
            break
        }
        'quorate;help;lock;release' {
            break
        }
        'quorate;help;elect' {
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Run a command on one machine of several')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show who leads, and when the job ran last')
            break
        }
        'quorate;help;elect;run' {
            break
        }
        'quorate;help;elect;show' {
            break
        }
        'quorate;help;fence' {
            [CompletionResult]::new('sql', 'sql', [CompletionResultType]::ParameterValue, 'Print SQL that makes a database refuse old fencing tokens')
            break
        }
        'quorate;help;fence;sql' {
            break
        }
        'quorate;help;drill' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List scenarios and past drills')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Run a drill: break a temporary cluster and recover it')
            [CompletionResult]::new('due', 'due', [CompletionResultType]::ParameterValue, 'Check if a drill is due, for example in CI')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show a past drill')
            break
        }
        'quorate;help;drill;list' {
            break
        }
        'quorate;help;drill;run' {
            break
        }
        'quorate;help;drill;due' {
            break
        }
        'quorate;help;drill;show' {
            break
        }
        'quorate;help;config' {
            [CompletionResult]::new('init', 'init', [CompletionResultType]::ParameterValue, 'Write a config file for a cluster')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show the settings in force, and where each comes from')
            [CompletionResult]::new('check', 'check', [CompletionResultType]::ParameterValue, 'Compare the config file with the cluster and its machines')
            break
        }
        'quorate;help;config;init' {
            break
        }
        'quorate;help;config;show' {
            break
        }
        'quorate;help;config;check' {
            break
        }
        'quorate;help;runbook' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the runbooks, and the checks that refer to them')
            [CompletionResult]::new('show', 'show', [CompletionResultType]::ParameterValue, 'Show a runbook')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Run the commands of a runbook, one after the other')
            break
        }
        'quorate;help;runbook;list' {
            break
        }
        'quorate;help;runbook;show' {
            break
        }
        'quorate;help;runbook;run' {
            break
        }
        'quorate;help;serve' {
            break
        }
        'quorate;help;baseline' {
            [CompletionResult]::new('save', 'save', [CompletionResultType]::ParameterValue, 'Write members, certificates and security settings to a file')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Show what has changed since the baseline was saved')
            break
        }
        'quorate;help;baseline;save' {
            break
        }
        'quorate;help;baseline;diff' {
            break
        }
        'quorate;help;merge' {
            break
        }
        'quorate;help;explain' {
            break
        }
        'quorate;help;size' {
            break
        }
        'quorate;help;schema' {
            break
        }
        'quorate;help;completions' {
            break
        }
        'quorate;help;man' {
            break
        }
        'quorate;help;doctor' {
            break
        }
        'quorate;help;help' {
            break
        }
    })

    $completions.Where{ $_.CompletionText -like "$wordToComplete*" } |
        Sort-Object -Property ListItemText
}
