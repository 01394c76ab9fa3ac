import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { request } from 'node:http';
import { machine, tmpdir } from 'node:os';
import { basename, join } from 'node:path';

import { atEnd } from '../kit/lifetime.ts';
import { Program } from '../kit/program.ts';
import { debianPrograms } from './debian-programs.ts';

/** BusyBox is the only program in the image of the tests. The engine has no network to pull another one. */
const packages = ['docker.io', 'containerd', 'runc', 'busybox-static'];
/** The name server in each container needs iptables. */
const bridgePackages = 'iptables libip4tc2 libip6tc2 libmnl0 libnetfilter-conntrack3 libnfnetlink0 libnftnl11 libxtables12'.split(
  ' ',
);
const withoutBridges = [
  '--bridge=none',
  ...['iptables', 'ip6tables', 'ip-forward', 'ip-masq', 'userland-proxy'].map((flag) => `--${flag}=false`),
];
/** The type of an overlay in statfs(2). It cannot hold the writable layer of another overlay. */
const overlayType = 0x794c7630;
const startMsMax = 180_000;
const cgroups = '/sys/fs/cgroup';
/** The image for services. */
export const testImage = 'busybox';

/**
 * Returns the directory of the programs. If this machine cannot run an engine, returns null, so that the tests are skipped. With `CI=true` it
 * throws instead.
 */
export function dockerOrSkip(): string | null {
  const found = process.getuid?.() === 0 ? debianPrograms('docker', packages) : { missing: 'a Docker engine needs root' };
  if ('root' in found) return found.root;
  if (process.env['CI'] === 'true') throw new Error(found.missing);
  process.stderr.write(`skipped: ${found.missing}\n`);
  return null;
}

/**
 * A real Docker engine. It has its own network, so only its socket in a temporary folder is reachable. It also has
 * its own processes and mounts, so that the kernel ends all of them with the engine, even if this process is killed.
 */
export class DockerEngine {
  readonly socketPath: string;
  /** A temporary folder that ends with the engine. */
  readonly folder: string;
  readonly #process: ChildProcess;
  readonly #exited: Promise<void>;
  readonly #path: string;

  private constructor(process: ChildProcess, folder: string, path: string) {
    this.#path = path;
    this.socketPath = join(folder, 'docker.sock');
    this.#process = process;
    this.#exited = new Promise((done) => process.once('exit', () => done()));
    this.folder = folder;
  }

  /** `root` is the directory of the programs. The engine manages a Swarm of one node with {@link testImage}, or has bridges for its containers. */
  static async start(root: string, kind: 'swarm' | 'bridges' = 'swarm'): Promise<DockerEngine> {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-docker-'));
    const image = join(folder, 'image');
    mkdirSync(join(image, 'bin'), { recursive: true });
    execFileSync('cp', [join(root, 'bin', 'busybox'), join(image, 'bin')]);
    writeFileSync(join(folder, 'daemon.json'), '{}');
    const paths = { 'config-file': 'daemon.json', 'data-root': 'data', 'exec-root': 'exec', pidfile: 'pid' };
    const flags = [
      ...Object.entries(paths).map(([flag, name]) => `--${flag}=${join(folder, name)}`),
      `--host=unix://${join(folder, 'docker.sock')}`,
      `--cgroup-parent=/${basename(folder)}`,
      `--storage-driver=${statfsSync(folder).type === overlayType ? 'vfs' : 'overlay2'}`,
      ...(kind === 'swarm' ? withoutBridges : []),
    ];
    const namespaces = ['--net', '--mount', '--pid', '--mount-proc', '--fork', '--kill-child'];
    const script = 'busybox ip link set lo up && exec dockerd "$@"';
    const path = [...['usr/sbin', 'usr/bin', 'bin'].map((name) => join(root, name)), process.env['PATH']].join(':');
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', 'unshare', ...namespaces, 'sh', '-c', script, 'sh', ...flags], {
      env: { PATH: `${folder}:${path}`, ...(kind === 'bridges' && linkIptables(folder)) },
      stdio: process.env['ENV_CLI_TEST_DOCKER_LOG'] ? 'inherit' : 'ignore',
    });
    const engine = new DockerEngine(child, folder, path);
    try {
      await engine.#ready();
      if (kind === 'bridges') return engine;
      const local = { AdvertiseAddr: '127.0.0.1', DataPathAddr: '127.0.0.1', ListenAddr: '127.0.0.1:2377' };
      // Tests read the logs of ended tasks.
      const Spec = { Orchestration: { TaskHistoryRetentionLimit: 100 } };
      await engine.call('POST', '/swarm/init', { ...local, Spec });
      const files = execFileSync('tar', ['-c', '-C', image, '.'], { maxBuffer: 64 * 1_048_576 });
      await engine.call('POST', `/images/create?fromSrc=-&repo=${testImage}`, files);
      return engine;
    } catch (error) {
      await engine.stop();
      throw error;
    }
  }

  /** Runs a script in the folder and the network of the engine, with the command `docker`. Returns both outputs. Its processes end with the engine. */
  sh(script: string, variables: NodeJS.ProcessEnv = {}): Promise<string> {
    const { args, env } = this.#entering(script, variables);
    return new Promise((done, reject) => {
      execFile('nsenter', args, { env }, (error, stdout, stderr) =>
        error === null ? done(stdout + stderr) : reject(new Error(error.message + stdout)),
      ).stdin?.end();
    });
  }

  /** Starts a script like {@link sh}, and keeps its two outputs apart. Docker forwards those of a container in any order. */
  spawn(script: string, variables: NodeJS.ProcessEnv = {}): Program {
    const { args, env } = this.#entering(script, variables);
    return new Program(['nsenter', ...args], { env });
  }

  /** Removes the containers with this text in their name at the end of the running test, block or file, also after a failure. */
  removeAtEnd(name: string): void {
    atEnd(async () => {
      const filters = encodeURIComponent(JSON.stringify({ name: [name] }));
      for (const { Id } of (await this.call<{ Id: string }[]>('GET', `/containers/json?all=true&filters=${filters}`))!)
        await this.call('DELETE', `/containers/${Id}?force=true`);
    });
  }

  /** Makes a call of the API. Returns its JSON, or its text if that is not JSON; null for the status 404. Rejects if the call fails. */
  async call<T>(method: string, path: string, body?: object): Promise<T | null> {
    const { status, text } = await this.#send(method, path, body);
    if (status === 404) return null;
    if (status >= 300) throw new Error(`${method} ${path}: ${status} ${text}`);
    try {
      return JSON.parse(text) as T;
    } catch {
      return text as T;
    }
  }

  /** Kills the engine and waits until all of its processes have ended. Their mounts end with them. */
  async stop(): Promise<void> {
    const { pid } = this.#process;
    if (this.#process.exitCode === null && this.#process.signalCode === null) {
      // `unshare` waits for this child, whose end ends all processes of the engine.
      const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').map(Number);
      for (const child of children.filter((each) => each > 0)) process.kill(child, 'SIGKILL');
    }
    await this.#exited;
    removeCgroups(basename(this.folder));
    rmSync(this.folder, { recursive: true, force: true });
  }

  #entering(script: string, variables: NodeJS.ProcessEnv): { readonly args: string[]; readonly env: NodeJS.ProcessEnv } {
    const { pid } = this.#process;
    const child = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
    const args = [`--target=${child}`, '--net', '--mount', '--pid', 'sh', '-ec', `cd "$0"\n${script}`, this.folder];
    return { args, env: { PATH: this.#path, HOME: this.folder, DOCKER_HOST: `unix://${this.socketPath}`, ...variables } };
  }

  async #ready(): Promise<void> {
    const deadline = performance.now() + startMsMax;
    for (;;) {
      try {
        if ((await this.#send('GET', '/_ping')).status === 200) return;
      } catch {
        // The engine does not listen yet. It reports no event when it does.
      }
      const hasExited = this.#process.exitCode !== null || this.#process.signalCode !== null;
      if (hasExited || performance.now() > deadline) throw new Error('the Docker engine did not start');
      await new Promise((wake) => setTimeout(wake, 50));
    }
  }

  #send(method: string, path: string, body?: object): Promise<{ readonly status: number; readonly text: string }> {
    return new Promise((done, reject) => {
      const isFile = body instanceof Uint8Array;
      const headers = { 'content-type': isFile ? 'application/x-tar' : 'application/json' };
      const sent = request({ socketPath: this.socketPath, method, path, headers, agent: false }, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () => done({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString('utf8') }));
        response.on('error', reject);
      });
      sent.on('error', reject);
      sent.end(isFile || body === undefined ? body : JSON.stringify(body));
    });
  }
}

/** Puts the command `iptables` into a folder. Returns the variables that it needs. */
function linkIptables(folder: string): NodeJS.ProcessEnv {
  const found = debianPrograms('iptables', bridgePackages);
  if ('missing' in found) throw new Error(found.missing);
  symlinkSync(join(found.root, 'usr/sbin/xtables-nft-multi'), join(folder, 'iptables'));
  const libraries = join(found.root, `usr/lib/${machine()}-linux-gnu`);
  return { LD_LIBRARY_PATH: libraries, XTABLES_LIBDIR: join(libraries, 'xtables') };
}

/** Removes the empty control groups of an engine. They are directories in each hierarchy, or in a single one. */
function removeCgroups(name: string): void {
  const remove = (folder: string) => {
    if (!existsSync(folder)) return;
    for (const entry of readdirSync(folder, { withFileTypes: true })) if (entry.isDirectory()) remove(join(folder, entry.name));
    rmdirSync(folder);
  };
  for (const hierarchy of ['', ...readdirSync(cgroups)]) remove(join(cgroups, hierarchy, name));
}
