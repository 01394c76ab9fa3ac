import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import type { Live } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { folderOf } from '../../compat/packed-build.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { cliCommand, User } from '../../kit/user.ts';
import { Rotation } from '../rotation/rotation.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { goMissing } from '../../support/go-checks.ts';
import { type Env, secret } from './driver.ts';
import { type SdkCluster, useSdkCluster } from './sdk-cluster.ts';
import { pairThroughRelay, starterCases } from './starter-cases.ts';
import { nodeStarter, type Outcome, printVariables, Start } from './starters.ts';
import { pairWriter } from './write-relay.ts';

const folder = 'sdk/go/cmd/env-cli-run';
const testMsMax = 180_000;

test('env-cli-run has fewer than 500 lines, and imports only the standard library and the SDK', () => {
  const files = readdirSync(folder).filter((name) => !name.endsWith('_test.go'));
  const source = files.map((name) => readFileSync(join(folder, name), 'utf8')).join('');
  expect(source.split('\n').length).toBeLessThan(500);
  expect(new Set(source.match(/(?<=^\t(?:\w+ )?")\S+\.\S+(?="$)/gm))).toEqual(new Set(['env-cli.invalid/sdk/go']));
});

test('env-cli run and env-cli-run have the same list of variables that load code', () => {
  const table = /= \{\n(.*?)^\};/ms.exec(readFileSync('libs/clients/editing/src/code-variable-names.ts', 'utf8'))![1]!;
  const names = table.replace(/^ {2}(?:'[^']*'|\w+):|^ *\/\/.*/gm, '').match(/[\w*]+/g);
  expect(
    /`(.*?)`\)/s.exec(readFileSync(join(folder, 'code_variables.go'), 'utf8').split('Fields(')[1]!)![1]!.match(/\S+/g),
  ).toEqual(names);
});

test('env-cli run and env-cli-run take the same values for harmless', () => {
  const [, pattern] = /harmlessPattern =\s+\/(.*)\/;/.exec(
    readFileSync('libs/clients/editing/src/code-variable-names.ts', 'utf8'),
  )!;
  expect(readFileSync(join(folder, 'code_variables.go'), 'utf8')).toContain(`MustCompile(\`${pattern}\`)`);
});

describeWhere('programs that start a command with variables', linuxMissing ?? goMissing, () => {
  let cluster: SdkCluster;
  let program: string;

  const start = (line: string, env: Env = {}): Start =>
    new Start([program], [...line.split(' '), ...printVariables], { ...cluster.env('app'), ...env });
  const run = (line: string, env: Env = {}): Promise<Outcome> => start(line, env).outcome;
  /** In the script, `$0` is the program. */
  const shell = (script: string): Promise<Outcome> =>
    new Start(['bash', '--norc', '-c'], [script, program], cluster.env('app')).outcome;

  beforeAll(async () => {
    [program, cluster] = await Promise.all([buildEnvCliRun(), useSdkCluster({ members: 3 })]);
  }, 600_000);

  starterCases(() => cluster);

  test(
    'env-cli run --watch starts with one state of several environments',
    async () => {
      const { A, B } = await pairThroughRelay(cluster, nodeStarter, ['--watch', '--debounce=1h']);
      expect([A, B]).toEqual([expect.stringMatching(/^\d+$/), A]);
    },
    testMsMax,
  );

  test.each(['--cache-dir', '--watch --debounce=1h --cache-dir'])(
    'env-cli run %s starts with one state, although a transaction has reached only one environment',
    async (flags) => {
      const key = writeIn(cluster.folder, 'cache.key', 'ab'.repeat(32));
      const write = pairWriter(cluster.client, ['app/one', 'app/two']);
      await write();
      const sample = cluster.client.live('app/one');
      await sample.close();
      const loaded: Live<unknown>[] = [];
      let torn: Promise<unknown> | undefined;
      // The first environment stops following before the second transaction, and both are ready only after it.
      const tear = async (): Promise<void> => {
        await until(() => loaded.every(({ status }) => status.source === 'cluster'), 60_000);
        await loaded[0]!.close();
        await write();
        await until(() => loaded[1]!.environment.variables[0]!.value === '2', 60_000);
      };
      const ready = jest.spyOn(Object.getPrototypeOf(sample) as Live<unknown>, 'ready', 'get').mockImplementation(function (
        this: Live<unknown>,
      ) {
        if (!loaded.includes(this)) loaded.push(this);
        return (torn ??= Promise.resolve().then(tear)).then(() => this);
      });
      try {
        const cache = [useFolder(), '--cache-key-file', key];
        const args = [
          'run',
          'app/one,app/two',
          '--timeout=1m',
          ...flags.split(' '),
          ...cache,
          '--',
          '/bin/sh',
          '-c',
          'exit $A$B',
        ];
        expect(await new User({ env: cluster.env('app') }).attempt(args)).toMatchObject({ exitCode: 22 });
      } finally {
        ready.mockRestore();
      }
    },
    testMsMax,
  );

  test('the command replaces env-cli-run, and inherits the limits, descriptors, signals and bytes of its caller', async () => {
    // With a pipe or `$(…)`, ls could see a descriptor that the shell has opened for it and not closed yet.
    const show = `sh -c 'printf "%s " $$ $(ulimit -Sn); ls -m /proc/$$/fd; grep -E "Sig(Blk|Ign)" /proc/self/status; printf %s "$RAW" | od -An -tx1'`;
    const { stdout, stderr } = await shell(
      `ulimit -Sn 321; trap '' HUP; exec 7</dev/null; export RAW=$'\\xff\\xfe'; ${show}; echo $$; exec "$0" app/base -- ${show}`,
    );
    const [direct, started] = stdout.split(/^(?=\d+\n)/m) as [string, string];
    const pid = started.split('\n')[0];
    expect([started, stderr]).toEqual([direct.replace(/^\d+/, `${pid}\n${pid}`), '']);
    expect(direct).toMatch(/ 321 .*7.*SigIgn:\t0+1\n ff fe/s);
  });

  test('the command ignores SIGHUP and SIGINT like its caller, but SIGPIPE only with its own trap', async () => {
    const show = 'grep SigIgn /proc/self/status';
    const { stdout } = await shell(
      `trap '' HUP INT QUIT PIPE TERM; "$0" app/base -- ${show}; "$0" app/base -- sh -c 'trap "" PIPE; exec ${show}'`,
    );
    expect(stdout).toMatch(/^SigIgn:\t0+3\nSigIgn:\t0+1003\n$/);
  });

  test('settings for a Go application reach it, and do not break env-cli-run', async () => {
    const settings = {
      GODEBUG: 'http2debug=2,netdns=cgo,unknown=1',
      GOMAXPROCS: '1',
      GOMEMLIMIT: '1MiB',
      GOGC: 'off',
      HTTPS_PROXY: 'unused',
    };
    expect(await run('app/base', settings)).toMatchObject({ stderr: '', variables: { ...settings, A: 'base' } });
  });

  test('the command gets the identity only with --pass-token, or from its environment', async () => {
    const token = readFileSync(cluster.tokenFile('app'), 'utf8').trim();
    const identity = { ...cluster.env(null), ENV_CLI_TOKEN: token, ENV_CLI_AGENT_PASSWORD_FILE: 'unused' };
    const names = Object.keys((await run('app/empty', identity)).variables);
    expect(names).toEqual(['ENV_CLI_CA', 'ENV_CLI_ENDPOINT', 'ENV_CLI_URL', 'XDG_CONFIG_HOME']);
    expect((await run('app/empty --pass-token', identity)).variables).toEqual({ ...cluster.env('app'), ...identity });
    await cluster.client.environments.create('app/own-token', { variables: { ENV_CLI_TOKEN: 'own' } });
    expect((await run('app/own-token --preserve-env', { ENV_CLI_TOKEN: token })).variables['ENV_CLI_TOKEN']).toBe('own');
  });

  test.each([
    ['app/base --watch', {}, /only 'env-cli run' has --watch/],
    ['app/base --token=planted', {}, /Set the variable ENV_CLI_TOKEN/],
    ['app/base server planted', {}, /write -- before the command/],
    ['app/base', { ENV_CLI_URL: '' }, /set ENV_CLI_URL .*ENV_CLI_ENDPOINT/],
    ['app/base', { ENV_CLI_URL: 'https://user:planted@127.0.0.1' }, /must have the form https:/],
  ])('env-cli-run explains the mistake in %s with %j, and quotes no secret', async (line, env, message) => {
    const outcome = await run(line, env);
    expect(outcome).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringMatching(message) });
    expect(outcome.stderr).not.toContain('planted');
  });

  test(
    'env-cli-run explains the address of a gRPC port',
    async () => {
      const { stdout, stderr } = await run('app/base --timeout 5s', {
        ENV_CLI_URL: `https://${cluster.processes.member(1).apiAddress}`,
      });
      expect([stdout, stderr]).toEqual(['', expect.stringContaining('gRPC')]);
    },
    testMsMax,
  );

  test('requests that never arrive in time end with the exit code of an outage', async () => {
    const server = createServer((_request, response) => response.writeHead(408).end('{"reason":"REQUEST_INCOMPLETE"}'));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const env = { ENV_CLI_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
    const outcome = await new Start([program], ['app/base', '--timeout=1s', ...printVariables], env).outcome;
    server.close();
    expect(outcome).toMatchObject({ exitCode: 5, stdout: '' });
  });

  test('env-cli-run refers to env-cli run only for options that it has', async () => {
    const options = /optionsOfRun = strings.Fields\(`(.*?)`/s
      .exec(readFileSync(join(folder, 'options.go'), 'utf8'))![1]!
      .split(/\s+/);
    const pages = await Promise.all(['run --help', 'help options'].map((line) => cluster.admin.run(line)));
    expect(pages.flatMap(({ stdout }) => stdout.match(/(?<=^ {2})--[\w-]+/gm))).toEqual(expect.arrayContaining(options));
  });

  test(
    'env-cli-run explains http:// at a port with TLS while it waits',
    async () => {
      const waiting = start('app/base', { ENV_CLI_URL: cluster.origins[0]!.replace('https', 'http'), ENV_CLI_TOKEN_FILE: '' });
      await waiting.waitFor('waiting for');
      const message = waiting.stderr;
      waiting.process.kill('SIGTERM');
      expect([message, (await waiting.outcome).exitCode]).toEqual([expect.stringContaining('needs https://'), 143]);
    },
    testMsMax,
  );

  test('--install replaces a file, also the running one, by an executable copy, and needs no cluster', async () => {
    const target = join(cluster.folder, 'installed');
    const copy = join(target, 'env-cli-run');
    const refused = await shell(`"$0" --install ${target}/`);
    expect([refused.exitCode, refused.stderr]).toEqual([1, expect.stringContaining('its folder exists')]);
    mkdirSync(target);
    const script = `umask 077; env -i "$0" --install ${target} && ${copy} --install ${copy} && ${copy} --install=${target}/other && ${copy} --version`;
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly version: string };
    expect(await shell(script)).toMatchObject({ exitCode: 0, stdout: `${version}\n` });
    expect(readdirSync(target)).toEqual(['env-cli-run', 'other']);
    expect([statSync(copy).mode & 0o777, readFileSync(copy).equals(readFileSync(program))]).toEqual([0o755, true]);
  });

  test('the page of env-cli-run has each of its options', async () => {
    const options = (await shell('"$0" --help')).stdout.match(/(?<=^ {2})--[\w-]+/gm)!;
    expect(readFileSync('docs/programs/env-cli-run.md', 'utf8').match(/(?<=^\| `)--[\w-]+/gm)).toEqual(options);
  });

  test(
    'starts spread over the members, and appear in the audit log and among the instances',
    async () => {
      await cluster.create('spread');
      // The chance that 60 starts miss one of three members is below 1 in 10 billion.
      for (let count = 0; count < 60; count++) expect((await run('spread', cluster.env('spread'))).exitCode).toBe(0);
      await until(async () => {
        const memberIds = new Set<number>();
        for await (const { records } of cluster.client.access.audit({ principal: 'service:default/spread', verb: 'reveal' }))
          for (const { memberId } of records) memberIds.add(memberId);
        return memberIds.size === 3;
      });
      const { revision, instances } = await cluster.client.instances.list('spread');
      expect(instances).toMatchObject([{ principal: 'service:default/spread', host: '127.0.0.1', subscribed: false, revision }]);
    },
    testMsMax,
  );

  test.each(['app/db', 'app/base,app/other-db'])(
    'a start with %s keeps the old login of a rotation until the next start',
    async (line) => {
      const name = line.split(',').at(-1)!;
      await cluster.client.environments.create(name);
      const rotation = new Rotation(cluster.folder, name, cluster.env(null));
      rotation.set({ consumers: ['service:default/app'] });
      await rotation.step();
      expect((await run(line)).variables['DB_USER']).toBe('a');
      await rotation.due();
      expect(await rotation.waits()).toContain(`service:default/app at 127.0.0.1 (${name}) has read only the old password`);
      expect(rotation.enabled).toBe('ab');
      expect((await run(line)).variables['DB_USER']).toBe('b');
      await rotation.step();
      expect(rotation.enabled).toBe('b');
    },
    testMsMax,
  );

  test.each([
    ['this version', () => cliCommand],
    ['0.8.0', () => [process.execPath, join(folderOf('level-8-0442d89'), 'dist/cli.js')]],
  ])(
    'env-cli-run waits for an agent of %s, and needs no identity there',
    async (_version, cliOf) => {
      const address = `127.0.0.1:${(await freePorts(1))[0]}`;
      const passwordFile = writeIn(cluster.folder, 'password', 'planted-password-of-the-agent-0123456789\n');
      const env = { ENV_CLI_AGENT_URL: `http://${address}`, ENV_CLI_AGENT_PASSWORD_FILE: passwordFile, ENV_CLI_TOKEN_FILE: '' };
      const agent = [...cliOf(), 'agent', 'app/base', 'app/prod', '--listen', address, '--password-file', passwordFile];
      const early = start('app/base,app/prod --timeout 3m', env);
      await early.waitFor('waiting for');
      new User({ env: cluster.env('app') }).start(agent);
      const { variables, stderr } = await early.outcome;
      expect(variables).toMatchObject({ A: 'prod', B: 'base', KEY: secret });
      expect(stderr).not.toContain('outdated');
      expect(await run('app/base,app/odd', env)).toMatchObject({
        exitCode: 1,
        stdout: '',
        stderr: expect.stringContaining('PATH_NOT_FOUND'),
      });
    },
    testMsMax,
  );

  test('env-cli-run warns if the values of an agent can be outdated', async () => {
    const agent = createServer((_request, response) =>
      response.writeHead(200, { age: '90', etag: '"1"', 'x-env-cli-revision': 1 }).end('{"A":"1"}'),
    );
    await once(closedAtEnd(agent).listen(0, '127.0.0.1'), 'listening');
    expect(await run('old', { ENV_CLI_AGENT_URL: `http://127.0.0.1:${(agent.address() as AddressInfo).port}` })).toMatchObject({
      variables: { A: '1' },
      stderr: 'env-cli-run: the values of old can be outdated: the cluster confirmed them 1m30s ago.\n',
    });
  });

  test(
    'env-cli-run passes over a member that does not respond',
    async () => {
      const silent = ((await cluster.client.cluster.status()).leaderId % 3) + 1;
      cluster.processes.signal(silent, 'SIGSTOP');
      try {
        const outcomes = await Promise.all(Array.from({ length: 12 }, () => run('app/base,app/prod')));
        expect(outcomes.map(({ variables }) => variables['A'])).toEqual(Array.from(outcomes, () => 'prod'));
      } finally {
        cluster.processes.signal(silent, 'SIGCONT');
      }
    },
    testMsMax,
  );

  test(
    'env-cli-run waits for a cluster without a majority, and ends on a signal meanwhile',
    async () => {
      await cluster.kill(1, 2);
      const starts = ['app/base', 'app/base,app/prod', 'app/base', 'app/base'].map((names) => start(`${names} --timeout 3m`));
      await Promise.all(starts.map((each) => each.waitFor('waiting for')));
      starts[2]!.process.kill('SIGTERM');
      starts[3]!.process.kill('SIGINT');
      await cluster.processes.startStopped();
      const outcomes = await Promise.all(starts.map(({ outcome }) => outcome));
      expect(outcomes.map(({ exitCode, variables }) => [exitCode, variables['A']])).toEqual([
        [0, 'base'],
        [0, 'prod'],
        [143, undefined],
        [130, undefined],
      ]);
    },
    testMsMax,
  );
});
