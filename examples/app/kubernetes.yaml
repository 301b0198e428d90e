# Three replicas of app.mjs (docs/production.md). First:
#   kubectl create secret generic app --from-literal secret=$(openssl rand -hex 32)
# When the three pods run, found the cluster, by hand and once. No pod is ready before that. Never put this command
# into a hook or a Job, which would found an empty cluster after all volumes were lost.
#   kubectl exec app-0 -- sh -c 'RXRAFT_SECRET=$SECRET node_modules/.bin/rxraft found --replicas $PEERS'
apiVersion: v1
kind: Service
metadata:
  name: app-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true # replicas must find each other to become ready
  selector: { app: app }
  ports:
    - { name: peers, port: 7501 }
    - { name: metrics, port: 9464 } # for Prometheus, which must also see a replica that is not ready
---
apiVersion: v1
kind: Service
metadata:
  name: app
spec:
  selector: { app: app }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: app
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: app }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: app
spec:
  replicas: 3 # scale to 5 and back without another change
  serviceName: app-peers
  podManagementPolicy: Parallel # a founding needs all three, so no pod may wait until another is ready
  minReadySeconds: 5 # a replica with a new volume is ready some seconds before it votes
  selector:
    matchLabels: { app: app }
  template:
    metadata:
      labels: { app: app }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: app }
      terminationGracePeriodSeconds: 35 # 30 for closing, after preStop
      containers:
        - name: app
          image: app:local # name your registry here
          env:
            - name: ID
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - { name: PEERS, value: 'app-0.app-peers,app-1.app-peers,app-2.app-peers' }
            - { name: DATA, value: /data/replica }
            - { name: ARCHIVE, value: /archive/app }
            - name: SECRET
              valueFrom:
                secretKeyRef: { name: app, key: secret }
          ports:
            - { name: http, containerPort: 3000 }
            - { name: peers, containerPort: 7501 }
            - { name: metrics, containerPort: 9464 }
          startupProbe: # ten minutes to read the disk
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # A pod leaves its Service a moment after it is told to end, so it serves on until then.
            # This needs Kubernetes 1.30.
            preStop: { sleep: { seconds: 5 } }
          resources:
            requests: { cpu: 100m, memory: 1Gi } # for the maxStateBytes of app.mjs
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: archive, mountPath: /archive }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
    - metadata:
        name: archive
      spec:
        accessModes: [ReadWriteOnce] # choose a storage class that outlives the cluster
        resources:
          requests: { storage: 20Gi }
