import assert from 'node:assert/strict';

import { createServiceToken, secretHashOf } from '@env-cli/identity';
import { readProgress } from '@env-cli/keyspace';
import { Access } from '@env-cli/wire';
import { timestampMs } from '@bufbuild/protobuf/wkt';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { changeAccess, switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import { TokenProofs } from './token-proofs.ts';
import { TokenUses } from './token-uses.ts';

const dayMs = 86_400_000;
const faults: string[] = [];
let member: FakeMember;
let api: InProcessApi;

beforeEach(async () => {
  member = FakeMember.alone();
  const sink = { unexpected: (where: string) => faults.push(where), broken: (error: Error) => faults.push(error.message) };
  api = await InProcessApi.of(member, { deadlineMs: 2_000, faults: sink, hasTls: true });
  await switchAccessOn(member, []);
});
afterEach(async () => {
  await api.close();
  assert.deepEqual(faults, []);
});

const nowMs = (): number => readProgress(member.tables).peopleTimeMs;
const create = (service: string) => api.call(Access.method.createToken, { service }, 'root');

async function usedDays(): Promise<(number | null)[]> {
  const { tokens } = await api.call(Access.method.tokens, {}, 'root');
  return tokens.map(({ lastUseDay }) => (lastUseDay === undefined ? null : timestampMs(lastUseDay)));
}

test('the list of tokens shows the day on which a service last used its token', async () => {
  const { token } = await create('a');
  await create('b');
  const { appliedIndex } = member.view();
  await api.call(Access.method.whoAmI, {}, token);
  await api.call(Access.method.whoAmI, {}, token);
  // The calls themselves write nothing.
  expect(member.view().appliedIndex).toBe(appliedIndex);
  expect(await usedDays()).toEqual([expect.any(Number), null]);
  await api.modules.get(TokenProofs).uses.write();
  expect(await usedDays()).toEqual([nowMs() - (nowMs() % dayMs), null]);
});

test('a member stores the uses of many tokens in one command, and each token once a day', async () => {
  const ids: string[] = [];
  for (const service of ['a', 'b', 'c']) ids.push((await create(service)).id);
  const uses = new TokenUses(member, nowMs);
  const use = async (): Promise<number> => {
    const { appliedIndex } = member.view();
    for (const id of ids) uses.add(id);
    await uses.write();
    return member.view().appliedIndex - appliedIndex;
  };
  expect([await use(), await use()]).toEqual([1, 0]);
  expect((await usedDays()).includes(null)).toBe(false);
  await uses.stop();
});

test('a member stores the uses later if the cluster is not available', async () => {
  const { id } = await create('a');
  const uses = new TokenUses(member, nowMs);
  uses.add(id);
  member.proposalsFailWith = 'no-leader';
  await uses.write();
  member.proposalsFailWith = null;
  expect(await usedDays()).toEqual([null]);
  await uses.write();
  expect(await usedDays()).not.toEqual([null]);
  await uses.stop();
});

test('the tokens of a large fleet do not displace each other, which would end their streams', async () => {
  const proofs = api.modules.get(TokenProofs);
  const tokens = Array.from({ length: 10_100 }, () => createServiceToken());
  const untilMs = Date.now() + dayMs;
  for (let from = 0; from < tokens.length; from += 100) {
    const edits = tokens.slice(from, from + 100).map((created) => ({
      kind: 'create-token' as const,
      token: { id: created.id, service: `default/${created.id.toLowerCase()}`, secretHash: secretHashOf(created), untilMs },
    }));
    await changeAccess(member, edits);
  }
  for (const { text } of tokens) await proofs.prove(text, 'test');
  expect(tokens.filter(({ text }) => proofs.known(text) === null).length).toBe(0);
});
