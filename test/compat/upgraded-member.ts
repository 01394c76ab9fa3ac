import type { Client } from '@env-cli/client';

import { type Cluster, type KitOptions, useCluster } from '../kit/cluster.ts';
import { wordsOf } from '../kit/user.ts';
import { bundledMember } from '../support/cluster.ts';
import { cliOf, clientOf, serverOf } from './packed-build.ts';

/** A cluster of one member that starts with a packed build, and the command lines of both versions. Its feature level is held, so this version raises it only to the floor. */
export class UpgradedMember {
  readonly kit: Cluster;
  readonly #build: string;
  readonly #running: { program: string };

  /** The member ends with the running test, block or file. */
  static async start(build: string, options: KitOptions = {}): Promise<UpgradedMember> {
    const running = { program: serverOf(build) };
    const member = new UpgradedMember(await useCluster({ ...options, program: () => running.program }), build, running);
    await member.released('cluster level --hold');
    return member;
  }

  private constructor(kit: Cluster, build: string, running: { program: string }) {
    this.kit = kit;
    this.#build = build;
    this.#running = running;
  }

  /** With `backup`, the member first loses its data and is restored. */
  async restart(version: 'released' | 'present', backup?: string): Promise<void> {
    const { processes, restore } = this.kit;
    await processes.end(1, 'SIGTERM');
    this.#running.program = version === 'released' ? serverOf(this.#build) : bundledMember;
    if (backup === undefined) await processes.startStopped();
    else await restore(backup, `--master-key-file=${processes.masterKeyFile}`);
  }

  /** Returns the standard output of the released command line. Rejects with all output unless it ends with `exitCode`. */
  async released(line: string, exitCode = 0): Promise<string> {
    const result = await this.kit.admin.start([...cliOf(this.#build), ...wordsOf(line)]).result();
    return result.expecting(exitCode, line).stdout;
  }

  /** A client of the released SDK, for a member without TLS. */
  releasedClient(): Promise<Client> {
    return clientOf(this.#build, this.kit.addresses);
  }

  /** Like {@link released}, for the current command line. */
  async present(line: string): Promise<string> {
    return (await this.kit.admin.run(line)).stdout;
  }
}
