# Three replicas of the key-value store in the namespace "ironkeel", each with a Redis gateway.
# Build the Dockerfile, push the image, set "image" below, and run: kubectl apply -f kubernetes.yaml
# Then, once: kubectl -n ironkeel exec ironkeel-0 -- ironkeel init --config /etc/ironkeel/cluster.yaml --data-dir /data/node
# The nodes have no keys and no users, so they rely on the NetworkPolicy. See docs/guides/secure.md to add both.
apiVersion: v1
kind: Namespace
metadata: { name: ironkeel }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: ironkeel, namespace: ironkeel }
data:
  cluster.yaml: |
    cluster: kubernetes
    system: ironrsm
    application: kv
    nodes:
      - { id: ironkeel-0, address: "ironkeel-0.peers.ironkeel.svc.cluster.local:7001" }
      - { id: ironkeel-1, address: "ironkeel-1.peers.ironkeel.svc.cluster.local:7001" }
      - { id: ironkeel-2, address: "ironkeel-2.peers.ironkeel.svc.cluster.local:7001" }
    # Run admin commands in one of these pods, with kubectl exec.
    administrators:
      - ironkeel-0.peers.ironkeel.svc.cluster.local:7100
      - ironkeel-1.peers.ironkeel.svc.cluster.local:7100
      - ironkeel-2.peers.ironkeel.svc.cluster.local:7100
---
# Gives each pod its name. A pod becomes ready only after it has reached its peers, so names must not wait for that.
apiVersion: v1
kind: Service
metadata: { name: peers, namespace: ironkeel }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: ironkeel }
  ports:
    - { name: peer, port: 7001, protocol: UDP }
---
# Redis clients connect to redis.ironkeel:6379. Every gateway reaches every key.
apiVersion: v1
kind: Service
metadata: { name: redis, namespace: ironkeel }
spec:
  selector: { app: ironkeel }
  ports:
    - { name: redis, port: 6379 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ironkeel, namespace: ironkeel }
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
            - --data-dir=/data/node
            - --auto-join
            - --resp=0.0.0.0:6379
            - --metrics=0.0.0.0:9464
            - --trust-network
          # The store's quota follows this limit. docs/guides/deploy.md says how to choose it.
          resources: { limits: { memory: 1Gi } }
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports:
            - { name: peer, containerPort: 7001, protocol: UDP }
            - { name: redis, containerPort: 6379 }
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
            - { name: data, mountPath: /data }
      volumes:
        - name: config
          configMap: { name: ironkeel }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: ironkeel, namespace: ironkeel }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: ironkeel }
---
# Only the nodes reach each other's UDP ports. Redis and metrics are open to pods labeled ironkeel-client=true.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: ironkeel, namespace: ironkeel }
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
        - { port: redis }
        - { port: metrics }
