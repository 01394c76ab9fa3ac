# A fake of the Deployment Safeguards of AKS Automatic, written from their documentation.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: unique-selectors }
spec:
  paramKind: { apiVersion: v1, kind: Service }
  matchConstraints:
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [services] }]
  validations:
    - expression: >-
        object.metadata.name == params.metadata.name || object.spec.?selector != params.spec.?selector
        || !object.spec.ports.exists(own, params.spec.ports.exists(other, own.port == other.port))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: unique-selectors }
spec: { policyName: unique-selectors, validationActions: [Deny], paramRef: { selector: {}, parameterNotFoundAction: Allow } }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: spread-replicas }
spec:
  matchConstraints:
    resourceRules:
      [{ apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, statefulsets] }]
  validations:
    - expression: >-
        object.spec.replicas < 2 || has(object.spec.template.spec.topologySpreadConstraints)
        || object.spec.template.spec.?affinity.?podAntiAffinity.hasValue()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: spread-replicas }
spec: { policyName: spread-replicas, validationActions: [Deny] }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: pods }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods] }]
  validations:
    - expression: >-
        object.spec.containers.all(each, has(each.readinessProbe) && has(each.livenessProbe))
    - expression: >-
        object.spec.containers.all(each, 'cpu' in each.resources.requests && 'memory' in each.resources.requests)
    - expression: >-
        object.spec.containers.all(each, each.image.contains(':') && !each.image.endsWith(':latest'))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: pods }
spec: { policyName: pods, validationActions: [Deny] }
