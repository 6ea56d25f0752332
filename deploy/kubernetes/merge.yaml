# Merges the folders that shards.yaml has written. The Job fails if there is a finding, or if a shard is missing.
# The report is in the log, and in merged/report.html on the volume. After you lower the number of shards, remove the
# folders of the others.
apiVersion: batch/v1
kind: Job
metadata:
  name: windtunnel-merge
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch} # makes the volume writable
      containers:
        - name: merge
          image: my-module:latest
          command:
            - sh
            - -ec
            - |
              if [ -e "$DATA/reported" ]; then
                echo "all shards are missing: none has started since the last merge" >&2
                exit 4
              fi
              code=0
              windtunnel merge "$DATA"/shards/* --out "$DATA/merged" || code=$?
              [ "$code" -gt 1 ] || touch "$DATA/reported" # a merge without a verdict may be repeated
              exit "$code"
          env:
            - {name: DATA, value: /data}
          resources:
            requests: {cpu: 500m, memory: 256Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            runAsNonRoot: true
            runAsUser: 65532
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: windtunnel-searches}
