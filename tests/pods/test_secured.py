"""Clusters that demand a client certificate, and a password or a token. quorate is given none of them."""
from harness import status, wait
from test_recover import Recovery

JAAS = """Server {org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="canary";};
Client {org.apache.zookeeper.server.auth.DigestLoginModule required username="ann" password="canary";};"""
ZOOKEEPER_FLAGS = " ".join([
    "-Djava.security.auth.login.config=/login/jaas.conf",
    "-Dzookeeper.fips-mode=false",
    "-Dzookeeper.ssl.keyStore.location=/tls/tls.pem",
    "-Dzookeeper.ssl.trustStore.location=/tls/ca.crt",
    "-Dzookeeper.ssl.trustStore.type=PEM",
])
ZOOKEEPER = [
    ("clientPort=2181", "secureClientPort=2181 serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory "
        "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider sessionRequireClientSASLAuth=true"),
    ("{name: client, containerPort: 2181}", "{name: client-tls, containerPort: 2181}"),
    ("value: -Xmx128m", f"value: {ZOOKEEPER_FLAGS} -Xmx128m"),
    ('"echo ruok | nc -w 3 127.0.0.1 2181 | grep imok"', '"netstat -ltn | grep 2181"'),
    ("mountPath: /conf}]", "mountPath: /conf}, {name: tls, mountPath: /tls}, {name: login, mountPath: /login}]"),
    ("emptyDir: {}}]", "emptyDir: {}}, {name: tls, secret: {secretName: tls}}, {name: login, secret: {secretName: login}}]"),
]
CONSUL = [
    ("    server = true\n", """    server = true
    ports { http = -1, https = 8501 }
    tls { https { ca_file = "/tls/ca.crt", cert_file = "/tls/tls.crt", key_file = "/tls/tls.key", verify_incoming = true } }
"""),
    ("{name: http, containerPort: 8500}", "{name: https, containerPort: 8501}"),
    ("        - {name: POD_IP,", """        - {name: CONSUL_HTTP_ADDR, value: "https://localhost:8501"}
        - {name: CONSUL_CACERT, value: /tls/ca.crt}
        - {name: CONSUL_CLIENT_CERT, value: /tls/tls.crt}
        - {name: CONSUL_CLIENT_KEY, value: /tls/tls.key}
        - {name: POD_IP,"""),
    ('"wget -qO- http://127.0.0.1:8500/v1/status/leader | grep 8300"', '"netstat -ltn | grep 8501"'),
    ("mountPath: /tmp}]", "mountPath: /tmp}, {name: tls, mountPath: /tls}]"),
    ("emptyDir: {}}]", "emptyDir: {}}, {name: tls, secret: {secretName: tls}}]"),
]


class Secured(Recovery):
    def test_etcd(self):
        self.apply_etcd_with_tls()
        self.adopt("etcd")
        etcdctl = "etcdctl --endpoints=https://localhost:2379 --cacert=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key --user=root:canary"
        self.kubectl(f"exec etcd-2 -- {etcdctl} --command-timeout=30s put kept value")
        self.lose_two()
        self.recover("run", "--yes")
        self.wait_until_healthy()
        self.assertIn("value", self.kubectl(f"exec etcd-0 -- {etcdctl} --command-timeout=30s get kept"))
        self.assert_untouched()
        self.run_here("grep -rl canary ~/.local/state", codes=[1])

    def test_zookeeper_from_a_backup(self):
        self.create_certificates("zk-headless")
        self.kubectl("create secret generic login --from-file=jaas.conf=/dev/stdin", stdin=JAAS)
        self.start("zookeeper", *ZOOKEEPER)
        client = "exec zk-0 -- java -Dzookeeper.client.secure=true -Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty " \
            "org.apache.zookeeper.ZooKeeperMain -waitforconnection -server localhost:2181"
        self.kubectl(f"{client} create /kept value-1")
        self.assertIn(status(self.check(), "linearizable-read"), [{"pass"}, {"fail"}], "it is measured, so the login works")
        path = self.keep_snapshot()
        self.lose(0, 1, 2)
        self.wait_until_healthy()
        self.recover("run", f"--snapshot {path} --assume-dead=zk-0,zk-1,zk-2 --yes")
        self.wait_until_healthy()
        self.assertIn("value-1", self.kubectl(f"{client} get /kept"))
        self.assert_untouched()
        self.run_here("grep -rl canary ~/.local/state", codes=[1])

    def test_consul(self):
        self.create_certificates("consul-server")
        self.start("consul", *CONSUL)
        wait("a write", lambda: self.kubectl("exec consul-server-2 -- consul kv put kept value"))
        self.lose_two()
        self.recover("run", "--yes")
        self.wait_until_healthy()
        self.assertIn("value", self.kubectl("exec consul-server-0 -- consul kv get -stale kept"))
        self.assert_untouched()
