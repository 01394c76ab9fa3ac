# Adds the Secret NAME to `envFrom` of each container in a new pod with the label `env-cli.io/environment: NAME`.
# The API server does this by itself, so no webhook has to run. See docs/platforms/meshes.md for the versions of Kubernetes.
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: { name: env-cli-injection }
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    objectSelector: { matchExpressions: [{ key: env-cli.io/environment, operator: Exists }] }
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods] }]
  variables:
    - name: secret
      expression: object.metadata.labels['env-cli.io/environment']
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        # The values are plain maps, because typed objects in a list cause a panic in Kubernetes 1.35.
        expression: >-
          object.spec.containers.transformList(at, container,
            !container.?envFrom.orValue([]).exists(from, has(from.secretRef) && from.secretRef.name == variables.secret),
            has(container.envFrom)
              ? JSONPatch{op: 'add', path: '/spec/containers/' + string(at) + '/envFrom/-', value: {'secretRef': {'name': variables.secret}}}
              : JSONPatch{op: 'add', path: '/spec/containers/' + string(at) + '/envFrom', value: [{'secretRef': {'name': variables.secret}}]})
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: { name: env-cli-injection }
spec: { policyName: env-cli-injection }
