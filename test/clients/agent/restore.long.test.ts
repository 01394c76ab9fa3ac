import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';

import { connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterEach, beforeAll, expect, jest, test } from '@jest/globals';

import { PolledEnvironment, readersOf } from '../../../apps/cli/src/programs/lambda/polled-environment.ts';
import { folderOf } from '../../compat/packed-build.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import type { Program } from '../../kit/program.ts';
import { cliCommand, User } from '../../kit/user.ts';
import { Driver } from '../sdks/driver.ts';
import { buildDrivers, type Sdk, sdksMissing } from '../sdks/tools.ts';
import { describeWhere } from '../../support/capability.ts';
import { MemberClock } from '../../support/member-clock.ts';
import { restoreInto } from '../../support/restore.ts';

jest.setTimeout(600_000);
const folder = useFolder();
const clock = new MemberClock(folder);
const pathOf = (name: string): string => join(folder, name);
const cliProgram = cliCommand[1]!;
const waitMs = 60_000;
let cluster: Cluster;
let addresses: Record<string, string>;
let sdks: readonly Sdk[];
let count = 0;

const admin = async (...words: readonly string[]): Promise<string> => (await cluster.admin.run(words)).stdout;

async function backUp(): Promise<string> {
  const path = pathOf(`${++count}.backup`);
  await admin('backup', path);
  return path;
}

/** Starts the member with the data that `fill` creates. Returns the directory with its earlier data. */
async function replaceData(fill: (dataDir: string) => unknown): Promise<string> {
  const { dataDir } = cluster.processes.member(1);
  const earlier = `${dataDir}.${++count}`;
  await cluster.processes.end(1, 'SIGTERM');
  renameSync(dataDir, earlier);
  await fill(dataDir);
  await cluster.processes.startStopped();
  return earlier;
}

const restore = (backup: string): Promise<string> => replaceData(() => restoreInto(cluster.processes, backup, '--access=keep'));

/** Each kind of consumer, for one environment. */
class Consumers {
  readonly service = `shop${++count}`;
  readonly name = `${this.service}/till`;
  readonly file = pathOf(`${this.service}/till.json`);
  identity: Record<string, string> = { ENV_CLI_TOKEN_FILE: pathOf(`${this.service}/token`) };
  agents: Program[] = [];
  #run: Program | null = null;
  #drivers: Driver[] = [];
  readonly #lambda = new PolledEnvironment(this.name);
  #lambdaProblem = '';

  async create(): Promise<void> {
    mkdirSync(pathOf(this.service));
    await admin('set', this.name, 'LEVEL=1', '--create');
  }

  /** Returns the id of the token. */
  async enrol(): Promise<string> {
    await admin('access', 'grant', `service:default/${this.service}`, 'consumer', `${this.service}/`);
    const token = await admin('token', 'create', this.service);
    writeIn(folder, 'token', token);
    renameSync(pathOf('token'), this.identity['ENV_CLI_TOKEN_FILE']!);
    return token.slice('envcli_'.length).slice(0, 11);
  }

  cli(args: readonly string[], program = cliProgram): Program {
    return new User({ env: { ...addresses, ...this.identity, HOME: folder } }).start([process.execPath, program, ...args]);
  }

  cache(of: string): string[] {
    return [`--cache-dir=${pathOf(`${this.service}/${of}`)}`, `--cache-key-file=${pathOf('key')}`];
  }

  cacheFiles(): string[] {
    return ['name', 'prefix'].flatMap((of) =>
      existsSync(pathOf(`${this.service}/${of}`)) ? readdirSync(pathOf(`${this.service}/${of}`)) : [],
    );
  }

  startAgents(program = cliProgram): void {
    // Released agents lack this option.
    const listen = ['--listen=127.0.0.1:0', ...(program === cliProgram ? ['--no-password'] : [])];
    this.agents = [
      this.cli(['agent', this.name, ...listen, `--file=${this.file}`, ...this.cache('name')], program),
      this.cli(['agent', `${this.service}/`, ...listen, ...this.cache('prefix')], program),
    ];
  }

  async stopAgents(): Promise<void> {
    await Promise.all(this.agents.map((agent) => agent.stop('SIGKILL')));
  }

  start(program = cliProgram): void {
    this.startAgents(program);
    const script = 'echo "got $LEVEL"; while kill -0 $PPID 2>&-; do sleep 0.2; done';
    this.#run = this.cli(['run', this.name, '--watch', '--debounce=1ms', '--', 'sh', '-c', script], program);
    this.#drivers = sdks.map((sdk) =>
      closedAtEnd(new Driver(sdk, { args: ['live', this.name], env: { ...addresses, ...this.identity } })),
    );
  }

  /** The value or the status of both agents, and the value in the file. */
  async agentLevels(): Promise<(string | number | undefined)[]> {
    const served = this.agents.map(async ({ output }) => {
      const url = /listening on (\S+)\n/.exec(output)?.[1];
      if (url === undefined) return undefined;
      const response = await fetch(`${url}/v1/environments/${this.name}?variable=LEVEL`, {
        headers: { 'X-Env-Cli-Agent': 'true' },
      });
      const text = await response.text();
      return response.ok ? text : response.status;
    });
    const written = existsSync(this.file) ? (JSON.parse(readFileSync(this.file, 'utf8')) as { LEVEL: string }).LEVEL : undefined;
    return [...(await Promise.all(served)), written];
  }

  /** The different values of all consumers, and the kinds of their withdrawals. */
  async levels(): Promise<unknown[]> {
    const { served } = this.#lambda;
    const changes = this.#drivers.map((driver) => driver.linesOf('change').at(-1));
    const all = [
      ...(await this.agentLevels()),
      /.*got (\w+)/s.exec(this.#run!.stdout)?.[1],
      served.kind === 'values' ? served.variables[0]!.value : served.kind,
      ...changes.map((change) => (change?.state === 'following' ? change.level : change?.state)),
    ];
    return [...new Set(all)];
  }

  async follow(level: string): Promise<void> {
    await this.refreshLambda();
    await until(async () => (await this.levels()).join() === level);
  }

  /** Waits until each consumer has logged this text. */
  async log(text: string): Promise<void> {
    await this.refreshLambda();
    const logs = (): string[] => [
      ...[...this.agents, this.#run!].map(({ output }) => output),
      ...this.#drivers.map(({ log }) => log),
    ];
    await until(() => logs().every((log) => log.includes(text)));
    assert.ok(this.#lambdaProblem.includes(text), this.#lambdaProblem);
  }

  /** Waits until each consumer knows that its token has expired. */
  async reportExpiry(): Promise<void> {
    await this.refreshLambda();
    await until(() => [...this.agents, this.#run!].every(({ output }) => output.includes('the access token has expired')));
    await until(() => this.#drivers.every((driver) => driver.linesOf('status').at(-1)?.reason === 'TOKEN_EXPIRED'));
    assert.deepEqual(this.states, ['away', 'away']);
  }

  async refreshLambda(): Promise<void> {
    const { ENV_CLI_TOKEN_FILE: path, ENV_CLI_CERT: certFile, ENV_CLI_KEY: keyFile } = this.identity;
    const tls = { caFile: cluster.pem('ca'), ...(path === undefined && { certFile: certFile!, keyFile: keyFile! }) };
    const client = await connect(cluster.addresses, {
      tls,
      lazy: true,
      ...(path && { credentials: { kind: 'file', path } }),
    });
    this.#lambdaProblem = (await this.#lambda.refresh({ ...readersOf(client, waitMs), mirror: null })) ?? '';
    await client.close();
  }

  get states(): (string | undefined)[] {
    return this.#drivers.map((driver) => driver.linesOf('status').at(-1)?.state);
  }
}

describeWhere('consumers of a cluster that is restored or replaced, or that finds their token expired', sdksMissing, () => {
  let shop: Consumers;
  const open = async (): Promise<void> => await (shop = new Consumers()).create();

  beforeAll(async () => {
    writeIn(folder, 'key', randomBytes(32));
    [sdks, cluster] = await Promise.all([
      buildDrivers(folder),
      useCluster({ access: true, http: true, nodeFlags: clock.nodeFlags }),
    ]);
    addresses = { ENV_CLI_ENDPOINT: cluster.addresses, ENV_CLI_URL: cluster.origins[0]!, ENV_CLI_CA: cluster.pem('ca') };
  });
  afterEach(() => clock.setDaysAhead(0));

  test('consumers keep their values if a restore has lost their token, and follow with a new one', async () => {
    await open();
    const backup = await backUp();
    await shop.enrol();
    await admin('set', shop.name, 'LEVEL=2');
    shop.start();
    await shop.follow('2');
    await restore(backup);
    await shop.log("'env-cli token create'");
    expect(await shop.levels()).toEqual(['2']);

    await shop.stopAgents();
    const cached = shop.cli(['run', shop.name, ...shop.cache('name'), '--', 'printenv', 'LEVEL']);
    const once = shop.cli(['agent', shop.name, '--once', `--file=${shop.file}`, '--timeout=5s']);
    expect(await cached.result()).toMatchObject({
      exitCode: 0,
      stdout: '2\n',
      stderr: expect.stringMatching(/token create.*\n$/),
    });
    expect([await once.exited, existsSync(shop.file)]).toEqual([5, true]);
    shop.startAgents();
    await shop.log("'env-cli token create'");
    await shop.follow('2');

    await shop.enrol();
    await shop.follow('1');
  });

  test('consumers refuse a member from before a restore, until its backup is restored', async () => {
    await open();
    await shop.enrol();
    const backup = await backUp();
    await admin('set', shop.name, 'LEVEL=2');
    shop.start();
    await shop.follow('2');
    const replaced = await restore(backup);
    await admin('set', shop.name, 'LEVEL=5');
    await shop.follow('5');
    await replaceData((dataDir) => renameSync(replaced, dataDir));
    await shop.log('create a backup of it and restore that');
    await shop.stopAgents();
    shop.startAgents();
    await shop.log('create a backup of it and restore that');
    await until(async () => !(await shop.levels()).includes(503));
    expect(await shop.levels()).toEqual(['5']);

    await restore(await backUp());
    await shop.follow('2');
  });

  test('a token that is deleted after a restore is a revocation, also for agents that have not seen the restore', async () => {
    await open();
    const tokenId = await shop.enrol();
    shop.start();
    await shop.follow('1');
    await shop.stopAgents();
    await restore(await backUp());
    await admin('token', 'delete', tokenId);
    shop.startAgents();
    await shop.refreshLambda();
    await until(async () => (await shop.levels()).join() === '403,,1,denied,revoked' && shop.cacheFiles().length === 0);
    expect(existsSync(shop.file)).toBe(false);
  });

  test('agents start from the caches of 0.5.0 without the cluster, and continue', async () => {
    await open();
    await shop.enrol();
    const serve = (level: string): Promise<unknown> =>
      until(async () => (await shop.agentLevels()).every((each) => each === level));
    shop.startAgents(join(folderOf('level-5-5b21c1f'), 'dist/cli.js'));
    await serve('1');
    await admin('set', shop.name, 'LEVEL=2');
    await serve('2');
    await Promise.all(shop.agents.map((agent) => agent.stop()));
    await cluster.processes.end(1, 'SIGTERM');
    shop.startAgents();
    await serve('2');
    cluster.processes.startMember(1);
    await admin('set', shop.name, 'LEVEL=3');
    await serve('3');
    expect(shop.cacheFiles()).toHaveLength(2);
  });

  test.each([
    ['this version', cliProgram],
    ['0.8.0', join(folderOf('level-8-0442d89'), 'dist/cli.js')],
  ])(
    'consumers keep their values long after their token has ended, until it is deleted, with the agents of %s',
    async (_version, program) => {
      await open();
      const tokenId = await shop.enrol();
      shop.start(program);
      await shop.follow('1');
      clock.setDaysAhead(200);
      await admin('token', 'create', 'another');
      await admin('set', shop.name, 'LEVEL=2');
      await shop.reportExpiry();
      expect([await shop.levels(), shop.cacheFiles().length]).toEqual([['1'], 2]);

      await shop.stopAgents();
      const cached = shop.cli(['run', shop.name, ...shop.cache('name'), '--', 'printenv', 'LEVEL']);
      expect(await cached.result()).toMatchObject({ exitCode: 0, stdout: '1\n', stderr: expect.stringMatching(/expired.*\n$/) });
      shop.startAgents(program);
      await shop.follow('1');
      clock.setDaysAhead(0);
      await shop.follow('2');

      clock.setDaysAhead(200);
      await admin('token', 'delete', tokenId);
      await shop.refreshLambda();
      await until(async () => (await shop.levels()).join() === '403,,2,denied,revoked' && shop.cacheFiles().length === 0);
    },
  );

  // This test comes last, because the new cluster has no access control.
  test('consumers keep their values while a new cluster at the same address lacks the environment', async () => {
    await open();
    shop.identity = { ENV_CLI_CERT: cluster.pem('user-admin'), ENV_CLI_KEY: cluster.pem('user-admin-key') };
    shop.start();
    await shop.follow('1');
    await replaceData(() => undefined);
    await shop.log('Restore a backup of the first cluster');
    expect([await shop.levels(), shop.states]).toEqual([['1'], ['away', 'away']]);
    await admin('set', shop.name, 'LEVEL=new', '--create');
    await shop.follow('new');
  });
});
