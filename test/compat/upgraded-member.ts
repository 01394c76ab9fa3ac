import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { bundledMember, type ClusterOptions, LocalCluster } from '../support/cluster.ts';
import { restoreInto } from '../support/restore.ts';
import { serverOf } from './packed-build.ts';

/** A cluster of one member that starts with a packed build, and the command lines of both versions. Its feature level is held. */
export class UpgradedMember {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'env-cli-compat-'));
  readonly #released: string;
  #program: string;
  #cluster: LocalCluster | undefined;

  constructor(build: string) {
    this.#released = serverOf(build);
    this.#program = this.#released;
  }

  get cluster(): LocalCluster {
    return this.#cluster ?? assert.fail('the member was not started');
  }

  get env(): Record<string, string> {
    return { PATH: process.env['PATH'] ?? '', XDG_CONFIG_HOME: this.folder, ENV_CLI_ENDPOINT: this.cluster.addresses };
  }

  async start(options: ClusterOptions = {}): Promise<void> {
    this.#cluster = await LocalCluster.start({ ...options, memberCount: 1, program: () => this.#program });
    await this.released('cluster level --hold');
  }

  /** With `backup`, the member first loses its data and is restored. */
  async restart(version: 'released' | 'present', backup?: string): Promise<void> {
    const { cluster } = this;
    await cluster.end(1, 'SIGTERM');
    this.#program = version === 'released' ? this.#released : bundledMember;
    if (backup !== undefined) {
      rmSync(cluster.member(1).dataDir, { recursive: true });
      await restoreInto(cluster, backup, `--master-key-file=${cluster.masterKeyFile}`);
    }
    cluster.startMember(1);
    await cluster.ready();
  }

  /** Returns the output of the released command line, or rejects with its messages. */
  async released(line: string): Promise<string> {
    const args = [join(dirname(this.#released), 'cli.js'), ...line.split(' ')];
    const env = { ...this.env, NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] };
    return (await promisify(execFile)(process.execPath, args, { env })).stdout;
  }

  /** Like {@link released}, for the current command line. */
  async present(line: string): Promise<string> {
    const { exitCode, stdout, stderr } = await run(line.split(' '), { env: this.env, now: () => new Date() });
    assert.equal(exitCode, 0, `${line}: ${stderr}${stdout}`);
    return stdout;
  }

  async close(): Promise<void> {
    await this.#cluster?.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
