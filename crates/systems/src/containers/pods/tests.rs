use super::scripts::ScriptReader;
use super::stateful_set::{count_allowed, is_selected};
use super::template::{describe_container, expand_variables, list_references, make_pod};
use super::*;
use crate::error::ErrorChain;
use crate::facts::{DataStorage, PodObstacle, QuorumNeed};
use serde_json::{Value, json};

pub(super) fn parse<T: DeserializeOwned>(json: Value) -> T {
    serde_json::from_value(json).expect("an object")
}

fn etcd_set() -> PodSet {
    parse(etcd_set_json())
}

fn etcd_pod(ordinal: u64) -> WithJson<Pod> {
    parse(make_pod(&etcd_set(), ordinal))
}

fn etcd_set_json() -> Value {
    json!({
        "metadata": { "name": "e", "namespace": "ns" },
        "spec": {
            "replicas": 3, "ordinals": { "start": 1 }, "serviceName": "all",
            "volumeClaimTemplates": [{ "metadata": { "name": "data" } }],
            "template": { "spec": {
                "containers": [
                    { "name": "sidecar", "image": "proxy" },
                    {
                        "name": "etcd", "image": "store", "command": ["etcd", "--name=$(POD)", "--data-dir=/data/$(DIR)"],
                        "envFrom": [{ "configMapRef": { "name": "settings" } }],
                        "env": [
                            { "name": "POD", "valueFrom": { "fieldRef": { "fieldPath": "metadata.name" } } },
                            { "name": "PASSWORD", "valueFrom": { "secretKeyRef": { "name": "login", "key": "password" } } },
                        ],
                        "volumeMounts": [
                            { "name": "data", "mountPath": "/data" },
                            { "name": "files", "mountPath": "/files" },
                            { "name": "files", "mountPath": "/etc/one", "subPath": "a/b" },
                        ],
                    },
                ],
                "volumes": [{ "name": "files", "projected": { "sources": [
                    { "secret": { "name": "login", "items": [{ "key": "password", "path": "a/b" }] } },
                    { "configMap": { "name": "settings" } },
                ] } }],
            } },
        },
    })
}

fn referenced() -> Referenced {
    let secret = json!({ "kind": "Secret", "data": { "password": "Y2FuYXJ5", "other": "eA==" } });
    let settings =
        json!({ "kind": "ConfigMap", "data": { "DIR": "db", "probe.sh": "etcdctl endpoint health" } });
    let entries = [
        (("secrets", "login".to_owned()), template::read_secret(parse(secret))),
        (("configmaps", "settings".to_owned()), template::read_config_map(parse(settings))),
    ];
    Referenced { entries: entries.into(), unread: Vec::new() }
}

pub(super) fn platform() -> StatefulSetPods {
    StatefulSetPods {
        helpers: Default::default(),
        helper_fit: Default::default(),
        labelling_nodes: Default::default(),
        api: ApiServer::without_login("https://127.0.0.1:1").expect("a client"),
        backend: BackendKind::Etcd,
        set: etcd_set(),
        container: "etcd".into(),
        kubectl: Vec::new(),
        referenced: referenced(),
        scripts: BTreeMap::new(),
        nodes: BTreeMap::new(),
        claims: Ok(Vec::new()),
        budgets: Ok(Vec::new()),
        pods: Mutex::default(),
        fresh_until: Deadline::after(FRESH_FOR).into(),
    }
}

#[test]
fn a_container_gets_what_the_kubelet_would_give_it() {
    assert_eq!(discover::recognise_set(&etcd_set()), Some((BackendKind::Etcd, "etcd".into())));
    let pod = etcd_pod(2);
    let spec = describe_container(&pod, "etcd", &referenced());
    assert_eq!(spec.command.argv, ["etcd", "--name=e-2", "--data-dir=/data/db"]);
    assert_eq!(spec.command.env["PASSWORD"], "canary");
    assert_eq!(spec.hosts, ["e-2.all.ns.svc", "e-2.all.ns", "e-2.all", "e-2"]);
    let files: Vec<String> = spec.files.iter().map(|(path, _)| path.display().to_string()).collect();
    assert_eq!(files, ["/etc/one", "/files/DIR", "/files/a/b", "/files/probe.sh"]);
    assert!(list_references(&pod, "sidecar").is_empty());
    assert_eq!(
        expand_variables("$$(POD) $(POD) $(NONE) $POD $", &spec.command.env),
        "$(POD) e-2 $(NONE) $POD $"
    );
}

#[test]
fn the_members_are_those_that_the_owner_wants_or_still_has() {
    let pods = platform().describe_pods(vec![etcd_pod(10), etcd_pod(2)]).expect("pods");
    let found: Vec<(&str, bool)> = pods.iter().map(|pod| (pod.name.as_str(), pod.exists)).collect();
    assert_eq!(found, [("e-1", false), ("e-2", true), ("e-3", false), ("e-10", true)]);
    assert_eq!(pods[1].find_storage(), (Observed::Known(DataStorage::Durable), Some("data-e-2")));
    let mut too_many = platform();
    let mut set = etcd_set_json();
    set["spec"]["replicas"] = 1_000_000_000.into();
    too_many.set = parse(set);
    assert!(too_many.describe_pods(Vec::new()).is_err());
}

#[test]
fn a_pod_on_a_lost_node_is_not_known_to_be_down() {
    let platform = platform();
    let with_conditions = |ready: &str, containers: &str| {
        let mut pod = make_pod(&etcd_set(), 1);
        pod["status"] = json!({ "conditions": [{ "type": "Ready", "status": ready }, { "type": "ContainersReady", "status": containers }] });
        platform.is_node_lost(&platform.describe_pods(vec![parse(pod)]).expect("pods")[0])
    };
    assert!(with_conditions("False", "True"));
    assert!(!with_conditions("False", "False") && !with_conditions("True", "True"));
}

#[test]
fn events_tell_what_a_status_does_not() {
    let platform = platform();
    let find = |status: Value, event: Value| {
        let mut pod = make_pod(&etcd_set(), 1);
        pod["status"] = json!({ "containerStatuses": [status] });
        let pods = platform.describe_pods(vec![parse(pod)]).expect("pods");
        [0, 1].map(|at| {
            platform.find_obstacle(&pods[at], &pods, &[parse(event.clone())]).map(|(obstacle, _)| obstacle)
        })
    };
    let creating = json!({ "name": "etcd", "state": { "waiting": { "reason": "ContainerCreating" } } });
    let attach = json!({ "reason": "FailedAttachVolume", "message": "Multi-Attach error" });
    assert_eq!(find(creating, attach), [Some(PodObstacle::Volume), Some(PodObstacle::WaitsForTurn)]);
    let ended =
        json!({ "name": "etcd", "lastState": { "terminated": { "finishedAt": "2026-01-01T10:00:05Z" } } });
    let kill = |time: &str| json!({ "reason": "Killing", "message": "Container etcd failed liveness probe", "lastTimestamp": time, "count": 1 });
    assert_eq!(find(ended.clone(), kill("2026-01-01T10:00:00Z"))[0], Some(PodObstacle::Probe));
    assert_eq!(find(ended, kill("2026-01-01T09:30:00Z"))[0], None, "that was another run");
}

#[test]
fn a_script_that_cannot_be_read_is_unknown() {
    let spec = describe_container(&etcd_pod(1), "etcd", &referenced());
    let run = |argv: &[&str]| json!({ "exec": { "command": argv } });
    let reader = ScriptReader { backend: BackendKind::Etcd, spec: &spec, scripts: &BTreeMap::new() };
    let judge =
        |probe: Value| reader.judge_probe(parse::<Option<_>>(probe).as_ref(), Some(2379)).known().copied();
    let judge_hook = |hook: Value| reader.judge_hook(Some(&parse(hook)));
    assert_eq!(judge(Value::Null), Some(QuorumNeed::Never));
    assert_eq!(judge(json!({ "httpGet": { "path": "/livez", "port": 2381 } })), Some(QuorumNeed::Never));
    assert_eq!(
        judge(json!({ "httpGet": { "path": "/livez", "port": 2379 } })),
        Some(QuorumNeed::AfterRestart)
    );
    assert_eq!(judge(run(&["sh", "/files/probe.sh"])), Some(QuorumNeed::Always));
    assert_eq!(judge(run(&["/opt/bitnami/scripts/etcd/healthcheck.sh"])), Some(QuorumNeed::Always));
    assert_eq!(judge(run(&["sh", "-c", "sleep 1; /own.sh"])), None);
    assert_eq!(judge(run(&["/bin/own"])), None);
    assert_eq!(judge_hook(json!({ "httpGet": { "path": "/stop", "port": 8080 } })).known(), None);
    assert_eq!(judge_hook(json!({ "sleep": { "seconds": 5 } })).known(), Some(&false));
    assert_eq!(judge_hook(json!({ "sleep": { "seconds": 5 } })), Observed::Known(false));
    assert_eq!(judge_hook(run(&["sh", "-c", "sleep 1; own"])).known(), None);
}

#[test]
fn a_hook_is_judged_by_its_text_and_not_by_its_path() {
    let spec = describe_container(&etcd_pod(1), "etcd", &referenced());
    let path = "/opt/bitnami/scripts/etcd/prestop.sh";
    for (script, removes) in [
        (Ok("#!/bin/bash\n# member remove\n"), Some(false)),
        (Ok("set -e\nsleep 5\nsync"), Some(false)),
        (Ok(". /lib.sh\netcdctl member remove $(find_id)"), Some(true)),
        (Ok(". /lib.sh\nsay_goodbye"), None),
        (Ok("etcdctl member \"$1\""), None),
        (Ok("curl -XDELETE http://e:2379/v2/members/$id"), Some(true)),
        (Err("forbidden"), None),
    ] {
        let scripts =
            [((spec.image.clone(), path.to_owned()), script.map(str::to_owned).map_err(ErrorChain::msg))]
                .into();
        let reader = ScriptReader { backend: BackendKind::Etcd, spec: &spec, scripts: &scripts };
        assert_eq!(
            reader.judge_hook(Some(&parse(json!({ "exec": { "command": [path] } })))).known().copied(),
            removes,
            "{script:?}"
        );
    }
}

#[test]
fn budgets_count_as_in_kubernetes() {
    let allowed = |spec: Value, expected: u64| {
        count_allowed(&parse(json!({ "spec": spec, "status": { "expectedPods": expected } })), 3)
    };
    assert_eq!(allowed(json!({ "maxUnavailable": "34%" }), 3), 2);
    assert_eq!(allowed(json!({ "minAvailable": "51%" }), 0), 1);
    assert_eq!(allowed(json!({ "minAvailable": 2 }), 5), 3, "it covers further pods");
    let labels = parse(json!({ "app": "e" }));
    let selects = |selector: Value| is_selected(&labels, parse::<Option<_>>(selector).as_ref());
    let term = |operator: &str| json!({ "matchExpressions": [{ "key": "app", "operator": operator, "values": ["e"] }] });
    assert!(selects(json!({})) && selects(term("In")) && selects(term("Exists")));
    assert!(!selects(Value::Null) && !selects(term("NotIn")));
    assert!(!selects(json!({ "matchLabels": { "app": "e", "role": "x" } })));
}

#[test]
fn each_owner_is_named_with_the_command_that_pauses_it() {
    let pause = |metadata: Value| {
        let owners = obstacles::list_owners(&parse(json!({ "metadata": metadata })), &["kubectl".to_owned()]);
        owners.into_iter().map(|owner| (owner.pause, owner.object.is_some())).collect::<Vec<_>>()
    };
    assert_eq!(
        pause(
            json!({ "labels": { "app.kubernetes.io/managed-by": "Helm", "app.kubernetes.io/instance": "a" } })
        ),
        []
    );
    let operator = |version: &str| json!({ "ownerReferences": [{ "apiVersion": version, "kind": "Etcd", "name": "a", "controller": true }] });
    for (metadata, command, is_seen) in [
        (
            json!({ "annotations": { "argocd.argoproj.io/tracking-id": "team_a:apps/StatefulSet:n/e" } }),
            "-n team annotate application a ",
            true,
        ),
        (
            json!({ "labels": { "app.kubernetes.io/instance": "a" }, "managedFields": [{ "manager": "argocd-controller" }] }),
            "-n argocd annotate",
            true,
        ),
        (
            json!({ "labels": { "kustomize.toolkit.fluxcd.io/name": "a;b", "kustomize.toolkit.fluxcd.io/namespace": "f" } }),
            "patch kustomization 'a;b'",
            true,
        ),
        (operator("druid.gardener.cloud/v1alpha1"), "annotate etcd a ", true),
        (operator("other.example/v1"), "--replicas=0", false),
    ] {
        let found = pause(metadata);
        assert!(
            matches!(found.as_slice(), [(text, seen)] if text.contains(command) && *seen == is_seen),
            "{found:?}"
        );
    }
    let application = |automated: Value| json!({ "kind": "Application", "spec": { "syncPolicy": { "automated": automated } } });
    assert!(!obstacles::is_paused(&application(json!({ "selfHeal": true }))));
    assert!(obstacles::is_paused(&application(Value::Null)));
    assert!(!obstacles::is_paused(&json!({ "kind": "HelmRelease", "spec": {} })));
}
