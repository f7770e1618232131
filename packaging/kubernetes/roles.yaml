# Roles for quorate's targets k8s://…. Bind one in each namespace with a RoleBinding, or in all with a ClusterRoleBinding:
#   kubectl -n NAMESPACE create rolebinding quorate --clusterrole=quorate-read --user=NAME
# Nodes are in no namespace: the zones need a ClusterRoleBinding of quorate-nodes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-read
rules:
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list]
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims, events]
  verbs: [list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
# quorate reads only those that the pods name. `resourceNames` can limit the rule to them.
- apiGroups: [""]
  resources: [pods/log, configmaps, secrets]
  verbs: [get]
# Its holder can do in the cluster whatever the credentials of its pods allow.
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-operate
rules:
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list]
- apiGroups: [""]
  resources: [persistentvolumeclaims, events]
  verbs: [list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
- apiGroups: [""]
  resources: [pods/log, configmaps, secrets]
  verbs: [get]
# `restart` evicts pods. It deletes one that several budgets select, which the API server cannot evict.
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [""]
  resources: [pods]
  verbs: [list, delete]
# A snapshot of ZooKeeper is a copy of its files.
- apiGroups: [""]
  resources: [pods/portforward, pods/exec]
  verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-nodes
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-recover
rules:
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, patch]
- apiGroups: [""]
  resources: [events]
  verbs: [list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
- apiGroups: [""]
  resources: [pods/log, secrets]
  verbs: [get]
# Helpers are pods, with their program in a ConfigMap. With OrderedReady, quorate creates missing pods and claims.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, create, patch, delete]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, create]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, create]
- apiGroups: [""]
  resources: [pods/portforward, pods/exec]
  verbs: [get, create]
# Helpers are sized and labelled by these. Without this rule, quorate tries a few sizes.
- apiGroups: [""]
  resources: [limitranges, resourcequotas, services]
  verbs: [list]
# Only for ReadWriteOncePod claims: the helper then runs in the pod of the member.
- apiGroups: [""]
  resources: [pods/ephemeralcontainers]
  verbs: [patch]
