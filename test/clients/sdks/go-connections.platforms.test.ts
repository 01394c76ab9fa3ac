import { readFileSync } from 'node:fs';

import { type Connection, connectionIn, formatConnection, parseConnection } from '@env-cli/connections';
import { beforeAll, expect, test } from '@jest/globals';

import { forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { Driver, type Env, secret } from './driver.ts';
import { type SdkCluster, useSdkCluster } from './sdk-cluster.ts';
import { type Outcome, printVariables, Start } from './starters.ts';
import { buildDrivers, type Sdk, sdksMissing } from './tools.ts';

forbidFailedAttempts();

const vectors = JSON.parse(readFileSync('sdk/connection-vectors.json', 'utf8')) as {
  readonly valid: readonly { readonly connection: Connection }[];
};

describeWhere('connections in env-cli-run and the Go SDK', linuxMissing ?? sdksMissing, () => {
  const values = { LEVEL: '7', KEY: secret };
  let cluster: SdkCluster;
  let program: string;
  let sdks: readonly Sdk[];
  let line: string;

  const run = (env: Env, args = ['shop/prod']): Promise<Outcome> =>
    new Start([program], [...args, ...printVariables], env).outcome;
  const changed = (parts: Partial<Connection>): Env => ({
    ENV_CLI_CONNECTION: formatConnection({ ...parseConnection(line, 'it'), ...parts }),
  });
  const fileOf = (text: string, encoding?: BufferEncoding): string =>
    writeIn(cluster.folder, 'line', Buffer.from(text, encoding));

  beforeAll(async () => {
    [program, sdks, cluster] = await Promise.all([buildEnvCliRun(), buildDrivers(useFolder()), useSdkCluster({ members: 1 })]);
    await cluster.set('shop/prod', '7');
    line = (await cluster.admin.run('token create shop/web --read shop/prod -o connection')).stdout.trim();
  }, 600_000);

  test('the Go SDK needs only a connection', async () => {
    const go = sdks.find(({ name }) => name === 'Go')!;
    expect(await Driver.result(go, { args: ['load', 'shop/prod'], env: { ENV_CLI_CONNECTION: line } })).toMatchObject({
      level: '7',
    });
  });

  test('env-cli-run needs only a connection, and its command gets it only with --pass-token', async () => {
    const env = { ENV_CLI_CONNECTION: line };
    expect((await run(env)).variables).toEqual(values);
    expect((await run(env, ['shop/prod', '--pass-token'])).variables).toEqual({ ...values, ...env });
  });

  test.each(['utf8', 'utf16le'] as const)('a file with a connection can be in %s', async (encoding) => {
    expect((await run({ ENV_CLI_CONNECTION_FILE: fileOf(`\uFEFF${line}\r\n`, encoding) })).variables).toEqual(values);
  });

  test('a connection without a token takes another credential', async () => {
    expect((await run({ ...changed({ token: '' }), ENV_CLI_TOKEN: parseConnection(line, 'it').token })).variables).toEqual(
      values,
    );
  });

  test('the CAs of the system count only with systemCas, or without a CA', async () => {
    const { ca } = vectors.valid[0]!.connection;
    const system = { SSL_CERT_FILE: cluster.pem('ca') };
    for (const parts of [{ ca, systemCas: true }, { ca: '' }])
      expect((await run({ ...changed(parts), ...system })).exitCode).toBe(0);
    expect((await run(changed({ systemCas: true }))).exitCode).toBe(0);
    for (const env of [{ ...changed({ ca }), ...system }, changed({ ca, systemCas: true })])
      expect((await run(env)).stderr).toMatch(/CERTIFICATE_REFUSED.*ENV_CLI_CONNECTION/);
  });

  test('a damaged line and a contradicting variable get the sentences of the command line', async () => {
    const rivals = 'CONNECTION_FILE ENDPOINT URL CA CONTEXT REGION_CONTEXTS TOKEN TOKEN_FILE CERT IDENTITY'.split(' ');
    const damaged = [line.repeat(30), `"${line}"`, line.replace('.1.', '.2.'), `${line} x`, line.slice(0, -3), `${line}0`];
    for (const env of [
      ...rivals.map((name) => ({ ENV_CLI_CONNECTION: line, [`ENV_CLI_${name}`]: 'x' })),
      ...damaged.map((text) => ({ ENV_CLI_CONNECTION: text })),
      { ENV_CLI_CONNECTION_FILE: fileOf('envcli-connection.1.ew...ae52387b') },
    ]) {
      const { exitCode, stderr } = await run(env);
      expect(exitCode).toBe(2);
      expect(() => connectionIn(env, readFileSync)).toThrow(new Error(stderr.replace('env-cli-run: INVALID_FIELD: ', '').trim()));
    }
  });

  test('the messages for no address and for the gRPC port lead to a connection', async () => {
    expect(await run({})).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('-o connection') });
    expect(await run(changed({ urls: [] }))).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('http.listen') });
    const env = { ...cluster.env(null), ENV_CLI_URL: `https://${cluster.processes.member(1).apiAddress}` };
    expect((await run(env, ['shop/prod', '--timeout=1s'])).stderr).toContain('ENV_CLI_CONNECTION');
  });

  test('a line in a wrong place is refused, and not printed', async () => {
    const { token } = parseConnection(line, 'it');
    const env = { ENV_CLI_URL: cluster.origins[0]!, ENV_CLI_CA: cluster.pem('ca') };
    const inVariables = (...names: readonly string[]): Promise<Outcome>[] =>
      names.map((name) => run({ ...env, [`ENV_CLI_${name}`]: line }));
    const explained = await Promise.all([
      ...inVariables('CONNECTION_FILE', 'URL', 'AGENT_URL', 'NAMESPACE', 'TOKEN'),
      run({ ...env, ENV_CLI_TOKEN_FILE: fileOf(line) }),
      run(env, [line]),
      run(env, ['shop/prod', '--only', line]),
    ]);
    for (const { stdout, stderr } of [...explained, ...(await Promise.all(inVariables('CA', 'CERT', 'KEY', 'TOKEN_FILE')))])
      expect([stdout === '', stderr.includes(token)]).toEqual([true, false]);
    for (const { stderr } of explained) expect(stderr).toContain(' in ENV_CLI_CONNECTION');
  });
});
