# Three servers of `rxraft serve` that heal their cluster (docs/kv/service.md). First:
#   kubectl create secret generic rxraft --from-literal secret=$(openssl rand -hex 32)
#   rxraft cert certs --peers rxraft=rxraft:7501/7401 --host-names rxraft-0.rxraft-peers,rxraft-1.rxraft-peers,rxraft-2.rxraft-peers,rxraft-3.rxraft-peers,rxraft-4.rxraft-peers
#   kubectl create secret generic rxraft-tls --from-file certs/ca.pem --from-file certs/rxraft.pem --from-file certs/rxraft.key
# Servers name the leader's pod to their clients, so the certificate has the name of each pod. Add those beyond five.
# When the three pods run, found the cluster, by hand and once. No pod is ready before that. Never put this command
# into a hook or a Job, which would found an empty cluster after all volumes were lost.
#   kubectl exec rxraft-0 -- rxraft found --replicas rxraft-0.rxraft-peers --secret-file /etc/rxraft/peers/secret
apiVersion: v1
kind: Service
metadata:
  name: rxraft-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true # replicas must find each other to become ready
  selector: { app: rxraft }
  ports:
    - { name: peers, port: 7501 }
---
apiVersion: v1
kind: Service
metadata:
  name: rxraft
spec:
  selector: { app: rxraft }
  ports:
    - { name: http, port: 7401 }
    - { name: etcd, port: 2379 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rxraft
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: rxraft }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rxraft
spec:
  replicas: 3 # scale to 5 and back without another change
  serviceName: rxraft-peers
  podManagementPolicy: Parallel # a founding needs all three, so no pod may wait until another is ready
  minReadySeconds: 5 # a replica with a new volume is ready some seconds before it votes
  selector:
    matchLabels: { app: rxraft }
  template:
    metadata:
      labels: { app: rxraft }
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
                matchLabels: { app: rxraft }
      terminationGracePeriodSeconds: 35 # 30 for closing, after preStop
      containers:
        - name: rxraft
          image: rxraft:local # name your registry here
          args:
            - serve
            - --autopilot
            - --id=$(POD_NAME)
            - --peers=rxraft-0=rxraft-0.rxraft-peers:7501/7401,rxraft-1=rxraft-1.rxraft-peers:7501/7401,rxraft-2=rxraft-2.rxraft-peers:7501/7401
            - --address=$(POD_NAME).rxraft-peers:7501/7401
            - '--listen=::' # IPv6 and IPv4, or IPv4 alone where IPv6 is off
            - --host-names=rxraft # add the other names that clients use, here and to the certificate
            - --etcd-port=2379
            - --data=/var/lib/rxraft/data
            - --secret-file=/etc/rxraft/peers/secret
            - --cert=/etc/rxraft/tls/rxraft.pem
            - --key=/etc/rxraft/tls/rxraft.key
            - --ca=/etc/rxraft/tls/ca.pem
            - --client-ca=/etc/rxraft/tls/ca.pem
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports:
            - { name: http, containerPort: 7401 }
            - { name: etcd, containerPort: 2379 }
            - { name: peers, containerPort: 7501 }
          startupProbe: # ten minutes to read the disk
            httpGet: { path: /livez, port: http, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: http, scheme: HTTPS }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # A pod leaves its Service a moment after it is told to end, so it serves on until then.
            # This needs Kubernetes 1.30.
            preStop: { sleep: { seconds: 5 } }
          resources:
            requests: { cpu: 250m, memory: 1Gi }
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/rxraft }
            - { name: peers, mountPath: /etc/rxraft/peers, readOnly: true }
            - { name: tls, mountPath: /etc/rxraft/tls, readOnly: true }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      volumes:
        - name: peers
          secret: { secretName: rxraft }
        - name: tls
          secret: { secretName: rxraft-tls }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
