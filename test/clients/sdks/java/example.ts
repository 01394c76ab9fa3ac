import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeAll } from '@jest/globals';

import { Program } from '../../../kit/program.ts';
import { cliCommand } from '../../../kit/user.ts';
import { replaced } from '../../../support/examples.ts';
import type { Env } from '../driver.ts';
import { type SdkCluster, useSdkCluster } from '../sdk-cluster.ts';
import { buildExample, page } from './build.ts';

export const testMsMax = 300_000;
const startsMax = 3;
/** The runs are too short for the second compiler of the JVM and for its parallel garbage collector. */
const java = 'java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC';

/** A process of the example. */
export class Run extends Program {
  /** The value of LEVEL in each line of the output. */
  get levels(): string[] {
    return [...this.stdout.matchAll(/ LEVEL=(.*)\n/g)].map(([, level]) => level!);
  }
}

/** The example with three members of a server program, set up as in docs/programs/java.md. It registers the hooks of its suite. */
export class Example {
  cluster!: SdkCluster;
  readonly #runs: Run[] = [];

  constructor(program: () => string) {
    beforeAll(async () => {
      const target = await buildExample();
      this.cluster = await useSdkCluster({ members: 3, program });
      const { admin, folder, pem } = this.cluster;
      symlinkSync(target, join(folder, 'target'));
      symlinkSync(pem('ca'), join(folder, 'ca.pem'));
      const script = page.setUp.replaceAll('env-cli ', `'${cliCommand.join("' '")}' `);
      (await admin.start(['sh', '-ec', script], { cwd: folder }).result()).expecting(0, script);
    }, 900_000);
    afterEach(async () => {
      const runs = this.#runs.splice(0);
      for (const run of runs) run.process.kill('SIGKILL');
      await this.cluster.processes.startStopped();
      // No run prints a secret, a token or a stack trace.
      for (const run of runs) assert.doesNotMatch(JSON.stringify(await run.result()), /planted|envcli_\w{8}|\\tat /);
    });
  }

  /** Runs a command with the variables of the page, and with `changed` ones. */
  run(command: string, changed: Env = {}): Run {
    const variables = replaced(page.variables, {
      'env.example.com:443': `${this.cluster.addresses} ENV_CLI_CA=ca.pem`,
    });
    const overrides = Object.entries(changed).map(([name, value]) => `export ${name}='${value}'`);
    const script = [variables, ...overrides, `exec ${command.replace(/^java/, java)}`].join('\n');
    const run = new Run(['sh', '-c', script], { cwd: this.cluster.folder });
    this.#runs.push(run);
    return run;
  }

  /** Follows the environment at this member, and waits until the watch has delivered a change: LEVEL is `read`, then `watched`. */
  async follow(memberId: number, changed: Env = {}): Promise<Run> {
    const addresses = this.cluster.addresses.split(',');
    const ENV_CLI_ENDPOINT = [...addresses.slice(memberId - 1), ...addresses.slice(0, memberId - 1)].join();
    for (let start = 1; ; start++) {
      await this.setLevel('read');
      const run = this.run(page.follow, { ENV_CLI_ENDPOINT, ...changed });
      await run.waitFor('LEVEL=read\n');
      await this.setLevel('watched');
      await run.waitFor('LEVEL=watched\n');
      // On a slow machine, the first call can exceed its deadline. The follower is then at another member.
      if (!run.stderr.includes('a failure at')) return run;
      assert.ok(start < startsMax, `the follower did not stay at member ${memberId}:\n${run.stderr}`);
      run.process.kill('SIGKILL');
    }
  }

  /** Also sets the secret KEY. */
  setLevel(level: string): Promise<void> {
    return this.cluster.set('shop/demo', level);
  }

  async leaderId(): Promise<number> {
    const { header } = await this.cluster.client.environments.get('shop/demo', { consistency: 'strong' });
    return this.cluster.processes.members.find(({ apiAddress }) => apiAddress === header.leaderAddress)!.id;
  }
}
