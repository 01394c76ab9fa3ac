import { readFileSync, writeFileSync } from 'node:fs';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { AuditChain, type ChainPosition, chainStart, headerLineOf } from '@env-cli/audit';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { run, type RunResult } from '../../testing/run-program.ts';

let member: FakeMember;
const folder = useFolder();
beforeAll(async () => {
  member = await FakeMember.start({});
});
afterAll(() => {
  member.stop();
});

const audit = (...flags: readonly string[]): Promise<RunResult> =>
  run(['audit', ...flags], { env: { ENV_CLI_ENDPOINT: member.address } });

const time = { seconds: BigInt(Date.UTC(2026, 2, 2) / 1_000), nanos: 0 };
const records = [
  {
    time,
    until: time,
    memberId: 1n,
    sequence: 7n,
    principal: 'alice',
    address: '10.0.0.7',
    method: 'Environments/Get',
    verb: 'reveal',
    namespace: 'default',
    environments: ['payments/prod'],
    revision: 21n,
    outcome: 1,
    count: 3n,
  },
  {
    time,
    until: time,
    memberId: 2n,
    sequence: 1n,
    address: '10.0.0.8',
    verb: 'read',
    environments: ['a', 'b'],
    outcome: 2,
    reason: 'ACCESS_DENIED',
    count: 2n,
  },
];

describe('audit search and export', () => {
  beforeAll(() => {
    member.handlers['Access.Audit'] = () => ({ responses: [{ records }, { missingMemberIds: [3n] }] }) as never;
  });

  test('search prints a table, and names members without a response', async () => {
    const { exitCode, stdout, stderr } = await audit('search');
    expect([exitCode, stderr]).toEqual([0, 'The events of member 3 are missing, because there was no response.\n']);
    expect(stdout).toContain('alice');
    expect(stdout).toMatch(/payments\/prod @21 .*allowed .*10\.0\.0\.7 +3/);
    expect(stdout).toMatch(/read +a and 1 others +refused: ACCESS_DENIED/);
  });

  test('an export without the events of a member ends with the exit code 5, unless an option accepts that', async () => {
    const incomplete = await audit('export');
    expect(incomplete).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('--allow-missing') });
    expect(await audit('export', '--allow-missing')).toMatchObject({ exitCode: 0, stdout: incomplete.stdout });
  });

  test('the options select events', async () => {
    await audit('search', '--who', 'alice', '--verb', 'reveal', '--environment', 'payments/', '--since', '2026-03-01');
    expect(member.requests.at(-1)?.request).toEqual({
      since: '2026-03-01T00:00:00Z',
      principal: 'alice',
      verb: 'reveal',
      namespace: 'default',
      environment: 'payments/',
    });
    expect((await audit('search', '--since', 'yesterday')).exitCode).toBe(2);
  });

  test('export prints one JSON object per line', async () => {
    const { stdout } = await audit('export');
    const lines = stdout.trimEnd().split('\n');
    expect(lines.map((line) => JSON.parse(line) as object)).toMatchObject([
      { principal: 'alice', count: 3 },
      { outcome: 'refused' },
    ]);
  });
});

const hash = (...parts: readonly (string | Uint8Array)[]): string => {
  const digest = createHash('sha256');
  for (const part of parts) digest.update(part);
  return digest.digest('hex');
};

/** Writes an audit file with one record, and returns its end. */
function writeFile(file: number, after: ChainPosition): ChainPosition {
  const chain = new AuditChain({ member: 1, after, hash });
  const event = { timeMs: 0, untilMs: 0, count: 1, firstRevision: 0, revision: 0, environments: ['a'] };
  const texts = {
    principal: 'alice',
    proof: '',
    address: '',
    method: '',
    verb: 'reveal',
    namespace: '',
    object: '',
    reason: '',
    grant: '',
  };
  chain.add({ ...event, ...texts, outcome: 'allowed' });
  const header = headerLineOf({ clusterId: 'c', member: 1, file, timeMs: 0, after });
  writeFileSync(join(folder, `${file}.jsonl`), Buffer.concat([Buffer.from(header), chain.seal()!.bytes]));
  return chain.end;
}

const files = (): string[] => [2, 1].map((file) => join(folder, `${file}.jsonl`));

/** Lets the cluster return one anchor. */
const anchorWith = (sequence: number, digest: string): void => {
  member.handlers['Access.AuditAnchors'] = () => ({
    anchors: [{ sequence: BigInt(sequence), hash: Buffer.from(digest, 'hex') }],
  });
};

describe('audit verify', () => {
  test('correct files are complete, in any order', async () => {
    writeFile(2, writeFile(1, chainStart));
    expect(await audit('verify', ...files())).toEqual({
      exitCode: 0,
      stdout: 'member 1: records 1 to 2 are complete and unchanged\n',
      stderr: expect.stringMatching(/^This check cannot detect .* add --anchors\.\n$/),
    });
    expect(JSON.parse((await audit('verify', '-o', 'json', ...files())).stdout)).toEqual({
      members: [{ clusterId: 'c', member: 1, first: 1, last: 2 }],
    });
  });

  test('the first changed record has a file, a line and exit code 1', async () => {
    writeFile(2, writeFile(1, chainStart));
    const [second = ''] = files();
    writeFileSync(second, readFileSync(second, 'utf8').replace('alice', 'carol'));
    const { exitCode, stderr } = await audit('verify', ...files());
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`${second}, line 2: a record between 2 and 2 was changed`)]);
  });

  test('with --anchors, the files must contain the hashes that the cluster stores', async () => {
    const end = writeFile(2, writeFile(1, chainStart));
    anchorWith(end.sequence, end.hash);
    expect((await audit('verify', '--anchors', ...files())).exitCode).toBe(0);
    anchorWith(end.sequence, 'ab'.repeat(32));
    const replaced = await audit('verify', '--anchors', ...files());
    expect([replaced.exitCode, replaced.stderr]).toEqual([1, expect.stringContaining('another hash of record 2')]);
    anchorWith(end.sequence + 5, 'ab'.repeat(32));
    expect((await audit('verify', '--anchors', ...files())).exitCode).toBe(1);
  });

  test('a file that is no audit file is refused', async () => {
    const other = join(folder, 'other');
    writeFileSync(other, 'x\n');
    expect(await audit('verify', other)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('no audit file') });
  });
});
