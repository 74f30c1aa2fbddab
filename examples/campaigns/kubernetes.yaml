# Campaign workers. They hold no state, so spot instances suit them. Build the image from the Dockerfile here, and run:
#   kubectl create secret generic nats --from-file=user.creds --from-file=ca.pem
#   kubectl apply -f kubernetes.yaml
#   kubectl scale deployment campaign-workers --replicas 100
apiVersion: apps/v1
kind: Deployment
metadata: { name: campaign-workers }
spec:
  replicas: 10
  selector:
    matchLabels: { app: campaign-worker }
  template:
    metadata:
      labels: { app: campaign-worker }
    spec:
      # On SIGTERM a worker hands its jobs back. If the server is down, it gives up after 10 seconds.
      terminationGracePeriodSeconds: 20
      automountServiceAccountToken: false
      # Otherwise a Service named "nats" would add variables such as NATS_PORT.
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      containers:
        - name: worker
          # Workers take only the campaigns that were submitted from the same code.
          image: campaign-worker:COMMIT
          # Node.js may count the machine's cores instead of the pod's, so --jobs matches the CPU request.
          args: [campaign, work, --module=./system.ts, --jobs=1]
          env:
            - { name: NATS_URL, value: "tls://nats:4222" }
            - { name: NATS_CREDS, value: /etc/nats/user.creds }
            - { name: NATS_CA, value: /etc/nats/ca.pem }
          resources:
            requests: { cpu: 1, memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext: { allowPrivilegeEscalation: false }
          volumeMounts:
            - { name: nats, mountPath: /etc/nats, readOnly: true }
      volumes:
        # 288 is the file mode 0440.
        - name: nats
          secret: { secretName: nats, defaultMode: 288 }
