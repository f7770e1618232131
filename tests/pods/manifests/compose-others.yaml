# One project with two systems, and no published port. ZooKeeper has two volumes, as in Apache's image.
name: others
x-zookeeper: &zookeeper
  image: registry.test/zookeeper:local
  pull_policy: never
  volumes: [/data, /datalog]
  command:
  - sh
  - -ec
  - |
    mkdir -p /conf
    # A JVM keeps its counters only for a user with a name.
    echo root:x:0:0::/:/bin/sh >>/etc/passwd
    echo "$$ZOO_MY_ID" >/data/myid
    printf '%s\n' tickTime=2000 initLimit=10 syncLimit=5 dataDir=/data dataLogDir=/datalog clientPort=2181 preAllocSize=1024 \
      admin.enableServer=false 4lw.commands.whitelist=srvr,mntr,ruok $$ZOO_SERVERS >/conf/zoo.cfg
    exec java -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp '/opt/zookeeper/*' -Dlogback.statusListenerClass=ch.qos.logback.core.status.NopStatusListener \
      org.apache.zookeeper.server.quorum.QuorumPeerMain /conf/zoo.cfg >/dev/null
x-servers: &servers
  ZOO_SERVERS: server.1=zoo1:2888:3888 server.2=zoo2:2888:3888 server.3=zoo3:2888:3888
x-consul: &consul
  image: registry.test/consul:local
  pull_policy: never
  command: consul agent -server -bootstrap-expect=3 -client=0.0.0.0 -data-dir=/consul/data -retry-join=consul1 -retry-join=consul2 -retry-interval=2s
services:
  zoo1: {<<: *zookeeper, environment: {<<: *servers, ZOO_MY_ID: 1}}
  zoo2: {<<: *zookeeper, environment: {<<: *servers, ZOO_MY_ID: 2}}
  zoo3: {<<: *zookeeper, environment: {<<: *servers, ZOO_MY_ID: 3}}
  consul1: {<<: *consul, hostname: consul1, volumes: ["consul1:/consul/data"]}
  consul2: {<<: *consul, hostname: consul2, volumes: ["consul2:/consul/data"]}
  consul3: {<<: *consul, hostname: consul3, volumes: ["consul3:/consul/data"]}
volumes: {consul1: {}, consul2: {}, consul3: {}}
