# Vault like the maker's chart with Raft: a shell starts it with a copy of its settings. Random node ids, a Shamir seal, no retry_join.
apiVersion: v1
kind: Service
metadata: {name: vault-internal}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: vault, component: server}
  ports: [{name: http, port: 8200}, {name: https-internal, port: 8201}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: vault-config}
data:
  server.hcl: |
    disable_mlock = true
    listener "tcp" {
      address = "[::]:8200"
      cluster_address = "[::]:8201"
      tls_disable = 1
    }
    storage "raft" {
      path = "/vault/data"
    }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: vault, labels: {app.kubernetes.io/name: vault}}
spec:
  replicas: 3
  serviceName: vault-internal
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {app.kubernetes.io/name: vault, component: server}}
  template:
    metadata: {labels: {app.kubernetes.io/name: vault, component: server}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 10
      securityContext: {runAsUser: 100, runAsGroup: 1000, fsGroup: 1000}
      containers:
      - name: vault
        image: registry.test/vault:local
        imagePullPolicy: Never
        resources: {requests: {cpu: 20m}}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: HOSTNAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: HOME, value: /home/vault}
        - {name: VAULT_ADDR, value: "http://127.0.0.1:8200"}
        - {name: VAULT_API_ADDR, value: "http://$(POD_IP):8200"}
        - {name: VAULT_CLUSTER_ADDR, value: "https://$(HOSTNAME).vault-internal:8201"}
        command: [/bin/sh, -ec]
        args:
        - |
          cp /vault/config/server.hcl /tmp/server.hcl;
          [ -n "${HOSTNAME}" ] && sed -i "s|HOSTNAME|${HOSTNAME}|g" /tmp/server.hcl;
          vault server -config=/tmp/server.hcl
        ports: [{name: http, containerPort: 8200}, {name: https-internal, containerPort: 8201}]
        readinessProbe:
          exec: {command: [/bin/sh, -ec, vault status]}
          periodSeconds: 15
          timeoutSeconds: 10
          failureThreshold: 2
        # The shell passes no signal on.
        lifecycle: {preStop: {exec: {command: [/bin/sh, -c, "kill $(pidof vault)"]}}}
        volumeMounts: [{name: data, mountPath: /vault/data}, {name: config, mountPath: /vault/config}, {name: home, mountPath: /home/vault}]
      volumes: [{name: config, configMap: {name: vault-config}}, {name: home, emptyDir: {}}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
