# An application with the agent as a native sidecar (Kubernetes 1.29 or newer). No value is stored in a Secret. See docs/programs/agent.md.
apiVersion: v1
kind: ServiceAccount
metadata: { name: api, namespace: payments }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api, namespace: payments }
spec:
  selector:
    matchLabels: { app: api }
  template:
    metadata:
      labels: { app: api }
    spec:
      serviceAccountName: api
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        - name: env-cli
          image: registry.example.com/env-cli/operator:0.9.0
          restartPolicy: Always
          # A core file would contain secrets. The key of the cache lasts as long as the pod.
          command:
            - sh
            - -ec
            - |
              ulimit -c 0
              [ -s /cache/key ] || head -c 32 /dev/urandom > /cache/key
              chmod 600 /cache/key
              exec env-cli "$@"
            - env-cli
          args:
            - agent
            - payments/prod
            - --file=/run/env-cli/payments.sh
            - --file-mode=0640
            - --cache-dir=/cache/values
            - --cache-key-file=/cache/key
            # A kubelet cannot reach the loopback address. This port serves no values.
            - --probe-listen=0.0.0.0:7369
          env:
            - { name: ENV_CLI_ENDPOINT, value: 'main-read.env-cli.svc:7371' }
            - { name: ENV_CLI_CA, value: /identity/ca.pem }
            - { name: ENV_CLI_TOKEN_FILE, value: /identity/token }
          # The application starts after this probe has passed.
          startupProbe:
            httpGet: { path: /readyz, port: 7369 }
            periodSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: 7369 }
            failureThreshold: 6
          resources:
            requests: { cpu: 10m, memory: 96Mi }
            limits: { memory: 256Mi }
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: values, mountPath: /run/env-cli }
            - { name: cache, mountPath: /cache }
            - { name: identity, mountPath: /identity, readOnly: true }
      containers:
        # Replace it with your application.
        - name: api
          image: registry.example.com/env-cli/operator:0.9.0
          command: [sh, -c, 'while . /run/env-cli/payments.sh; do echo "LOG_LEVEL is $LOG_LEVEL"; sleep 2; done']
          securityContext: *restricted
          volumeMounts:
            # With subPath, the container would never see a new file.
            - { name: values, mountPath: /run/env-cli, readOnly: true }
      volumes:
        - { name: values, emptyDir: { medium: Memory } }
        - { name: cache, emptyDir: { medium: Memory } }
        - name: identity
          projected:
            sources:
              - serviceAccountToken: { audience: env-cli, expirationSeconds: 3600, path: token }
              - configMap: { name: env-cli-ca }
