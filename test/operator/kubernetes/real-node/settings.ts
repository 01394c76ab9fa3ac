import { generateKeyPairSync } from 'node:crypto';

import { sandboxImage } from './images.ts';

export const nodeAddress = '10.244.0.1';
export const kubeconfig = '/etc/node/kubeconfig';
const serviceRange = '10.96.0.0/16';
/** The API server creates this certificate. It covers the address of the node and that of the Service `kubernetes`. */
const apiCertificate = '/var/run/kubernetes/apiserver.crt';
const token = 'a-token-for-tests-on-this-node';

/** The configuration files of the node, by path. `debian` is the folder of the packages of Debian. */
export function nodeFiles(debian: string): Record<string, string> {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  return {
    '/etc/node/accounts.key': privateKey.export({ type: 'pkcs1', format: 'pem' }) as string,
    '/etc/node/tokens.csv': `${token},admin,1,system:masters\n`,
    [kubeconfig]: JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'node', cluster: { server: `https://${nodeAddress}:6443`, 'certificate-authority': apiCertificate } }],
      users: [{ name: 'node', user: { token } }],
      // docs/platforms/kubernetes-store.md assumes this namespace.
      contexts: [{ name: 'node', context: { cluster: 'node', user: 'node', namespace: 'env-cli' } }],
      'current-context': 'node',
    }),
    '/etc/containerd/config.toml': `version = 2
      [plugins."io.containerd.grpc.v1.cri"]
      sandbox_image = "${sandboxImage}"
      restrict_oom_score_adj = true
      disable_apparmor = true
      disable_hugetlb_controller = true
      cni = { bin_dir = "${debian}/usr/lib/cni", conf_dir = "/etc/cni/net.d" }`,
    '/etc/cni/net.d/pods.conf': JSON.stringify({
      cniVersion: '0.4.0',
      name: 'pods',
      type: 'bridge',
      bridge: 'cni0',
      isGateway: true,
      hairpinMode: true,
      ipam: { type: 'host-local', subnet: '10.244.0.0/24', routes: [{ dst: serviceRange }] },
    }),
    '/etc/node/kubelet.json': JSON.stringify({
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      // Only the processes of the node can reach the kubelet.
      authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
      authorization: { mode: 'AlwaysAllow' },
      cgroupDriver: 'cgroupfs',
      clusterDNS: [nodeAddress],
      clusterDomain: 'cluster.local',
      resolvConf: '',
      // By default, a changed Secret needs over a minute to reach a pod.
      syncFrequency: '10s',
      oomScoreAdj: 0,
      failSwapOn: false,
      // The default percentages refer to the whole disk of the machine.
      imageGCHighThresholdPercent: 100,
      evictionHard: { 'memory.available': '100Mi', 'nodefs.available': '200Mi' },
    }),
    '/etc/node/Corefile': `cluster.local {
      bind ${nodeAddress}
      kubernetes {
        kubeconfig ${kubeconfig} node
        ttl 30
      }
      cache 30
    }`,
  };
}

/** The programs that do not need the API server, with their arguments. */
export const firstPrograms: Readonly<Record<string, readonly string[]>> = {
  containerd: [],
  etcd: [
    '--data-dir=/var/lib/etcd',
    '--unsafe-no-fsync',
    '--listen-client-urls=http://127.0.0.1:2379',
    '--advertise-client-urls=http://127.0.0.1:2379',
  ],
  'kube-apiserver': [
    '--etcd-servers=http://127.0.0.1:2379',
    `--advertise-address=${nodeAddress}`,
    `--service-cluster-ip-range=${serviceRange}`,
    '--service-account-issuer=https://kubernetes.default.svc.cluster.local',
    '--service-account-signing-key-file=/etc/node/accounts.key',
    '--service-account-key-file=/etc/node/accounts.key',
    '--token-auth-file=/etc/node/tokens.csv',
    '--authorization-mode=RBAC',
    '--kubelet-preferred-address-types=InternalIP',
  ],
};

const controlPlaneFlags = [`--kubeconfig=${kubeconfig}`, '--secure-port=0', '--leader-elect=false'];

export const laterPrograms: Readonly<Record<string, readonly string[]>> = {
  'kube-controller-manager': [
    ...controlPlaneFlags,
    `--root-ca-file=${apiCertificate}`,
    '--service-account-private-key-file=/etc/node/accounts.key',
    '--use-service-account-credentials',
    // A busy machine must not look like a lost node.
    '--node-monitor-grace-period=10m',
  ],
  'kube-scheduler': controlPlaneFlags,
  kubelet: [`--kubeconfig=${kubeconfig}`, '--config=/etc/node/kubelet.json', `--node-ip=${nodeAddress}`],
  // With these zeros, kube-proxy changes no setting of the kernel.
  'kube-proxy': [
    `--kubeconfig=${kubeconfig}`,
    '--proxy-mode=iptables',
    '--conntrack-max-per-core=0',
    '--conntrack-tcp-timeout-established=0',
    '--conntrack-tcp-timeout-close-wait=0',
    '--oom-score-adj=0',
  ],
  coredns: ['-conf=/etc/node/Corefile'],
};
