import assert from 'node:assert/strict';
import type { EnvironmentReader } from '@env-cli/keyspace';
import {
  existenceKey,
  type FederationEvent,
  FederationReader,
  type Holding,
  type Region,
  registerValueOf,
} from '@env-cli/regions';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { findRequest } from '../change-requests/request-rows.ts';
import type { CommandBody, WriteBody, WriteOptions } from '../commands/command.ts';
import { featureLevelMax } from '../commands/feature-levels.ts';
import type { Operation, VariableInput } from '../commands/operation.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import { isMarkedFrozen } from '../links/link-properties.ts';
import type { Policy } from '../policies/policy.ts';
import { getEnvironment } from '../reads/get-environment.ts';
import { linksOf } from '../regions/placed-links.ts';
import type { TakeChangesBody, TakenChange } from '../regions/region-bodies.ts';
import { hashOf, input, setOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import type { ChangeCause } from './change-cause.ts';
import { type ChangeRule, type Treatment, treatments } from './change-rules.ts';

const [app, base, prefix] = ['shop/app', 'shop/base', 'shop/'];
const none = new Uint8Array(0);
const long = 'x'.repeat(1_000);

/** A change of the variable A in `app`, and the circumstances in which it breaks a rule. */
interface Breach {
  /** Replaces the value `old`. Null removes the variable. */
  readonly value: string | null;
  readonly limits?: Partial<Limits>;
  readonly policy?: Policy;
  /** A second variable of `app`. */
  readonly other?: VariableInput;
}

const anyValue = { secret: false, local: false, type: null, min: '', max: '', allowed: [], pattern: '', maxAgeMs: 0 };
const required = { ...anyValue, name: 'A', required: true, description: '' };
const references = [{ at: 0, environment: '', variable: 'A', isUrl: false }];
const people = { approvers: ['bob'], authors: ['alice'], exempt: [], isSelfApproved: false };

const breaches: Readonly<Record<ChangeRule, Breach>> = {
  size: { value: long, limits: { environmentBytesMax: 1_500 }, other: input('B', long) },
  links: { value: null, other: input('B', '', { hash: hashOf(''), references }) },
  schema: { value: null, policy: { kind: 'schema', name: 'p', scope: app, partial: [], closed: false, variables: [required] } },
  protection: { value: 'new', policy: { kind: 'protection', name: '', scope: prefix, approvals: 1, ...people } },
};

/** Each function prepares a new member, and attempts the change by its cause. */
const attempts: Readonly<Record<ChangeCause, (member: TestMember, breach: Breach) => void>> = {
  write: (member, breach) => writeApp(member, breach, {}),
  import: (member, breach) => writeApp(member, breach, { cause: 'import' }),
  emergency: (member, breach) => writeApp(member, breach, { cause: 'emergency' }),
  request: (member, breach) => {
    prepare(member, breach);
    member.apply(policyBody(breaches.protection.policy!));
    const write = writeOf([change(app, breach.value)], {});
    accept(member, { kind: 'submit-request', submission: encodeUtf8('1'), groups: [], rights: [], runMs: 0, write });
    accept(member, { kind: 'approve-request', number: 1, nonce: findRequest(member.tables, 1)!.nonce, groups: [] }, 'bob');
    accept(member, { kind: 'run-request', number: 1, denied: [], checks: [] });
  },
  revert: (member, breach) => {
    const earlier = breach.value === null ? [] : [writeOf([change(app, breach.value)])];
    prepare(member, breach, [...earlier, writeOf([change(app, 'old')], { cause: 'emergency', temporaryMs: 60_000 })]);
    member.stampMs += 60_000;
    accept(member, { kind: 'revert', environment: app, checks: [] });
  },
  dependent: (member, breach) => writeParent(member, breach, false),
  propagation: (member, breach) => writeParent(member, breach, true),
  copy: takeFromHome,
  merge: mergeFromPartner,
};

/** The state machine follows most cells, so only this second statement notices that a command has got another result. */
const released: Readonly<Record<ChangeCause, Treatment>> = {
  write: 'refuse',
  import: 'refuse',
  emergency: 'refuse',
  request: 'refuse',
  revert: 'refuse',
  dependent: 'refuse',
  propagation: 'freeze',
  copy: 'exempt',
  merge: 'exempt',
};
const needsApproval: readonly ChangeCause[] = ['write', 'import'];

const cells = (Object.keys(attempts) as ChangeCause[]).flatMap((cause) =>
  (Object.keys(breaches) as ChangeRule[]).map((rule) => [cause, rule] as const),
);

test.each(cells)('a change with the cause %s that breaks the rule for %s gets the treatment in the table', (cause, rule) => {
  const treatment = treatmentOf(cause, breaches[rule]);
  expect(treatment).toBe(treatments[cause][rule]);
  expect(treatment).toBe(rule === 'protection' && !needsApproval.includes(cause) ? 'exempt' : released[cause]);
  // Nothing but the rule prevents the change.
  expect(treatmentOf(cause, { value: breaches[rule].value })).toBe('exempt');
});

function treatmentOf(cause: ChangeCause, breach: Breach): Treatment {
  const member = newMember(breach);
  attempts[cause](member, breach);
  const isFrozen = isMarkedFrozen(find(member, app)!.properties);
  if (!isFrozen && valueOf(member, app) === breach.value) return 'exempt';
  expect(valueOf(member, app)).toBe('old');
  if (find(member, base) !== null) assert.equal(valueOf(member, base), isFrozen ? breach.value : 'old');
  return isFrozen ? 'freeze' : 'refuse';
}

function newMember({ limits }: Breach): TestMember {
  const member = TestMember.bootstrapped(limits);
  accept(member, { kind: 'raise-level', featureLevel: featureLevelMax });
  return member;
}

function accept(member: TestMember, body: CommandBody, principal = 'alice'): void {
  const result = member.apply(body, { principal });
  assert(result.kind === 'applied', `${body.kind}: ${JSON.stringify(result)}`);
}

function find({ tables }: TestMember, name: string): EnvironmentReader | null {
  const found = getEnvironment(tables, { namespace: 'default', name, revision: null });
  return found.kind === 'found' ? found.environment : null;
}

function valueOf(member: TestMember, name: string): string | null {
  const cursor = find(member, name)!.cursorAt('A');
  return cursor && decodeUtf8(cursor.valueBytes);
}

function change(environment: string, value: string | null): Operation {
  return value === null ? { kind: 'unset', environment, variables: ['A'] } : setOf(environment, input('A', value));
}

/** By default, the write passes a protection. */
function writeOf(operations: readonly Operation[], options: Partial<WriteOptions> = { cause: 'emergency' }): WriteBody {
  return { kind: 'write', conditions: [], operations, options: { isAtomic: false, freezes: false, checks: [], ...options } };
}

function policyBody(policy: Policy): CommandBody {
  return policy.kind === 'schema'
    ? { kind: 'set-policy', name: policy.name, scopeBefore: policy.scope, policy }
    : { kind: 'set-protections', put: [policy], remove: [] };
}

function prepare(member: TestMember, { policy, other }: Breach, writes = [writeOf([change(app, 'old')])]): void {
  if (policy) accept(member, policyBody(policy));
  for (const write of writes) accept(member, write);
  if (other) accept(member, writeOf([setOf(app, other)]));
  expect(valueOf(member, app)).toBe('old');
}

function writeApp(member: TestMember, breach: Breach, options: Partial<WriteOptions>): void {
  prepare(member, breach);
  member.apply(writeOf([change(app, breach.value)], options));
}

function writeParent(member: TestMember, breach: Breach, freezes: boolean): void {
  const family = writeOf([
    change(base, 'old'),
    { kind: 'link-grants', environment: base, give: [{ scope: app, variables: [] }], revoke: [], replaces: true },
    setOf(app, input('OWN', '1')),
    { kind: 'set-parents', environment: app, parents: [base] },
  ]);
  prepare(member, breach, [family]);
  member.apply(writeOf([change(base, breach.value)], { cause: 'emergency', freezes }));
}

// In the remaining cases, the member belongs to the region `us`, and the change comes from `eu`.
const id = 7;
const mark = { region: 1, revision: 100 };
const origin = { ...mark, regionName: 'eu', timeMs: 5 };

function regionOf(name: string, number: number): Region {
  const cluster = { addresses: [`${name}:7361`], clusterId: '0'.repeat(32), clusterEpoch: 1 };
  return { name, number, jurisdictions: [name], version: 0, isRemoved: false, ...cluster };
}

function announce(member: TestMember, event: FederationEvent): void {
  accept(member, { kind: 'change-regions', event });
}

function join(member: TestMember, merge: 'variable' | null): void {
  const copies = { copies: ['eu', 'us'], copiesToAll: false, stay: [], outside: 'refuse', delays: [] } as const;
  const settings = { ...copies, stamp: 1, releasedMs: 0, isRemoved: false, merge };
  const home = { epoch: 10, home: 1, homeName: 'eu', start: { revision: 0, timeMs: 0 }, lineage: [], previous: null };
  const tenure = merge === null ? { ...home, policies: mark } : home;
  const directory = { regions: [regionOf('eu', 1)], placements: [{ id, namespace: 'default', prefix, settings, tenure }] };
  announce(member, { kind: 'join', federation: 'f'.repeat(32), region: regionOf('us', 2), directory });
  announce(member, { kind: 'checked', id, isFree: true });
}

function holdingOf<Kind extends Holding['kind']>({ tables }: TestMember, kind: Kind): Extract<Holding, { kind: Kind }> {
  const holding = new FederationReader().read(tables)!.holdings.get(id)!;
  assert.equal(holding.kind, kind);
  return holding as Extract<Holding, { kind: Kind }>;
}

function variableOf(value: string): TakenChange['variables'][number] {
  return { name: 'A', value: { kind: 'plain', bytes: encodeUtf8(value) }, secret: false, hash: null, type: null, comment: none };
}

function takeFromHome(member: TestMember, breach: Breach): void {
  const home = newMember(breach);
  prepare(home, breach);
  const before = find(home, app)!;
  const head = { placement: id, name: app, principal: 'bob', reason: none, origin, replaces: null, version: 1 };
  const content = { labels: [], description: none, variables: [], removed: [], links: linksOf(before.properties) };
  const take = (reaches: TakeChangesBody['reaches'], parts: Partial<TakenChange>): void => {
    const { token } = holdingOf(member, 'copy');
    const changes = [{ kind: 'whole' as const, ...head, ...content, ...parts }];
    accept(member, { kind: 'take-changes', placements: [{ id, token }], token: token + 1_000, reaches, rows: 10, changes });
  };
  join(member, null);
  const point = { epoch: 10, source: 1, lineage: [], position: 100, changed: 100 };
  announce(member, { kind: 'fill', id, token: holdingOf(member, 'copy').token, point, relay: null });
  take({ name: null }, { variables: ['A', 'B'].flatMap((name) => before.cursorAt(name)?.variable() ?? []) });
  accept(member, { kind: 'take-policies', placement: id, mark, policies: breach.policy ? [breach.policy] : [] });
  expect(valueOf(member, app)).toBe('old');
  const edit = breach.value === null ? { removed: ['A'] } : { variables: [variableOf(breach.value)] };
  take({ position: 101 }, { kind: 'updated', origin: { ...origin, revision: 101 }, replaces: mark, version: 2, ...edit });
}

function mergeFromPartner(member: TestMember, { value, policy, other }: Breach): void {
  const writer = '1.1';
  const merge = (counter: number, text: string | null): void => {
    const seen = [{ writer, counter }];
    const registers = new Map([
      [existenceKey, registerValueOf({ ...variableOf(''), name: existenceKey })],
      ['A', text === null ? null : registerValueOf(variableOf(text))],
    ]);
    const writes = [{ writer, counter, stamp: counter, number: 0, origin, principal: 'bob', reason: '', registers }];
    const reached = { revision: 100, has: seen, forgotten: [], merged: [], isComplete: true };
    accept(member, {
      kind: 'merge-shared',
      placement: id,
      writer: holdingOf(member, 'shared').writer,
      rows: 10,
      step: { kind: 'merge', source: 1, writer, afterToken: counter - 1, token: counter, position: counter, swept: [], reached },
      states: [{ name: app, sequence: counter, state: { seen, writes } }],
    });
  };
  join(member, 'variable');
  merge(1, 'old');
  // Only the size can be exceeded here. A shared placement refuses policies and links, because its merges would break them.
  if (policy)
    expect(member.apply(policyBody(policy))).toMatchObject({ refusal: { problem: expect.stringContaining('shared placement') } });
  if (other)
    expect(member.apply(writeOf([setOf(app, other)]))).toMatchObject(
      other.references ? { refusal: { code: 'link-crosses-placement' } } : { kind: 'applied' },
    );
  expect(valueOf(member, app)).toBe('old');
  merge(2, value);
}
