import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { type Client, connect, type Consistency } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import type { RunningEmulator } from '../../support/aws-emulators.ts';
import { EmulatedStore } from '../../support/aws-store.ts';
import { LocalCluster } from '../../support/cluster.ts';
import { fileDifferences, hashDifferences, settled } from '../../support/equality.ts';
import { Ledger } from '../../support/ledger.ts';
import { check, printHeading, printResult } from './checks.ts';
import { DemoClouds } from './clouds.ts';
import { showRegions } from './regions.ts';

const run = promisify(execFile);
const environment = 'shop/prod';
const variablesCount = 60;
const levels: readonly Consistency[] = ['strong', 'read-your-writes', { maxLagMs: 2000 }, 'eventual'];

function cli(cluster: LocalCluster, ...args: string[]): Promise<{ stdout: string; stderr: string }> {
  return run(process.execPath, ['dist/lib/env-cli.js', ...args], {
    env: { ...process.env, ENV_CLI_ENDPOINT: cluster.addresses },
  });
}

async function leaderOf(client: Client): Promise<number> {
  const { leaderId } = await client.cluster.status();
  if (leaderId === 0) throw new Error('there is no leader');
  return leaderId;
}

async function imports(cluster: LocalCluster): Promise<void> {
  printHeading('Import of a .env file');
  await cli(cluster, 'create', environment, '--label', 'team=shop');
  await cli(cluster, 'import', 'test/manual/demo/shop.env', environment);
  const { stdout } = await cli(cluster, 'get', environment, '-o', 'json', '--reveal');
  const { environment: found } = JSON.parse(stdout) as { environment: { variables: unknown[] } };
  check(`${variablesCount} variables were imported`, found.variables.length === variablesCount, `${found.variables.length} were`);
}

async function readsEverywhere(cluster: LocalCluster): Promise<void> {
  printHeading('Reads at every member and every consistency level');
  const writer = await connect(cluster.addresses);
  for (const [round, member] of cluster.members.entries()) {
    const reader = await connect(member.apiAddress, { followLeader: false });
    for (const level of levels) {
      const value = `round ${round} ${JSON.stringify(level)}`;
      const { header } = await writer.environments.set(environment, { GREETING: value });
      // Reads with bounded staleness may miss the last two seconds, and `eventual` reads may be arbitrarily old. With a token,
      // both contain the write.
      const token = level === 'strong' ? {} : { token: header.token };
      const response = await reader.environments.get(environment, { consistency: level, ...token });
      const found = response.environment.variables.find(({ name }) => name === 'GREETING')?.value;
      const name = typeof level === 'string' ? level : `at most ${level.maxLagMs} ms stale`;
      check(
        `member ${member.id}, ${name}: returns the last write`,
        found === value && response.header.memberId === member.id,
        `it returned ${found}`,
      );
    }
    await reader.close();
  }
  await writer.close();
}

async function losesTheLeader(cluster: LocalCluster, ledger: Ledger): Promise<void> {
  printHeading('The leader is killed under load');
  const clients = await Promise.all(Array.from({ length: 8 }, () => connect(cluster.addresses, { timeoutMs: 30_000 })));
  const over = new AbortController();
  const load = Promise.all(clients.map((client, i) => ledger.writeUntil(client, `load/c${i}`, 8, over.signal)));
  const admin = await connect(cluster.addresses, { timeoutMs: 30_000 });
  await until(() => ledger.acknowledged.length >= 500);
  const old = await leaderOf(admin);
  const killedMs = performance.now();
  await cluster.end(old, 'SIGKILL');
  const others = await connect(
    cluster.members.filter((member) => member.id !== old).map((member) => member.apiAddress),
    { timeoutMs: 30_000 },
  );
  await others.environments.set('load/after', { X: '1' }, { createIfAbsent: true });
  process.stdout.write(`  the first write after the kill was acknowledged in ${Math.round(performance.now() - killedMs)} ms\n`);
  const goal = ledger.acknowledged.length + 500;
  await until(() => ledger.acknowledged.length >= goal);
  cluster.startMember(old);
  await cluster.ready();
  over.abort();
  await load;
  check('another member is the leader', (await leaderOf(others)) !== old);
  check(
    `all ${ledger.acknowledged.length} acknowledged writes exist exactly once`,
    (await historyViolations(ledger, others)) === '',
    await historyViolations(ledger, others),
  );
  check('the killed member is back and has the same state', hashDifferences(await settled(cluster)).length === 0);
  await Promise.all([admin, others, ...clients].map((client) => client.close()));
}

async function historyViolations(ledger: Ledger, client: Client): Promise<string> {
  return (await ledger.violations(client)).slice(0, 3).join('; ');
}

async function wipesAFollower(cluster: LocalCluster): Promise<void> {
  printHeading('A follower with a wiped disk is rejected');
  const client = await connect(cluster.addresses);
  const leader = await leaderOf(client);
  const follower = cluster.members.find((member) => member.id !== leader)!;
  await cluster.end(follower.id, 'SIGTERM');
  const aside = `${follower.dataDir}.aside`;
  renameSync(follower.dataDir, aside);
  follower.log = '';
  cluster.startMember(follower.id);
  const code = await cluster.exited(follower.id);
  check('it stops and logs the reason', code !== 0 && /wiped/.test(follower.log), follower.log.slice(-500));
  await client.environments.set(environment, { GREETING: 'still writing' });
  check('the other two members accept writes', true);
  rmSync(follower.dataDir, { recursive: true, force: true });
  renameSync(aside, follower.dataDir);
  cluster.startMember(follower.id);
  await cluster.ready();
  check('with its own disk it is back and has the same state', hashDifferences(await settled(cluster)).length === 0);
  await client.close();
}

async function mirrors(cluster: LocalCluster, directory: string): Promise<void> {
  printHeading('A mirror to a directory');
  const client = await connect(cluster.addresses);
  const { behind } = await client.mirrors.wait({ names: ['files'], timeoutMs: 60_000 });
  check('the mirror has the newest revision', behind.length === 0, behind.join(', '));
  const differences = await fileDifferences(client, directory);
  check('every file matches its environment', differences.length === 0, differences.slice(0, 3).join('; '));
  await client.close();
}

async function allClouds(cluster: LocalCluster, directory: string, clouds: DemoClouds): Promise<void> {
  printHeading('One environment in a file, AWS, Azure and Google Cloud (AWS: emulator; Azure and Google Cloud: our own fakes)');
  const { aws, azure, google } = clouds;
  await cli(cluster, 'create', 'web');
  if (aws !== null) {
    const account = ['--account', aws.account, '--region', 'eu-west-1'];
    await cli(cluster, 'mirror', 'create', 'web-aws', '--aws-ssm', ...account, '--scope', 'web', '--target-prefix', 'web');
  }
  await cli(cluster, 'mirror', 'create', 'web-azure', '--azure-key-vault', '--scope', 'web');
  await cli(cluster, 'mirror', 'create', 'web-google', '--gcp-secret-manager', '--scope', 'web');
  const valuesEverywhere = async (): Promise<string> => {
    const file = /^DB_URL=(.*)$/m.exec(readFileSync(join(directory, 'web.env'), 'utf8'))?.[1];
    const parameter = aws === null ? file : (await new EmulatedStore(aws).parameters('/web/web')).get('DB_URL');
    return [file, parameter, clouds.azureSecrets['web--db-url'], google.value('env-cli-web--DB_URL')].join();
  };
  const isEverywhere = async (value: string) => (await valuesEverywhere()) === Array.from({ length: 4 }, () => value).join();

  await cli(cluster, 'set', 'web', 'DB_URL=postgres-1', '--wait', 'mirrored');
  check('all four have the value after one write', await isEverywhere('postgres-1'), await valuesEverywhere());
  await clouds.change('azure', 'web--db-url', 'changed by hand');
  await until(() => clouds.azureSecrets['web--db-url'] === 'postgres-1');
  check('a secret that another program changed in Azure has its value again', await isEverywhere('postgres-1'));

  azure.fate = () => ({ status: 503 });
  await cli(cluster, 'set', 'web', 'DB_URL=postgres-2');
  await until(async () => google.value('env-cli-web--DB_URL') === 'postgres-2');
  check('during an outage of Azure, the other mirrors deliver', clouds.azureSecrets['web--db-url'] === 'postgres-1');
  azure.fate = () => null;
  await cli(cluster, 'mirror', 'wait', '--timeout', '60s');
  check('after the outage, all four have the newest value', await isEverywhere('postgres-2'), await valuesEverywhere());
}

async function awsMirrors(cluster: LocalCluster, aws: RunningEmulator): Promise<void> {
  printHeading('Mirrors to Parameter Store and Secrets Manager (emulators)');
  const account = ['--account', aws.account, '--region', 'eu-west-1'];
  await cli(cluster, 'mirror', 'create', 'parameters', '--aws-ssm', ...account, '--prefix', 'shop/', '--empty-values', 'skip');
  await cli(cluster, 'mirror', 'create', 'secrets', '--aws-secrets-manager', ...account, '--prefix', 'shop/', '--layout', 'blob');
  const client = await connect(cluster.addresses, { timeoutMs: 90_000 });
  const { behind } = await client.mirrors.wait({ names: ['parameters', 'secrets'] });
  check('both mirrors have the newest revision', behind.length === 0, behind.join(', '));
  const store = new EmulatedStore(aws);
  const { environment: stored } = await client.environments.get(environment, { view: 'full' });
  const wanted = new Map(stored.variables.map(({ name, value }) => [name, value]));
  const parameters = await store.parameters(`/env-cli/${environment}`);
  const wrong = [...wanted].filter(([name, value]) => value !== '' && parameters.get(name) !== value).map(([name]) => name);
  check(`every parameter matches its variable (${parameters.size})`, wrong.length === 0, wrong.join(', '));
  const secret = JSON.parse(await store.secret(`env-cli/${environment}`)) as Record<string, string>;
  check('the secret contains all variables', Object.keys(secret).length === wanted.size);

  await store.putParameter('/env-cli/by-hand', 'theirs');
  await cli(cluster, 'mirror', 'pause', 'parameters');
  await cli(cluster, 'set', environment, 'GREETING=paused');
  check('a paused mirror delivers nothing', (await store.parameters(`/env-cli/${environment}`)).get('GREETING') !== 'paused');
  await cli(cluster, 'mirror', 'resume', 'parameters');
  await cli(cluster, 'set', environment, 'GREETING=hello', '--wait', 'mirrored');
  check(
    'a write that waits for the mirror is at the target afterwards',
    (await store.parameters(`/env-cli/${environment}`)).get('GREETING') === 'hello',
  );
  const { stderr } = await cli(
    cluster,
    'mirror',
    'create',
    'twice',
    '--scope',
    'shop/',
    '--aws-ssm',
    ...account,
    '--target-prefix',
    '/env-cli/shop',
  ).catch((error: unknown) => error as { stderr: string });
  check('a second mirror within the same prefix is refused', /overlap|same place|writes to/i.test(stderr), stderr);
  await cli(cluster, 'mirror', 'update', 'parameters', '--delete-brake', '100');
  await cli(cluster, 'mirror', 'delete', 'parameters', '--yes');
  await until(
    async () => !(await client.mirrors.list({ consistency: 'strong' })).mirrors.some(({ name }) => name === 'parameters'),
  );
  const left = [...(await store.parameters('/env-cli')).keys()];
  check('deleting a mirror removes only the parameters that it wrote', left.join() === 'by-hand', left.join(', '));
  await client.close();
}

const clouds = await DemoClouds.start((message) => process.stdout.write(`${message}\n`));
const cluster = await LocalCluster.create({ env: clouds.env, flags: [...clouds.flags, '--mirror-scan-interval=2s'] });
try {
  printHeading('Start of three members');
  for (const member of cluster.members) cluster.startMember(member.id);
  await cluster.ready();
  const directory = join(cluster.directory, 'mirrored');
  mkdirSync(directory, { mode: 0o700 });
  const client = await connect(cluster.addresses);
  await client.mirrors.create({ name: 'files', scope: '/', target: { provider: 'file', directory, format: 'dotenv' } });
  check('the cluster has a leader', (await leaderOf(client)) > 0);
  await client.close();
  await imports(cluster);
  await readsEverywhere(cluster);
  await losesTheLeader(cluster, new Ledger());
  await wipesAFollower(cluster);
  await mirrors(cluster, directory);
  await allClouds(cluster, directory, clouds);
  if (clouds.aws !== null) await awsMirrors(cluster, clouds.aws);
} catch (error) {
  check('the demonstration runs to its end', false, error instanceof Error ? (error.stack ?? error.message) : String(error));
} finally {
  await cluster.close();
  await clouds.close();
}
await showRegions().catch((error: unknown) => check('the regions run to their end', false, String(error)));
printResult();
