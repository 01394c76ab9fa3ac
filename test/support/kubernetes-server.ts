import { type ChildProcess, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { condaPrograms } from './conda-programs.ts';

const requirements = ['kubernetes-server=1.34.3', 'etcd=3.4.16'] as const;
const startMsMax = 180_000;
/** A token of the group `system:masters`, which has all permissions. */
const adminToken = 'a-token-for-tests-on-this-machine';
/** The token of the user `member`, who has no permission until a test binds a role. */
export const memberToken = 'another-token-for-tests-on-this-machine';
/** The controllers that complete rollouts and delete namespaces. */
const controllers = [
  'deployment-controller',
  'replicaset-controller',
  'statefulset-controller',
  'daemonset-controller',
  'namespace-controller',
  'garbage-collector-controller',
];

/** The directories of the programs. */
export interface KubernetesPrograms {
  readonly server: string;
  readonly etcd: string;
}

/** Additions to the smallest control plane. */
export interface ControlPlaneOptions {
  /** With null, not even the controllers of workloads run. Deleted namespaces then keep their objects. */
  readonly controllers?: readonly string[] | null;
  /** Flags of the API server, without the dashes. They replace the defaults of the same name. */
  readonly apiFlags?: Flags;
  readonly scheduler?: boolean;
}

type Flags = Readonly<Record<string, string>>;

/**
 * Installs the programs if they are missing. If that is not possible, returns null, so that the tests are skipped. With `CI=true` it throws
 * instead.
 */
export function kubernetesOrSkip(): KubernetesPrograms | null {
  const found = requirements.map((requirement) => condaPrograms(requirement));
  const missing = found.flatMap((each) => ('missing' in each ? [each.missing] : []));
  const [server = '', etcd = ''] = found.flatMap((each) => ('bin' in each ? [each.bin] : []));
  if (missing.length === 0) return { server, etcd };
  if (process.env['CI'] === 'true') throw new Error(missing.join('\n'));
  process.stderr.write(`skipped: ${missing.join('\n')}\n`);
  return null;
}

/**
 * A real control plane: etcd, the API server and the controllers of workloads. There are no nodes and no kubelets, so that a test has to mark
 * pods as ready itself. All processes listen on 127.0.0.1 and keep their data in a temporary folder.
 */
export class KubernetesServer {
  readonly address: string;
  readonly folder: string;
  readonly #processes: readonly ChildProcess[];
  readonly #runApi: () => ChildProcess;
  /** The timeout closes idle connections long before the server does. */
  readonly #agent = new Agent({ keepAlive: true, timeout: 10_000 });
  #api: ChildProcess | null = null;

  private constructor(address: string, folder: string, processes: readonly ChildProcess[], runApi: () => ChildProcess) {
    this.address = address;
    this.folder = folder;
    this.#processes = processes;
    this.#runApi = runApi;
  }

  /** The certificates that clients trust, as PEM. */
  get ca(): string {
    return readFileSync(join(this.folder, 'apiserver.crt'), 'utf8');
  }

  static async start({ server, etcd }: KubernetesPrograms, options: ControlPlaneOptions = {}): Promise<KubernetesServer> {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-kubernetes-'));
    const [client, peer, api] = await freePorts(3);
    const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const file = (name: string, text: string) => {
      writeFileSync(join(folder, name), text, { mode: 0o600 });
      return join(folder, name);
    };
    const signingKey = file('accounts.key', privateKey.export({ type: 'pkcs8', format: 'pem' }) as string);
    const verifyingKey = file('accounts.pub', publicKey.export({ type: 'spki', format: 'pem' }) as string);
    const tokens = file('tokens.csv', `${adminToken},admin,1,system:masters\n${memberToken},member,2\n`);
    const processes: ChildProcess[] = [];
    const run = (program: string, args: Flags): ChildProcess => {
      const flags = Object.entries(args).map(([name, value]) => `--${name}=${value}`);
      // Fewer garbage collections shorten the start.
      const env = { ...process.env, GOGC: '400' };
      processes.push(spawn(program, flags, { env, stdio: process.env['ENV_CLI_TEST_KUBERNETES_LOG'] ? 'inherit' : 'ignore' }));
      return processes.at(-1)!;
    };
    run(join(etcd, 'etcd'), {
      'data-dir': join(folder, 'etcd'),
      'listen-client-urls': `http://127.0.0.1:${client}`,
      'advertise-client-urls': `http://127.0.0.1:${client}`,
      'listen-peer-urls': `http://127.0.0.1:${peer}`,
      'initial-advertise-peer-urls': `http://127.0.0.1:${peer}`,
      'initial-cluster': `default=http://127.0.0.1:${peer}`,
      'unsafe-no-fsync': 'true',
    });
    const runApi = (): ChildProcess =>
      run(join(server, 'kube-apiserver'), {
        'etcd-servers': `http://127.0.0.1:${client}`,
        'bind-address': '127.0.0.1',
        'advertise-address': '127.0.0.1',
        'secure-port': String(api),
        'cert-dir': folder,
        'service-cluster-ip-range': '10.0.0.0/24',
        'service-account-issuer': 'https://kubernetes.default.svc',
        'service-account-signing-key-file': signingKey,
        'service-account-key-file': verifyingKey,
        'token-auth-file': tokens,
        'authorization-mode': 'RBAC',
        'disable-admission-plugins': 'ServiceAccount',
        'endpoint-reconciler-type': 'none',
        ...options.apiFlags,
      });
    const started = new KubernetesServer(`https://127.0.0.1:${api}`, folder, processes, runApi);
    await started.startApi();
    if (options.controllers === null) return started;
    // Port 0 turns the listener off.
    const common = { kubeconfig: started.kubeconfig('controllers'), 'secure-port': '0', 'leader-elect': 'false' };
    run(join(server, 'kube-controller-manager'), {
      ...common,
      controllers: [...controllers, ...(options.controllers ?? [])].join(','),
    });
    // If the scheduler misses the event that makes a pod fit, it tries again after five minutes by default. No test waits that long.
    const retry = { 'pod-max-in-unschedulable-pods-duration': '10s' };
    if (options.scheduler === true) run(join(server, 'kube-scheduler'), { ...common, ...retry });
    return started;
  }

  /** Kills the API server. Its objects stay in etcd. */
  async stopApi(): Promise<void> {
    if (this.#api !== null) await killed(this.#api);
    this.#api = null;
    this.#agent.destroy();
  }

  /** Starts the API server, always at the same address, and waits until it is ready. */
  async startApi(): Promise<void> {
    this.#api ??= this.#runApi();
    const deadline = performance.now() + startMsMax;
    while (!existsSync(join(this.folder, 'apiserver.crt')) || !(await isReady(this.address))) {
      if (performance.now() > deadline || this.#processes.some(({ exitCode }) => exitCode !== null)) {
        await this.stop();
        throw new Error('the control plane of Kubernetes did not start');
      }
      // The server reports no event when it is ready.
      await new Promise((wake) => setTimeout(wake, 100));
    }
  }

  /** Writes a kubeconfig file with one context and returns its path. `user` defaults to all permissions. */
  kubeconfig(name: string, user: object = { token: adminToken }, namespace = 'default'): string {
    const cluster = { server: this.address, 'certificate-authority-data': Buffer.from(this.ca).toString('base64') };
    const path = join(this.folder, `${name}.kubeconfig`);
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'tests', cluster }],
      users: [{ name: 'tests', user }],
      contexts: [{ name: 'tests', context: { cluster: 'tests', user: 'tests', namespace } }],
      'current-context': 'tests',
    };
    writeFileSync(path, JSON.stringify(config), { mode: 0o600 });
    return path;
  }

  /** Makes a call with all permissions. Rejects if its status is not a success, except 404, which returns null. */
  async call<T>(method: string, path: string, body?: object, contentType = 'application/json'): Promise<T | null> {
    const { status, text } = await send(this.address, { method, path, body, contentType, agent: this.#agent });
    if (status === 404) return null;
    if (status >= 300) throw new Error(`${method} ${path}: ${status} ${text}`);
    return JSON.parse(text) as T;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map(killed));
    this.#agent.destroy();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: object | undefined;
  readonly contentType?: string;
  readonly agent?: Agent;
}

/** Does not verify the certificate, because only this process can listen on the port. */
function send(
  address: string,
  { method, path, body, contentType, agent }: Call,
): Promise<{ readonly status: number; readonly text: string }> {
  return new Promise((resolve, reject) => {
    const content = body === undefined ? '' : JSON.stringify(body);
    // Without the length, the server ignores the body of a DELETE.
    const headers = {
      'content-length': Buffer.byteLength(content),
      authorization: `Bearer ${adminToken}`,
      'content-type': contentType ?? 'application/json',
    };
    const sent = request(
      `${address}${path}`,
      { method, headers, rejectUnauthorized: false, agent: agent ?? false },
      (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () => resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString('utf8') }));
        response.on('error', reject);
      },
    );
    sent.on('error', reject);
    sent.end(content);
  });
}

async function isReady(address: string): Promise<boolean> {
  try {
    return (await send(address, { method: 'GET', path: '/readyz' })).status === 200;
  } catch {
    return false;
  }
}

async function killed(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = new Promise((done) => child.once('exit', done));
  child.kill('SIGKILL');
  await ended;
}
