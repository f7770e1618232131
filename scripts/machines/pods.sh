# shellcheck shell=bash disable=SC2154
# ZooKeeper and Consul as static pods, for scripts/test-kubernetes. The containers have their files at other paths than their
# hosts. $system is the one that is tried.

share=$machines/share

quorate() { on cp1 env QUORATE_CONFIG="/etc/quorate-$system.toml" quorate "$@"; }

# --- the two systems: programs, settings, and a probe that fails without a quorum ---

install_zookeeper() {
    local java
    java=$(dirname "$(realpath "$(command -v java)")")
    [ -e "$share/java" ] || cp -rL "$java/.." "$share/java" 2>/dev/null || true
    [ -e "$share/zookeeper" ] || cp -rL "$(scripts/servers --quiet zookeeper | cut -f 3)" "$share/zookeeper"
    port=2181
    command='/opt/share/java/bin/java, -Xmx192m, -cp, "/opt/share/zookeeper/*",
      org.apache.zookeeper.server.quorum.QuorumPeerMain, /conf/zoo.cfg'
    probe='exec 3<>/dev/tcp/127.0.0.1/2181 && echo srvr >&3 && grep Mode <&3'
}

configure_zookeeper() { # NUMBER
    on "cp$1" sh -c "echo $1 >/srv/zookeeper/data/myid; cat >/srv/zookeeper/conf/zoo.cfg" <<END
tickTime=2000
initLimit=10
syncLimit=5
dataDir=/data
clientPort=2181
admin.enableServer=false
4lw.commands.whitelist=*
$(for number in 1 2 3; do echo "server.$number=10.78.0.1$number:2888:3888"; done)
END
}

install_consul() {
    install -C "$(scripts/servers --quiet consul | cut -f 3)/consul" "$share/"
    port=8500
    command='/opt/share/consul, agent, -config-dir=/conf'
    probe='/opt/share/consul operator raft list-peers'
}

configure_consul() { # NUMBER
    on "cp$1" sh -c "cat >/srv/consul/conf/server.hcl" <<END
server = true
disable_update_check = true
node_name = "cp$1"
data_dir = "/data"
bootstrap_expect = 3
bind_addr = "10.78.0.1$1"
client_addr = "0.0.0.0"
retry_join = ["10.78.0.11", "10.78.0.12", "10.78.0.13"]
END
}

# --- pods ---

# The image has no programs: they are those of the machine.
write_manifest() { # NUMBER [PROBE]
    local mounts=("/srv/$system/conf=/conf" "/srv/$system/data=/data" /opt/share=/opt/share /usr=/usr /usr/lib=/lib
        /usr/lib64=/lib64) at
    {
        cat <<END
apiVersion: v1
kind: Pod
metadata: {name: $system}
spec:
  hostNetwork: true
  containers:
  - name: $system
    image: registry.test/pause:3.10.1
    command: [$command]
    env: [{name: PATH, value: /usr/bin}]
END
        [ -z "${2-}" ] || echo "    livenessProbe: {initialDelaySeconds: 30, timeoutSeconds: 5, exec: {command: [bash, -c, '$2']}}"
        echo '    volumeMounts:'
        for at in "${!mounts[@]}"; do echo "    - {name: v$at, mountPath: ${mounts[at]#*=}}"; done
        echo '  volumes:'
        for at in "${!mounts[@]}"; do echo "  - {name: v$at, hostPath: {path: ${mounts[at]%=*}}}"; done
    } | on "cp$1" sh -c "cd /etc/kubernetes && cat >new.yaml && mv new.yaml manifests/$system.yaml"
}

write_config() {
    local number
    {
        printf '[clusters.%s]\nbackend = "%s"\n' "$system" "$system"
        echo "endpoints = [\"10.78.0.11:$port\", \"10.78.0.12:$port\", \"10.78.0.13:$port\"]"
        for number in 1 2 3; do
            cat <<END
[clusters.$system.members.cp$number]
endpoint = "10.78.0.1$number:$port"
host = { $([ "$number" = 1 ] && echo 'local = true' || echo "ssh = 'cp$number'") }
data_dir = "/srv/$system/data"
service = { static_pod = "/etc/kubernetes/manifests/$system.yaml" }
END
        done
    } | on cp1 sh -c "cat >/etc/quorate-$system.toml"
}

is_healthy() { quorate check --only quorum-lost,quorum-margin --fail-on warning; }

start_servers() {
    local number
    say "$system in three pods"
    "install_$system"
    for number in 1 2 3; do
        on "cp$number" mkdir -p "/srv/$system/conf" "/srv/$system/data"
        "configure_$system" "$number"
        write_manifest "$number" "$probe"
    done
    write_config
    wait_for 120 "three voters" is_healthy
}

# The kubelet would start them again at once, without data.
lose_two_servers() {
    local number
    say "two of three servers are lost, with their data"
    for number in 2 3; do
        on "cp$number" sh -c "cd /etc/kubernetes && mkdir -p quorate-moved && mv manifests/$system.yaml quorate-moved/"
    done
    for number in 2 3; do
        wait_for 90 "the pod of cp$number ends" on "cp$number" sh -c "! pgrep -f '/opt/share/[${system:0:1}]${system:1}'"
        on "cp$number" find "/srv/$system/data" -mindepth 1 -delete
    done
}

is_refused() { # a part of the reason
    local code=0
    quorate recover plan >"$logs/pods.log" 2>&1 || code=$?
    [ "$code" = 4 ] && tr -s ' \n' ' ' <"$logs/pods.log" | grep -q "$1"
}

# As the refusal advises.
remove_probes() {
    local number
    for number in 1 2 3; do
        on "cp$number" sh -c "cd /etc/kubernetes && for file in */$system.yaml; do
            sed /livenessProbe/d \$file >new.yaml && mv new.yaml \$file; done"
    done
    wait_for 120 "the pod without the probe" sh -c "$machine run cp1 kubectl get pod $system-cp1 -o json >$logs/pod.json &&
        ! grep -q livenessProbe $logs/pod.json"
    wait_for 120 "a plan" quorate recover plan
}

# Only the zoo.cfg of a container shows this.
refuse_other_settings() {
    on cp2 sh -c 'echo digest.enabled=false >>/srv/zookeeper/conf/zoo.cfg'
    is_refused 'cp2 is started with zookeeper.digest.enabled=false' || fail "no refusal: see $logs/pods.log"
    configure_zookeeper 2
}

read_last_run() { quorate elect show job -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["last_run"])'; }

recover_pods() {
    local before
    start_servers
    quorate elect run job -- true
    before=$(read_last_run)
    lose_two_servers
    wait_for 150 "the kubelet kills the server that is left" sh -c \
        "$machine run cp1 kubectl get pod $system-cp1 -o 'jsonpath={..restartCount}' | grep -v '^0'"
    wait_for 30 "a refusal in $logs/pods.log" is_refused 'liveness probe of cp1, cp2, cp3 fails without a quorum'
    remove_probes
    [ "$system" != zookeeper ] || refuse_other_settings
    say "quorate recover run, rollback, and run"
    quorate recover run --yes >"$logs/pods.log" 2>&1 || fail "the recovery failed: see $logs/pods.log"
    quorate recover rollback --yes --run "$(on cp1 sh -c 'ls ~/.local/state/quorate/recover | grep ^2 | tail -n 1')" \
        >"$logs/pods.log" 2>&1 || fail "the rollback failed: see $logs/pods.log"
    wait_for 120 "a plan after the rollback" quorate recover plan
    quorate recover run --yes "$@" >"$logs/pods.log" 2>&1 || fail "the recovery failed: see $logs/pods.log"
    grep ' is recovered' "$logs/pods.log"
    [ "$(read_last_run)" = "$before" ] || fail "the record of the job is lost"
    quorate elect run job -- true
}
