# shellcheck shell=bash disable=SC2154
# A deleted namespace comes back while the API serves, for scripts/test-kubernetes.

shop() { kubectl --namespace shop "$@"; }

list_uids() { shop get namespace/shop deployment/web configmap/settings secret/login service/web pvc/data cart/one -o 'jsonpath={..uid}'; }

list_servers() { for number in 1 2 3; do on "cp$number" pgrep -x 'etcd|kube-apiserver'; done; }

# A restored Deployment has its old status at first, so the pod itself is looked at.
is_shop_running() {
    shop get pods -o 'jsonpath={..phase}' | grep -qx Running &&
        shop get endpointslices -l kubernetes.io/service-name=web -o 'jsonpath={..addresses}' | grep -q 10.78.0
}

create_shop() {
    kubectl create -f - <<'END'
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: carts.example.test}
spec:
  group: example.test
  scope: Namespaced
  names: {kind: Cart, plural: carts}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
END
    kubectl create namespace shop
    wait_for 60 "the objects of the namespace" shop apply -f scripts/machines/shop.yaml
    wait_for 300 "the Deployment" is_shop_running
}

restore_namespace() {
    local uids servers
    create_shop
    uids=$(list_uids) servers=$(list_servers)
    start_clients elsewhere
    kubectl delete namespace shop --timeout=180s --request-timeout=180s
    kubectl delete persistentvolume deleted
    kubectl create service clusterip newcomer --clusterip=10.96.0.81 --tcp=80
    # shellcheck disable=SC2034 # for check_clients
    recovery_began=$EPOCHSECONDS
    on cp1 quorate snapshot restore prod --config /etc/quorate/config.toml --identity /etc/quorate/key.txt \
        --kubernetes-namespace shop --yes | tee "$logs/restore.log"
    grep -q 'shop/taken .*10.96.0.81 is taken' "$logs/restore.log" || fail "the preview does not name the address that is taken"
    grep -q 'shop/cache .*volume deleted is deleted' "$logs/restore.log" || fail "the preview does not name the deleted volume"
    wait_for 300 "the restored Deployment" is_shop_running
    wait_for 60 "the reservation of the cluster IP" kubectl get ipaddress 10.96.0.80
    wait_for 60 "the retained volume" kubectl wait persistentvolume/retained '--for=jsonpath={.status.phase}=Bound' --timeout=0
    check_clients elsewhere
    [ "$(list_uids)" = "$uids" ] || fail "the objects are not those that were deleted"
    [ "$(shop get secret login -o 'jsonpath={.data.password}' | base64 -d)" = word ] || fail "the Secret has another value"
    [ "$(list_servers)" = "$servers" ] || fail "etcd or an API server was restarted"
    ! grep -q 'the watch ended' "$logs/elsewhere.seen" || fail "a watch was interrupted"
}

# Each Cart owns a StatefulSet, which owns a claim, and a Deployment. Controllers add the revisions, ReplicaSets and EndpointSlices.
create_owned() {
    kubectl create namespace shop
    python3 - "$machines/share/kubectl" "$logs/admin.conf" "$(kubectl --namespace kube-system get pod etcd-cp1 -o 'jsonpath={.spec.containers[0].image}')" <<'END'
import json, subprocess, sys

def create(items):
    command = [sys.argv[1], "--kubeconfig", sys.argv[2], "--namespace=shop", "create", "-f-", "-ojsonpath={.metadata.uid} "]
    listed = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    for item, uid in zip(items, subprocess.run(command, input=listed, text=True, stdout=subprocess.PIPE, check=True).stdout.split()):
        item["metadata"]["uid"] = uid
    return items

def build(version, kind, owner, **rest):
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True}
    reference |= {key: owner["metadata"][key] for key in ("name", "uid")}
    return {"apiVersion": version, "kind": kind, "metadata": {"name": reference["name"], "ownerReferences": [reference]}, **rest}

def build_workload(kind, owner):
    labels = {"app": kind.lower() + owner["metadata"]["name"]}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c", "image": "registry.test/pause:3.10.1"}]}}
    return build("apps/v1", kind, owner, spec={"replicas": 0, "selector": {"matchLabels": labels}, "template": pod})

carts = create([{"apiVersion": "example.test/v1", "kind": "Cart", "metadata": {"name": f"c{n}"}} for n in range(12)])
sets = create([build_workload("StatefulSet", cart) for cart in carts])
claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
create([build("v1", "PersistentVolumeClaim", one, spec=claim) for one in sets])
create([build_workload("Deployment", cart) for cart in carts] + [build("v1", "Secret", cart) for cart in carts])
# Of the images that the nodes have, that of etcd can answer HTTP.
flags = ["--listen-client-urls=http://0.0.0.0:8379", "--advertise-client-urls=http://web:8379", "--listen-peer-urls=http://localhost:8380"]
container = {"name": "c", "image": sys.argv[3], "command": ["/usr/local/bin/etcd", "--data-dir=/data", *flags]}
pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"hostNetwork": True, "tolerations": [{"operator": "Exists"}], "containers": [container]}}
web = {"selector": {"matchLabels": {"app": "web"}}, "template": pod}
create([{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": web}])
service = {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8379}]}
create([{"apiVersion": "v1", "kind": "Service", "metadata": {"name": f"s{n}"}, "spec": service} for n in range(200)])
END
    wait_for 300 "the controllers" do_services_answer
}

# The nodes have no kube-proxy, so the API server passes each request on. It needs a ready endpoint for that.
do_services_answer() {
    [ "$(shop get endpointslices -o 'jsonpath={.items[*].endpoints[*].conditions.ready}' | grep -o true | wc -l)" = 200 ] &&
        [ "$(on cp1 curl -s -m 10 --cacert "$pki/ca.crt" --cert "$pki/apiserver-kubelet-client.crt" --key "$pki/apiserver-kubelet-client.key" \
            'https://10.78.0.11:6443/api/v1/namespaces/shop/services/s[0-199]/proxy/version' | grep -o etcdserver | wc -l)" = 200 ]
}

list_owned() {
    shop get carts,statefulsets,controllerrevisions,pvc,deployments,replicasets,secrets,services \
        -o 'jsonpath={range .items[*]}{.kind} {.metadata.name} {.metadata.uid} {.metadata.ownerReferences[*].uid}{"\n"}{end}'
}

# After restore_namespace. ROUNDS says how often, and LATER how many seconds after each restore everything must be there.
restore_owned() {
    local round before
    kubectl delete namespace shop --timeout=300s --request-timeout=300s
    create_owned
    before=$(list_owned)
    for round in $(seq "${ROUNDS:-1}"); do
        say "a chain of owners and 200 Services come back, round $round"
        # The garbage collector then deletes what they own, and remembers them.
        shop delete carts --all --wait=false >/dev/null
        kubectl delete namespace shop --timeout=600s --request-timeout=600s
        on cp1 quorate snapshot restore prod --config /etc/quorate/config.toml --identity /etc/quorate/key.txt \
            --kubernetes-namespace shop --yes
        sleep "${LATER:-30}"
        wait_for 60 "an answer from each Service" do_services_answer
        diff <(echo "$before") <(list_owned) || fail "the objects or their owners are not those that were deleted"
    done
}
