# An example of the output of: ironkeel config new my-cluster --kubernetes
# Gives each node its name. A pod becomes ready only after it has reached its peers, so names must not wait for that.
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
# Clients connect to redis.my-cluster:6379. Every gateway reaches every key.
apiVersion: v1
kind: Service
metadata: { name: redis, namespace: my-cluster }
spec:
  selector: { app: ironkeel }
  ports:
    - { name: redis, port: 6379 }
---
# Gives the pod admin-0 the name that the configuration lists under "administrators".
apiVersion: v1
kind: Service
metadata: { name: admin, namespace: my-cluster }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: ironkeel-admin }
  ports:
    - { name: admin, port: 7100, protocol: UDP }
---
# The nodes. A new cluster starts only when all have met, so the pods must not wait for each other.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ironkeel, namespace: my-cluster }
spec:
  serviceName: peers
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: ironkeel }
  template:
    metadata:
      labels: { app: ironkeel }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "9464" }
    spec:
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: ironkeel }
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: ironkeel
          image: ironkeel:local
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ ALL ]
          resources:
            limits: { memory: 1Gi }
          args:
            - serve
            - --config=/etc/ironkeel/cluster.yaml
            - --node=$(POD_NAME)
            - --key=/run/secrets/ironkeel/node.key
            - --data-dir=/data/node
            - --auto-join
            - --resp=0.0.0.0:6379
            - --resp-cert=/etc/ironkeel/$(POD_NAME)-cert.pem
            - --resp-key=/run/secrets/ironkeel/tls-key.pem
            - --metrics=0.0.0.0:9464
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports:
            - { name: peer, containerPort: 7001, protocol: UDP }
            - { name: redis, containerPort: 6379 }
            - { name: metrics, containerPort: 9464 }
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
            - name: secrets
              mountPath: /run/secrets/ironkeel/node.key
              subPathExpr: $(POD_NAME).key
              readOnly: true
            - name: secrets
              mountPath: /run/secrets/ironkeel/tls-key.pem
              subPathExpr: $(POD_NAME)-key.pem
              readOnly: true
            - { name: data, mountPath: /data }
      volumes:
        - name: config
          configMap: { name: ironkeel }
        - name: secrets
          secret: { secretName: ironkeel-nodes, defaultMode: 288 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ ReadWriteOnce ]
        resources:
          requests: { storage: 10Gi }
---
# The only pod with the administrator's key. Its volume holds the backups, and outlives this manifest.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: admin, namespace: my-cluster }
spec:
  serviceName: admin
  replicas: 1
  selector:
    matchLabels: { app: ironkeel-admin }
  template:
    metadata:
      labels: { app: ironkeel-admin }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: ironkeel
          image: ironkeel:local
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ ALL ]
          resources:
            requests: { memory: 64Mi }
            limits: { memory: 1Gi }
          command: [ sh, -c, trap exit TERM; sleep infinity & wait ]
          env:
            - { name: IRONKEEL_CONFIG, value: /etc/ironkeel/cluster.yaml }
            - { name: IRONKEEL_KEY, value: /run/secrets/ironkeel/admin.key }
          volumeMounts:
            - { name: config, mountPath: /etc/ironkeel, readOnly: true }
            - { name: secrets, mountPath: /run/secrets/ironkeel, readOnly: true }
            - { name: backups, mountPath: /backups }
      volumes:
        - name: config
          configMap: { name: ironkeel }
        - name: secrets
          secret: { secretName: ironkeel-admin, defaultMode: 288 }
  volumeClaimTemplates:
    - metadata: { name: backups }
      spec:
        accessModes: [ ReadWriteOnce ]
        resources:
          requests: { storage: 10Gi }
---
# The scheduled backup. It runs on the machine of the pod admin-0, because they share a volume.
apiVersion: batch/v1
kind: CronJob
metadata: { name: backup, namespace: my-cluster }
spec:
  schedule: 0 0 * * *
  concurrencyPolicy: Replace
  jobTemplate:
    spec:
      template:
        metadata:
          labels: { app: ironkeel-backup }
        spec:
          restartPolicy: OnFailure
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - labelSelector:
                    matchLabels: { app: ironkeel-admin }
                  topologyKey: kubernetes.io/hostname
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: ironkeel
              image: ironkeel:local
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop: [ ALL ]
              resources:
                limits: { memory: 1Gi }
              args:
                - snapshot
                - save
                - --config=/etc/ironkeel/cluster.yaml
                - --key=/run/secrets/ironkeel/backup.key
                - --keep=7
                - /backups
              volumeMounts:
                - { name: config, mountPath: /etc/ironkeel, readOnly: true }
                - { name: secrets, mountPath: /run/secrets/ironkeel, readOnly: true }
                - { name: backups, mountPath: /backups }
          volumes:
            - name: config
              configMap: { name: ironkeel }
            - name: secrets
              secret: { secretName: ironkeel-backup, defaultMode: 288 }
            - name: backups
              persistentVolumeClaim: { claimName: backups-admin-0 }
---
# Maintenance stops one node at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: ironkeel, namespace: my-cluster }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: ironkeel }
---
# Only the pods of this file reach the UDP ports. The others are open to pods labeled ironkeel-client=true.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: ironkeel, namespace: my-cluster }
spec:
  podSelector:
    matchLabels: { app: ironkeel }
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - key: app
                operator: In
                values: [ ironkeel, ironkeel-admin, ironkeel-backup ]
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { ironkeel-client: "true" }
      ports:
        - { port: redis }
        - { port: metrics }
---
# The generated file ends with the ConfigMap.
