// The operator uses the same credentials and transport as mirrors. They are not in the index, because the command line loads that at each start.
export { type ClusterAccess, podAccess } from './cluster-access.ts';
export { type KubeRequest, KubeTransport } from './kube-transport.ts';
export { kubeconfigAccess } from './kubeconfig.ts';
