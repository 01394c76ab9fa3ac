{{- if not .Values.store.external }}
apiVersion: v1
kind: Pod
metadata: {{- include "env-cli.metadata" (list . "env-cli-test" (dict "app.kubernetes.io/name" "env-cli-test")) | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- include "env-cli.pod" . | nindent 2 }}
  restartPolicy: Never
  automountServiceAccountToken: false
  containers:
    - name: test
      {{- include "env-cli.container" . | nindent 6 }}
      command:
        - sh
        - -ec
        - |
          ulimit -c 0
          env-cli set "helm-test/$RUN" "RUN=$RUN" --create --no-secret
          found=$(env-cli get "helm-test/$RUN" RUN --consistency strong) || true
          env-cli delete "helm-test/$RUN"
          test "$found" = "$RUN"
      # AKS Automatic refuses pods without probes.
      readinessProbe: { exec: { command: ['true'] }, timeoutSeconds: 10 }
      livenessProbe: { exec: { command: ['true'] }, timeoutSeconds: 10 }
      env:
        - { name: RUN, valueFrom: { fieldRef: { fieldPath: metadata.uid } } }
        - { name: ENV_CLI_ENDPOINT, value: '{{ .Values.store.name }}-api.{{ .Release.Namespace }}.svc:7371' }
        - { name: ENV_CLI_TIMEOUT, value: 1m }
        - { name: ENV_CLI_CA, value: /etc/env-cli/admin/ca.crt }
        - { name: ENV_CLI_CERT, value: /etc/env-cli/admin/tls.crt }
        - { name: ENV_CLI_KEY, value: /etc/env-cli/admin/tls.key }
      volumeMounts:
        - { name: admin, mountPath: /etc/env-cli/admin, readOnly: true }
  volumes:
    - name: admin
      secret: { secretName: {{ .Values.store.name }}-admin, defaultMode: 288 } # 0440
{{- end }}
