import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

import { until } from '@env-cli/support/testing';

import { attemptProgram, Program, runProgram } from '../../../kit/program.ts';

export interface MachineParts {
  readonly host: string;
  /** The folder with the files of the machine. */
  readonly disk: string;
  /** Runs a command in the network namespace of the machine. */
  readonly launcher: readonly string[];
  /** The last arguments of the script `boot`. */
  readonly shared: readonly string[];
  /** The file of the ssh key, both of the machine and of its users. */
  readonly keyFile: string;
  readonly registry: string;
}

const bootMsMax = 60_000;

/** The mount point of the control groups of version 2. */
export function controlGroups(): string | undefined {
  return /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync('/proc/mounts', 'utf8'))?.[1];
}

const droppingChain = (hook: string, device: string) =>
  `chain ${hook} { type filter hook ${hook} priority 0; ${device} eth0 drop; }`;

/** A machine in its own namespaces, with the real systemd and sshd. The user `operator` has sudo. */
export class Machine {
  readonly host: string;
  readonly disk: string;
  readonly #parts: MachineParts;
  readonly #group = join(controlGroups()!, `env-cli-${randomUUID()}`);
  #running: Program | null = null;

  constructor(parts: MachineParts) {
    this.#parts = parts;
    this.host = parts.host;
    this.disk = parts.disk;
  }

  /** Starts the enabled units. Resolves when sshd listens. */
  async powerOn(): Promise<void> {
    const { launcher, shared } = this.#parts;
    this.#writeSystemFiles();
    mkdirSync(this.#group);
    const namespaces = ['unshare', '--mount', '--pid', '--uts', '--ipc', '--cgroup', '--kill-child'];
    const script = 'echo $$ >"$0/cgroup.procs"; exec setpriv --pdeathsig KILL "$@"';
    const boot = [resolve('test/operations/deploy/machines/boot'), this.disk, ...shared];
    const system = new Program(['sh', '-ec', script, this.#group, ...launcher, ...namespaces, ...boot], { outlivesTest: true });
    this.#running = system;
    const listeners = () => runProgram([...launcher, 'ss', '-Hltn', 'sport = 22']);
    await until(async () => !system.isRunning || (await listeners()).stdout !== '', bootMsMax);
    if (!system.isRunning) throw new Error(`the machine ${this.host} did not start: ${system.output}`);
  }

  /** Kills all processes. The files stay. */
  async powerOff(): Promise<void> {
    if (this.#running === null) return;
    await this.#running.stop('SIGKILL');
    this.#running = null;
    await until(() => readFileSync(join(this.#group, 'cgroup.events'), 'utf8').includes('populated 0'), bootMsMax);
    await runProgram(['find', this.#group, '-type', 'd', '-delete']);
  }

  /** Deletes the machine. `powerOn` then starts an empty one at the same address. */
  async destroy(): Promise<void> {
    await this.powerOff();
    await rm(this.disk, { recursive: true, force: true });
  }

  /** While it is cut off, the machine drops all packets, and their senders get no error. */
  async cutOff(isCut: boolean): Promise<void> {
    const rules = `table ip site {\n${droppingChain('input', 'iifname')}\n${droppingChain('output', 'oifname')}\n}`;
    await runProgram([...this.#parts.launcher, 'nft', isCut ? rules : 'delete table ip site']);
  }

  /** Runs a command line as root, without ssh. Throws if it fails. */
  async sh(line: string, stdin = ''): Promise<string> {
    return (await attemptProgram(this.#inside(line), { stdin })).expecting(0, line).stdout;
  }

  /** The log of the member since `powerOn`. */
  async log(): Promise<string> {
    return (await attemptProgram(this.#inside('journalctl -o cat -u env-cli-server'))).stdout;
  }

  #inside(line: string): readonly string[] {
    if (this.#running === null) throw new Error(`the machine ${this.host} is off`);
    const { pid } = this.#running;
    const namespaces = [`--target=${pid}`, '--mount', '--net', '--cgroup', `--pid=/proc/${pid}/ns/pid_for_children`];
    return ['nsenter', ...namespaces, '/usr/bin/env', '-i', 'PATH=/usr/local/bin:/usr/sbin:/usr/bin', 'sh', '-c', line];
  }

  #writeSystemFiles(): void {
    const { keyFile, registry } = this.#parts;
    const files = {
      'etc/passwd': 'root:*:0:0::/root:/bin/sh\noperator:*:1000:0::/tmp:/bin/sh\nsshd:*:100:100::/run/sshd:/bin/false',
      'etc/group': 'root:*:0:',
      'etc/hostname': 'machine',
      'etc/hosts': '127.0.0.1 localhost machine',
      'etc/nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files',
      'etc/sudoers': 'operator ALL=(ALL) NOPASSWD: ALL',
      'etc/pam.d/other': ['auth', 'account', 'session'].map((kind) => `${kind} required pam_permit.so`).join('\n'),
      'etc/systemd/journald.conf': '[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=',
      'etc/ssh/key': readFileSync(keyFile, 'utf8'),
      'etc/ssh/users': readFileSync(`${keyFile}.pub`, 'utf8'),
      'etc/ssh/sshd_config': 'HostKey /etc/ssh/key\nAuthorizedKeysFile /etc/ssh/users\nAuthenticationMethods publickey',
      '.units/sshd.service': '[Service]\nExecStart=/usr/sbin/sshd -D -e\nRuntimeDirectory=sshd\nKillMode=process',
      'root/.npmrc': `cache=/.npm/cache\noffline=true\nupdate-notifier=false\nregistry=${registry}`,
    };
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.disk, name)), { recursive: true });
      writeFileSync(join(this.disk, name), `${text}\n`, { mode: name === 'etc/ssh/key' ? 0o600 : 0o644 });
    }
  }
}
