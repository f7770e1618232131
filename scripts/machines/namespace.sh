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
