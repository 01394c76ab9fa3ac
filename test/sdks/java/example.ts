import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';

import { until } from '@env-cli/support/testing';
import { afterAll, afterEach, beforeAll } from '@jest/globals';

import { replaced } from '../../support/examples.ts';
import type { Env } from '../driver.ts';
import { cliProgram, SecuredCluster } from '../secured-cluster.ts';
import { buildExample, page } from './build.ts';

export const testMsMax = 300_000;
const outputMsMax = 150_000;
const startsMax = 3;

/** A process of the example. */
export class Run {
  readonly process: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<unknown[]>;
  output = '';
  log = '';

  constructor(script: string, cwd: string) {
    this.process = spawn('sh', ['-c', script], { cwd });
    this.#closed = once(this.process, 'close');
    this.process.stdout.setEncoding('utf8').on('data', (text: string) => (this.output += text));
    this.process.stderr.setEncoding('utf8').on('data', (text: string) => (this.log += text));
  }

  /** The value of LEVEL in each line of the output. */
  get levels(): string[] {
    return [...this.output.matchAll(/ LEVEL=(.*)\n/g)].map(([, level]) => level!);
  }

  async prints(text: string): Promise<void> {
    await until(() => `${this.output}${this.log}`.includes(text), outputMsMax).catch((cause: unknown) => {
      throw new Error(`the example did not print '${text}':\n${this.output}${this.log}`, { cause });
    });
  }

  async result(): Promise<{ readonly code: unknown; readonly output: string; readonly log: string }> {
    const [code] = await this.#closed;
    return { code, output: this.output, log: this.log };
  }
}

/** The example with three members of a server program, set up as in docs/java.md. It registers the hooks of its suite. */
export class Example {
  cluster!: SecuredCluster;
  readonly #runs: Run[] = [];

  constructor(program: () => string) {
    beforeAll(async () => {
      const target = await buildExample();
      this.cluster = new SecuredCluster(mkdtempSync(join(tmpdir(), 'env-cli-java-')));
      symlinkSync(target, join(this.cluster.directory, 'target'));
      await this.cluster.start(program());
      symlinkSync(this.cluster.pem('ca'), join(this.cluster.directory, 'ca.pem'));
      const script = page.setUp.replaceAll('env-cli ', `'${process.execPath}' '${resolve(cliProgram)}' `);
      const env = { ...process.env, ...this.cluster.env(null) };
      await promisify(execFile)('sh', ['-ec', script], { cwd: this.cluster.directory, env });
    }, 900_000);
    afterEach(async () => {
      const runs = this.#runs.splice(0);
      for (const run of runs) run.process.kill('SIGKILL');
      await this.cluster.startStopped();
      // No run prints a secret, a token or a stack trace.
      for (const run of runs) assert.doesNotMatch(JSON.stringify(await run.result()), /planted|envcli_\w{8}|\\tat /);
    });
    afterAll(async () => {
      await this.cluster.close();
      rmSync(this.cluster.directory, { recursive: true });
    });
  }

  /** Runs a command with the variables of the page, and with `changed` ones. */
  run(command: string, changed: Env = {}): Run {
    const variables = replaced(page.variables, {
      'env-1.example.com:7371,env-2.example.com:7371,env-3.example.com:7371': this.cluster.members.addresses,
    });
    const overrides = Object.entries(changed).map(([name, value]) => `export ${name}='${value}'`);
    const run = new Run([variables, ...overrides, `exec ${command}`].join('\n'), this.cluster.directory);
    this.#runs.push(run);
    return run;
  }

  /** Follows the environment at this member, and waits until the watch has delivered a change: LEVEL is `read`, then `watched`. */
  async follow(memberId: number, changed: Env = {}): Promise<Run> {
    const addresses = this.cluster.members.addresses.split(',');
    const ENV_CLI_ENDPOINT = [...addresses.slice(memberId - 1), ...addresses.slice(0, memberId - 1)].join();
    for (let start = 1; ; start++) {
      await this.setLevel('read');
      const run = this.run(page.follow, { ENV_CLI_ENDPOINT, ...changed });
      await run.prints('LEVEL=read\n');
      await this.setLevel('watched');
      await run.prints('LEVEL=watched\n');
      // On a slow machine, the first call can exceed its deadline. The follower is then at another member.
      if (!run.log.includes('a failure at')) return run;
      assert.ok(start < startsMax, `the follower did not stay at member ${memberId}:\n${run.log}`);
      run.process.kill('SIGKILL');
    }
  }

  /** Also sets the secret KEY. */
  setLevel(level: string): Promise<void> {
    return this.cluster.set('shop/prod', level);
  }

  async leaderId(): Promise<number> {
    const { header } = await this.cluster.admin.environments.get('shop/prod', { consistency: 'strong' });
    return this.cluster.members.members.find(({ apiAddress }) => apiAddress === header.leaderAddress)!.id;
  }
}
