import { join } from 'node:path';

import { createAuthority } from '@env-cli/certificates';
import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { writeIn } from '../../kit/folder.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { type Env, secret } from './driver.ts';
import type { SdkCluster } from './sdk-cluster.ts';
import { nodeStarter, printVariables, Start, type Starter } from './starters.ts';
import { pairWriter, withWriteRelay } from './write-relay.ts';

const odd = {
  EMPTY: '',
  'dotted.name': 'a',
  'dashed-name': 'b',
  ['__proto__']: 'c',
  LINES: ' one\r\ntwo\n',
  SHELL_TEXT: '\'"$(exit 1)`a`\\ a=b %s',
  UNICODE: '\uFEFFü\u2028😀\u0001<&>',
};

interface Case {
  /** The arguments, separated by spaces. Without `--`, the command prints its variables. BIN is a folder with scripts. */
  readonly line: string;
  readonly local?: Env;
  readonly exitCode?: number;
  /** Null: the command does not have the variable. Without this field and `stdout`, the command must not start. */
  readonly variables?: Readonly<Record<string, string | null>>;
  readonly stdout?: string;
  /** By default, there is no message. */
  readonly message?: RegExp;
}

const cases: Readonly<Record<string, Case>> = {
  'the command gets values, secrets and local variables': {
    line: 'app/base',
    local: { OWN: 'x' },
    variables: { A: 'base', KEY: secret, OWN: 'x' },
  },
  'a later environment wins': { line: 'app/base,app/prod', variables: { A: 'prod', B: 'base', KEY: secret } },
  'the last place of a repeated environment counts': { line: 'app/base,app/prod,app/base', variables: { A: 'base', C: 'prod' } },
  'an environment wins over a local variable': { line: 'app/base', local: { A: 'local' }, variables: { A: 'base' } },
  '--preserve-env keeps local variables, also empty ones': {
    line: '--preserve-env app/base',
    local: { A: '' },
    variables: { A: '', B: 'base' },
  },
  '--only selects from all environments, and can be repeated': {
    line: '--only=A app/base,app/prod --only B,',
    variables: { A: 'prod', B: 'base', C: null, KEY: null },
  },
  '--only accepts a preserved variable': {
    line: 'app/base --only OWN --preserve-env',
    local: { OWN: 'x' },
    variables: { OWN: 'x', A: null },
  },
  '--only needs each variable': {
    line: 'app/base,app/prod --only A,OWN',
    local: { OWN: 'x' },
    exitCode: 3,
    message: /no variable OWN in app\/base or app\/prod/,
  },
  'an empty --only does not mean all': { line: 'app/base --only ,', exitCode: 2, message: /at least one name/ },
  'odd names and values arrive unchanged': { line: 'app/odd', variables: odd },
  'odd names and values arrive unchanged from several environments': { line: 'app/empty,app/odd', variables: odd },
  'a shell gets a warning about names that it drops': {
    line: 'app/odd -- sh -c :',
    stdout: '',
    message: /sh can drop names .*dashed-name, dotted.name/,
  },
  'an empty environment starts the command': { line: 'app/empty', variables: {} },
  'inherited values and templates arrive': {
    line: 'app/empty,app/child',
    variables: { B: 'base', KEY: secret, URL: `db://${secret}` },
  },
  'a zero byte is refused': { line: 'app/zero', exitCode: 1, message: /ZERO contains a zero byte/ },
  'a value above the limit of the system is named': {
    line: 'app/long',
    exitCode: 126,
    message: /LONG \(131072 bytes\) is too long/,
  },
  'a value at the limit of the system arrives': { line: 'app/long --only FITS', variables: { FITS: 'x'.repeat(131_066) } },
  'environments that exceed one response arrive': { line: 'app/large-1,app/large-2,app/large-3 --only N', variables: { N: '3' } },
  'a frozen environment starts with a warning': { line: 'app/frozen', variables: { OLD: '1' }, message: /app\/frozen is frozen/ },
  'a frozen environment among several is named': {
    line: 'app/base,app/frozen',
    variables: { OLD: '1' },
    message: /app\/frozen is frozen/,
  },
  'a missing environment starts nothing': { line: 'app/absent', exitCode: 3, message: /app\/absent.* does not exist/ },
  'one missing environment among several starts nothing': {
    line: 'app/base,app/absent,app/prod',
    exitCode: 3,
    message: /[^,]app\/absent[^,]* does not exist/,
  },
  'one forbidden environment among several starts nothing': { line: 'app/base,payroll', exitCode: 1, message: /reveal.*payroll/ },
  'a reader without the right to secrets starts nothing': { line: 'app/base,viewed', exitCode: 1, message: /reveal.*viewed/ },
  'a wrong token starts nothing': {
    line: 'app/base,app/prod',
    local: { ENV_CLI_TOKEN: 'envcli_planted', ENV_CLI_TOKEN_FILE: '' },
    exitCode: 1,
    message: /token/,
  },
  'a missing token file starts nothing': {
    line: 'app/base',
    local: { ENV_CLI_TOKEN_FILE: 'BIN/absent' },
    exitCode: 1,
    message: /token/i,
  },
  'members with a certificate of another CA are refused': {
    line: 'app/base',
    local: { ENV_CLI_CA: 'BIN/other-ca' },
    exitCode: 1,
    message: /certificate/,
  },
  'an invalid name starts nothing': { line: 'app/base,App?', exitCode: 1, message: /App\?/ },
  'the namespace comes from its variable': {
    line: 'app/base,app/prod',
    local: { ENV_CLI_NAMESPACE: 'other' },
    exitCode: 1,
    message: /other/,
  },
  'an empty name in a list is a usage error': { line: 'app/base,', exitCode: 2, message: /16 environments/ },
  'more than 16 environments are a usage error': { line: `${'a,'.repeat(16)}a`, exitCode: 2, message: /16 environments/ },
  'an unknown option is a usage error': { line: 'app/base --colour-me', exitCode: 2, message: /--colour-me/ },
  'a timeout needs its unit': { line: 'app/base --timeout 5', exitCode: 2, message: /with its unit/ },
  'an unreachable cluster starts nothing': {
    line: 'app/base --timeout 500ms',
    local: { ENV_CLI_URL: 'https://CLOSED', ENV_CLI_ENDPOINT: 'CLOSED' },
    exitCode: 5,
    message: /127\.0\.0\.1/,
  },
  'variables that load code cause a warning': {
    line: 'app/code',
    variables: { PERL5OPT: '-w' },
    message: /app\/code sets PERL5OPT, npm_config_x, which [^.]*\.\n$/,
  },
  'variables that load code can be refused': {
    line: 'app/code --refuse-code-variables --allow-code-variables PERL5OPT',
    exitCode: 1,
    message: /refused: app\/code sets npm_config_x,.* --allow-code-variables PERL5OPT,npm_config_x\./,
  },
  'allowed variables that load code cause no message': {
    line: 'app/code --refuse-code-variables --allow-code-variables PERL5OPT,npm_config_x',
    variables: { ENV: 'production' },
  },
  'a variable that the command does not get is not refused': {
    line: 'app/code --refuse-code-variables --only ENV',
    variables: { PERL5OPT: null },
  },
  'the exit code is that of the command': { line: 'app/base -- BIN/exits 42', exitCode: 42, stdout: '' },
  'the arguments of the command stay unchanged': {
    line: 'app/base -- echo --only -- --help $A',
    stdout: '--only -- --help $A\n',
  },
  'the command is searched in the PATH of the environment': {
    line: 'app/path --allow-code-variables PATH -- exits 7',
    exitCode: 7,
    stdout: '',
  },
  'the search passes over a file that is not executable': {
    line: 'app/base -- echo a',
    local: { PATH: 'BIN:/usr/bin:/bin' },
    stdout: 'a\n',
  },
  'a script without #! runs in sh': { line: 'app/base -- BIN/bare x', stdout: 'base x\n' },
  'a missing command gives 127': { line: 'app/base -- absent-command', exitCode: 127, message: /the command does not exist/ },
  'a missing interpreter gives 127': {
    line: 'app/base -- BIN/orphan',
    exitCode: 127,
    message: /the interpreter in its first line does not exist/,
  },
  'a file that is not executable gives 126': { line: 'app/base -- BIN/echo', exitCode: 126, message: /not executable/ },
  'a folder gives 126': { line: 'app/base -- BIN', exitCode: 126, message: /not executable/ },
};

async function createEnvironments(cluster: SdkCluster, bin: string): Promise<void> {
  const { environments, links, access } = cluster.client;
  const contents = {
    'app/base': { A: 'base', B: 'base', KEY: { value: secret, secret: true } },
    'app/prod': { A: 'prod', C: 'prod' },
    'app/odd': odd,
    'app/empty': {},
    'app/zero': { ZERO: { value: `${secret}\0`, secret: true } },
    'app/long': { LONG: { value: 'planted'.padEnd(131_067), secret: true }, FITS: 'x'.repeat(131_066) },
    'app/code': { PERL5OPT: '-w', npm_config_x: '1', ENV: 'production' },
    'app/path': { PATH: bin },
    'app/child': {},
    'app/frozen': {},
    payroll: { OLD: '1' },
    viewed: { A: '1' },
  };
  for (const [name, variables] of Object.entries(contents)) await environments.create(name, { variables });
  const filling = Object.fromEntries(Array.from({ length: 8 }, (_, at) => [`V${at}`, 'x'.repeat(220_000)]));
  for (const N of '123') await environments.create(`app/large-${N}`, { variables: { ...filling, N } });
  for (const [source, heir] of [
    ['app/base', 'app/child'],
    ['payroll', 'app/frozen'],
  ] as const) {
    await links.grant(source, { scope: heir });
    await links.setParents(heir, [source]);
  }
  await environments.set('app/child', { URL: { template: 'db://${KEY}' } });
  await links.revoke('payroll', 'app/frozen');
  const grant = { subject: 'service:default/app', namespace: 'default' };
  await access.change([
    { give: { ...grant, role: 'consumer', environments: 'app/' } },
    { give: { ...grant, role: 'viewer', environments: 'viewed' } },
  ]);
  await cluster.replaceToken('app');
  writeIn(bin, 'other-ca', (await createAuthority()).certificate);
  const scripts = { exits: '#!/bin/sh\nexit $1\n', bare: 'echo $A $1\n', orphan: '#!/absent/sh\n', echo: '' };
  for (const [name, text] of Object.entries(scripts)) writeIn(bin, name, text, text === '' ? 0o644 : 0o755);
}

/** The rules that `env-cli run` and `env-cli-run` share. It creates environments below `app/`, which the service `app` can read. */
export function starterCases(clusterOf: () => SdkCluster): void {
  const bin = (): string => join(clusterOf().folder, 'bin');
  beforeAll(() => createEnvironments(clusterOf(), bin()));

  describe.each(['env-cli run', 'env-cli-run'])('%s', (program) => {
    let starter: Starter;
    let closed: string;
    const filled = (text: string): string => text.replace('BIN', bin()).replace('CLOSED', closed);
    beforeAll(async () => {
      starter = program === 'env-cli run' ? nodeStarter : [await buildEnvCliRun()];
      closed = `127.0.0.1:${(await freePorts(1))[0]}`;
    }, 600_000);

    test.each(Object.entries(cases))(
      '%s',
      async (_title, { line, local = {}, exitCode = 0, variables, stdout = '', message = /^$/ }) => {
        const args = [...line.split(' ').map(filled), ...(line.includes(' -- ') ? [] : printVariables)];
        const own = Object.fromEntries(Object.entries(local).map(([name, value]) => [name, filled(value)]));
        const outcome = await new Start(starter, args, { ...clusterOf().env('app'), ...own }).outcome;
        expect(outcome.stderr).not.toContain('planted');
        expect([outcome.exitCode, outcome.stderr]).toEqual([exitCode, expect.stringMatching(message)]);
        const received = variables && Object.keys(variables).map((name) => [name, outcome.variables[name] ?? null]);
        expect(received ?? outcome.stdout).toEqual(variables === undefined ? stdout : Object.entries(variables));
      },
    );

    test('a start reveals each environment once in the audit log', async () => {
      const cluster = clusterOf();
      const names = ['a', 'b'].map((name) => `app/${starter.length}${name}`);
      for (const name of names) await cluster.set(name, '0');
      expect((await new Start(starter, [names.join(), ...printVariables], cluster.env('app')).outcome).exitCode).toBe(0);
      for (const environment of names) {
        const counts = await until(async () => {
          const found = [];
          for await (const { records } of cluster.client.access.audit({ environment, verb: 'reveal' })) found.push(...records);
          return found.length > 0 && found.map(({ principal, count }) => [principal, count]);
        });
        expect(counts).toEqual([['service:default/app', 1]]);
      }
    });

    test('several environments show one state, although a transaction precedes each request', async () => {
      const { A, B } = await pairThroughRelay(clusterOf(), starter, []);
      expect([A, B]).toEqual([expect.stringMatching(/^\d+$/), A]);
    });
  });
}

/** Returns the variables of a command that starts while each request waits for a transaction over two environments. */
export async function pairThroughRelay(cluster: SdkCluster, starter: Starter, flags: readonly string[]): Promise<Env> {
  const write = pairWriter(cluster.client, ['app/one', 'app/two']);
  await write();
  // A client of gRPC would leave a relay to a follower.
  const leaderId = (await cluster.client.cluster.status()).leaderId;
  const target = starter === nodeStarter ? cluster.processes.member(leaderId).apiAddress : cluster.origins[0]!;
  const { variables, stderr } = await withWriteRelay(target, write, (address) => {
    const env = { ...cluster.env('app'), ENV_CLI_ENDPOINT: address, ENV_CLI_URL: `https://${address}` };
    return new Start(starter, ['app/one,app/two', '--timeout=1m', ...flags, ...printVariables], env).outcome;
  });
  expect(stderr).not.toContain('cannot');
  return variables;
}
