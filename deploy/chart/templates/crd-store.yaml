apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: stores.env-cli.io
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: env-cli.io
  scope: Namespaced
  names: { kind: Store, listKind: StoreList, plural: stores, singular: store }
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.readers.replicas
          statusReplicasPath: .status.readers
          labelSelectorPath: .status.readerSelector
      additionalPrinterColumns:
        - { name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status' }
        - { name: Voters, type: integer, jsonPath: .status.voters }
        - { name: Readers, type: integer, jsonPath: .status.readers }
        - { name: Backup, type: date, jsonPath: .status.lastRestoreProved }
        - { name: Why, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
        - { name: Message, type: string, priority: 1, jsonPath: '.status.conditions[?(@.type=="Ready")].message' }
      schema:
        openAPIV3Schema:
          type: object
          description: A cluster of env-cli. Its members, volumes and keys stay if this object is deleted.
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$') && !self.metadata.name.matches('-(api|read)$')
              message: the name must start with a letter, have at most 40 letters, digits and hyphens, and not end in -api or -read
          properties:
            spec:
              type: object
              x-kubernetes-validations:
                - rule: has(self.image) || has(self.external)
                  message: set image, or external for a cluster that runs elsewhere
                - rule: has(self.external) == has(oldSelf.external)
                  message: external cannot be added or removed; create a Store with another name
              properties:
                external:
                  type: object
                  description: A cluster that runs elsewhere. Of the other fields, only rollouts applies.
                  required: [endpoint]
                  properties:
                    endpoint:
                      type: string
                      description: Members as host:port, or a proxy as https://host. Commas separate several addresses.
                      pattern: '^([^\s,/]+:[0-9]{1,5}|https://[^\s,/@?#]+/?)(,([^\s,/]+:[0-9]{1,5}|https://[^\s,/@?#]+/?))*$'
                    tlsSecretName: { type: string, minLength: 1, description: 'For host:port, a Secret with ca.crt, tls.crt and tls.key.' }
                    tokenSecretName:
                      type: string
                      minLength: 1
                      description: For https://host, a Secret with token, and optionally ca.crt and headers.
                image: { type: string, minLength: 1, description: Image with env-cli and env-cli-server. }
                imagePullPolicy: { type: string, enum: [Always, IfNotPresent, Never] }
                imagePullSecrets:
                  type: array
                  items: { type: object, required: [name], properties: { name: { type: string } } }
                members: { type: integer, enum: [1, 3, 5], default: 3, description: Number of voters. }
                zones:
                  type: integer
                  minimum: 1
                  maximum: 5
                  description: New voters wait for nodes in this many zones. By default, they use the zones that have nodes.
                storage:
                  type: object
                  description: The volume of each member. It can only grow.
                  default: {}
                  properties:
                    size: { type: string, pattern: '^[1-9][0-9]{0,6}[MGT]i?$', default: 20Gi }
                    storageClassName: { type: string }
                masterKey:
                  type: object
                  description: Your own master key. By default, the operator creates one.
                  required: [secretKeyRef]
                  properties:
                    secretKeyRef:
                      type: object
                      required: [name, key]
                      properties: { name: { type: string, minLength: 1 }, key: { type: string, minLength: 1 } }
                tls:
                  type: object
                  properties:
                    hosts:
                      type: array
                      description: Further names and IP addresses in the certificates of members.
                      maxItems: 32
                      items: { type: string, pattern: '^[a-z0-9*.:-]{1,253}$' }
                region:
                  type: object
                  description: Makes this cluster a region of a federation, and exposes it to the other regions.
                  required: [name, advertise, tlsSecretName]
                  properties:
                    name: { type: string, pattern: '^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$' }
                    advertise:
                      type: array
                      description: The addresses at which other regions reach the Service, as host:port.
                      minItems: 1
                      maxItems: 16
                      items: { type: string, pattern: '^[^\s,/]+:[0-9]{1,5}$' }
                    tlsSecretName: { type: string, minLength: 1, description: 'Secret with ca.crt, tls.crt and tls.key of the region.' }
                    principals:
                      type: array
                      description: The principals that other regions can forward, as region=pattern.
                      items: { type: string, pattern: '^[a-z0-9-]{1,32}=([^*,]+[*]?|[*])$' }
                    service:
                      type: object
                      properties:
                        type: { type: string, enum: [LoadBalancer, NodePort, ClusterIP], description: Defaults to LoadBalancer. }
                        annotations: { type: object, additionalProperties: { type: string } }
                        loadBalancerSourceRanges: { type: array, items: { type: string } }
                options:
                  type: object
                  description: Options of members by their TOML keys, such as distributed.consistency_level.
                  additionalProperties: { type: string }
                env:
                  type: array
                  items: { type: object, x-kubernetes-preserve-unknown-fields: true }
                envFrom:
                  type: array
                  items: { type: object, x-kubernetes-preserve-unknown-fields: true }
                volumes:
                  type: array
                  items: { type: object, x-kubernetes-preserve-unknown-fields: true }
                volumeMounts:
                  type: array
                  items: { type: object, x-kubernetes-preserve-unknown-fields: true }
                resources:
                  type: object
                  properties:
                    requests: { type: object, additionalProperties: { x-kubernetes-int-or-string: true } }
                    limits: { type: object, additionalProperties: { x-kubernetes-int-or-string: true } }
                nodeSelector: { type: object, additionalProperties: { type: string } }
                affinity: { type: object, x-kubernetes-preserve-unknown-fields: true }
                tolerations:
                  type: array
                  items: { type: object, x-kubernetes-preserve-unknown-fields: true }
                topologySpreadConstraints:
                  type: array
                  description: Replaces the default, which spreads members over zones and nodes.
                  items: { type: object, x-kubernetes-preserve-unknown-fields: true }
                priorityClassName: { type: string }
                serviceAccountName: { type: string }
                userFromPlatform:
                  type: boolean
                  description: Pods name no user and no group, because the platform assigns them, as OpenShift does.
                podAnnotations: { type: object, additionalProperties: { type: string } }
                podLabels: { type: object, additionalProperties: { type: string } }
                backup:
                  type: object
                  description: Scheduled backups. Each one on the volume is restored once as a test.
                  default: {}
                  properties:
                    enabled: { type: boolean, default: true }
                    interval: { type: string, enum: [5m, 10m, 15m, 30m, 1h, 2h, 3h, 4h, 6h, 8h, 12h, 24h, 1d], default: 6h }
                    keepCount: { type: integer, minimum: 1, maximum: 10000, default: 28 }
                    url:
                      type: string
                      maxLength: 900
                      pattern: '^(s3|azblob|gs)://[^@?#& ]+([?&](endpoint|region)=[^@?#& ]+)*$'
                      description: An object store to which the leader uploads backups, also if enabled is false.
                    persistentVolumeClaim: { type: string, description: 'An existing claim. By default, the operator creates one.' }
                    size: { type: string, pattern: '^[1-9][0-9]{0,6}[MGT]i?$', default: 20Gi }
                    storageClassName: { type: string, description: Defaults to that of storage. }
                    scratchVolume:
                      type: boolean
                      description: Jobs for backups and restores keep their temporary files on a volume like that of a member, not on the node.
                restoreFrom:
                  type: object
                  description: The data of a new cluster. Used once, when the Store has no StatefulSets.
                  x-kubernetes-validations:
                    - rule: 'has(self.url) ? !has(self.file) && !has(self.memberClaim) : has(self.file) != has(self.memberClaim)'
                      message: set either file or memberClaim or url
                  properties:
                    file: { type: string, pattern: '^[A-Za-z0-9][A-Za-z0-9._-]*$', description: 'A backup, or latest.' }
                    url:
                      type: string
                      maxLength: 900
                      pattern: '^(s3|azblob|gs)://[^@?#& ]+([?&](endpoint|region)=[^@?#& ]+)*$'
                      description: A backup in an object store, or a prefix for its newest backup.
                    persistentVolumeClaim: { type: string, description: The claim with the file. Defaults to that of backups. }
                    memberClaim: { type: string, minLength: 1, description: The claim of a former member. }
                upgrade:
                  type: object
                  default: {}
                  properties:
                    paused: { type: boolean, default: false, description: Stops a rolling update. }
                    allowOutage:
                      type: boolean
                      description: Lets an update that cannot roll take a backup and restart all members together.
                    soak:
                      type: string
                      description: Time after an update in which the previous version can return.
                      maxLength: 32
                      pattern: '^([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h|d))+$'
                      default: 10m
                replaceLostAfter:
                  type: string
                  description: Time until a member on a lost node is replaced. With never, no member is replaced automatically.
                  maxLength: 32
                  pattern: '^([1-9][0-9]{0,3}(\.[0-9]+)?[mhd]([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h|d))*|never)$'
                  default: 30m
                rollouts:
                  type: object
                  default: {}
                  properties:
                    paused: { type: boolean, default: false, description: Stops the restarts of workloads. }
                readers:
                  type: object
                  description: Members that serve reads and do not vote.
                  default: {}
                  properties:
                    replicas: { type: integer, minimum: 0, maximum: 10, default: 0 }
                autoscaling:
                  type: object
                  description: Sets readers.replicas by the load of the readers.
                  default: {}
                  x-kubernetes-validations:
                    - rule: '!has(self.min_replicas) || !has(self.max_replicas) || self.min_replicas <= self.max_replicas'
                      message: min_replicas must not exceed max_replicas
                  properties:
                    enabled: { type: boolean, default: false }
                    min_replicas: { type: integer, minimum: 1, maximum: 10, default: 2 }
                    max_replicas: { type: integer, minimum: 1, maximum: 10, default: 10 }
                    target_cpu_utilization: { type: number, minimum: 1, maximum: 1000, default: 70 }
                    target_memory_utilization: { type: number, minimum: 1, maximum: 100, default: 80 }
                    scale_up_cooldown: { type: string, maxLength: 32, pattern: '^([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h|d))+$', default: 1m }
                    scale_down_cooldown: { type: string, maxLength: 32, pattern: '^([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h|d))+$', default: 10m }
                    custom_metrics:
                      type: array
                      description: Metrics of members, each with its intended average for one reader.
                      maxItems: 16
                      items:
                        type: object
                        required: [name, target]
                        properties:
                          name: { type: string, pattern: '^env_cli_[a-z0-9_]+$' }
                          target: { type: number, minimum: 0, exclusiveMinimum: true }
                cloudProviders:
                  type: object
                  description: Each enabled cloud has a mirror of the environments with the label mirror/NAME.
                  properties:
                    aws:
                      type: object
                      properties:
                        enabled: { type: boolean }
                        region: { type: string }
                        accountId: { type: string }
                        roleArn: { type: string }
                        prefix: { type: string }
                        variables: { type: string, enum: [all, secret, plain] }
                        scanInterval: { type: string, pattern: '^(default|([0-9]+[smhd])+)$' }
                    azure:
                      type: object
                      properties:
                        enabled: { type: boolean }
                        vault: { type: string }
                        tenantId: { type: string }
                        clientId: { type: string }
                        prefix: { type: string }
                        variables: { type: string, enum: [all, secret] }
                        scanInterval: { type: string, pattern: '^(default|([0-9]+[smhd])+)$' }
                    gcp:
                      type: object
                      properties:
                        enabled: { type: boolean }
                        projectId: { type: string }
                        prefix: { type: string }
                        variables: { type: string, enum: [all, secret] }
                        scanInterval: { type: string, pattern: '^(default|([0-9]+[smhd])+)$' }
                mirrors:
                  type: array
                  description: Mirrors to targets of any kind. If you remove an entry, its values stay at the target.
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [namespace, name]
                  items:
                    type: object
                    required: [name, kind]
                    properties:
                      name: { type: string, pattern: '^[a-z0-9][a-z0-9._-]{0,63}$' }
                      namespace:
                        type: string
                        description: The namespace in env-cli, not in Kubernetes.
                        pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'
                        default: default
                      kind: { type: string, minLength: 1, description: "One of those that 'env-cli mirror kinds' lists." }
                      options:
                        type: object
                        description: Those that 'env-cli mirror kinds KIND' lists. They contain no token.
                        additionalProperties: { type: string }
                      scope: { type: string, minLength: 1, description: "One environment, a folder that ends in /, or / for all." }
                      prefix: { type: string, minLength: 1, description: "In place of a scope: all environments whose names start with it." }
                      confirmPrefix: { type: boolean, description: Accepts a new prefix without a final /. }
                      selector: { type: string, pattern: '\S', description: Only environments with these labels. }
                      drift: { type: string, enum: [overwrite, report, import] }
                      withdrawal: { type: string, enum: [delete, leave] }
                      variables: { type: string, enum: [all, secret, plain] }
                      scanInterval: { type: string, pattern: '^(default|([0-9]+[smhd])+)$' }
                mirrorTokensSecretName:
                  type: string
                  minLength: 1
                  description: A Secret with one key for each server of a platform, such as github-actions.default.
            status:
              type: object
              default: { observedGeneration: -1 }
              properties:
                observedGeneration: { type: integer }
                clusterId: { type: string }
                voters: { type: integer }
                readers: { type: integer }
                readerSelector: { type: string }
                lastRestoreProved: { type: string, format: date-time }
                members:
                  type: array
                  items:
                    type: object
                    properties:
                      id: { type: integer }
                      role: { type: string }
                      ready: { type: boolean }
                      zone: { type: string }
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: { type: string }
                      status: { type: string, enum: ['True', 'False', Unknown] }
                      reason: { type: string }
                      message: { type: string }
                      observedGeneration: { type: integer }
                      lastTransitionTime: { type: string, format: date-time }
