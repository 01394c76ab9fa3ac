import { randomBytes } from 'node:crypto';
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { createAuthority } from '@env-cli/certificates';
import { eventually } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import type { Result } from '../../kit/program.ts';
import { User } from '../../kit/user.ts';
import type { LocalCluster } from '../../support/cluster.ts';
import { OidcIssuer } from '../../support/oidc-issuer.ts';
import { examine } from './examine.ts';

jest.setTimeout(240_000);

const folder = useFolder();
const path = (name: string): string => join(folder, name);
const user = (name: string) => ({
  ENV_CLI_CERT: path(`certs/user-${name}.pem`),
  ENV_CLI_KEY: path(`certs/user-${name}-key.pem`),
});
const [oldKey, newKey] = [0, 1].map(() => `${randomBytes(32).toString('base64')}\n`) as [string, string];
const writeKeys = (id: number, keys: string): void => writeFileSync(path(`${id}.key`), keys, { mode: 0o600 });
let cluster: LocalCluster;
let env: Record<string, string> = {};
const at = (id: number, name = 'admin') => ({ ...env, ...user(name), ENV_CLI_ENDPOINT: cluster.member(id).apiAddress });

const cli = (line: string, settings = env): Promise<Result> => new User({ env: settings }).run(line.replace('FOLDER', folder));

/** Waits until a subject has exactly these findings, and returns the first one. */
function findingOf(subject: string, ids: string | undefined, settings = env) {
  const look = async () => {
    const { found, findings } = await examine(settings, '--timeout', '40s');
    expect(found[subject]).toBe(ids);
    return findings.find(({ id }) => id === ids?.split(' ')[0]) ?? { state: 'ok', message: '', next: '' };
  };
  return eventually(`the findings of ${subject}`, look, 90_000, 500);
}

function untilPasses(what: string, attempt: () => Promise<void>): Promise<boolean> {
  return eventually(what, () => attempt().then(() => true), 90_000, 500);
}

beforeAll(async () => {
  await cli('certs create FOLDER/certs');
  for (const id of [1, 2, 3]) {
    writeKeys(id, oldKey);
    copyFileSync(path('certs/ca.pem'), path(`ca-${id}.pem`));
  }
  // The API thread stands still while the file exists. The consensus thread continues, as under load.
  writeFileSync(
    path('busy.cjs'),
    `if (require('node:worker_threads').isMainThread) setInterval(() => {
      while (require('node:fs').existsSync(${JSON.stringify(path('busy-'))} + process.pid)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    }, 20).unref();`,
  );
  ({ processes: cluster } = await useCluster({
    members: 3,
    nodeFlags: () => ['--require', path('busy.cjs')],
    masterKeyFlags: (id) => [`--master-key-file=${path(`${id}.key`)}`],
    memberFlags: (id) => [
      `--tls-ca=${path(`ca-${id}.pem`)}`,
      `--tls-cert=${path(`certs/member-${id}.pem`)}`,
      `--tls-key=${path(`certs/member-${id}-key.pem`)}`,
    ],
  }));
  env = { ENV_CLI_ENDPOINT: cluster.addresses, ENV_CLI_CA: path('certs/ca.pem'), ...user('admin') };
  for (const line of ['access grant admin admin', 'access on --force', 'create infra/db HOST=a']) await cli(line);
});

test('doctor names the one member that still has the old master key', async () => {
  for (const id of [1, 2, 3]) writeKeys(id, oldKey + newKey);
  await findingOf('keys', 'master-key-unused');
  await cli('cluster rotate-master-key');
  const all = async () => expect((await findingOf('keys', 'master-key-old')).message).toContain('Members 1, 2, 3:');
  await untilPasses('the adoption', all);
  for (const id of [1, 2]) writeKeys(id, newKey);
  expect(await findingOf('keys', 'master-key-old', at(1))).toMatchObject({
    state: 'warning',
    message: expect.stringMatching(/^Member 3:/),
  });
  writeKeys(3, newKey);
  await findingOf('keys', undefined);
});

test('doctor names a second CA, and proposes only the plan of its retirement', async () => {
  const present = readFileSync(path('certs/ca.pem'), 'utf8');
  writeFileSync(path('ca-2.pem'), `${present}\n${(await createAuthority()).certificate}`);
  expect(await findingOf('certificates', 'ca-not-retired', at(1))).toMatchObject({
    message: expect.stringMatching(/^Member 2: .*authority \w+, env-cli authority/),
    next: 'env-cli cluster renew FOLDER --retire-old-ca --dry-run',
  });
  writeFileSync(path('ca-2.pem'), present);
  await findingOf('certificates', undefined);
});

test('doctor names the certificate of a job that has disconnected, until the job uses a new one at any member', async () => {
  await cli('certs user rotator --for 2d --directory FOLDER/certs');
  await findingOf('certificates', undefined);
  await cli('who-am-i', at(2, 'rotator'));
  const { message, next } = await findingOf('certificates', 'client-certificate-ends', at(1));
  expect(message).toContain('rotator');
  await cli(next);
  await findingOf('certificates', 'client-certificate-ends', at(1));
  const replaced = async () => {
    await cli('who-am-i', at(3, 'rotator'));
    expect((await examine(at(1), '--timeout', '40s')).ok).toContain('certificates');
  };
  await untilPasses('the successor', replaced);
});

test('doctor proposes no new certificate for a blocked user', async () => {
  await cli('certs user gone --for 2d --directory FOLDER/certs');
  await cli('who-am-i', at(2, 'gone'));
  expect((await findingOf('certificates', 'client-certificate-ends')).next).toContain('gone');
  await cli('access block gone');
  await findingOf('certificates', undefined);
});

test('doctor names an issuer that has gone down, before the next regular load of its keys', async () => {
  const files = { caFile: path('certs/ca.pem'), certFile: path('certs/member-1.pem'), keyFile: path('certs/member-1-key.pem') };
  const issuer = await OidcIssuer.start(files);
  const settings = `--url ${issuer.url} --audience env-cli --issuer-ca ${files.caFile}`;
  try {
    await cli(`issuer create corp ${settings}`);
    await untilPasses('the keys', async () =>
      expect((await run(['doctor'], { env: at(1), now: () => new Date() })).stdout).toMatch(/^ok +issuers .* 1 issuer/m),
    );
  } finally {
    issuer.close();
  }
  const { state, message, next } = await findingOf('issuers', 'issuer-unreachable', at(1));
  expect([state, message]).toEqual(['warning', expect.stringMatching(/keys of corp cannot be loaded.*accepted until/)]);
  expect((await cli(next)).stdout).toContain(issuer.url);
  await cli('issuer delete corp');
  await cli(`issuer create never ${settings}`);
  const refusing = async () => expect(await findingOf('issuers', 'issuer-unreachable')).toMatchObject({ state: 'problem' });
  await untilPasses('the problem', refusing);
  await cli('issuer delete never');
  await findingOf('issuers', undefined);
});

test('a busy leader is not checked, and a longer timeout waits for it', async () => {
  await cli('cluster transfer-leader 1');
  const busy = path(`busy-${cluster.member(1).process!.pid}`);
  const look = async () => {
    const { found, findings } = await examine(at(2), '--timeout', '10s');
    expect(found['members']).toBe('no-response');
    return findings;
  };
  writeFileSync(busy, '');
  const findings = await eventually('the silence', look, 60_000);
  expect(findings.filter(({ state }) => state === 'problem')).toEqual([]);
  // The shorter examination outlasts the 2 s for which a member waits for a disconnected one.
  const patient = examine(at(2), '--timeout', '3m');
  await look();
  rmSync(busy);
  expect((await patient).ok).toContain('members');
});

test('doctor and the status propose a replacement only while a majority runs', async () => {
  await cluster.end(3);
  expect((await findingOf('members', 'member-down no-redundancy', at(2))).message).toContain('cluster replace');
  await cluster.end(1);
  const look = async () => {
    const result = await examine(at(2));
    expect(result).toMatchObject({ exitCode: 6, found: { members: 'member-down member-down member-without-leader' } });
    return result.findings;
  };
  const findings = await eventually('the lost majority', look, 60_000);
  const command = 'env-cli cluster restore FOLDER --machines HOSTS --dry-run';
  expect(findings.find(({ id }) => id === 'no-leader')).toMatchObject({
    message: expect.stringContaining('"A lost majority"'),
    next: command,
  });
  const { stderr, exitCode } = await run(['cluster', 'status'], { env: at(2) });
  expect([exitCode, stderr]).toEqual([6, expect.stringContaining(command)]);
  expect(JSON.stringify(findings) + stderr).not.toContain('replace');
});
