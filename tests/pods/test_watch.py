"""The Helm chart and the Indexed Job, with quorate in pods."""
import json
import os
import shutil
import subprocess
import tempfile

from harness import ROOT, Pods, on, wait

IMAGE = "registry.test/quorate"


def setUpModule():
    subprocess.run([ROOT / "scripts/machines/containers", "images", "quorate"], check=True)


class Watch(Pods):
    def write_config(self, names, keys=""):
        return "".join(f'[clusters.{name}]\nbackend = "etcd"\nendpoints = ["{self.target}"]\ntimeout = "20s"\n{keys}\n' for name in names)

    def install_chart(self, values):
        """Under the Pod Security Standard `restricted`, in a namespace of its own."""
        self.own = f"{self.namespace}-watch"
        self.kubectl(f"create namespace {self.own}")
        self.addCleanup(self.kubectl, f"delete namespace {self.own} --wait=false")
        self.kubectl(f"label namespace {self.own} pod-security.kubernetes.io/enforce=restricted")
        self.kubectl(f"-n {self.own} create secret generic token --from-literal=token=canary")
        self.upgrade_chart(values)
        self.kubectl(f"-n {self.own} rollout status deployment/quorate --timeout=120s")

    def upgrade_chart(self, values):
        tools = subprocess.run([ROOT / "scripts/tools", "helm"], check=True, capture_output=True, text=True).stdout.strip()
        values = {"image": {"repository": IMAGE, "tag": "local"}, "rbac": {"namespaces": [self.namespace]}} | values
        command = [f"{tools}/helm", "template", "quorate", ROOT / "packaging/helm/quorate", "--namespace", self.own, "--values", "-"]
        manifest = subprocess.run(command, input=json.dumps(values), check=True, capture_output=True, text=True).stdout
        on(self.host, f"KUBECONFIG={self.make_config(self.own)} kubectl apply -f -", stdin=manifest)

    def make_config(self, namespace):
        path = f"/var/tmp/{namespace}.kubeconfig"
        self.run_here(f"kubectl config view --raw >{path} && kubectl --kubeconfig {path} config set-context --current --namespace {namespace}")
        return path

    def fetch(self, path):
        address = self.kubectl(f"-n {self.own} get service quorate -o jsonpath={{.spec.clusterIP}}")
        request = f"r.Request('http://{address}:9479{path}', headers={{'Authorization': 'Bearer canary', 'X-Prometheus-Scrape-Timeout-Seconds': '40'}})"
        # For a second after a rollout, kube-proxy sends connections to the old pod. Linux would retry one for longer than `wait` lasts.
        script = f"import urllib.request as r; print(r.urlopen({request}, timeout=40).read().decode())"
        return on("node1", "/opt/share/python/bin/python3 -", stdin=script).stdout

    def start_store(self):
        """MinIO on the node, with the bucket `backups`. Returns the variables of a client."""
        minio = subprocess.run([ROOT / "scripts/servers", "--quiet", "minio"], check=True, capture_output=True, text=True).stdout.split("\t")[2]
        share = os.environ.get("MACHINES", os.path.expanduser("~/.cache/quorate/machines")) + "/share"
        with tempfile.NamedTemporaryFile(dir=share, delete=False) as copy:
            shutil.copy(f"{minio}/minio", copy.name)
        os.replace(copy.name, f"{share}/minio")
        keys = "-E MINIO_ROOT_USER=quorate -E MINIO_ROOT_PASSWORD=canary-canary -E MINIO_UPDATE=off"
        data = f"/var/tmp/{self.namespace}"
        on("node1", f"mkdir -p {data}/backups; systemd-run --quiet --unit {self.namespace} {keys} /opt/share/minio server --address :9100 {data}")
        self.addCleanup(on, "node1", f"systemctl stop {self.namespace}")
        return {"AWS_ACCESS_KEY_ID": "quorate", "AWS_SECRET_ACCESS_KEY": "canary-canary", "AWS_ENDPOINT_URL": "http://10.78.0.31:9100"}

    def test_the_chart_watches_and_saves_and_the_job_checks_shards(self):
        self.apply_etcd_with_tls()
        variables = " ".join(f"--from-literal={name}={value}" for name, value in self.start_store().items())
        values = {
            "config": self.write_config(["a"], 'snapshots = "s3://backups/a"\naccept = ["plain-secrets"]'),
            "exporter": {"tokenSecretName": "token"},
            # As OpenShift assigns them: a user without a name, in the group 0.
            "assignedUser": True,
            "podSecurityContext": {"runAsUser": 1000680000, "fsGroup": 1000680000},
            "podLabels": {"azure.workload.identity/use": True},
            "envFrom": [{"secretRef": {"name": "store", "optional": True}}],
            "backups": [{"cluster": "a", "schedule": "0 0 1 1 *"}],
        }
        self.install_chart(values)
        [pod] = json.loads(self.kubectl(f"-n {self.own} get pods -l azure.workload.identity/use=true -o json"))["items"]
        self.assertNotIn("65532", json.dumps(pod["spec"]["securityContext"]))
        self.kubectl(f"-n {self.own} create secret generic store {variables}")
        [schedule] = self.kubectl(f"-n {self.own} get cronjobs -o name").split()
        self.kubectl(f"-n {self.own} create job backup --from={schedule}")
        self.kubectl(f"-n {self.own} wait --for=condition=complete --timeout=120s job/backup")
        self.kubectl(f"-n {self.own} rollout restart deployment/quorate")
        self.kubectl(f"-n {self.own} rollout status deployment/quorate --timeout=120s")
        wait("a healthy cluster", lambda: 'state="healthy"} 1' in self.fetch("/probe?target=a"))
        self.assertIn("quorate_backup_timestamp_seconds{", self.fetch("/probe?target=a"))

        names = [f"c{at}" for at in range(6)]
        self.upgrade_chart(values | {"backups": [], "config": self.write_config(names, 'only = ["quorum-lost"]')})
        job = (ROOT / "packaging/kubernetes/check-job.yaml").read_text().replace("localhost/quorate:0.4.0", f"{IMAGE}:local")
        self.kubectl(f"-n {self.own} apply -f -", stdin=job.replace("      restartPolicy:", "      serviceAccountName: quorate\n      restartPolicy:"))
        self.kubectl(f"-n {self.own} wait --for=condition=complete --timeout=180s job/quorate-check")
        merge = f"kubectl -n {self.own} logs -l job-name=quorate-check%s --tail=-1 | quorate merge - --fail-on critical -o json"
        self.assertEqual([cluster["name"] for cluster in json.loads(self.run_here(merge % "").stdout)["clusters"]], names)
        self.assertIn("shard 2/4", self.run_here(merge % ",batch.kubernetes.io/job-completion-index!=2", codes=(3,)).stdout)
        # The kubelet updates a volume within about a minute.
        wait("the new config", lambda: json.loads(self.fetch("/targets"))[0]["targets"] == names)

    def test_the_unit_serves_and_reloads(self):
        def declare(name):
            config = f'[clusters.{name}]\nbackend = "etcd"\nendpoints = ["http://127.0.0.1:1"]\n'
            on("node1", "install -D -m 644 /dev/stdin /etc/quorate/config.toml", stdin=config)

        def fetch(path):
            return on("node1", f"/opt/share/python/bin/python3 -c \"import urllib.request as r; print(r.urlopen('http://127.0.0.1:9479{path}').read())\"").stdout

        declare("a")
        unit = (ROOT / "packaging/systemd/quorate-serve.service").read_text()
        on("node1", "install -m 644 /dev/stdin /etc/systemd/system/quorate-serve.service", stdin=unit)
        on("node1", "id quorate || useradd --system quorate; install /opt/share/quorate /usr/bin/; systemctl daemon-reload")
        self.addCleanup(on, "node1", "systemctl stop quorate-serve; rm -r /etc/quorate")
        on("node1", "systemctl start quorate-serve")
        wait("a probe", lambda: "quorate_quorum_state" in fetch("/probe?target=a"), 30)
        declare("b")
        on("node1", "systemctl reload quorate-serve")
        wait("the new config", lambda: '"b"' in fetch("/targets"), 30)
        self.assertEqual(on("node1", "systemctl show --value -p NRestarts quorate-serve").stdout.strip(), "0")
