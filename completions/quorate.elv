
use builtin;
use str;

set edit:completion:arg-completer[quorate] = {|@words|
    fn spaces {|n|
        builtin:repeat $n ' ' | str:join ''
    }
    fn cand {|text desc|
        edit:complex-candidate $text &display=$text' '(spaces (- 14 (wcswidth $text)))$desc
    }
    var command = 'quorate'
    for word $words[1..-1] {
        if (str:has-prefix $word '-') {
            break
        }
        set command = $command';'$word
    }
    var completions = [
        &'quorate'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand -V 'Print version'
            cand --version 'Print version'
            cand check 'Check clusters; report problems and how to fix them'
            cand diagnose 'Find why a cluster is slow, grows, or keeps electing'
            cand status 'Show members: role, version, lag, fsync, certificates'
            cand inspect 'Read data directories, logs and snapshots offline'
            cand lab 'Start, break and remove test clusters of real servers'
            cand probe 'Measure fsync and commit latency; show a listener''s TLS'
            cand member 'List, add, remove, promote and replace members safely'
            cand defrag 'Shrink etcd''s database files; get out of NOSPACE'
            cand restart 'Restart or upgrade one member at a time'
            cand snapshot 'Save, verify, compare and prune snapshots'
            cand backup 'Save a snapshot to the place in the config file'
            cand recover 'Recover a cluster that has lost its quorum'
            cand lock 'Run a command while no other client does'
            cand elect 'Elect one of several machines to run a job'
            cand fence 'Make a database refuse writers that have lost their lock'
            cand drill 'Practise recovery on a test cluster; keep the evidence'
            cand config 'Write, show and check the config file'
            cand runbook 'Built-in runbooks for on-call'
            cand serve 'Run a Prometheus exporter with a status page'
            cand baseline 'Record who is a member; show what has changed since'
            cand merge 'Join the reports of `check --shard` into one'
            cand explain 'Explain a check, its limits, and how to fix its findings'
            cand size 'Show how many failures a cluster of N voters tolerates'
            cand schema 'Print the JSON schema of an output, or of the config file'
            cand completions 'Print shell completions'
            cand man 'Print a manual page, or write all of them'
            cand doctor 'Show which servers, tools and limits this machine has'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;check'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -o 'Output: table, json, …'
            cand --output 'Output: table, json, …'
            cand --report 'Also write the result to a file in another format'
            cand --fail-on 'Severity that fails [default: critical]'
            cand --only 'Run only these checks or families'
            cand --skip 'Do not run these checks or families'
            cand --timeout 'Time limit [default: 2s; forwarded: 5s]'
            cand --window 'Query twice, with this interval, to measure rates [default: compare with the previous run]'
            cand --before-restart 'Check if this member may restart now'
            cand --shard 'With --all: check only part I of N, counted from 0'
            cand --save-facts 'Save all data that was read, to check it again with --facts'
            cand --snapshot 'Check a snapshot or data directory'
            cand --identity 'File with the private key of an encrypted backup'
            cand --wal-dir 'With --snapshot: log directory, if it is separate'
            cand --facts 'Check the data that --save-facts saved'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --all 'All clusters in the config file'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --deep 'Also run expensive checks'
            cand --accept-data-loss 'Forget the position that this machine remembers'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;diagnose'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -o 'Output: table, json, …'
            cand --output 'Output: table, json, …'
            cand --report 'Also write the result to a file in another format'
            cand --symptom 'What you see, even if it is below quorate''s limits'
            cand --since 'How far back to read the logs'
            cand --window 'How long to measure'
            cand --save 'Also write an archive to keep or send'
            cand --from 'Judge an archive instead of a cluster'
            cand --fail-on 'Severity that fails [default: critical]'
            cand --only 'Run only these checks or families'
            cand --skip 'Do not run these checks or families'
            cand --timeout 'Time limit [default: 2s; forwarded: 5s]'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --all 'All clusters in the config file'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --deep 'Also read what is expensive'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;status'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --timeout 'Time limit for each update [default: 2s; forwarded: 5s]'
            cand --watch 'Repeat at this interval [2s if omitted]'
            cand --count 'With --watch: stop after N updates'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --all 'All clusters in the config file'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;inspect'= {
            cand --wal-dir 'Log directory, if it is separate'
            cand --from-index 'With --log: first index or zxid'
            cand --to-index 'With --log: last index or zxid'
            cand --prefix 'With --log: only keys with this prefix'
            cand --type 'With --log: only entries of these types'
            cand --voters 'With --survivors: number of voters in the cluster, if the copies do not contain it'
            cand --identity 'File with the private key of an encrypted backup'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --log 'Print the log, entry by entry'
            cand --values 'With --log: also show the first 256 bytes of each value; values may be secrets'
            cand --survivors 'Rank copies of one cluster for a recovery'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand up 'Start a cluster and wait until every member is ready'
            cand status 'Show labs and the state of their members'
            cand kill 'Kill members'
            cand pause 'Pause members (SIGSTOP)'
            cand resume 'Resume paused members (SIGCONT)'
            cand start 'Start stopped members, with the same arguments as before'
            cand partition 'Block the network between groups of members: ''n1,n2|n3'''
            cand heal 'Restore the network between all members'
            cand down 'Stop labs and delete their files'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;lab;up'= {
            cand --nodes 'Number of members'
            cand --tls-days 'Validity of the certificates in days (not of the CA)'
            cand --server-version 'Version [default: first one found]'
            cand --dir 'Directory for the lab'
            cand --name 'Name of the lab [default: the backend]'
            cand --server-arg 'Additional argument for every server'
            cand --timeout 'Maximum wait until ready'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --tls 'Use TLS, with new certificates'
            cand --no-client-cert-auth 'Do not require client certificates'
            cand --isolated 'Allow `lab partition` (needs root)'
            cand --with-apiserver 'Also start a Kubernetes API server on it'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab;status'= {
            cand --dir 'Directory of the lab'
            cand --member 'Exit with 0 only if this member is running'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab;kill'= {
            cand -s 'Signal, as number or name'
            cand --signal 'Signal, as number or name'
            cand --name 'Name of the lab [default: the only one]'
            cand --dir 'Directory of the lab'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab;pause'= {
            cand --name 'Name of the lab [default: the only one]'
            cand --dir 'Directory of the lab'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab;resume'= {
            cand --name 'Name of the lab [default: the only one]'
            cand --dir 'Directory of the lab'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab;start'= {
            cand --timeout 'Maximum wait until ready'
            cand --name 'Name of the lab [default: the only one]'
            cand --dir 'Directory of the lab'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --wait 'Wait until they are ready'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab;partition'= {
            cand --name 'Name of the lab [default: the only one]'
            cand --dir 'Directory of the lab'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab;heal'= {
            cand --dir 'Directory of the lab'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab;down'= {
            cand --dir 'Directory of the lab'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --all 'All labs'
            cand --keep-data 'Stop the servers, but keep data and logs'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lab;help'= {
            cand up 'Start a cluster and wait until every member is ready'
            cand status 'Show labs and the state of their members'
            cand kill 'Kill members'
            cand pause 'Pause members (SIGSTOP)'
            cand resume 'Resume paused members (SIGCONT)'
            cand start 'Start stopped members, with the same arguments as before'
            cand partition 'Block the network between groups of members: ''n1,n2|n3'''
            cand heal 'Restore the network between all members'
            cand down 'Stop labs and delete their files'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;lab;help;up'= {
        }
        &'quorate;lab;help;status'= {
        }
        &'quorate;lab;help;kill'= {
        }
        &'quorate;lab;help;pause'= {
        }
        &'quorate;lab;help;resume'= {
        }
        &'quorate;lab;help;start'= {
        }
        &'quorate;lab;help;partition'= {
        }
        &'quorate;lab;help;heal'= {
        }
        &'quorate;lab;help;down'= {
        }
        &'quorate;lab;help;help'= {
        }
        &'quorate;probe'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand disk 'Measure how fast a disk syncs writes'
            cand commit 'Measure how long a cluster takes to commit a write'
            cand tls 'Show the TLS settings of a listener'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;probe;disk'= {
            cand --size 'Total size to write'
            cand --block 'Size of each write'
            cand --max-time 'Stop after this time'
            cand --fail-on 'Fail if the disk is too slow'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --dry-run 'Show what would be written; write nothing'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;probe;commit'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -n 'Number of writes'
            cand --count 'Number of writes'
            cand --timeout 'Timeout for each write'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --yes 'Do not ask for confirmation'
            cand --dry-run 'Show what would be written; write nothing'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;probe;tls'= {
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --cacert 'CA certificates [default: the system''s]'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is a PKCS#12 store'
            cand --server-name 'Name to expect instead of the host'
            cand --timeout 'Time limit for everything'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;probe;help'= {
            cand disk 'Measure how fast a disk syncs writes'
            cand commit 'Measure how long a cluster takes to commit a write'
            cand tls 'Show the TLS settings of a listener'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;probe;help;disk'= {
        }
        &'quorate;probe;help;commit'= {
        }
        &'quorate;probe;help;tls'= {
        }
        &'quorate;probe;help;help'= {
        }
        &'quorate;member'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand list 'List members: role, and whether they started and answer'
            cand add 'Add a member'
            cand remove 'Remove a member permanently'
            cand promote 'Give a learner a vote'
            cand replace 'Replace a dead member'
            cand update 'Change the peer URLs of a member'
            cand lead 'Make another voter the leader'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;member;list'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;member;add'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --peer-urls 'Peer URLs of the new member'
            cand --service-timeout 'How long a service may take to start or stop'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'Maximum wait for the servers [default: 60s; on a machine, 5m]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --voter 'Add it as a voter at once'
            cand --list-only 'Change only the member list, and print how to start the server'
            cand --assume-paused 'The operator, Argo CD or Flux that owns the StatefulSet is paused'
            cand --yes 'Do not ask for confirmation'
            cand --dry-run 'Show the effect and the steps; change nothing'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;member;remove'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --service-timeout 'How long a service may take to start or stop'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'Maximum wait for the servers [default: 60s; on a machine, 5m]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --list-only 'Change only the member list, and leave the server alone'
            cand --yes 'Do not ask for confirmation'
            cand --dry-run 'Show the effect and the steps; change nothing'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;member;promote'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'Maximum wait for the servers [default: 60s; on a machine, 5m]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --wait 'Also wait until it answers'
            cand --yes 'Do not ask for confirmation'
            cand --dry-run 'Show the effect and the steps; change nothing'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;member;replace'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --peer-urls 'New peer URLs [default: the old ones]'
            cand --name 'New name [default: the old one]'
            cand --service-timeout 'How long a service may take to start or stop'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'Maximum wait for the servers [default: 60s; on a machine, 5m]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --even-if-alive 'Replace it even if it answers'
            cand --list-only 'Change only the member list, and print how to start the server'
            cand --assume-paused 'The operator, Argo CD or Flux that owns the StatefulSet is paused'
            cand --yes 'Do not ask for confirmation'
            cand --dry-run 'Show the effect and the steps; change nothing'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;member;update'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --peer-urls 'Its new peer URLs'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'Maximum wait for the servers [default: 60s; on a machine, 5m]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --yes 'Do not ask for confirmation'
            cand --dry-run 'Show the effect and the steps; change nothing'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;member;lead'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'Maximum wait for the servers [default: 60s; on a machine, 5m]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --yes 'Do not ask for confirmation'
            cand --dry-run 'Show the effect and the steps; change nothing'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;member;help'= {
            cand list 'List members: role, and whether they started and answer'
            cand add 'Add a member'
            cand remove 'Remove a member permanently'
            cand promote 'Give a learner a vote'
            cand replace 'Replace a dead member'
            cand update 'Change the peer URLs of a member'
            cand lead 'Make another voter the leader'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;member;help;list'= {
        }
        &'quorate;member;help;add'= {
        }
        &'quorate;member;help;remove'= {
        }
        &'quorate;member;help;promote'= {
        }
        &'quorate;member;help;replace'= {
        }
        &'quorate;member;help;update'= {
        }
        &'quorate;member;help;lead'= {
        }
        &'quorate;member;help;help'= {
        }
        &'quorate;defrag'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --min-free 'Leave out members with less of their file free'
            cand --skip 'Go on without these checks'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'How long a member may take to catch up'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --compact 'First drop the history of all keys'
            cand --dry-run 'Show the plan and check it; change nothing'
            cand --yes 'Do not ask for confirmation'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;restart'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --command 'Shell command for each machine, while its member is stopped'
            cand --members 'Restart only these members [default: all]'
            cand --skip 'Go on despite findings of these checks'
            cand --command-timeout 'How long the command may take on one machine'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'How long a member may take to catch up'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --service-timeout 'How long a service may take to start or stop'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --without-quorum 'Restart a cluster that has no quorum'
            cand --dry-run 'Show the plan and check it; change nothing'
            cand --yes 'Do not ask for confirmation'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand save 'Save a snapshot and verify it'
            cand follow 'Save snapshots, and every change between them'
            cand rebuild 'Write the snapshot of one moment of a repository'
            cand salvage 'Rescue a damaged data directory as a snapshot'
            cand verify 'Verify a snapshot: digest, all pages, all records'
            cand inspect 'Show the content of a snapshot: members, keys, users, alarms'
            cand diff 'Compare a snapshot with another one or with a cluster'
            cand get 'Read keys and values from a backup'
            cand restore 'Write chosen keys of a backup into the cluster'
            cand list 'List the snapshots in a directory or a bucket'
            cand prune 'Delete old snapshots in a directory or a bucket'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;snapshot;save'= {
            cand --to 'Output file or directory, instead of the second argument'
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --member 'Member to save from'
            cand --encrypt-to 'Public key of age, or a file with some'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'Time limit to start the stream'
            cand --idle 'Maximum pause of the stream'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all-members 'Save one snapshot per member to DIR'
            cand --rename-existing 'Rename an existing FILE, then save'
            cand --accept-data-loss 'Accept that the cluster lacks data of its earlier backups'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;follow'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --to 'Repository, instead of the second argument'
            cand --encrypt-to 'Public key of age, or a file with some'
            cand --accept 'Go on despite these hazards'
            cand --every 'Time between full snapshots'
            cand --hash-every 'etcd: time between hashes, with which a rebuild is compared'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;rebuild'= {
            cand --to-revision 'With a repository: the last revision, raft index or zxid'
            cand --cluster 'Name or id of the cluster, if several share the repository'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --to-time 'Moment of a repository [default: the newest]'
            cand --identity 'File with the private key of an encrypted backup'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;salvage'= {
            cand --wal-dir 'Log directory, if it is separate'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --confirmed-only 'Leave out writes that may have had no majority'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;verify'= {
            cand --wal-dir 'Log directory, if it is separate'
            cand --identity 'File with the private key of an encrypted backup'
            cand --to-time 'Moment of a repository [default: the newest]'
            cand --to-revision 'With a repository: the last revision, raft index or zxid'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;inspect'= {
            cand --wal-dir 'Log directory, if it is separate'
            cand --identity 'File with the private key of an encrypted backup'
            cand --to-time 'Moment of a repository [default: the newest]'
            cand --to-revision 'With a repository: the last revision, raft index or zxid'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;diff'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --from-time 'With a repository: the first moment, such as 2026-03-01T14:03:00Z or "10m ago"'
            cand --from-revision 'With a repository: the first revision, raft index or zxid'
            cand --to-time 'Moment of a repository [default: the newest]'
            cand --to-revision 'With a repository: the last revision, raft index or zxid'
            cand --identity 'File with the private key of an encrypted backup'
            cand --examples 'Number of keys to show'
            cand --timeout 'Time limit for each member'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;get'= {
            cand --key 'Select this key; can be repeated'
            cand --prefix 'Select this prefix; can be repeated'
            cand --kubernetes-namespace 'Select a namespace and its objects'
            cand --to-revision 'With a repository: the last revision, raft index or zxid'
            cand --from-time 'With a repository: search its changes from this time on'
            cand --identity 'File with the private key of an encrypted backup'
            cand --cluster 'Name or id of the cluster, if several share the repository'
            cand --wal-dir 'Log directory of a data directory, if it is separate'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --to-time 'Moment of a repository'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --all-keys 'Select all keys'
            cand --hex 'Keys and prefixes are given in hexadecimal'
            cand --before-deletion 'Use the moment before their deletion'
            cand --history 'Show their changes and deletions'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;restore'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --key 'Select this key; can be repeated'
            cand --prefix 'Select this prefix; can be repeated'
            cand --kubernetes-namespace 'Select a namespace and its objects'
            cand --to-revision 'With a repository: the last revision, raft index or zxid'
            cand --from-time 'With a repository: search its changes from this time on'
            cand --identity 'File with the private key of an encrypted backup'
            cand --cluster 'Name or id of the cluster, if several share the repository'
            cand --wal-dir 'Log directory of a data directory, if it is separate'
            cand --rate 'Most keys a second; 0 for no limit'
            cand --skip 'Go on without these checks'
            cand --accept 'Go on despite these hazards'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --to-time 'Moment of a repository'
            cand --client-key 'Client key, if it is not in the file of --cert'
            cand --timeout 'How long a request is repeated without success'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all-keys 'Select all keys'
            cand --hex 'Keys and prefixes are given in hexadecimal'
            cand --before-deletion 'Use the moment before their deletion'
            cand --overwrite 'Also replace keys with another value'
            cand --allow-foreign-snapshot 'Accept the backup of another cluster'
            cand --allow-inexact 'Accept the closest moment that the repository has'
            cand --dry-run 'Show the plan and check it; change nothing'
            cand --yes 'Do not ask for confirmation'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;list'= {
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;prune'= {
            cand --keep-last 'Keep the newest N of each cluster'
            cand --keep-days 'Keep those younger than D days'
            cand --keep-hourly 'Keep the last one of each of N hours'
            cand --keep-daily 'Keep the last one of each of N days'
            cand --keep-weekly 'Keep the last one of each of N weeks'
            cand --keep-monthly 'Keep the last one of each of N months'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --yes 'Delete them; without it, only list them'
            cand --dry-run 'Only list them, even with --yes'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;snapshot;help'= {
            cand save 'Save a snapshot and verify it'
            cand follow 'Save snapshots, and every change between them'
            cand rebuild 'Write the snapshot of one moment of a repository'
            cand salvage 'Rescue a damaged data directory as a snapshot'
            cand verify 'Verify a snapshot: digest, all pages, all records'
            cand inspect 'Show the content of a snapshot: members, keys, users, alarms'
            cand diff 'Compare a snapshot with another one or with a cluster'
            cand get 'Read keys and values from a backup'
            cand restore 'Write chosen keys of a backup into the cluster'
            cand list 'List the snapshots in a directory or a bucket'
            cand prune 'Delete old snapshots in a directory or a bucket'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;snapshot;help;save'= {
        }
        &'quorate;snapshot;help;follow'= {
        }
        &'quorate;snapshot;help;rebuild'= {
        }
        &'quorate;snapshot;help;salvage'= {
        }
        &'quorate;snapshot;help;verify'= {
        }
        &'quorate;snapshot;help;inspect'= {
        }
        &'quorate;snapshot;help;diff'= {
        }
        &'quorate;snapshot;help;get'= {
        }
        &'quorate;snapshot;help;restore'= {
        }
        &'quorate;snapshot;help;list'= {
        }
        &'quorate;snapshot;help;prune'= {
        }
        &'quorate;snapshot;help;help'= {
        }
        &'quorate;backup'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --member 'Member to save from'
            cand --encrypt-to 'Public key of age, or a file with some'
            cand --accept 'Go on despite these hazards'
            cand --timeout 'Time limit to start the stream'
            cand --idle 'Maximum pause of the stream'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all-members 'Save one snapshot per member to DIR'
            cand --accept-data-loss 'Accept that the cluster lacks data of its earlier backups'
            cand --rename-existing 'Rename an existing FILE, then save'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;recover'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand plan 'Show what a recovery would do and which data may be lost'
            cand run 'Plan a recovery, ask for confirmation, and run it'
            cand resume 'Continue an interrupted recovery, or other run'
            cand rollback 'Undo an interrupted recovery, or other run'
            cand abandon 'End an interrupted run, and start no server'
            cand status 'List recoveries and unfinished runs, or show one'
            cand clean 'Delete the old data that a run has set aside'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;recover;plan'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --assume-dead 'Members that will not come back'
            cand --replace 'New machine in the place of a lost one: OLD=NAME,PEER_URL[,ssh=USER@HOST][,sudo]'
            cand --snapshot 'Recover from this snapshot, or from a repository'
            cand --to-time 'Moment of a repository [default: the newest]'
            cand --to-revision 'With a repository: the last revision, raft index or zxid'
            cand --identity 'File with the private key of an encrypted backup'
            cand --backup-password-file 'etcd: file with the password at the time of the backup'
            cand --backup-user 'etcd: the user of --backup-password-file [default: that of the usual login]'
            cand --backup-token-file 'Consul, Vault: file with a token from the time of the backup'
            cand --restart-survivor 'Consul: restart the server that is left, so that no fencing token is given twice'
            cand --accept 'Go on despite these hazards'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand -o 'Output format'
            cand --output 'Output format'
            cand --to 'With -o script: output directory'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --assume-no-jobs 'No job uses fencing tokens until the recovery ends'
            cand --assume-paused 'The operator, Argo CD or Flux that owns the StatefulSet is paused'
            cand --replace-data 'Go back to the snapshot, although members have newer data'
            cand --allow-inexact 'Accept another moment of a repository than the one asked for'
            cand --ignore-repository 'Do not look whether the repository has newer data than the members'
            cand --allow-foreign-snapshot 'Accept a snapshot that was saved from another cluster'
            cand --skip-trial 'Do not try the backup first'
            cand --alone 'Except for etcd: make the server that is left the only voter'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;recover;run'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --assume-dead 'Members that will not come back'
            cand --replace 'New machine in the place of a lost one: OLD=NAME,PEER_URL[,ssh=USER@HOST][,sudo]'
            cand --snapshot 'Recover from this snapshot, or from a repository'
            cand --to-time 'Moment of a repository [default: the newest]'
            cand --to-revision 'With a repository: the last revision, raft index or zxid'
            cand --identity 'File with the private key of an encrypted backup'
            cand --backup-password-file 'etcd: file with the password at the time of the backup'
            cand --backup-user 'etcd: the user of --backup-password-file [default: that of the usual login]'
            cand --backup-token-file 'Consul, Vault: file with a token from the time of the backup'
            cand --restart-survivor 'Consul: restart the server that is left, so that no fencing token is given twice'
            cand --accept 'Go on despite these hazards'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --service-timeout 'How long a service may take to start or stop'
            cand --idle 'Stop a snapshot if no data arrives for this long'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --assume-no-jobs 'No job uses fencing tokens until the recovery ends'
            cand --assume-paused 'The operator, Argo CD or Flux that owns the StatefulSet is paused'
            cand --replace-data 'Go back to the snapshot, although members have newer data'
            cand --allow-inexact 'Accept another moment of a repository than the one asked for'
            cand --ignore-repository 'Do not look whether the repository has newer data than the members'
            cand --allow-foreign-snapshot 'Accept a snapshot that was saved from another cluster'
            cand --skip-trial 'Do not try the backup first'
            cand --alone 'Except for etcd: make the server that is left the only voter'
            cand --dry-run 'Check all preconditions; change nothing'
            cand --yes 'Do not ask for confirmation'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;recover;resume'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --run 'Run [default: the only unfinished one]'
            cand --assume-dead 'Members that were lost during the run, and will not come back'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --command 'To take over a restart: the command that it got with --command'
            cand --timeout 'After defrag, restart or member: how long a member may take to catch up'
            cand --identity 'File with the private key of an encrypted backup'
            cand --backup-password-file 'etcd: file with the password at the time of the backup'
            cand --backup-user 'etcd: the user of --backup-password-file [default: that of the usual login]'
            cand --backup-token-file 'Consul, Vault: file with a token from the time of the backup'
            cand --service-timeout 'How long a service may take to start or stop'
            cand --idle 'Stop a snapshot if no data arrives for this long'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --yes 'Do not ask for confirmation'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;recover;rollback'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --run 'Run [default: the only unfinished one]'
            cand --assume-dead 'Members that were lost during the run, and will not come back'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --command 'To take over a restart: the command that it got with --command'
            cand --timeout 'After defrag, restart or member: how long a member may take to catch up'
            cand --identity 'File with the private key of an encrypted backup'
            cand --backup-password-file 'etcd: file with the password at the time of the backup'
            cand --backup-user 'etcd: the user of --backup-password-file [default: that of the usual login]'
            cand --backup-token-file 'Consul, Vault: file with a token from the time of the backup'
            cand --service-timeout 'How long a service may take to start or stop'
            cand --idle 'Stop a snapshot if no data arrives for this long'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --yes 'Do not ask for confirmation'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;recover;abandon'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --run 'Run [default: the only unfinished one]'
            cand --assume-dead 'Members that were lost during the run, and will not come back'
            cand --accept 'Go on despite these hazards'
            cand --service-timeout 'How long a service may take to start or stop'
            cand --idle 'Stop a snapshot if no data arrives for this long'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --yes 'Do not ask for confirmation'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;recover;status'= {
            cand -o 'Output format'
            cand --output 'Output format'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --with-ended 'Also list runs of defrag, restart and member that have ended'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;recover;clean'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --run 'Run [default: the only one that has left old data]'
            cand --accept 'Go on despite these hazards'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --host-timeout 'How long an SSH login or one query of a host may take'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --dry-run 'List the paths and their sizes; delete nothing'
            cand --yes 'Do not ask for confirmation'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;recover;help'= {
            cand plan 'Show what a recovery would do and which data may be lost'
            cand run 'Plan a recovery, ask for confirmation, and run it'
            cand resume 'Continue an interrupted recovery, or other run'
            cand rollback 'Undo an interrupted recovery, or other run'
            cand abandon 'End an interrupted run, and start no server'
            cand status 'List recoveries and unfinished runs, or show one'
            cand clean 'Delete the old data that a run has set aside'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;recover;help;plan'= {
        }
        &'quorate;recover;help;run'= {
        }
        &'quorate;recover;help;resume'= {
        }
        &'quorate;recover;help;rollback'= {
        }
        &'quorate;recover;help;abandon'= {
        }
        &'quorate;recover;help;status'= {
        }
        &'quorate;recover;help;clean'= {
        }
        &'quorate;recover;help;help'= {
        }
        &'quorate;lock'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand exec 'Run a command while holding a lock'
            cand show 'Show who holds a lock and who waits for it'
            cand release 'Take a lock from its holder'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;lock;exec'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --ttl 'How long the cluster keeps the lock if this machine is silent'
            cand --grace 'Time between TERM and KILL when the lock is lost [default: 5s]'
            cand --max-wait 'Maximum wait for the lock; 0 does not wait [default: no limit]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lock;show'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lock;release'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --force 'Take the lock from a holder that is still alive'
            cand --yes 'Do not ask for confirmation'
            cand --dry-run 'Show the holder; change nothing'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;lock;help'= {
            cand exec 'Run a command while holding a lock'
            cand show 'Show who holds a lock and who waits for it'
            cand release 'Take a lock from its holder'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;lock;help;exec'= {
        }
        &'quorate;lock;help;show'= {
        }
        &'quorate;lock;help;release'= {
        }
        &'quorate;lock;help;help'= {
        }
        &'quorate;elect'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand run 'Run a command on one machine of several'
            cand show 'Show who leads, and when the job ran last'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;elect;run'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --ttl 'How long the cluster keeps the lock if this machine is silent'
            cand --grace 'Time between TERM and KILL when the lock is lost [default: 5s]'
            cand --every 'Run COMMAND once in each period, on whichever machine leads'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;elect;show'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;elect;help'= {
            cand run 'Run a command on one machine of several'
            cand show 'Show who leads, and when the job ran last'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;elect;help;run'= {
        }
        &'quorate;elect;help;show'= {
        }
        &'quorate;elect;help;help'= {
        }
        &'quorate;fence'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand sql 'Print SQL that makes a database refuse old fencing tokens'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;fence;sql'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;fence;help'= {
            cand sql 'Print SQL that makes a database refuse old fencing tokens'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;fence;help;sql'= {
        }
        &'quorate;fence;help;help'= {
        }
        &'quorate;drill'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand list 'List scenarios and past drills'
            cand run 'Run a drill: break a temporary cluster and recover it'
            cand due 'Check if a drill is due, for example in CI'
            cand show 'Show a past drill'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;drill;list'= {
            cand --evidence 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;drill;run'= {
            cand --note 'Text for the evidence, such as a ticket'
            cand --snapshot 'Backup for `restore` or `readiness`; only read'
            cand --token-file 'File that contains the token of TARGET, for Consul or Vault'
            cand --to-time 'Moment of a repository [default: the newest]'
            cand --to-revision 'With a repository: the last revision, raft index or zxid'
            cand --identity 'File with the private key of an encrypted backup'
            cand --backend 'etcd, zookeeper, consul or vault [default: etcd]'
            cand --server-version 'Server version [default: first one found]'
            cand --nodes 'Number of members'
            cand --verify-with 'Your own test of the recovered cluster'
            cand --unseal-with 'With `restore` of Vault: a command that unseals it'
            cand --seal-config 'With `restore` of Vault with auto-unseal: a file with its block `seal`'
            cand --seal-address 'An address that another kind of seal needs, such as that of a KMS; can be repeated'
            cand --max-outage 'Longest outage allowed [default: 5m; by hand 30m]'
            cand --evidence 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]'
            cand -o 'Output: table, json, …'
            cand --output 'Output: table, json, …'
            cand --report 'Also write the result to a file in another format'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --by-hand 'stuck-quorum: you recover it, the drill judges'
            cand --allow-network 'Run `restore` even if its server cannot be isolated'
            cand --tls 'Use TLS'
            cand --keep-lab 'Do not remove the lab at the end'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;drill;due'= {
            cand --max-age 'Maximum age of the last drill'
            cand --scenario 'Scenarios that must have passed'
            cand --backend 'Count only drills of this system'
            cand --server-version 'Count only drills with this server version, such as 3.6 or 3.6.18'
            cand --fail-on 'Severity that fails'
            cand --evidence 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;drill;show'= {
            cand --evidence 'Directory of the evidence [default: $QUORATE_EVIDENCE, or in the state directory]'
            cand -o 'Output: table, json, …'
            cand --output 'Output: table, json, …'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --verify 'Verify the checksums of all evidence'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;drill;help'= {
            cand list 'List scenarios and past drills'
            cand run 'Run a drill: break a temporary cluster and recover it'
            cand due 'Check if a drill is due, for example in CI'
            cand show 'Show a past drill'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;drill;help;list'= {
        }
        &'quorate;drill;help;run'= {
        }
        &'quorate;drill;help;due'= {
        }
        &'quorate;drill;help;show'= {
        }
        &'quorate;drill;help;help'= {
        }
        &'quorate;config'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand init 'Write a config file for a cluster'
            cand show 'Show the settings in force, and where each comes from'
            cand check 'Compare the config file with the cluster and its machines'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;config;init'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand --ssh 'User for SSH to the machines of the other members'
            cand --name 'Name of the cluster in the file [default: name of its system]'
            cand --snapshots 'Where `backup` is to save: a directory, or s3://BUCKET/PREFIX'
            cand --to 'File to write, or - for stdout'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --sudo 'Become root with sudo after the SSH login'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;config;show'= {
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;config;check'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --all 'All clusters in the config file'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;config;help'= {
            cand init 'Write a config file for a cluster'
            cand show 'Show the settings in force, and where each comes from'
            cand check 'Compare the config file with the cluster and its machines'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;config;help;init'= {
        }
        &'quorate;config;help;show'= {
        }
        &'quorate;config;help;check'= {
        }
        &'quorate;config;help;help'= {
        }
        &'quorate;runbook'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand list 'List the runbooks, and the checks that refer to them'
            cand show 'Show a runbook'
            cand run 'Run the commands of a runbook, one after the other'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;runbook;list'= {
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;runbook;show'= {
            cand --set 'Value that replaces {NAME}'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;runbook;run'= {
            cand --set 'Value that replaces {NAME}'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --dry-run 'Show the commands; run nothing'
            cand --yes 'Do not ask; pass --yes to each change'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;runbook;help'= {
            cand list 'List the runbooks, and the checks that refer to them'
            cand show 'Show a runbook'
            cand run 'Run the commands of a runbook, one after the other'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;runbook;help;list'= {
        }
        &'quorate;runbook;help;show'= {
        }
        &'quorate;runbook;help;run'= {
        }
        &'quorate;runbook;help;help'= {
        }
        &'quorate;serve'= {
            cand --listen 'Address; :PORT is every interface'
            cand --tls-cert 'Serve HTTPS with this certificate'
            cand --tls-key 'Its key, if it is in another file'
            cand --require-token-file 'Require the token in this file'
            cand --accept 'Go on despite these hazards'
            cand --allow-host 'Also answer to this name, such as that of a proxy'
            cand --max-requests 'Requests at a time; more get 429'
            cand --max-connected 'Clusters whose connections stay open'
            cand --refresh 'Longest life of connections to a healthy cluster'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;baseline'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
            cand save 'Write members, certificates and security settings to a file'
            cand diff 'Show what has changed since the baseline was saved'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;baseline;save'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --timeout 'Time limit [default: 2s; forwarded: 5s]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all 'All clusters in the config file'
            cand --dry-run 'Show the changes, and write nothing'
            cand -y 'Replace a baseline that differs without asking'
            cand --yes 'Replace a baseline that differs without asking'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;baseline;diff'= {
            cand --backend 'System at --endpoints [default: that of the scheme or the port, else etcd]'
            cand --cacert 'CA certificates to verify the servers with: PEM, DER, PKCS#12 or JKS'
            cand --cert 'Client certificate (PEM or DER), or key store (PKCS#12 or JKS)'
            cand --key 'Client key, if it is not in the file of --cert'
            cand --keystore-password-file 'File that contains the password of --cert or its key, or - for stdin'
            cand --truststore-password-file 'File that contains the password of --cacert, if that is another'
            cand --server-name 'Name to expect in the servers'' certificates, instead of the host'
            cand --user 'User name; the password comes from --password-file or $ETCDCTL_PASSWORD'
            cand --password-file 'File that contains the password, or - for stdin'
            cand --jaas-file 'JAAS file with the SASL login of ZooKeeper: DIGEST-MD5 or Kerberos'
            cand --keytab 'Keytab for a Kerberos login to ZooKeeper; --user chooses among its principals'
            cand --server-principal 'Kerberos principal of the ZooKeeper servers [default: zookeeper/_HOST]'
            cand --token-file 'File that contains the token of Consul or Vault, or - for stdin'
            cand --kubeconfig 'Kubeconfig for k8s:// [default: $KUBECONFIG, ~/.kube/config, or the pod''s own account]'
            cand --context 'Context of the kubeconfig [default: its current one]'
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --timeout 'Time limit [default: 2s; forwarded: 5s]'
            cand --endpoints 'Client URLs of one cluster, separated by commas; instead of TARGET'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --insecure-skip-tls-verify 'Connect even if a server''s certificate is invalid; `check` still reports it'
            cand --kerberos 'Log in to ZooKeeper with the Kerberos ticket of `kinit`'
            cand --all 'All clusters in the config file'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;baseline;help'= {
            cand save 'Write members, certificates and security settings to a file'
            cand diff 'Show what has changed since the baseline was saved'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;baseline;help;save'= {
        }
        &'quorate;baseline;help;diff'= {
        }
        &'quorate;baseline;help;help'= {
        }
        &'quorate;merge'= {
            cand -o 'Output: table, json, …'
            cand --output 'Output: table, json, …'
            cand --report 'Also write the result to a file in another format'
            cand --fail-on 'Severity that fails [default: that of each check]'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;explain'= {
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand --list 'List all checks with their questions'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;size'= {
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;schema'= {
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;completions'= {
            cand --to 'Write the files for all shells to a directory'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;man'= {
            cand --to 'Write one page for each command to a directory'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;doctor'= {
            cand -o 'Output: table or json'
            cand --output 'Output: table or json'
            cand --config 'Config file [default: $QUORATE_CONFIG, ./quorate.toml, $XDG_CONFIG_HOME/quorate/config.toml, /etc/quorate/config.toml]'
            cand --color 'When to use colour'
            cand -v 'Show more, such as checks that passed and all rows of long lists'
            cand --verbose 'Show more, such as checks that passed and all rows of long lists'
            cand -h 'Print help (see more with ''--help'')'
            cand --help 'Print help (see more with ''--help'')'
        }
        &'quorate;help'= {
            cand check 'Check clusters; report problems and how to fix them'
            cand diagnose 'Find why a cluster is slow, grows, or keeps electing'
            cand status 'Show members: role, version, lag, fsync, certificates'
            cand inspect 'Read data directories, logs and snapshots offline'
            cand lab 'Start, break and remove test clusters of real servers'
            cand probe 'Measure fsync and commit latency; show a listener''s TLS'
            cand member 'List, add, remove, promote and replace members safely'
            cand defrag 'Shrink etcd''s database files; get out of NOSPACE'
            cand restart 'Restart or upgrade one member at a time'
            cand snapshot 'Save, verify, compare and prune snapshots'
            cand backup 'Save a snapshot to the place in the config file'
            cand recover 'Recover a cluster that has lost its quorum'
            cand lock 'Run a command while no other client does'
            cand elect 'Elect one of several machines to run a job'
            cand fence 'Make a database refuse writers that have lost their lock'
            cand drill 'Practise recovery on a test cluster; keep the evidence'
            cand config 'Write, show and check the config file'
            cand runbook 'Built-in runbooks for on-call'
            cand serve 'Run a Prometheus exporter with a status page'
            cand baseline 'Record who is a member; show what has changed since'
            cand merge 'Join the reports of `check --shard` into one'
            cand explain 'Explain a check, its limits, and how to fix its findings'
            cand size 'Show how many failures a cluster of N voters tolerates'
            cand schema 'Print the JSON schema of an output, or of the config file'
            cand completions 'Print shell completions'
            cand man 'Print a manual page, or write all of them'
            cand doctor 'Show which servers, tools and limits this machine has'
            cand help 'Print this message or the help of the given subcommand(s)'
        }
        &'quorate;help;check'= {
        }
        &'quorate;help;diagnose'= {
        }
        &'quorate;help;status'= {
        }
        &'quorate;help;inspect'= {
        }
        &'quorate;help;lab'= {
            cand up 'Start a cluster and wait until every member is ready'
            cand status 'Show labs and the state of their members'
            cand kill 'Kill members'
            cand pause 'Pause members (SIGSTOP)'
            cand resume 'Resume paused members (SIGCONT)'
            cand start 'Start stopped members, with the same arguments as before'
            cand partition 'Block the network between groups of members: ''n1,n2|n3'''
            cand heal 'Restore the network between all members'
            cand down 'Stop labs and delete their files'
        }
        &'quorate;help;lab;up'= {
        }
        &'quorate;help;lab;status'= {
        }
        &'quorate;help;lab;kill'= {
        }
        &'quorate;help;lab;pause'= {
        }
        &'quorate;help;lab;resume'= {
        }
        &'quorate;help;lab;start'= {
        }
        &'quorate;help;lab;partition'= {
        }
        &'quorate;help;lab;heal'= {
        }
        &'quorate;help;lab;down'= {
        }
        &'quorate;help;probe'= {
            cand disk 'Measure how fast a disk syncs writes'
            cand commit 'Measure how long a cluster takes to commit a write'
            cand tls 'Show the TLS settings of a listener'
        }
        &'quorate;help;probe;disk'= {
        }
        &'quorate;help;probe;commit'= {
        }
        &'quorate;help;probe;tls'= {
        }
        &'quorate;help;member'= {
            cand list 'List members: role, and whether they started and answer'
            cand add 'Add a member'
            cand remove 'Remove a member permanently'
            cand promote 'Give a learner a vote'
            cand replace 'Replace a dead member'
            cand update 'Change the peer URLs of a member'
            cand lead 'Make another voter the leader'
        }
        &'quorate;help;member;list'= {
        }
        &'quorate;help;member;add'= {
        }
        &'quorate;help;member;remove'= {
        }
        &'quorate;help;member;promote'= {
        }
        &'quorate;help;member;replace'= {
        }
        &'quorate;help;member;update'= {
        }
        &'quorate;help;member;lead'= {
        }
        &'quorate;help;defrag'= {
        }
        &'quorate;help;restart'= {
        }
        &'quorate;help;snapshot'= {
            cand save 'Save a snapshot and verify it'
            cand follow 'Save snapshots, and every change between them'
            cand rebuild 'Write the snapshot of one moment of a repository'
            cand salvage 'Rescue a damaged data directory as a snapshot'
            cand verify 'Verify a snapshot: digest, all pages, all records'
            cand inspect 'Show the content of a snapshot: members, keys, users, alarms'
            cand diff 'Compare a snapshot with another one or with a cluster'
            cand get 'Read keys and values from a backup'
            cand restore 'Write chosen keys of a backup into the cluster'
            cand list 'List the snapshots in a directory or a bucket'
            cand prune 'Delete old snapshots in a directory or a bucket'
        }
        &'quorate;help;snapshot;save'= {
        }
        &'quorate;help;snapshot;follow'= {
        }
        &'quorate;help;snapshot;rebuild'= {
        }
        &'quorate;help;snapshot;salvage'= {
        }
        &'quorate;help;snapshot;verify'= {
        }
        &'quorate;help;snapshot;inspect'= {
        }
        &'quorate;help;snapshot;diff'= {
        }
        &'quorate;help;snapshot;get'= {
        }
        &'quorate;help;snapshot;restore'= {
        }
        &'quorate;help;snapshot;list'= {
        }
        &'quorate;help;snapshot;prune'= {
        }
        &'quorate;help;backup'= {
        }
        &'quorate;help;recover'= {
            cand plan 'Show what a recovery would do and which data may be lost'
            cand run 'Plan a recovery, ask for confirmation, and run it'
            cand resume 'Continue an interrupted recovery, or other run'
            cand rollback 'Undo an interrupted recovery, or other run'
            cand abandon 'End an interrupted run, and start no server'
            cand status 'List recoveries and unfinished runs, or show one'
            cand clean 'Delete the old data that a run has set aside'
        }
        &'quorate;help;recover;plan'= {
        }
        &'quorate;help;recover;run'= {
        }
        &'quorate;help;recover;resume'= {
        }
        &'quorate;help;recover;rollback'= {
        }
        &'quorate;help;recover;abandon'= {
        }
        &'quorate;help;recover;status'= {
        }
        &'quorate;help;recover;clean'= {
        }
        &'quorate;help;lock'= {
            cand exec 'Run a command while holding a lock'
            cand show 'Show who holds a lock and who waits for it'
            cand release 'Take a lock from its holder'
        }
        &'quorate;help;lock;exec'= {
        }
        &'quorate;help;lock;show'= {
        }
        &'quorate;help;lock;release'= {
        }
        &'quorate;help;elect'= {
            cand run 'Run a command on one machine of several'
            cand show 'Show who leads, and when the job ran last'
        }
        &'quorate;help;elect;run'= {
        }
        &'quorate;help;elect;show'= {
        }
        &'quorate;help;fence'= {
            cand sql 'Print SQL that makes a database refuse old fencing tokens'
        }
        &'quorate;help;fence;sql'= {
        }
        &'quorate;help;drill'= {
            cand list 'List scenarios and past drills'
            cand run 'Run a drill: break a temporary cluster and recover it'
            cand due 'Check if a drill is due, for example in CI'
            cand show 'Show a past drill'
        }
        &'quorate;help;drill;list'= {
        }
        &'quorate;help;drill;run'= {
        }
        &'quorate;help;drill;due'= {
        }
        &'quorate;help;drill;show'= {
        }
        &'quorate;help;config'= {
            cand init 'Write a config file for a cluster'
            cand show 'Show the settings in force, and where each comes from'
            cand check 'Compare the config file with the cluster and its machines'
        }
        &'quorate;help;config;init'= {
        }
        &'quorate;help;config;show'= {
        }
        &'quorate;help;config;check'= {
        }
        &'quorate;help;runbook'= {
            cand list 'List the runbooks, and the checks that refer to them'
            cand show 'Show a runbook'
            cand run 'Run the commands of a runbook, one after the other'
        }
        &'quorate;help;runbook;list'= {
        }
        &'quorate;help;runbook;show'= {
        }
        &'quorate;help;runbook;run'= {
        }
        &'quorate;help;serve'= {
        }
        &'quorate;help;baseline'= {
            cand save 'Write members, certificates and security settings to a file'
            cand diff 'Show what has changed since the baseline was saved'
        }
        &'quorate;help;baseline;save'= {
        }
        &'quorate;help;baseline;diff'= {
        }
        &'quorate;help;merge'= {
        }
        &'quorate;help;explain'= {
        }
        &'quorate;help;size'= {
        }
        &'quorate;help;schema'= {
        }
        &'quorate;help;completions'= {
        }
        &'quorate;help;man'= {
        }
        &'quorate;help;doctor'= {
        }
        &'quorate;help;help'= {
        }
    ]
    $completions[$command]
}
