# Runs 'env-cli rotate' every 10 minutes. The rotation file decides when a password changes.
# docs/security/rotation.md creates the Secret with that file, the files that it names, and the connection of the rotator.
apiVersion: batch/v1
kind: CronJob
metadata: { name: rotate-db, namespace: payments }
spec:
  schedule: '*/10 * * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # The next run continues at any step.
      backoffLimit: 0
      activeDeadlineSeconds: 540
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            fsGroup: 10001
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: rotate
              image: registry.example.com/env-cli/operator:0.9.0
              # A core file would contain passwords.
              command: [sh, -ec, 'ulimit -c 0; exec env-cli "$@"', env-cli]
              args: [rotate, --file=/rotation/rotation.yaml]
              env:
                - { name: ENV_CLI_CONNECTION_FILE, value: /rotation/connection }
              resources:
                requests: { cpu: 10m, memory: 96Mi }
                limits: { memory: 256Mi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: rotation, mountPath: /rotation, readOnly: true }
          volumes:
            - { name: rotation, secret: { secretName: rotate-db, defaultMode: 288 } } # 0440
