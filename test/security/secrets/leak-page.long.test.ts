import { execFile } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

import { beforeAll, expect, test } from '@jest/globals';

import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { GlobalPrefix } from '../../manual/readme/global-prefix.ts';
import { installMsMax, userEnv } from '../../manual/readme/installation.ts';
import { blockWith } from '../../clients/rotation/page.ts';
import { describeWhere } from '../../support/capability.ts';
import { packedFile } from '../../support/packed.ts';
import { blocksOf, comparable } from '../../support/page-blocks.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';

const blocks = blocksOf('docs/security/leak.md');
const asBob = '--cert certs/user-bob.pem --key certs/user-bob-key.pem';

describeWhere('docs/security/leak.md', postgresMissing(15), () => {
  let cluster: Cluster;
  let server: PostgresServer;
  let user: GlobalPrefix;

  /** Only the address of the database differs from the pages. */
  const local = (text: string): string => text.replaceAll('db.internal', '127.0.0.1').replace('5432', String(server.port));

  /** `reply` is the input. With `prompt`, it is typed when the output matches. */
  function attempt(lines: string, reply = '', prompt?: RegExp): Promise<{ readonly isOk: boolean; readonly output: string }> {
    const env = {
      ...user.env,
      PATH: `${user.env['PATH']}:${server.bin}`,
      // A job gets no questions.
      CI: '',
      PGPORT: String(server.port),
      ENV_CLI_ENDPOINT: cluster.addresses,
      ENV_CLI_CA: 'certs/ca.pem',
      ENV_CLI_CERT: 'certs/user-admin.pem',
      ENV_CLI_KEY: 'certs/user-admin-key.pem',
    };
    return new Promise((resolve) => {
      const done = (error: unknown, stdout: string, stderr: string): void =>
        resolve({ isOk: error === null, output: stdout + stderr });
      const child = execFile('bash', ['-eo', 'pipefail', '-c', local(lines)], { cwd: user.home, env }, done);
      child.stdin!.on('error', () => undefined);
      if (prompt === undefined) child.stdin!.end(reply);
      else child.stdout!.on('data', (text: string) => prompt.test(text) && child.stdin!.write(reply));
    });
  }

  async function shell(lines: string, reply?: string, prompt?: RegExp): Promise<string> {
    const { isOk, output } = await attempt(lines, reply, prompt);
    if (!isOk) throw new Error(`${lines}: ${output}`);
    return output.replaceAll(/ +/g, ' ');
  }

  /** `script` gives the command a terminal. */
  const onTerminal = (line: string, prompt: RegExp, reply: string): Promise<string> =>
    shell(`script -qec "${line.replace(/ #.*/, '')}" /dev/null`, `${reply}\r`, prompt);

  beforeAll(async () => {
    server = closedAtEnd(new PostgresServer());
    [cluster] = await Promise.all([useCluster({ access: true, http: true }), server.start(15)]);
    user = new GlobalPrefix(useFolder(), userEnv(process.execPath));
    user.install(await packedFile('full'));
    cpSync(join(cluster.folder, 'certs'), join(user.home, 'certs'), { recursive: true });
    writeFileSync(join(user.home, 'db-ca.pem'), server.ca);
    writeFileSync(join(user.home, 'rotation.yaml'), local(blockWith('every: 30d')));
    const unset = 'env -u ENV_CLI_ENDPOINT -u ENV_CLI_CA -u ENV_CLI_CERT -u ENV_CLI_KEY';
    await shell(blockWith('--print-setup') + blockWith('session_user').replace('ENV_CLI_CONNECTION_FILE', `${unset} $&`));
  }, installMsMax);

  test('the page leads from the readers of a password to its end, with the installed package, TLS and access control', async () => {
    const { environments } = cluster.client;
    const { environment } = await environments.get('payments/db', { view: 'full' });
    const leaked = environment.variables.find(({ name }) => name === 'DB_PASSWORD')!.value!;
    await environments.create('payments/report', {
      variables: { DB_URL: { value: `postgres://payments_a:${leaked}@db/payments`, noGuess: true } },
    });
    await environments.create('payments/prod', { variables: { STRIPE_KEY: { value: 'sk_first', secret: true } } });
    await shell(`env-cli certs user bob --directory certs; env-cli access grant bob developer payments/
      env-cli export payments/db --reveal ${asBob} >/dev/null; env-cli export payments/prod --reveal ${asBob} >/dev/null`);
    const [find, close, rotate, replace, relink, prove, redact, redactCopies, ...others] = blocks.map(({ input }) => input);
    expect(others).toEqual([]);
    const login = prove!.replace(/--revision \d+/, `--revision ${environment.modifyRevision}`);
    expect(await shell(login)).toContain('(1 row)');

    const outputs = [await shell(find!), await shell(close!)];
    expect(outputs[0]).toMatch(/bob reveal payments\/db[^]*\nbob 127\.0\.0\.1[^]*payments\/report DB_URL contains/);
    expect(outputs[1]).toMatch(/replace payments\/db: DB_PASSWORD; last[^]*replace payments\/prod: STRIPE_KEY; last/);
    outputs.push(await shell(rotate!), await onTerminal(replace!.trim(), /STRIPE_KEY/, 'sk_second'), await shell(relink!));
    expect(await shell('env-cli access remove bob --dry-run')).toMatch(
      /earlier payments\/db: DB_PASSWORD;[^]*earlier payments\/prod: STRIPE_KEY;/,
    );
    expect(await attempt(login)).toEqual({ isOk: false, output: expect.stringContaining('FATAL') });
    expect(await shell(`env-cli run payments/report -- sh -c 'psql "$DB_URL" -c "SELECT 1"'`)).toContain('(1 row)');

    await shell('env-cli access grant service:default/reader developer payments/');
    const { token } = await cluster.client.identities.createToken('reader');
    const curl = `curl -s --cacert certs/ca.pem -H @- https://localhost:${new URL(cluster.origins[0]!).port}`;
    const pastReads = [
      ...['db', 'report', 'db-rotation'].map((name) => `env-cli history payments/${name} --reveal -o json`),
      `env-cli export payments/db --reveal --revision ${environment.modifyRevision}`,
      `${curl}/v1/environments/payments/db?revision=${environment.modifyRevision}`,
      `${curl}/v1/secret/data/payments/db?version=${environment.version}`,
      `${curl}/envcli.v1.Environments/History --json '{"name": "payments/db", "options": {"view": "VIEW_FULL"}}'`,
    ];
    const revealing = async (): Promise<string[]> => {
      const results = await Promise.all(pastReads.map((line) => attempt(line, `Authorization: Bearer ${token}`)));
      return pastReads.filter((_, at) => results[at]!.output.includes(leaked));
    };
    expect(await revealing()).toEqual(pastReads);
    await expect(shell(redact!)).rejects.toThrow('there is no terminal for a confirmation');
    for (const line of (redact! + redactCopies!).trim().split('\n')) outputs.push(await onTerminal(line, /\[y\/N\]/, 'y'));
    expect(outputs.at(-3)).toMatch(/present value of DB_PASSWORD[^]*Redact them\?[^]*are redacted[^]*earlier backups/);
    const shown = blocks.find(({ input }) => input === redact)!.output;
    expect(comparable(stripVTControlCharacters(outputs.at(-3)!))).toContain(comparable(shown));
    expect(await revealing()).toEqual([]);
    expect(await shell('env-cli audit search --verb operate --environment payments/db')).toContain('redact DB_PASSWORD');
    expect([...outputs, server.log, cluster.processes.member(1).log].some((text) => text.includes(leaked))).toBe(false);
  }, 300_000);
});
