# One ZooKeeper pod as an operator makes it, with the traits of Strimzi's: no StatefulSet, a script that writes all settings, client
# certificates on port 2181, one Secret with a certificate for each pod, and a plain port only on loopback. ORDINAL and OWNER are replaced.
# Reconfiguration is off: with it, ZooKeeper passes a server's own wildcard line on to the others, and one may then never join.
apiVersion: v1
kind: ConfigMap
metadata: {name: start}
data:
  run.sh: |
    set -e
    data=/var/lib/zookeeper/data
    mkdir -p $data
    expr "${HOSTNAME##*-}" + 1 >$data/myid
    cat /certs/$HOSTNAME.key /certs/$HOSTNAME.crt >/tmp/own.pem
    printf '%s\n' tickTime=2000 initLimit=10 syncLimit=5 dataDir=$data preAllocSize=1024 admin.enableServer=false '4lw.commands.whitelist=*' \
      secureClientPort=2181 serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory ssl.clientAuth=need \
      ssl.keyStore.location=/tmp/own.pem ssl.trustStore.location=/certs/ca.crt ssl.trustStore.type=PEM \
      standaloneEnabled=false >/tmp/zoo.cfg
    for n in 0 1 2; do
      host=shop-zookeeper-$n.nodes.$NAMESPACE.svc
      [ "$n" != "${HOSTNAME##*-}" ] || host=0.0.0.0
      echo "server.$((n + 1))=$host:2888:3888:participant;127.0.0.1:12181"
    done >>/tmp/zoo.cfg
    echo '<configuration><appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d{ISO8601} %level %msg%n%ex{0}</pattern></encoder></appender><root level="INFO"><appender-ref ref="out"/></root></configuration>' >/tmp/logback.xml
    exec java -Dzookeeper.skipACL=yes org.apache.zookeeper.server.quorum.QuorumPeerMain /tmp/zoo.cfg
---
apiVersion: v1
kind: Service
metadata: {name: nodes}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app.kubernetes.io/name: zookeeper}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-shop-zookeeper-ORDINAL}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata:
  name: shop-zookeeper-ORDINAL
  labels: {app.kubernetes.io/name: zookeeper}
  ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: shop-zookeeper, uid: OWNER, controller: true}]
spec:
  hostname: shop-zookeeper-ORDINAL
  subdomain: nodes
  securityContext: {runAsUser: 1001, fsGroup: 1001}
  containers:
  - name: zookeeper
    image: registry.test/zookeeper:local
    imagePullPolicy: Never
    resources: {requests: {cpu: 100m}}
    args: [sh, /opt/kafka/zookeeper_run.sh]
    env:
    - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
    - {name: JAVA_TOOL_OPTIONS, value: -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData}
    - {name: CLASSPATH, value: "/tmp:/opt/zookeeper/*"}
    ports: [{name: tcp-clients, containerPort: 2181}, {name: tcp-clustering, containerPort: 2888}, {name: tcp-election, containerPort: 3888}]
    volumeMounts:
    - {name: data, mountPath: /var/lib/zookeeper}
    - {name: certs, mountPath: /certs}
    - {name: start, mountPath: /opt/kafka/zookeeper_run.sh, subPath: run.sh}
  volumes:
  - {name: data, persistentVolumeClaim: {claimName: data-shop-zookeeper-ORDINAL}}
  - {name: certs, secret: {secretName: certs}}
  - {name: start, configMap: {name: start}}
