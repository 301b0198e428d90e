# A backup of the replicas of kubernetes.yaml each night, one file for each day of the week (docs/production.md):
#   kubectl apply --filename backup.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: app-backups
spec:
  accessModes: [ReadWriteOnce] # choose a storage class that outlives the cluster
  resources:
    requests: { storage: 10Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: app-backup
spec:
  schedule: '30 3 * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              image: app:local # name your registry here
              command: [sh, -c, 'node_modules/.bin/rxraft backup /backups/day-$(date +%u).backup']
              env:
                - { name: RXRAFT_REPLICAS, value: 'app-0.app-peers,app-1.app-peers,app-2.app-peers' }
                - name: RXRAFT_SECRET
                  valueFrom:
                    secretKeyRef: { name: app, key: secret }
              resources:
                requests: { cpu: 100m, memory: 512Mi } # a backup passes through the memory twice
              volumeMounts:
                - { name: backups, mountPath: /backups }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: app-backups }
