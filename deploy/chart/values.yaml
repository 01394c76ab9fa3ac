# docs/platforms/kubernetes.md describes these values. Unknown keys are refused.
global:
  # The registry to which you pushed the image of deploy/Containerfile. No image is published.
  imageRegistry: ''
  imagePullSecrets: []
  # For OpenShift, which assigns the user and the group of each pod. Do not change it once the members have data.
  userFromPlatform: false

# The operator.
controller:
  # One replica works, and the others wait for its Lease.
  replicaCount: 2
  image:
    repository: env-cli/operator
    # Defaults to the appVersion of the chart.
    tag: ''
    digest: ''
    pullPolicy: IfNotPresent
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 512Mi }
  # Limits the operator to these namespaces and its own. An empty list means all namespaces.
  namespaces: []
  podSecurityContext: { runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001 }
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: topology.kubernetes.io/zone
            labelSelector: { matchLabels: { app.kubernetes.io/name: env-cli-operator } }
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector: { matchLabels: { app.kubernetes.io/name: env-cli-operator } }
  priorityClassName: ''

# The cluster. Further fields of a Store, such as tolerations, options, region or external, can be added here (docs/platforms/kubernetes-store.md).
store:
  # With false, you maintain the Store yourself.
  create: true
  name: main
  backend: distributed
  # The number of voters: 1, 3 or 5.
  replicationFactor: 3
  # Voters wait for nodes in this many zones. Set it if your Kubernetes adds nodes on demand.
  # zones: 3
  # For reads that set no level: strong or eventual.
  consistencyLevel: strong
  # Each key defaults to that of controller.image. Set the tag to update members separately from the operator.
  image: {}
  resources:
    requests: { cpu: 250m, memory: 512Mi }
  storage:
    size: 20Gi
    # For members and backups. Required without a default class, as on EKS.
    # storageClassName: gp3
  # The identity of the members in a cloud. Its name is serviceAccountName, or else env-cli-members.
  serviceAccount: { create: false, annotations: {} }
  backup:
    enabled: true
    interval: 6h
    keepCount: 28
    # Also uploads backups to an object store, with the credentials of mirrors (docs/guide/backup.md).
    # url: s3://acme-backups/prod
    # Gives Jobs a volume for their temporary files. Defaults to true on GKE Autopilot.
    # scratchVolume: true
  # Mirrors to targets of any kind, and a Secret with the tokens of CI and hosting platforms (docs/platforms/kubernetes-store.md).
  # mirrors:
  #   - { name: ci, kind: github-actions, scope: shop/ci, options: { repository: acme/shop } }
  # mirrorTokensSecretName: mirror-tokens

# The HTTP API and the web console. 'env-cli console' works without these values.
console:
  # Opens port 7391 of the members, with the Service env-cli-console. A host does that too.
  enabled: false
  # Adds an Ingress and the login, and makes client certificates optional.
  host: ''
  # A Gateway, whose HTTPRoute replaces the Ingress.
  # gateway: { name: public, namespace: gateways, sectionName: https }
  # The HTTPRoute turns off the timeout of requests. Set false for a Gateway that refuses this field, as that of GKE does.
  routeTimeouts: true
  ingressClassName: ''
  # The certificate of the host. Defaults to that of the ingress controller.
  tlsSecretName: ''
  annotations: {}
  serviceAnnotations: {}
  # Addresses or CIDR ranges of the ingress controller. Their X-Forwarded-For counts.
  trustedProxies: []
  # Port 7391 takes plain HTTP, and only from trustedProxies, so that the ingress controller needs no CA. Needs host too.
  plainFromProxy: false
  # A Secret whose key client-secret has a line "ISSUER CLIENT_ID SECRET" for each issuer that needs one.
  clientSecretName: ''

# Each entry runs 'env-cli notify' in one pod, with a volume for its position (docs/environments/notifications.md).
notifiers: []
#  - name: payments
#    scope: payments/
#    # slack, teams or webhook
#    format: slack
#    # A Secret with the key url. The format webhook also needs the key secret.
#    secretName: payments-hook
#    # A Secret with the keys ca.crt, tls.crt and tls.key: the identity of the notifier.
#    tlsSecretName: payments-notifier
#    # If store.external has an https:// address, tokenSecretName replaces it: a Secret with token, and optionally ca.crt and headers.
#    # Optional: namespace (of the environments), consoleUrl (defaults to console.host), storageClassName, env.

# Each enabled cloud has a mirror of the environments with the label mirror/NAME.
cloudProviders:
  aws: { enabled: false }
  azure: { enabled: false }
  gcp: { enabled: false }

# Changes the number of readers, never that of voters.
autoscaling:
  enabled: false
  min_replicas: 2
  max_replicas: 10
  target_cpu_utilization: 70
  target_memory_utilization: 80

observability:
  # With false, there are no traces, monitors, alerts or dashboards. The port stays open for probes.
  enabled: true
  # No other port is supported.
  metrics_port: 9090
  tracing_endpoint: ''
  log_level: info
  # With auto, the objects are created if the Prometheus Operator is installed.
  podMonitor: { enabled: auto, interval: 15s, labels: {} }
  # runbookUrl is the address of your copy of docs/operate/alerts.md. Without it, alerts link to their first steps in Prometheus.
  prometheusRule: { enabled: auto, labels: {}, runbookUrl: '' }
  dashboards: { enabled: true, labels: { grafana_dashboard: '1' } }

networkPolicy:
  enabled: true
  # Peers of a NetworkPolicy that can reach the API and the metrics of members. An empty list means all.
  apiFrom: []
  metricsFrom: []
  # The same for the port of other regions, which is open only with store.region.
  regionsFrom: []
  # The same for the port of the console. An empty list means the peers of apiFrom.
  consoleFrom: []

rbac:
  # Adds Environment objects to the roles admin, edit and view.
  aggregate: true
  # Limits the tokens that the operator can request to the audience env-cli.
  tokenPolicy: true
