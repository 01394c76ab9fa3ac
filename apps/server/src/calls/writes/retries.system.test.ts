import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { masterKeyFile } from '@env-cli/encryption';
import { positionOf } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import { WriteRequestSchema } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { useFolder } from '../../../../../test/kit/folder.ts';
import type { Member } from '../../member/member.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import type { CallContext } from '../admission/call-context.ts';
import { Refused } from '../errors/refusal.ts';
import { internalProposal } from '../requests/internal-proposal.ts';
import { AccessControl } from '../rights/access-control.ts';
import { Keyring } from '../secrets/keyring.ts';
import { lockedSecrets, plainSecrets, type Secrets } from '../secrets/secrets.ts';
import { Writes } from './writes.ts';

type Init = Extract<MessageInitShape<typeof WriteRequestSchema>, { readonly $typeName?: never }>;

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
const principal = 'test';
const sessionId = new Uint8Array(16).fill(3);

const environment = fc.constantFrom('a', 'b');
const name = fc.constantFrom('A', 'B', 'C');
const text = fc.constantFrom('', '1', 'true', 'text');
const labels = fc.dictionary(fc.constantFrom('tier', 'region'), fc.constantFrom('x', 'y'));
const revision = fc.constantFrom(0n, 1n, 2n, 5n);
const update = fc.record(
  { name, value: text, secret: fc.boolean(), type: fc.constantFrom(0, 1, 2), comment: text },
  { requiredKeys: ['name', 'value'] },
);
const variables = fc.uniqueArray(update, { maxLength: 3, selector: (one) => one.name });
const changed = fc.record({ createIfAbsent: fc.boolean(), variables });
const action = fc.oneof(
  { weight: 4, arbitrary: fc.record({ case: fc.constant('set'), value: changed }) },
  fc.record({ case: fc.constant('replace'), value: changed }),
  fc.record({ case: fc.constant('create'), value: fc.record({ labels, description: text, variables }) }),
  fc.record({ case: fc.constant('unset'), value: fc.record({ names: fc.uniqueArray(name, { minLength: 1 }) }) }),
  fc.record({ case: fc.constant('label'), value: fc.record({ set: labels }) }),
  fc.record({ case: fc.constant('describe'), value: fc.record({ description: text }) }),
  fc.record({ case: fc.constant('delete'), value: fc.constant({}) }),
  fc.record({ case: fc.constant('restore'), value: fc.record({ revision: fc.constantFrom(1n, 2n, 5n) }) }),
);
const demand = fc.oneof(
  fc.record({ case: fc.constant('exists'), value: fc.boolean() }),
  fc.record({ case: fc.constant('modifyRevision'), value: revision }),
  fc.record({
    case: fc.constant('variable'),
    value: fc.record({
      name,
      demand: fc.oneof(
        fc.record({ case: fc.constant('value'), value: text }),
        fc.record({ case: fc.constant('modifyRevision'), value: revision }),
      ),
    }),
  }),
);
const request = fc
  .record({
    operations: fc.array(fc.record({ environment, action }), { minLength: 1, maxLength: 3 }),
    conditions: fc.oneof(
      { weight: 3, arbitrary: fc.constant([]) },
      fc.array(fc.record({ environment, demand }), { maxLength: 2 }),
    ),
  })
  .map((init) => init as Init);

let folder: string;
let leader: FakeMember;
let keyrings: Keyring[];
let sequence: number;

beforeEach(() => {
  folder = useFolder();
  writeFileSync(join(folder, 'master.key'), `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
  keyrings = [];
  sequence = 0;
});
afterEach(() => {
  for (const keyring of keyrings) keyring.stop();
});

async function openKeyring(): Promise<Keyring> {
  const keyring = await Keyring.open(leader, {
    masterKeys: masterKeyFile(join(folder, 'master.key')),
    activationDelayMs: 0,
    log,
  });
  keyrings.push(keyring);
  return keyring;
}

const openSession = () => leader.propose(internalProposal({ kind: 'open-session', session: sessionId }, { principal }), 0);

/** The writes of a member that has only applied `tables`. Its strong reads use the newest state. */
function laterWrites(tables: ReadTables, secrets: Secrets): Writes {
  const member: Pick<Member, 'read' | 'view' | 'propose' | 'onAccessChanged'> = {
    read: (need, work) =>
      need.freshness.kind === 'strong' ? leader.read(need, work) : Promise.resolve().then(() => work(tables)),
    view: () => ({ ...leader.view(), featureLevel: positionOf(tables).featureLevel }),
    propose: (proposal, deadline) => leader.propose(proposal, deadline),
    onAccessChanged: () => () => undefined,
  };
  return new Writes(member as Member, secrets, new AccessControl(member as Member));
}

/** The result for the client: the revision and whether the result was stored, or the code of the refusal. */
async function outcomeOf(writes: Writes, init: Init, place: number | null): Promise<string> {
  const session = place === null ? {} : { session: { sessionId, sequence: BigInt(place), firstIncomplete: 1n } };
  const context = {
    principal,
    identity: { principal, groups: [] },
    deadline: performance.now() + 30_000,
  } as unknown as CallContext;
  try {
    const done = await writes.write(context, create(WriteRequestSchema, { ...init, ...session } as Init));
    return `${done.replayed ? 'replayed' : 'done'} ${done.revision}`;
  } catch (error) {
    if (error instanceof Refused) return error.refusal.code;
    throw error;
  }
}

const isReplayed = (outcome: string): boolean => outcome.startsWith('replayed');
const other = (init: Init): Init => ({
  ...init,
  operations: [...(init.operations ?? []), { environment: 'c', action: { case: 'describe', value: { description: 'other' } } }],
});

test('a retry returns the stored result for any state, data key and nonces of its member, and a different write with its sequence is refused', async () => {
  leader = FakeMember.alone();
  const keyring = await openKeyring();
  await openSession();
  const keyIds = new Set<number>();
  leader.tamper = (proposal) => {
    for (const operation of proposal.body.kind === 'write' ? proposal.body.operations : []) {
      for (const input of 'variables' in operation ? operation.variables : []) {
        if (typeof input !== 'string' && input.value?.kind === 'sealed') keyIds.add(input.value.keyId);
      }
    }
    return proposal;
  };
  const newest = new Writes(leader, keyring, new AccessControl(leader));
  const states = [leader.tables.clone()];
  let compared = 0;
  const retried = fc.record({
    init: request,
    between: fc.array(request, { maxLength: 3 }),
    state: fc.nat(),
    rotates: fc.boolean(),
  });
  await fc.assert(
    fc.asyncProperty(retried, async ({ init, between, state, rotates }) => {
      const place = ++sequence;
      const first = await outcomeOf(laterWrites(states[state % states.length]!, keyring), init, place);
      for (const one of between) await outcomeOf(newest, one, null);
      if (rotates && place % 8 === 0) await keyring.rotateDataKey();
      states.push(leader.tables.clone());
      const again = await outcomeOf(newest, init, place);
      // This refusal depends on the state and is never proposed, so the retry is a first attempt.
      if (first === 'restore-unmarks') return;
      // An invalid write is never proposed, and is refused in the same way each time.
      const expected = first.startsWith('done') ? [first.replace('done', 'replayed')] : [first, 'replayed-refusal'];
      expect(expected).toContain(again);
      if (!isReplayed(again)) return;
      for (const tables of [states[0]!, states.at(-2)!])
        expect(await outcomeOf(laterWrites(tables, keyring), init, place)).toBe(again);
      const { revision: before } = leader;
      expect(await outcomeOf(newest, other(init), place)).toBe('sequence-reused');
      expect(leader.revision).toBe(before);
      expect(await outcomeOf(newest, init, place)).toBe(again);
      compared++;
    }),
    { numRuns: 300 },
  );
  expect(compared).toBeGreaterThan(100);
  expect(keyIds.size).toBeGreaterThan(1);
});

const set = (fields: object) => ({ case: 'set', value: { createIfAbsent: true, variables: [{ name: 'A', ...fields }] } });

test('a retry of a rollback gets its first result, although one of its variables has become a secret and was removed', async () => {
  leader = FakeMember.alone();
  const writes = new Writes(leader, await openKeyring(), new AccessControl(leader));
  await openSession();
  const run = (place: number | null, ...actions: object[]): Promise<string> =>
    outcomeOf(writes, { operations: actions.map((each) => ({ environment: 'a', action: each })) } as Init, place);
  const restore = { case: 'restore', value: { revision: 1n } };
  const invalid = set({ name: 'B', value: '', secret: false, type: 2 });
  for (const value of ['1', '2']) await run(null, set({ value, secret: false }));
  expect([await run(1, restore), await run(2, restore, invalid)]).toEqual(['done 3', 'invalid']);
  await run(null, set({ value: '1', secret: true }));
  await run(null, { case: 'unset', value: { names: ['A'] } });
  const retries = [await run(1, restore), await run(2, restore, invalid)];
  expect([...retries, await run(3, restore)]).toEqual(['replayed 3', 'invalid', 'restore-unmarks']);
});

test('a retry is never refused while members raise the feature level, have no keys, or receive a keyring', async () => {
  leader = FakeMember.alone({}, 8);
  const requests = fc.sample(request, { numRuns: 300, seed: 1 });
  for (const init of requests.slice(0, 20))
    await outcomeOf(new Writes(leader, plainSecrets, new AccessControl(leader)), init, null);
  const below = leader.tables.clone();
  await leader.propose(internalProposal({ kind: 'raise-level', featureLevel: 9 }, { principal }), 0);
  await openSession();
  const raised = leader.tables.clone();
  const members = [
    laterWrites(below, plainSecrets),
    laterWrites(below, lockedSecrets),
    laterWrites(raised, plainSecrets),
    laterWrites(raised, lockedSecrets),
    new Writes(leader, plainSecrets, new AccessControl(leader)),
  ];
  const sendAll = async (shift: number, to: readonly Writes[]): Promise<string[]> => {
    const outcomes = [];
    for (const [at, init] of requests.entries()) outcomes.push(await outcomeOf(to[(at + shift) % to.length]!, init, at + 1));
    return outcomes;
  };
  const outcomes = [];
  for (let shift = 0; shift < members.length; shift++) outcomes.push(await sendAll(shift, members));
  const keyring = await openKeyring();
  outcomes.push(
    await sendAll(0, [new Writes(leader, keyring, new AccessControl(leader))]),
    await sendAll(1, members),
    await sendAll(0, [new Writes(leader, keyring, new AccessControl(leader))]),
  );
  expect(outcomes.flat()).not.toContain('sequence-reused');
  expect(outcomes.at(-1)!.filter(isReplayed).length).toBeGreaterThan(100);
});
