import { randomUUID } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';

import type { Client } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { type ClusterFolder, type FolderEdits, journalFile, sshUserFile } from '../../cluster-folder/cluster-folder.ts';
import { usageError } from '../../errors/cli-error.ts';
import { type Invocation, lazyClient } from '../../invocation.ts';
import { ClusterObserver } from '../../rolling-update/cluster-observer.ts';
import { writePrivateFile } from '../../settings/private-file.ts';
import type { Settings } from '../../settings/settings.ts';
import type { JobFlags } from './job-options.ts';
import { Machine } from './machine.ts';

const temporaryPrefix = '.client-';

/** The connections of a job to the machines and to the cluster. No context counts, because it could name another cluster. */
export class JobConnections {
  readonly invocation: Invocation;
  readonly folder: ClusterFolder;
  readonly flags: JobFlags;
  readonly sshUser: string;
  readonly #machines = new Map<string, Promise<Machine>>();
  readonly #clients: Client[] = [];
  readonly #temporary = `${temporaryPrefix}${randomUUID()}`;

  constructor(invocation: Invocation, folder: ClusterFolder, flags: JobFlags) {
    this.invocation = invocation;
    this.folder = folder;
    this.flags = flags;
    this.sshUser = flags.sshUser ?? this.#storedUser();
    if (!/^\w[\w.@-]*$/.test(this.sshUser))
      throw usageError(
        `invalid ${flags.sshUser === undefined ? folder.pathOf(sshUserFile) : '--ssh-user'}. Write only the name of the user`,
      );
  }

  /** Lets later jobs omit `--ssh-user`. */
  sshUserEdit(): FolderEdits {
    return this.sshUser === this.#storedUser() ? {} : { [sshUserFile]: `${this.sshUser}\n` };
  }

  /** A command for this folder, with the options without which it could not connect. */
  command(verb: string, ...words: readonly string[]): string {
    const user = this.sshUser === this.#storedUser() ? [] : ['--ssh-user', this.sshUser];
    const admin = this.flags.admin === undefined ? [] : ['--admin', this.flags.admin];
    return `env-cli cluster ${[verb, this.folder.path, ...words, ...user, ...admin].map((word) => shellWord(word)).join(' ')}`;
  }

  /** A command that runs `systemctl` for the member on a machine. */
  systemctlCommand(host: string, action: 'enable' | 'disable'): string {
    return `ssh ${shellWord(`${this.sshUser}@${host}`)} ${this.sshUser === 'root' ? '' : 'sudo '}systemctl ${action} --now env-cli-server`;
  }

  /** Locks the machine until the job ends. */
  machine(host: string): Promise<Machine> {
    const machine = this.#machines.get(host) ?? Machine.connect(host, this.sshUser, this.invocation.io.env);
    this.#machines.set(host, machine);
    return machine;
  }

  /** With `endpoint`, all calls go to that member. */
  async client({ folder = this.folder, endpoint }: { folder?: ClusterFolder; endpoint?: string } = {}): Promise<Client> {
    const user = `certs/user-${folder.adminName(this.flags.admin)}`;
    const settings: Settings = {
      ...this.invocation.settings,
      endpoint: endpoint ?? folder.members.map((member) => folder.configurationOf(member).apiAddress).join(','),
      tls: {
        caFile: this.#stored(folder, 'certs/ca.pem'),
        certFile: this.#stored(folder, `${user}.pem`),
        keyFile: this.#stored(folder, `${user}-key.pem`),
      },
    };
    const client = await lazyClient(settings, null, { followLeader: endpoint === undefined });
    this.#clients.push(client);
    return client;
  }

  observer(folder: ClusterFolder): ClusterObserver {
    const members = folder.members.map((member) => ({ ...folder.configurationOf(member), role: 'unknown' as const }));
    return new ClusterObserver(members, (endpoint) => this.client({ folder, endpoint }));
  }

  /** Removes the files of killed jobs. Call it only while the machines are locked. */
  removeLeftovers(): void {
    for (const name of readdirSync(this.folder.path)) {
      if (name.startsWith(`${journalFile}.`) || (name.startsWith(temporaryPrefix) && name !== this.#temporary))
        rmSync(this.folder.pathOf(name), { recursive: true, force: true });
    }
  }

  async close(): Promise<void> {
    await Promise.allSettled([...this.#clients, ...this.#machines.values()].map(async (each) => (await each).close()));
    rmSync(this.folder.pathOf(this.#temporary), { recursive: true, force: true });
  }

  #storedUser(): string {
    return this.folder.has(sshUserFile) ? this.folder.read(sshUserFile).trim() : 'root';
  }

  /** The SDK reads certificates only from files. A key that exists only in a view must not leave the folder. */
  #stored(view: ClusterFolder, file: string): string {
    const text = view.read(file);
    if (this.folder.has(file) && this.folder.read(file) === text) return this.folder.pathOf(file);
    const path = this.folder.pathOf(`${this.#temporary}/${randomUUID()}`);
    writePrivateFile(path, text);
    return path;
  }
}
