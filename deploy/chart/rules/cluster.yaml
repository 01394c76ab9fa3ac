# Regions, zones and lost nodes.
- { apiGroups: [''], resources: [nodes], verbs: [get, list] }
# The uid of this namespace identifies the Kubernetes cluster.
- { apiGroups: [''], resources: [namespaces], resourceNames: [kube-system], verbs: [get] }
# Objects that disappear with their CRD withdraw no environment.
- {
    apiGroups: [apiextensions.k8s.io],
    resources: [customresourcedefinitions],
    resourceNames: [environments.env-cli.io],
    verbs: [get],
  }
