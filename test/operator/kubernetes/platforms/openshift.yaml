# A fake of the SCC restricted-v2 of OpenShift, written from its documentation. The range of the namespace starts at 1000680000.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: securitycontextconstraints.security.openshift.io }
spec:
  group: security.openshift.io
  scope: Cluster
  names: { kind: SecurityContextConstraints, plural: securitycontextconstraints }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: { name: assigned-user }
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods] }]
  mutations:
    - patchType: ApplyConfiguration
      applyConfiguration:
        # On OpenShift, the container runtime chooses the group 0.
        expression: >-
          Object{spec: Object.spec{securityContext: Object.spec.securityContext{
            runAsUser: object.spec.securityContext.?runAsUser.orValue(1000680000),
            runAsGroup: object.spec.securityContext.?runAsGroup.orValue(0),
            fsGroup: object.spec.securityContext.?fsGroup.orValue(1000680000)}}}
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: { name: assigned-user }
spec: { policyName: assigned-user }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: pods }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods] }]
  validations:
    - expression: >-
        object.spec.securityContext.runAsUser / 10000 == 100068 && object.spec.securityContext.fsGroup == 1000680000
    - expression: >-
        object.spec.containers.all(each, each.?securityContext.?runAsUser.orValue(1000680000) / 10000 == 100068)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: pods }
spec: { policyName: pods, validationActions: [Deny] }
