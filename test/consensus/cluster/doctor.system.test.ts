import { randomBytes } from 'node:crypto';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { featureLevelMax } from '@env-cli/environments';
import { Regions } from '@env-cli/wire';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { MemberHealth } from '../../../apps/server/src/features/cluster/health/member-health.ts';
import { FakeMember } from '../../../apps/server/src/testing/fake-member.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { locatedVoters } from '../../../apps/server/src/testing/located-voters.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { examine, parseProposal } from './examine.ts';

let sites = 'a b c';
let regions: TestRegions;
let env: Record<string, string>;

beforeAll(async () => {
  const member = FakeMember.alone({}, featureLevelMax, new Uint8Array(randomBytes(16)));
  const view = member.view.bind(member);
  member.view = () => ({ ...view(), members: locatedVoters(sites) });
  regions = await TestRegions.federated(['eu', 'us'], (name) => (name === 'eu' ? { member } : {}));
  env = { ENV_CLI_ENDPOINT: regions.get('us').server.address, ENV_CLI_TIMEOUT: '30s' };
});
afterAll(() => regions.close());

test('each command that doctor can propose parses, and the manual lists each finding', () => {
  const files = globSync([
    'apps/cli/src/verbs/doctor/client-checks.ts',
    'libs/clients/doctor/src/!(facts|kept-objects|*.test).ts',
    'apps/server/src/features/cluster/health/warnings.ts',
    'libs/security/identity/src/issuer-advice.ts',
  ]);
  const source = files.map((file) => readFileSync(file, 'utf8')).join('');
  const commands = new Set(source.match(/(?<=['`])env-cli [^'`]+/g));
  const ids = source.match(/(?<=kind: ')[a-z-]+|(?<=(?:problem|warning|notChecked)(?:\)?\(|, )\s*')[a-z-]+/g)!;
  expect(Math.min(commands.size, ids.length)).toBeGreaterThan(25);
  for (const command of commands)
    parseProposal(
      command
        .replace('${shellWord(destination)}', 's3://bucket')
        .replace('${flag}', '')
        .replaceAll(/\$\{[^}]+\}/g, '1'),
    );
  const manual = readFileSync('docs/operate/doctor.md', 'utf8');
  expect(ids.filter((id) => !manual.includes(`\`${id}\``))).toEqual([]);
});

test('doctor warns about the settings of a trial, and passes once they are accepted', async () => {
  const { exitCode, found, findings } = await examine(env);
  expect([exitCode, found]).toMatchObject([1, { tls: 'tls-off', backups: 'backups-off', access: 'access-off' }]);
  expect(await examine(env, '--ignore', findings.map(({ id }) => id).join(','))).toMatchObject({ exitCode: 0, found });
});

const examineAt = (endpoint: string, ...flags: string[]) => examine({}, '--endpoint', endpoint, '--timeout', '500ms', ...flags);

test('doctor calls nothing ok that needs a connection that it lacks', async () => {
  const closed = `127.0.0.1:${(await freePorts(1))[0]}`;
  const refused = await examineAt(closed);
  expect(refused).toMatchObject({ exitCode: 5, ok: ['dns'], found: { context: 'address-unreachable' } });
  expect(refused.findings[0]!.next).toBe(`env-cli context show --endpoint ${closed}`);
  // The label is too long for a query, so none leaves this machine.
  expect(await examineAt(`${'a'.repeat(64)}.invalid:1`)).toMatchObject({
    exitCode: 5,
    ok: ['context'],
    found: { dns: 'dns-failed' },
  });
  expect(await examineAt(closed, '--ca', 'missing.pem')).toMatchObject({
    exitCode: 5,
    ok: [],
    found: { context: 'context-unusable' },
  });
});

test('doctor says that the certificates have ended, although no member runs', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-doctor-'));
  try {
    await run(['certs', 'create', folder]);
    const files = {
      ENV_CLI_CA: `${folder}/ca.pem`,
      ENV_CLI_CERT: `${folder}/user-admin.pem`,
      ENV_CLI_KEY: `${folder}/user-admin-key.pem`,
    };
    const words = ['doctor', '--endpoint', `127.0.0.1:${(await freePorts(1))[0]}`, '--timeout', '200ms'];
    const after = (days: number) => run(words, { env: files, now: () => new Date(Date.now() + days * 86_400_000) });
    expect((await after(1)).stdout).not.toContain('ended');
    const { stdout, exitCode } = await after(400);
    expect([exitCode, stdout]).toEqual([5, expect.stringMatching(/\[identity-ended\]\s+\$ env-cli cluster renew FOLDER\n/)]);
    expect(stdout).not.toContain('[ca-ended]');
    expect((await after(4_000)).stdout).toContain('[ca-ended]');
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.each([
  [100n, 100_000n, 'disk-full'],
  [4_000n, 100_000n, 'disk-low'],
  [4_000n, 8_000n, undefined],
  [50_000n, 1_000_000n, undefined],
  [0n, 0n, 'disk-unknown'],
])('a disk with %i of %i MiB free gives the finding %s', async (free, total, id) => {
  const health = regions.get('us').server.modules.get(MemberHealth);
  const report = { ...health.report(0), diskFreeBytes: free << 20n, diskBytes: total << 20n };
  jest.spyOn(health, 'report').mockReturnValueOnce(report);
  expect((await examine(env)).found['disks']).toBe(id);
});

test('doctor finds a leader that delivers to no mirror, and keeps the endpoint in a command about the mirror certs', async () => {
  const { address, modules } = regions.get('us').server;
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-doctor-'));
  const health = modules.get(MemberHealth);
  const report = { ...health.report(0), mirrorsDisabled: true };
  const spy = jest.spyOn(health, 'report').mockReturnValue(report);
  try {
    expect((await examine(env)).ok).toContain('mirrors');
    await run(['mirror', 'create', 'certs', '--scope', '/', '--file', folder], { env });
    await run(['mirror', 'pause', 'certs'], { env });
    const { found, findings } = await examine({}, '--endpoint', address, '--timeout', '30s');
    expect(found['mirrors']).toBe('mirrors-off mirror-paused');
    expect(findings.map(({ next }) => next)).toContain(`env-cli mirror plan certs --endpoint ${address}`);
  } finally {
    spy.mockRestore();
    rmSync(folder, { recursive: true });
  }
});

test('doctor blames this machine if only its clock differs', async () => {
  const { stdout } = await run(['doctor'], { env, now: () => new Date(Date.now() + 600_000) });
  expect(stdout).toMatch(/^warning +clocks +This machine is 10 min ahead of the cluster/m);
});

test('doctor reports an automatic failover that is interrupted or has ended', async () => {
  await regions.get('eu').client.call(Regions, 'setPlacement', { prefix: 'shop/', home: 'eu', failover: 'automatic' });
  expect((await examine(env)).ok).toContain('regions');
  sites = 'a b -c';
  expect((await examine(env)).found['regions']).toBe('failover-interrupted');
  sites = 'a a b';
  expect((await examine(env)).found['regions']).toBe('region-failover-ended');
});
