import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { Program, type Result } from '../../kit/program.ts';
import { addConsumer, type Consumer, secret } from './consumer.ts';

const cluster = await useCluster({ access: true });
const { client, folder, addresses, processes } = cluster;
writeIn(folder, 'key', randomBytes(32));
const pathOf = (name: string): string => join(folder, name);
const textOf = (name: string): string | null => (existsSync(pathOf(name)) ? readFileSync(pathOf(name), 'utf8') : null);
const cacheOf = (name: string): string => `--cache-dir=${pathOf(name)} --cache-key-file=${pathOf('key')}`;
const cacheFiles = (name: string): string[] =>
  existsSync(pathOf(name)) ? readdirSync(pathOf(name)).filter((file) => file.endsWith('.live')) : [];
const start = ({ spawn }: Consumer, line: string, ...more: readonly string[]): Program => spawn([...line.split(' '), ...more]);
const cli = ({ user }: Pick<Consumer, 'user'>, line: string, ...more: readonly string[]): Promise<Result> =>
  user.attempt([...line.split(' '), ...more], { env: { HERE: folder } });
/** Runs until it is stopped or its parent has ended. */
const idle = 'while kill -0 $PPID 2>&-; do sleep 0.1; done';

/** A consumer of NAME and of NAME-top. Its `grant` is that of the second. */
async function consumerOfTwo(name: string): Promise<Consumer> {
  const consumer = await addConsumer(cluster, name);
  const grant = { ...consumer.grant, environments: `${name}-top` };
  await client.environments.create(grant.environments, { variables: { LEVEL: 'top' } });
  await client.access.change([{ give: grant }]);
  return { ...consumer, grant };
}

test('run --watch follows two environments, of which the later one wins', async () => {
  const ran = start(
    await consumerOfTwo('two'),
    'run two,two-top --watch --debounce=1ms -- sh -c',
    `echo "got $LEVEL $A"; ${idle}`,
  );
  await ran.waitFor('got top');
  await client.environments.set('two', { A: '1', LEVEL: 'hidden' });
  await client.environments.set('two-top', { LEVEL: 'last' });
  await ran.waitFor('got last 1');
  expect(ran.output).not.toContain('hidden');
});

test('a secret file is private, is new before the signal, and is removed after SIGKILL', async () => {
  const script = `trap 'cat $KEY_FILE' HUP; echo "$KEY_FILE <$KEY>"; ${idle}`;
  const ran = start(
    await addConsumer(cluster, 'file'),
    'run file --secret-file=KEY --watch --debounce=1ms --on-change=signal=HUP -- sh -c',
    script,
  );
  await ran.waitFor(' <>');
  const path = ran.stdout.split(' ')[0]!;
  expect([readFileSync(path, 'utf8'), statSync(path).mode & 0o777, statSync(dirname(path)).mode & 0o777]).toEqual([
    secret,
    0o600,
    0o700,
  ]);
  await client.environments.set('file', { KEY: { value: 'rotated', secret: true } });
  await ran.waitFor('rotated');
  ran.process.kill('SIGKILL');
  await until(() => !existsSync(dirname(path)));
});

test('a secret file ends with its command, and needs a file system in memory', async () => {
  const consumer = await addConsumer(cluster, 'short');
  const ran = await cli(consumer, 'run short --secret-file=AT=KEY -- sh -c', 'printf $AT > $HERE/at; test -s $AT && exit 7');
  expect([ran.exitCode, existsSync(dirname(textOf('at')!))]).toEqual([7, false]);
  expect((await cli(consumer, 'run short --secret-file=KEY --secret-dir=/ -- true')).stderr).toContain('writes to no disk');
});

test('a revocation removes the cache of run: at the next start, and while a command runs', async () => {
  const consumer = await consumerOfTwo('gone');
  const line = `run gone,gone-top ${cacheOf('later')} -- true`;
  expect([await cli(consumer, line), cacheFiles('later').length]).toMatchObject([{ exitCode: 0, stdout: '', stderr: '' }, 2]);
  start(consumer, `run gone ${cacheOf('running')} -- sh -c`, idle);
  await until(() => cacheFiles('running').length === 1);
  await client.identities.deleteToken(consumer.tokenId);
  await until(() => cacheFiles('running').length === 0);
  expect([(await cli(consumer, `--timeout=1m ${line}`)).exitCode, cacheFiles('later')]).toEqual([1, []]);
});

test('run uses its cache while the issuer is unavailable, and removes it when the login has ended', async () => {
  const consumer = await addConsumer(cluster, 'login');
  const line = `run login ${cacheOf('login')} -- true`;
  await cli(consumer, line);
  const withLogin = (refreshToken: string | null): Promise<Result> => {
    // The member is no issuer, so each renewal fails.
    const login = {
      issuer: 'corp',
      url: `https://${addresses}`,
      clientId: 'cli',
      token: 'old',
      endMs: 1,
      refreshToken,
    };
    writeIn(folder, 'env-cli/tokens.json', JSON.stringify({ [addresses]: login }));
    return cli({ user: consumer.user.with({ env: { ENV_CLI_TOKEN: '', XDG_CONFIG_HOME: folder } }) }, line);
  };
  expect(await withLogin('valid')).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('from the cache') });
  expect(await withLogin(null)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('your login has ended') });
  expect(cacheFiles('login')).toEqual([]);
});

test('the agent keeps a template and a variable file, signals a program, and removes what it may no longer have', async () => {
  const consumer = await consumerOfTwo('site');
  writeIn(folder, 'conf.in', '${LEVEL} ${site-top:LEVEL};');
  const program = new Program(['sh', '-c', `trap 'cat conf || echo withdrawn' USR1; echo $$ > pid; echo up; ${idle}`], {
    cwd: folder,
  });
  await Promise.all([program.waitFor('up'), start(consumer, 'setup site').exited]);
  const files = `--template .=conf.in:conf --variable-file .=KEY:key.pem --file-owner ${userInfo().username}`;
  const agent = start(consumer, `agent . site-top --no-listen ${files} --reload-pid-file pid --reload-signal USR1`);
  await program.waitFor('info top;');
  expect(textOf('key.pem')).toBe(secret);
  await client.environments.set('site-top', { LEVEL: 'next' });
  await client.environments.unset('site', ['KEY']);
  await until(() => textOf('conf') === 'info next;' && !existsSync(pathOf('key.pem')));
  await client.access.change([{ revoke: consumer.grant }]);
  await agent.waitFor('conf: removed');
  agent.process.kill('SIGTERM');
  await program.waitFor('withdrawn');
  expect(await agent.exited).toBe(0);
  expect(agent.output).not.toContain('second line');
});

test('agent --once reloads only after a change, without its token, and reports a failed reload', async () => {
  const consumer = await addConsumer(cluster, 'once');
  const once = (file: string, ...flags: readonly string[]): Promise<Result> =>
    cli(consumer, `agent once --once --variable-file LEVEL:${pathOf(file)}`, ...flags);
  const command = '--reload-command=echo "$(cat $HERE/same)$ENV_CLI_TOKEN" >> $HERE/reloads';
  expect([(await once('same', command)).exitCode, (await once('same', command)).exitCode, textOf('reloads')]).toEqual([
    0,
    0,
    'info\n',
  ]);
  writeIn(folder, 'empty.pid', '');
  for (const [exitCode, message, ...flags] of [
    [1, 'exit code 3', '--reload-command=exit 3'],
    [1, 'was killed', `--reload-command=${idle}`, '--reload-timeout=10ms'],
    [1, 'does not start with a process id', `--reload-pid-file=${pathOf('empty.pid')}`],
    [0, 'no running process', `--reload-pid-file=${pathOf('absent.pid')}`],
  ] as const)
    expect(await once(message.replaceAll(' ', '-'), ...flags)).toMatchObject({
      exitCode,
      stderr: expect.stringContaining(message),
    });
});

test('run starts from its encrypted cache without the cluster, and --watch catches up when it returns', async () => {
  const consumer = await addConsumer(cluster, 'away');
  const line = `run away ${cacheOf('away')}`;
  await cli(consumer, `${line} -- true`);
  expect(textOf(`away/${cacheFiles('away')[0]}`)).not.toContain('second line');
  await client.environments.set('away', { LEVEL: 'debug' });
  await processes.end(1);
  const ran = start(consumer, `${line} --watch --debounce=1ms -- sh -c`, `echo "got $LEVEL"; ${idle}`);
  expect((await cli(consumer, `${line} --max-age=1ms --timeout=300ms -- true`)).exitCode).toBe(5);
  await ran.waitFor('got info');
  await ran.waitFor('of away from the cache');
  processes.startMember(1);
  await ran.waitFor('got debug');
});
