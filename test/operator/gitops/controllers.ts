import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import type { Condition, Manifest } from '../kubernetes/support/objects.ts';
import type { TestCluster } from '../kubernetes/support/test-cluster.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { replaced } from '../../support/examples.ts';
import { buildGo, type GoModule } from '../../support/go-build.ts';
import { argocd, flux } from './controller-modules.ts';

export interface Site {
  readonly kube: TestCluster;
  readonly repository: string;
  /** Starts a program with all rights in Kubernetes. */
  readonly run: (command: readonly string[], env?: NodeJS.ProcessEnv) => void;
}

/** Returns how a controller judges the objects of the repository. */
export type Health = () => Promise<'healthy' | 'failed' | 'waiting'>;

const exampleRepository = 'https://git.example.com/shop/config.git';

/** Starts the controllers of Flux for sources and for Kustomizations, with deploy/gitops/flux.yaml. */
export async function startFlux({ kube, repository, run }: Site): Promise<Health> {
  const programs = await build(flux);
  for (const module of Object.values(flux.packages))
    await applyDefinitions(kube, `${moduleFolder('flux', module)}/config/crd/bases/*.yaml`);
  for (const namespace of ['flux-system', 'shop']) await kube.createNamespace(namespace);
  await applyAll(
    kube,
    replaced(readFileSync('deploy/gitops/flux.yaml', 'utf8'), {
      [exampleRepository]: repository,
      'interval: 1m': 'interval: 2s',
    }),
  );
  const storage = join(kube.server.folder, 'artifacts');
  mkdirSync(storage);
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const noListeners = ['--metrics-addr=0', '--health-addr=0'];
  run([
    programs.source,
    ...noListeners,
    `--storage-path=${storage}`,
    `--storage-addr=${address}`,
    `--storage-adv-addr=${address}`,
  ]);
  run([programs.kustomize, ...noListeners]);
  return async () => {
    const found = await kube.get<{ status?: { conditions?: Condition[] } }>('Kustomization', 'flux-system/shop-environments');
    const ready = found?.status?.conditions?.find(({ type }) => type === 'Ready');
    if (ready?.status === 'True') return 'healthy';
    return ready?.message?.includes("status: 'Failed'") ? 'failed' : 'waiting';
  };
}

/** Starts the controller and the repository server of Argo CD, with the two files of deploy/gitops. */
export async function startArgo({ kube, repository, run }: Site): Promise<Health> {
  const program = onLoopback((await build(argocd)).argocd, kube.server.folder);
  const valkey = condaPrograms('valkey-server=9.1.0');
  if ('missing' in valkey) throw new Error(valkey.missing);
  await applyDefinitions(
    kube,
    `${moduleFolder('argocd', 'github.com/argoproj/argo-cd/v3')}/manifests/crds/app{lication,project}-crd.yaml`,
  );
  await kube.createNamespace('argocd');
  const metadata = { namespace: 'argocd', labels: { 'app.kubernetes.io/part-of': 'argocd' } };
  const { data } = parse(readFileSync('deploy/gitops/argocd-health.yaml', 'utf8')) as { data: object };
  await kube.apply({ kind: 'ConfigMap', metadata: { ...metadata, name: 'argocd-cm' }, data });
  await kube.apply({
    kind: 'Secret',
    metadata: { ...metadata, name: 'argocd-secret' },
    stringData: { 'server.secretkey': 'for-tests' },
  });
  const spec = {
    sourceRepos: ['*'],
    destinations: [{ server: '*', namespace: '*' }],
    clusterResourceWhitelist: [{ group: '*', kind: '*' }],
  };
  await kube.apply({ kind: 'AppProject', metadata: { ...metadata, name: 'default' }, spec });
  await applyAll(
    kube,
    replaced(readFileSync('deploy/gitops/argocd-application.yaml', 'utf8'), { [exampleRepository]: repository }),
  );

  const [cachePort, port] = await freePorts(2);
  run([join(valkey.bin, 'valkey-server'), '--bind', '127.0.0.1', '--port', String(cachePort), '--save', '']);
  const env = {
    // The address of the own cluster then stands for the server of the kubeconfig.
    ARGOCD_FAKE_IN_CLUSTER: 'true',
    ARGOCD_GPG_ENABLED: 'false',
    ARGOCD_ASK_PASS_SOCK: join(kube.server.folder, 'ask-pass.sock'),
    ARGOCD_RECONCILIATION_TIMEOUT: '3s',
    ARGOCD_RECONCILIATION_JITTER: '0s',
  };
  const common = [`--redis=127.0.0.1:${cachePort}`, '--metrics-port=0'];
  run([program, 'repo-server', ...common, '--address=127.0.0.1', '--metrics-address=127.0.0.1', `--port=${port}`], env);
  run([program, 'controller', ...common, '--namespace=argocd', `--repo-server=127.0.0.1:${port}`], env);
  return async () => {
    const found = await kube.get<{ status?: Record<string, { status?: string }> }>('Application', 'argocd/shop-environments');
    const { sync, health } = found?.status ?? {};
    if (sync?.status === 'Synced' && health?.status === 'Healthy') return 'healthy';
    return health?.status === 'Degraded' ? 'failed' : 'waiting';
  };
}

/** The controller of Argo CD has no flag for the host of its metrics. This copy has a format of the same length that names loopback. */
function onLoopback(program: string, folder: string): string {
  const bytes = readFileSync(program);
  // The write throws if the format is missing.
  bytes.write('[::1]:%04d', bytes.indexOf('0.0.0.0:%d'));
  writeFileSync(join(folder, 'argocd'), bytes, { mode: 0o700 });
  return join(folder, 'argocd');
}

async function build<Name extends string>(module: GoModule<Name>): Promise<Record<Name, string>> {
  const built = await buildGo(module);
  if ('missing' in built) throw new Error(built.missing);
  return built;
}

/** The sources of a module, in the version that was built. */
function moduleFolder(name: string, module: string): string {
  const [, version] = new RegExp(`${module} (v\\S+)`).exec(readFileSync(`test/operator/gitops/${name}/go.mod`, 'utf8'))!;
  const text = execFileSync('go', ['mod', 'download', '-json', `${module}@${version}`], { cwd: tmpdir(), encoding: 'utf8' });
  return (JSON.parse(text) as { Dir: string }).Dir;
}

async function applyDefinitions(kube: TestCluster, pattern: string): Promise<void> {
  for (const file of globSync(pattern)) {
    const { metadata } = await kube.apply(parse(readFileSync(file, 'utf8')) as Manifest);
    await kube.condition('CustomResourceDefinition', metadata.name, 'Established');
  }
}

async function applyAll(kube: TestCluster, text: string): Promise<void> {
  for (const document of parseAllDocuments(text)) await kube.apply(document.toJS() as Manifest);
}
