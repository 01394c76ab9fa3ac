import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Program } from '../../../kit/program.ts';
import { condaPrograms } from '../../../support/conda-programs.ts';
import { go } from '../../../support/go-checks.ts';
import { voterPods } from '../support/release.ts';
import type { TestCluster } from '../support/test-cluster.ts';

const apiVersion = 'gateway.networking.k8s.io/v1';

export async function installGatewayApi(cluster: TestCluster): Promise<void> {
  const { Dir } = JSON.parse(await go(tmpdir(), 'mod', 'download', '-json', 'sigs.k8s.io/gateway-api@v1.5.1')) as { Dir: string };
  await cluster.run('kubectl', ['create', `--filename=${join(Dir, 'config/crd/standard')}`]);
  await cluster.run('kubectl', ['wait', 'crd', '--all', '--for=condition=Established', '--timeout=2m']);
}

/** Starts Traefik as the Gateway `gateways/public` for a running Store. `site` has `tls.crt` and `tls.key`. */
export async function startTraefik(cluster: TestCluster, port: number, site: Readonly<Record<string, string>>): Promise<Program> {
  const found = condaPrograms('traefik=3.7.1');
  if ('missing' in found) throw new Error(found.missing);
  const metadata = { namespace: 'gateways', name: 'public' };
  const listener = {
    name: 'https',
    protocol: 'HTTPS',
    port,
    tls: { certificateRefs: [{ name: metadata.name }] },
    allowedRoutes: { namespaces: { from: 'All' } },
  };
  const items = [
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: site },
    {
      apiVersion,
      kind: 'GatewayClass',
      metadata: { name: 'traefik' },
      spec: { controllerName: 'traefik.io/gateway-controller' },
    },
    { apiVersion, kind: 'Gateway', metadata, spec: { gatewayClassName: 'traefik', listeners: [listener] } },
  ];
  await cluster.createNamespace(metadata.namespace);
  await cluster.run('kubectl', ['create', '--filename=-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await publishMembers(cluster, 'https');
  const flags = [
    '--global.checkNewVersion=false',
    '--global.sendAnonymousUsage=false',
    '--providers.kubernetesGateway',
    `--entryPoints.https.address=127.0.0.1:${port}`,
  ];
  return new Program([join(found.bin, 'traefik'), ...flags], { env: { KUBECONFIG: cluster.server.kubeconfig('traefik') } });
}

/** The pods of the fake kubelet have loopback addresses, which Kubernetes does not publish. */
export async function publishMembers(cluster: TestCluster, portName: string): Promise<void> {
  await cluster.apply({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace: 'env-cli', name: 'console', labels: { 'kubernetes.io/service-name': 'env-cli-console' } },
    addressType: 'FQDN',
    ports: [{ name: portName, port: 7391 }],
    endpoints: (await voterPods(cluster)).map(({ status }) => ({ addresses: [status.podIP], conditions: { ready: true } })),
  });
}
