import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';

import { Program, type ProgramOptions } from '../../../kit/program.ts';

const scripts = resolve('test/operator/kubernetes/real-node');
const controllers = ['cpu', 'cpuacct', 'cpuset', 'memory', 'devices', 'freezer', 'blkio', 'pids'];
const namespaces = ['net', 'mnt', 'pid', 'uts', 'ipc', 'cgroup'];
const systemPath = '/usr/sbin:/usr/bin';

/** Why this machine cannot isolate a node, or null. */
export function isolationMissing(): string | null {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'a kubelet needs root on Linux';
  return ownCgroups().length === controllers.length ? null : 'the isolation needs cgroup v1, with one mount for each controller';
}

/** Namespaces, cgroups and a root directory in which a kubelet cannot affect the machine. The clone is at `/src`, read-only. */
export class Isolation {
  /** The root directory, as the test sees it. The mounts in it are not visible. */
  readonly root: string;
  readonly #folder: string = mkdtempSync(join(tmpdir(), 'env-cli-node-'));
  readonly #cgroups: readonly string[] = ownCgroups().map((own) => join(own, basename(this.#folder)));
  readonly #supervisor: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<unknown>;
  #pid: number | null = null;

  private constructor(tools: readonly string[]) {
    this.root = join(this.#folder, 'root');
    mkdirSync(this.root);
    // In its own process group, the supervisor survives Ctrl-C and cleans up.
    this.#supervisor = spawn('sh', [join(scripts, 'supervise.sh'), this.#folder, ...this.#cgroups], {
      env: { PATH: systemPath, TOOLS: tools.join(':') },
      detached: true,
    });
    this.#supervisor.stdin.on('error', () => {});
    this.#ended = once(this.#supervisor, 'close');
  }

  /** The folders in `tools` keep their paths, read-only. Rejects, and leaves nothing behind, if the machine refuses a step. */
  static async start(tools: readonly string[]): Promise<Isolation> {
    const isolation = new Isolation(tools);
    try {
      await isolation.#started();
      await isolation.#verify(tools);
      return isolation;
    } catch (error) {
      await isolation.stop();
      throw error;
    }
  }

  /** Starts a program in the namespaces and cgroups. */
  spawn(command: readonly string[], env: Readonly<Record<string, string>> = {}, options: ProgramOptions = {}): Program {
    if (this.#pid === null || this.#supervisor.exitCode !== null) throw new Error('the node is not running');
    const enter = ['nsenter', `--target=${this.#pid}`, '--net', '--mount', '--pid', '--uts', '--ipc', '--cgroup', '/isolated'];
    const variables = Object.entries({ PATH: systemPath, ...env }).map((pair) => pair.join('='));
    return new Program(['sh', join(scripts, 'in-cgroups.sh'), ...enter, 'env', '-i', ...variables, ...command], {
      ...options,
      env: { PATH: systemPath, CGROUPS: this.#cgroups.join(' ') },
    });
  }

  /** Ends process 1, and with it all processes and mounts. Rejects if a cgroup or the folder remains. */
  async stop(): Promise<void> {
    this.#pid = null;
    this.#supervisor.stdin.end();
    await this.#ended;
    const remaining = [this.#folder, ...this.#cgroups].filter((path) => existsSync(path));
    if (remaining.length > 0) throw new Error(`the node left ${remaining.join(', ')}`);
  }

  async #started(): Promise<void> {
    let errors = '';
    this.#supervisor.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
    const line = once(this.#supervisor.stdout, 'data').then(([data]) => Number(String(data)));
    this.#pid = await Promise.race([line, this.#ended.then(() => null)]);
    if (this.#pid === null) throw new Error(`this machine refuses the isolation of a node: ${errors}`);
  }

  /** Checks the result of the scripts. No check writes anything. */
  async #verify(tools: readonly string[]): Promise<void> {
    const checks = [
      ...namespaces.map((name) => `[ "$(readlink /proc/self/ns/${name})" != '${readlinkSync(`/proc/self/ns/${name}`)}' ]`),
      '[ -z "$(ip route show default; ip -6 route show default)" ]',
      '[ -z "$(ip -o link show up | grep -v -e " lo:" -e " cni0:")" ]',
      '[ -z "$(find /sys/fs/cgroup -mindepth 2 -type d)" ]',
      // Only the root cgroup of the machine has this file.
      '[ -z "$(find /sys/fs/cgroup -name release_agent)" ]',
      '[ "$(cat /sys/fs/cgroup/memory/memory.limit_in_bytes)" = 8589934592 ]',
      ...['/usr', '/src', ...tools, '/sys', '/proc/sys'].map((path) => `findmnt -n -o VFS-OPTIONS '${path}' | grep -q ^ro`),
      '[ "$(stat -f -c %T /proc/sys/vm/overcommit_memory)" = tmpfs ]',
      `[ ! -e '${this.#folder}' ]`,
    ];
    (await this.spawn(['sh', '-exc', checks.join('\n')]).result()).expecting(0, 'the checks of the isolation');
  }
}

/** The folders of the cgroups of this process. */
function ownCgroups(): string[] {
  const lines = readFileSync('/proc/self/cgroup', 'utf8').split('\n');
  return lines
    .map((line) => line.split(':'))
    .flatMap(([, name = '', path = '']) => (controllers.includes(name) ? [join('/sys/fs/cgroup', name, path)] : []));
}
