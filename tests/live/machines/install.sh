#!/bin/sh
# Run on a test machine: installs sshd, and the server in /opt/share as its documentation does, with a user other than root.
#   install.sh NUMBER JAVA
set -eu
units=/usr/lib/systemd/system

mkdir -p ~/.ssh /run/sshd /etc/consul.d /etc/zookeeper
: >~/.bashrc
printf 'IdentityFile /opt/share/key\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel error\n' >~/.ssh/config
systemd-run --quiet /usr/sbin/sshd -D -f /dev/null -h /opt/share/key -o AuthorizedKeysFile=/opt/share/key.pub \
    -o StrictModes=no -o KexAlgorithms=curve25519-sha256

install -d -o daemon -g daemon /opt/consul
# Any two will do.
awk '/BEGIN/ { n++ } n == 1 { print >"/etc/cluster-ca.pem" } n == 2 { print >"/etc/other-ca.pem" }' /etc/ssl/certs/ca-certificates.crt
cat >/etc/consul.d/consul.hcl <<END
server = true
data_dir = "/opt/consul"
bind_addr = "10.78.0.2$1"
bootstrap_expect = 3
encrypt = "MDEyMzQ1Njc4OWFiY2RlZg=="
tls { internal_rpc { ca_file = "/etc/cluster-ca.pem" } }
retry_join = ["10.78.0.21", "10.78.0.22", "10.78.0.23"]
END
cat >$units/consul.service <<END
[Service]
Type=notify
User=daemon
ExecStart=/opt/share/consul agent -config-dir=/etc/consul.d/
KillMode=process
Restart=on-failure
END

install -d -o bin -g bin /var/lib/zookeeper /var/lib/zookeeper-log
echo "$1" >/var/lib/zookeeper/myid
echo '<configuration><root level="OFF"/></configuration>' >/etc/zookeeper/logback.xml
echo SERVER_JVMFLAGS= >/etc/zookeeper/java.env
cat >/etc/zookeeper/zoo.cfg <<END
tickTime=2000
initLimit=10
syncLimit=5
preAllocSize=1024
dataDir=/var/lib/zookeeper
dataLogDir=/var/lib/zookeeper-log
clientPort=2181
server.1=10.78.0.21:2888:3888
server.2=10.78.0.22:2888:3888
server.3=10.78.0.23:2888:3888
END
chown -R bin: /etc/zookeeper
cat >$units/zookeeper.service <<END
[Service]
User=bin
ExecStart=$2 -Xmx128m -XX:TieredStopAtLevel=1 -cp /etc/zookeeper:/opt/share/* \
    org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zookeeper/zoo.cfg
Restart=on-failure
SuccessExitStatus=143
END
cat >/usr/local/bin/kazoo <<END
#!/usr/bin/python3
import sys, kazoo.client
client = kazoo.client.KazooClient()
client.start()
getattr(client, sys.argv[1])(sys.argv[2])
client.stop()
END
chmod +x /usr/local/bin/kazoo
[ -e /opt/share/consul ] || rm $units/consul.service
find /opt/share -name '*.jar' | grep -q . || rm $units/zookeeper.service
systemctl daemon-reload
