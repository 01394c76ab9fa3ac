global:
  imageRegistry: ''
  imagePullSecrets: []

controller:
  replicaCount: 3
  image:
    repository: env-cli/operator
    tag: 'latest'
  resources:
    limits:
      cpu: 500m
      memory: 512Mi
    requests:
      cpu: 250m
      memory: 256Mi

store:
  backend: 'distributed'
  replicationFactor: 3
  consistencyLevel: 'eventual'

cloudProviders:
  aws:
    enabled: true
    region: 'us-west-2'
  azure:
    enabled: false
  gcp:
    enabled: false
