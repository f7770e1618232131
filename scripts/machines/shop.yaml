# The namespace that `scripts/test-kubernetes namespace` deletes and restores. The nodes have no network for pods.
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {colour: green}}
- {apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {password: word}}
- {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {clusterIP: 10.96.0.80, selector: {app: web}, ports: [{port: 80}]}}
- {apiVersion: v1, kind: Service, metadata: {name: taken}, spec: {clusterIP: 10.96.0.81, ports: [{port: 80}]}}
- {apiVersion: example.test/v1, kind: Cart, metadata: {name: one}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: retained}
  spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /srv/retained}}
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: deleted}
  spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /srv/deleted}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: data}
  spec: {volumeName: retained, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: cache}
  spec: {volumeName: deleted, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web}
  spec:
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        hostNetwork: true
        tolerations: [{operator: Exists}]
        volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
        containers:
        - name: web
          image: registry.test/pause:3.10.1
          envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: login}}]
          volumeMounts: [{name: data, mountPath: /data}]
