import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { masterKeyFile } from '@env-cli/encryption';
import { decodeCommand, decodeEntryData } from '@env-cli/environments';
import { Cluster } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { Refused } from '../../calls/errors/refusal.ts';
import { Keyring } from '../../calls/secrets/keyring.ts';
import { changeAccess, grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';

const faults: string[] = [];
const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
const operator = { ...grantOf('olga', 'operator'), namespace: '*' };
let folder: string;
let member: FakeMember;
let keyring: Keyring;
let api: InProcessApi;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'env-cli-key-rotation-'));
  addMasterKeys(1);
  member = FakeMember.alone();
  const masterKeys = masterKeyFile(join(folder, 'master.key'));
  // The timer of the keyring would add a key of its own during a slow test.
  keyring = await Keyring.open(member, { masterKeys, log, refreshIntervalMs: 3_600_000 });
  const sink = { unexpected: (where: string) => faults.push(where), broken: (error: Error) => faults.push(error.message) };
  api = await InProcessApi.of(member, { deadlineMs: 2_000, faults: sink, secrets: keyring, keyring, hasTls: true });
  await switchAccessOn(member, [operator]);
});
afterEach(async () => {
  await api.close();
  keyring.stop();
  rmSync(folder, { recursive: true });
  assert.deepEqual(faults, []);
});

function addMasterKeys(count: number): void {
  const lines = Array.from({ length: count }, () => `${randomBytes(32).toString('base64')}\n`);
  writeFileSync(join(folder, 'master.key'), lines.join(''), { flag: 'a', mode: 0o600 });
}

/** The author of the newest command of a kind in the log. */
function authorOf(kind: string): string | undefined {
  const commands = member.logEntries.flatMap((entry) => decodeEntryData(entry).commands.map((bytes) => decodeCommand(bytes)));
  return commands.findLast(({ body }) => body.kind === kind)?.principal;
}

test('the author of a key rotation is its caller', async () => {
  await api.call(Cluster.method.rotateDataKey, {}, 'olga');
  expect(authorOf('extend-keyring')).toBe('olga');
  addMasterKeys(1);
  await api.call(Cluster.method.rotateMasterKey, {}, 'olga');
  expect(authorOf('rewrap-keys')).toBe('olga');
});

test('a key rotation is refused if its caller loses the right after the check', async () => {
  const propose = member.propose.bind(member);
  member.propose = async (proposal, deadline) => {
    if (proposal.body.kind === 'extend-keyring') {
      member.propose = propose;
      await changeAccess(member, [{ kind: 'revoke', grant: operator }]);
    }
    return propose(proposal, deadline);
  };
  const rotation = api.call(Cluster.method.rotateDataKey, {}, 'olga');
  const error: unknown = await rotation.catch((refused: unknown) => refused);
  expect(error instanceof Refused && error.refusal.code).toBe('access-denied');
  expect(keyring.newestId).toBe(1);
});
