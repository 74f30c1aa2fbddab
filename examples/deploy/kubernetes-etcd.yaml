# Three replicas of a store with etcd's API. Do not apply this file itself.
# This command writes a copy with your names, and the ConfigMap and the Secret that it needs:
#   ironkeel config new my-cluster --kubernetes --application etcd --image IMAGE
apiVersion: v1
kind: Namespace
metadata: { name: my-cluster }
---
# Gives each pod its name. A pod becomes ready only after it has reached its peers, so names must not wait for that.
apiVersion: v1
kind: Service
metadata: { name: peers, namespace: my-cluster }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: ironkeel }
  ports:
    - { name: peer, port: 7001, protocol: UDP }
---
# etcd clients connect to etcd.my-cluster:2379. Every gateway reaches every key.
apiVersion: v1
kind: Service
metadata: { name: etcd, namespace: my-cluster }
spec:
  selector: { app: ironkeel }
  ports:
    - { name: etcd, port: 2379 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ironkeel, namespace: my-cluster }
spec:
  serviceName: peers
  replicas: 3
  # A new cluster starts only when all its nodes have met, so the pods must not wait for each other.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: ironkeel }
  template:
    metadata:
      labels: { app: ironkeel }
    spec:
      terminationGracePeriodSeconds: 60
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: ironkeel }
      containers:
        - name: ironkeel
          image: ironkeel:local
          # On an IPv6 cluster, write [::] for 0.0.0.0.
          args:
            - serve
            - --config=/etc/ironkeel/cluster.yaml
            - --node=$(POD_NAME)
            - --key=/run/secrets/ironkeel/$(POD_NAME).key
            - --data-dir=/data/node
            - --auto-join
            - --etcd=0.0.0.0:2379
            - --etcd-cert=/run/secrets/ironkeel/server-cert.pem
            - --etcd-key=/run/secrets/ironkeel/server-key.pem
            - --etcd-ca=/run/secrets/ironkeel/ca.pem
            - --etcd-advertise-client-urls=https://$(POD_NAME).peers.my-cluster.svc.cluster.local:2379
            - --etcd-auto-compaction-retention=1h
            - --metrics=0.0.0.0:9464
          # The store's quota follows this limit. docs/guides/deploy.md says how to choose it.
          resources: { limits: { memory: 1Gi } }
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports:
            - { name: peer, containerPort: 7001, protocol: UDP }
            - { name: etcd, containerPort: 2379 }
            - { name: metrics, containerPort: 9464 }
          # A node does not answer while it loads its data.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 5
            failureThreshold: 12
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 2
          volumeMounts:
            - { name: config, mountPath: /etc/ironkeel, readOnly: true }
            - { name: secrets, mountPath: /run/secrets/ironkeel, readOnly: true }
            - { name: data, mountPath: /data }
      volumes:
        - name: config
          configMap: { name: ironkeel }
        - name: secrets
          # 288 is mode 0440, which lets the fsGroup read the files.
          secret: { secretName: ironkeel, defaultMode: 288 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: ironkeel, namespace: my-cluster }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: ironkeel }
---
# Only the nodes reach each other's UDP ports. etcd and metrics are open to pods labeled ironkeel-client=true.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: ironkeel, namespace: my-cluster }
spec:
  podSelector:
    matchLabels: { app: ironkeel }
  ingress:
    - from:
        - podSelector:
            matchLabels: { app: ironkeel }
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { ironkeel-client: "true" }
      ports:
        - { port: etcd }
        - { port: metrics }
