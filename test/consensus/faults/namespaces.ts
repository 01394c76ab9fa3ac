import { spawnSync } from 'node:child_process';
import { randomBytes, randomInt } from 'node:crypto';

import type { FaultyNetwork, NetworkFault } from './network.ts';

/** The reason why network namespaces are not available on this machine, or null. */
export function namespacesMissing(): string | null {
  if (process.platform !== 'linux') return `network namespaces need Linux, and this machine runs ${process.platform}`;
  if (process.getuid?.() !== 0) return 'only root can create network namespaces';
  for (const tool of ['ip', 'nft', 'nsenter']) {
    if (spawnSync(tool, ['--version']).error !== undefined)
      return `${tool} is not installed (Debian packages: iproute2, nftables, util-linux)`;
  }
  const name = `${prefix}try${process.pid}`;
  const made = spawnSync('ip', ['netns', 'add', name], { encoding: 'utf8' });
  if (made.status === 0) spawnSync('ip', ['netns', 'delete', name]);
  return made.status === 0 ? null : `root has no permission to create network namespaces: ${made.stderr.trim()}`;
}

/** The prefix of all created names. Names of network interfaces have at most 15 characters. */
const prefix = 'ecf';

/**
 * One network namespace for each member. A bridge connects them with each other and with the test. The receiving namespace drops
 * packets by their source address. A link can therefore be cut in one direction, and the sender gets no error.
 */
export class Namespaces implements FaultyNetwork {
  readonly name = 'network namespaces';
  readonly kinds = ['cut', 'loss'] as const;
  readonly #tag = randomBytes(2).toString('hex');
  readonly #net = freeNetwork();
  readonly #ids: readonly number[];

  /** Throws if the setup fails, and removes what it created. */
  constructor(ids: readonly number[]) {
    this.#ids = ids;
    try {
      this.#setUp();
    } catch (error) {
      this.#takeDown();
      throw error;
    }
  }

  hostOf(memberId: number): string {
    return `${this.#net}.${memberId}`;
  }

  launcherOf(memberId: number): readonly string[] {
    // `nsenter` replaces itself with the member, so that both have the same process id.
    return ['nsenter', `--net=/run/netns/${this.#space(memberId)}`, '--'];
  }

  async reachedBy(_memberId: number, listen: string): Promise<string> {
    return listen;
  }

  started(): void {}

  async set(faults: readonly NetworkFault[]): Promise<void> {
    for (const id of this.#ids) {
      const rules = faults.flatMap((fault) =>
        fault.links.filter((link) => link.to === id).map((link) => `ip saddr ${this.hostOf(link.from)} ${nftVerdict(fault)}`),
      );
      // All rules change in one transaction, so that there is no moment without rules.
      const chain = ['type filter hook input priority 0', ...rules].map((line) => `${line}\n`).join('');
      const table = `table ip faults {}\nflush table ip faults\ntable ip faults {\nchain in {\n${chain}}\n}\n`;
      run('nsenter', [`--net=/run/netns/${this.#space(id)}`, 'nft', '-f', '-'], table);
    }
  }

  async close(): Promise<void> {
    this.#takeDown();
  }

  #space(memberId: number): string {
    return `${prefix}${this.#tag}n${memberId}`;
  }

  get #bridge(): string {
    return `${prefix}${this.#tag}b`;
  }

  /**
   * The interfaces outside of the namespaces get no address, and the test has a local route instead. If an address of the machine
   * changes, Chromium ends the requests of other tests with ERR_NETWORK_CHANGED.
   */
  #setUp(): void {
    const hostOfTest = `${this.#net}.254`;
    run('ip', ['link', 'add', this.#bridge, 'type', 'bridge']);
    startWithoutAddress(this.#bridge);
    run('ip', ['route', 'append', 'local', hostOfTest, 'dev', this.#bridge]);
    run('ip', ['route', 'append', `${this.#net}.0/24`, 'dev', this.#bridge, 'src', hostOfTest]);
    for (const id of this.#ids) {
      const space = this.#space(id);
      const outside = `${prefix}${this.#tag}v${id}`;
      run('ip', ['netns', 'add', space]);
      run('ip', ['link', 'add', outside, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', space]);
      run('ip', ['link', 'set', outside, 'master', this.#bridge]);
      startWithoutAddress(outside);
      run('ip', ['-netns', space, 'address', 'add', `${this.hostOf(id)}/24`, 'dev', 'eth0']);
      run('ip', ['-netns', space, 'link', 'set', 'eth0', 'up']);
      run('ip', ['-netns', space, 'link', 'set', 'lo', 'up']);
    }
  }

  /** Removes everything that exists, also after an incomplete setup. */
  #takeDown(): void {
    for (const id of this.#ids) spawnSync('ip', ['netns', 'delete', this.#space(id)]);
    spawnSync('ip', ['link', 'delete', this.#bridge]);
  }
}

/** A random network in 198.18.0.0/15, which is reserved for tests (RFC 2544). Other tests, also killed ones, can have routes there. */
function freeNetwork(): string {
  const routes = spawnSync('ip', ['route'], { encoding: 'utf8' }).stdout;
  const free = Array.from({ length: 256 }, (_, at) => `198.18.${at}`).filter((net) => !routes.includes(`${net}.0/24`));
  return free[randomInt(free.length)]!;
}

function startWithoutAddress(device: string): void {
  // Fails in a kernel without IPv6, which creates no address.
  spawnSync('ip', ['link', 'set', device, 'addrgenmode', 'none']);
  run('ip', ['link', 'set', device, 'up']);
}

function nftVerdict({ kind, lossPercent = 0 }: NetworkFault): string {
  return kind === 'cut' ? 'drop' : `numgen random mod 100 < ${lossPercent} drop`;
}

function run(program: string, args: readonly string[], input?: string): void {
  const { status, stderr, error } = spawnSync(program, args, { encoding: 'utf8', input });
  if (status !== 0)
    throw new Error(`${program} ${args.join(' ')}: ${error?.message ?? stderr}${input === undefined ? '' : `\n${input}`}`);
}
