{{- $name := include "quorate.name" . }}
{{- $unique := printf "%s-%s" .Release.Namespace $name }}
{{- $annotations := .Values.serviceAccountAnnotations | default dict }}
{{- range list "exporter" "backup" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ eq . "exporter" | ternary $name (printf "%s-%s" $name .) }}
  labels: {{- include "quorate.labels" $ | nindent 4 }}
  {{- with get $annotations . }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: {{ not (empty $.Values.rbac.namespaces) }}
{{- end }}
{{- range .Values.rbac.namespaces }}
---
# The rules of quorate-read in packaging/kubernetes/roles.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ $unique }}-read, namespace: {{ quote . }}}
rules:
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, list]}
- {apiGroups: [""], resources: [pods, persistentvolumeclaims, events], verbs: [list]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list]}
- {apiGroups: [""], resources: [pods/log, configmaps, secrets], verbs: [get]}
- {apiGroups: [""], resources: [pods/portforward], verbs: [get, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ $unique }}-read, namespace: {{ quote . }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $unique }}-read}
subjects:
- {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $.Release.Namespace }}}
- {kind: ServiceAccount, name: {{ $name }}-backup, namespace: {{ quote $.Release.Namespace }}}
{{- if $.Values.backup.allowExec }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ $unique }}-exec, namespace: {{ quote . }}}
rules:
- {apiGroups: [""], resources: [pods/exec], verbs: [get, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ $unique }}-exec, namespace: {{ quote . }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $unique }}-exec}
subjects:
- {kind: ServiceAccount, name: {{ $name }}-backup, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
{{- end }}
{{- if and .Values.rbac.namespaces .Values.rbac.nodes }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ $unique }}-nodes}
rules:
- {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $unique }}-nodes}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $unique }}-nodes}
subjects:
- {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
