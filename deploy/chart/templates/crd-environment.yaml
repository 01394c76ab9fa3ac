apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: environments.env-cli.io
  annotations:
    # Kubernetes deletes all objects together with their definition.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: env-cli.io
  scope: Namespaced
  names:
    kind: Environment
    listKind: EnvironmentList
    plural: environments
    singular: environment
    categories: [env-cli]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status' }
        - { name: Revision, type: integer, jsonPath: .status.revision }
        - { name: Why, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
        - { name: Replication, type: string, priority: 1, jsonPath: .status.replicationStatus.state }
        - { name: Message, type: string, priority: 1, jsonPath: '.status.conditions[?(@.type=="Ready")].message' }
      schema:
        openAPIV3Schema:
          description: Delivers an environment of env-cli as a Secret, and can declare its variables.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata:
              type: object
              properties:
                name: { type: string, maxLength: 63 }
            spec:
              type: object
              default: {}
              properties:
                name:
                  description: The name of the environment. Defaults to NAMESPACE/NAME of this object.
                  type: string
                  maxLength: 256
                  pattern: '^[a-z0-9][a-z0-9._-]*(/[a-z0-9][a-z0-9._-]*){0,7}$'
                store:
                  description: The Store that has the environment. Both fields default to those of the Store of the chart.
                  type: object
                  properties:
                    name: { type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$' }
                    namespace: { type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]*[a-z0-9])?$' }
                target:
                  description: The Secret in this namespace that gets the variables. Defaults to the name of this object.
                  type: object
                  properties:
                    kind: { type: string, enum: [Secret] }
                    name: { type: string, maxLength: 253, pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$' }
                serviceAccountName:
                  description: The ServiceAccount whose rights apply while access control is on. Defaults to `default`.
                  type: string
                  maxLength: 253
                  pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'
                parents:
                  description: The environments whose variables are inherited. A later one wins. Each needs a link grant for this one.
                  type: array
                  maxItems: 8
                  items: { type: string, maxLength: 256, pattern: '^[a-z0-9][a-z0-9._-]*(/[a-z0-9][a-z0-9._-]*){0,7}$' }
                linkGrants:
                  description: Lets other environments inherit from this one, or refer to it. Grants for other scopes stay.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [scope]
                  items:
                    type: object
                    required: [scope]
                    properties:
                      scope:
                        description: One environment, all below a prefix that ends with /, or * for all.
                        type: string
                        maxLength: 256
                        pattern: '^([*]|[a-z0-9][a-z0-9._-]*(/[a-z0-9][a-z0-9._-]*){0,7}/?)$'
                      variables:
                        description: Defaults to all variables. A parent must grant all.
                        type: array
                        minItems: 1
                        maxItems: 256
                        items: { type: string, maxLength: 256, pattern: '^[A-Za-z_][A-Za-z0-9_.-]*$' }
                variables:
                  description: The variables that this object writes to the environment. Other variables stay.
                  type: array
                  maxItems: 2000
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    x-kubernetes-validations:
                      - rule: "!(has(self.secret) && self.secret && has(self.value)) || self.value.startsWith('sealed:')"
                        message: a secret must not be in an object as plain text. Use valueFrom, or the output of 'env-cli seal'
                      - rule: '!(has(self.value) && has(self.valueFrom))'
                        message: set value or valueFrom, not both
                      - rule: '!(has(self.valueFrom) && has(self.secret)) || self.secret'
                        message: "a value from a Secret is always a secret. Remove 'secret: false'"
                      - rule: '!has(self.template) || !(has(self.value) || has(self.valueFrom) || has(self.generate))'
                        message: a template excludes value, valueFrom and generate
                      - rule: '!(has(self.template) && has(self.secret) && self.secret)'
                        message: "a template is plain text in the object. Remove 'secret: true'. A reference to a secret makes it secret"
                      - rule: '!has(self.generate) || !(has(self.value) || has(self.valueFrom) || (has(self.secret) && !self.secret))'
                        message: "generate excludes value, valueFrom and 'secret: false'"
                      - rule: '!has(self.expires) || has(self.value) || has(self.valueFrom) || has(self.template) || has(self.generate)'
                        message: expires needs value, valueFrom, template or generate
                    properties:
                      name: { type: string, maxLength: 253, pattern: '^[A-Za-z_][A-Za-z0-9_.-]*$' }
                      value:
                        description: A plain or a sealed value. A variable with only a name stays as it is.
                        type: string
                      secret: { type: boolean }
                      template:
                        description: A value with references to variables of this environment or of others.
                        type: string
                      generate:
                        description: Sets a random secret if the environment has no own variable of this name.
                        type: object
                        properties:
                          format: { type: string, enum: [alphanumeric, hex, base64, base64url] }
                          bytes: { type: integer, minimum: 12, maximum: 1024 }
                      expires:
                        description: A date such as 2027-03-01, a time such as 2027-03-01T12:00:00Z, or never.
                        type: string
                        maxLength: 24
                        pattern: '^(never|[0-9]{4}-[0-9]{2}-[0-9]{2}(T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{3})?Z)?)$'
                      valueFrom:
                        type: object
                        required: [secretKeyRef]
                        properties:
                          secretKeyRef:
                            description: A key of a Secret in this namespace.
                            type: object
                            required: [name, key]
                            properties:
                              name: { type: string, maxLength: 253, pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$' }
                              key: { type: string, maxLength: 253, pattern: '^[A-Za-z0-9_.-]+$' }
                syncPolicy:
                  type: object
                  properties:
                    providers:
                      description: Each name sets the label mirror/NAME on the environment, which a mirror can select.
                      type: array
                      maxItems: 16
                      items: { type: string, maxLength: 56, pattern: '^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$' }
                    syncInterval:
                      description: How often the Secrets of valueFrom are read, for example 30s or 1h30m. Defaults to 10m.
                      type: string
                      maxLength: 32
                      pattern: '^([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h|d))+$'
                backupPolicy:
                  description: Keeps earlier contents of the Secret in the Secrets NAME-backup-1 and so on.
                  type: object
                  properties:
                    interval:
                      description: The shortest time between two backups. Defaults to 1h.
                      type: string
                      maxLength: 32
                      pattern: '^([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h|d))+$'
                    keepCount: { type: integer, minimum: 1, maximum: 30, description: The number of backups. Defaults to 7. }
                drift:
                  description: What happens to a declared variable that was changed in the cluster. Defaults to report.
                  type: string
                  enum: [report, overwrite]
                withdrawal:
                  description: What happens to an environment that this object created when the object is deleted. Defaults to leave.
                  type: string
                  enum: [leave, delete]
            status:
              type: object
              # Flux and Helm regard an object without a status as ready.
              default: { observedGeneration: -1, phase: Pending }
              properties:
                observedGeneration: { type: integer, format: int64 }
                phase: { type: string, enum: [Pending, Running, Failed, Unknown] }
                lastSyncTime:
                  description: When the operator first delivered this revision.
                  type: string
                  format: date-time
                revision:
                  description: The delivered revision of the environment.
                  type: integer
                  format: int64
                hash:
                  description: The hash of the delivered content. It reveals no secret.
                  type: string
                declared:
                  description: What this object has written to the environment.
                  type: object
                  required: [place, generation, providers, variables]
                  properties:
                    place: { type: string }
                    generation: { type: integer, format: int64 }
                    providers: { type: array, items: { type: string } }
                    parents: { type: array, items: { type: string } }
                    grantedScopes: { type: array, items: { type: string } }
                    variables:
                      type: array
                      items:
                        type: object
                        required: [name, revision]
                        properties:
                          name: { type: string }
                          revision: { type: integer, format: int64 }
                          seal: { type: string }
                          template: { type: string }
                replicationStatus:
                  description: Where the environment is stored. Absent while the object cannot read it.
                  type: object
                  properties:
                    state: { type: string, enum: [Local, Replicated, Spread, Degraded, Unknown] }
                    voters: { type: integer }
                    regions:
                      type: array
                      items: { type: object, properties: { name: { type: string }, state: { type: string } } }
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type: { type: string }
                      status: { type: string }
                      reason: { type: string }
                      message: { type: string }
                      observedGeneration: { type: integer, format: int64 }
                      lastTransitionTime: { type: string, format: date-time }
