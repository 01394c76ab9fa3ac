import assert from 'node:assert/strict';
import { describe, expect, test } from '@jest/globals';
import { metaKeys, returnsLevel, tableNames, type Template } from '@env-cli/keyspace';
import {
  afterRestore,
  applyEvent,
  conflictsIn,
  type Copy,
  type FederationEvent,
  FederationReader,
  type PlacementSettings,
  type Region,
} from '@env-cli/regions';
import { decodeUtf8, encodeUtf8, hexOf } from '@env-cli/support';

import type { CommandBody } from '../commands/command.ts';
import { getEnvironment } from '../reads/get-environment.ts';
import { readKeyring } from '../secrets/keyring-commands.ts';
import { hashOf, input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import type { TakeChangesBody, TakenChange } from './region-bodies.ts';

const id = 7;
const scope = { namespace: 'default', prefix: 'shop/' };
const none = new Uint8Array(0);
const settings: PlacementSettings = {
  stamp: 1,
  copies: ['eu', 'us'],
  copiesToAll: false,
  stay: [],
  outside: 'refuse',
  delays: [],
  releasedMs: 0,
  isRemoved: false,
  merge: null,
};
const tenure = { epoch: 10, home: 1, homeName: 'eu', start: { revision: 0, timeMs: 0 }, lineage: [], previous: null };

function regionOf(name: string, number: number): Region {
  return {
    name,
    jurisdictions: [name],
    number,
    version: 0,
    isRemoved: false,
    addresses: [`${name}:7361`],
    clusterId: '0'.repeat(32),
    clusterEpoch: 1,
  };
}

const [eu, us, ap] = [regionOf('eu', 1), regionOf('us', 2), regionOf('ap', 3)];

/** A write of `eu` that sets A to its revision. */
function changeOf(name: string, revision: number, replaced: number | null = null): TakenChange {
  const value = { kind: 'plain', bytes: encodeUtf8(String(revision)) } as const;
  return {
    placement: id,
    name,
    kind: replaced === null ? 'whole' : 'updated',
    origin: { region: eu.number, revision, regionName: 'eu', timeMs: 5 },
    replaces: replaced === null ? null : { region: eu.number, revision: replaced },
    version: revision,
    principal: 'bob',
    reason: none,
    labels: [],
    description: none,
    variables: [{ name: 'A', value, secret: false, hash: null, type: null, comment: none }],
    removed: [],
  };
}

/** The region `us`, with a copy of `shop/` at position 100 of `eu`. The copy has `shop/prod`. */
class CopyRegion {
  readonly member = TestMember.bootstrapped();

  constructor() {
    this.accept({ kind: 'raise-level', featureLevel: 4 });
    const directory = { regions: [eu, ap], placements: [{ id, ...scope, settings, tenure }] };
    this.event({ kind: 'join', federation: 'f'.repeat(32), region: us, directory });
    this.event({ kind: 'checked', id, isFree: true });
    this.fill(tenure.epoch, [changeOf('shop/prod', 90)]);
  }

  get copy(): Copy {
    const holding = new FederationReader().read(this.member.tables)?.holdings.get(id);
    assert(holding?.kind === 'copy');
    return holding;
  }

  accept(body: CommandBody): void {
    assert.notEqual(this.member.apply(body).kind, 'refused');
  }

  event(event: FederationEvent): void {
    this.accept({ kind: 'change-regions', event });
  }

  learn(sender: Region, changed: Partial<PlacementSettings>, epoch = tenure.epoch): void {
    const placement = { id, ...scope, settings: { ...settings, ...changed }, tenure: { ...tenure, epoch } };
    this.event({ kind: 'learn', sender, directory: { regions: [], placements: [placement] } });
  }

  fill(epoch: number, states: readonly TakenChange[]): void {
    const point = { epoch, source: eu.number, lineage: [], position: 100, changed: 100 };
    this.event({ kind: 'fill', id, token: this.copy.token, point, relay: null });
    this.accept({ ...this.batch(...states), reaches: { name: null } });
  }

  batch(...changes: readonly TakenChange[]): TakeChangesBody {
    const { token } = this.copy;
    return {
      kind: 'take-changes',
      placements: [{ id, token }],
      token: token + 1_000,
      reaches: { position: 110 },
      rows: 10,
      changes,
    };
  }

  environment(name: string) {
    const result = getEnvironment(this.member.tables, { namespace: 'default', name, revision: null });
    assert(result.kind === 'found');
    const { modifyRevision: revision, version } = result.environment;
    return { revision, version, value: decodeUtf8(result.environment.cursorAt('A')!.valueBytes) };
  }

  rows(): unknown {
    const { tables } = this.member;
    return [
      tables.get('meta', metaKeys.feeds),
      ...tableNames.filter((name) => name !== 'meta').map((name) => tables.range(name, { limit: 99 })),
    ];
  }
}

const write = (name: string, value: string): CommandBody => writeOf([setOf(name, input('A', value, { secret: false }))]);
const forcedMove: FederationEvent = { kind: 'take-home', id, replaces: tenure.epoch, epoch: 20, acceptsIncomplete: false };

describe('batches of another region', () => {
  test('one revision of the source is one revision of the copy, with the versions of the source', () => {
    const region = new CopyRegion();
    region.accept(region.batch(changeOf('shop/prod', 105, 90), changeOf('shop/a', 105), changeOf('shop/b', 106)));
    expect(['shop/prod', 'shop/a', 'shop/b'].map((name) => region.environment(name))).toEqual([
      { revision: 2, version: 105, value: '105' },
      { revision: 2, version: 105, value: '105' },
      { revision: 3, version: 106, value: '106' },
    ]);
    expect(region.copy).toMatchObject({ position: 110, changed: 106, fill: null });
  });

  const valid = changeOf('shop/a', 105);
  const links = { parents: ['shop/base'], grants: [], causes: [] };
  const part = { ...valid.variables[0]!, details: { expireMs: 0, origin: 'shop/base', template: null } };
  const reference = { at: 0, environment: '', variable: 'B', isUrl: true };
  const withTemplate = (changed: Partial<Template>, rest: Partial<TakenChange> = {}): Partial<TakeChangesBody> => {
    const details = { ...part.details, template: { secret: false, references: [reference], parts: [part], ...changed } };
    return { changes: [{ ...valid, links, variables: [{ ...part, hash: new Uint8Array(16), details }], ...rest }] };
  };

  test('a copy accepts a valid template', () => {
    const region = new CopyRegion();
    expect(region.member.apply({ ...region.batch(), ...withTemplate({}) }).kind).toBe('applied');
  });

  test.each<[string, Partial<TakeChangesBody>, string]>([
    ['an outdated token', { placements: [{ id, token: 1 }] }, 'regions-changed'],
    ['a name outside of its placement', { changes: [valid, changeOf('local/a', 106)] }, 'regions-changed'],
    ['a change of another placement', { changes: [{ ...valid, placement: 8 }] }, 'regions-changed'],
    ['states for a copy that is complete', { reaches: { name: null } }, 'regions-changed'],
    ['an invalid name', { changes: [changeOf('shop//a', 105)] }, 'invalid'],
    ['an invalid variable name', { changes: [{ ...valid, removed: ['ä'] }] }, 'invalid'],
    ['a reference without its part', withTemplate({ parts: [] }), 'invalid'],
    ['a reference after the end', withTemplate({ references: [{ ...reference, at: 9 }] }), 'invalid'],
    ['a part without an origin', withTemplate({ parts: valid.variables }), 'invalid'],
    ['a part with an invalid name', withTemplate({ parts: [{ ...part, name: 'ä' }] }), 'invalid'],
    [
      'a secret part in a plain variable',
      withTemplate({ parts: [{ ...part, secret: true, hash: new Uint8Array(16) }] }),
      'invalid',
    ],
    [
      'a result above the limit',
      withTemplate({ parts: [{ ...part, value: { kind: 'plain', bytes: new Uint8Array(100_000) } }] }),
      'invalid',
    ],
    ['a template without links', withTemplate({}, { links: undefined }), 'invalid'],
    ['a parent that is too long for a key', withTemplate({}, { links: { ...links, parents: ['a'.repeat(500)] } }), 'invalid'],
    ['more work than an entry allows', { rows: 800 }, 'too-large'],
  ])('a batch with %s changes nothing', (_what, parts, code) => {
    const region = new CopyRegion();
    const before = region.rows();
    expect(region.member.apply({ ...region.batch(valid), ...parts })).toMatchObject({ refusal: { code } });
    expect(region.rows()).toEqual(before);
  });

  test('the receiver refuses a batch that was sent before residency excluded it', () => {
    const region = new CopyRegion();
    const batch = region.batch(valid);
    region.learn(eu, { stamp: 2, stay: ['eu'] });
    expect(region.member.apply(batch)).toMatchObject({ refusal: { code: 'regions-changed' } });
  });

  test('a change of a state that the copy lacks is not applied, and a fill takes the name again', () => {
    const region = new CopyRegion();
    region.accept(region.batch(changeOf('shop/prod', 105, 95)));
    expect(region.environment('shop/prod').value).toBe('90');
    expect(region.copy.fill?.range.upTo).toBe('shop/prod');
  });
});

test.each([
  ['a mark that the home has not announced', { region: 1, revision: 1 }, 'shop/', 'regions-changed'],
  ['a scope outside of the placement', null, '', 'regions-changed'],
  ['an invalid scope', null, 'shop/ä', 'invalid'],
])('a copy refuses policies with %s', (_what, mark, selected, code) => {
  const policies = [{ kind: 'schema', name: 'a', scope: selected, partial: [], closed: true, variables: [] }] as const;
  expect(new CopyRegion().member.apply({ kind: 'take-policies', placement: id, mark, policies })).toMatchObject({
    refusal: { code },
  });
});

test('a home refuses more policies than a copy can take in one command', () => {
  const region = new CopyRegion();
  region.event(forcedMove);
  const partial = Array.from({ length: 64 }, () => 'a'.repeat(250));
  const results = Array.from({ length: 33 }, (_, at) => {
    const policy = { kind: 'schema', name: `p${at}`, scope: 'shop/', partial, closed: true, variables: [] } as const;
    return region.member.apply({ kind: 'set-policy', name: policy.name, policy, scopeBefore: 'shop/' });
  });
  expect(results.slice(-2)).toMatchObject([{ kind: 'applied' }, { refusal: { limit: 'placedPolicyBytesMax' } }]);
});

test('a region without a copy cannot report settings that give it one', () => {
  const region = new CopyRegion();
  const copies = (): unknown => new FederationReader().read(region.member.tables)?.placements[0]?.settings.copies;
  const wider = { stamp: 2, copies: ['ap', 'eu', 'us'] };
  region.learn(ap, wider);
  expect(copies()).toEqual(['eu', 'us']);
  region.learn(eu, wider);
  expect(copies()).toEqual(wider.copies);
});

test('a copy cannot report a wider jurisdiction, but the home can', () => {
  const region = new CopyRegion();
  const stay = (): unknown => new FederationReader().read(region.member.tables)?.placements[0]?.settings.stay;
  const all = ['ap', 'eu', 'us'];
  region.learn(eu, { stamp: 2, copies: all, stay: all });
  region.learn(ap, { stamp: 3, copies: all, stay: [] });
  expect(stay()).toEqual(all);
  region.learn(eu, { stamp: 3, copies: all, stay: [] });
  expect(stay()).toEqual([]);
});

test('a home takes writes, and refuses them after the entry that moves it', () => {
  const region = new CopyRegion();
  region.event(forcedMove);
  for (const value of ['1', '2']) region.accept(write('shop/prod', value));
  region.event({ kind: 'hand-home', id, to: eu.number, epoch: 30 });
  expect(region.member.apply(write('shop/prod', '3'))).toMatchObject({ refusal: { code: 'not-home', home: 'eu' } });
  expect(region.member.apply(write('shopping/prod', '3')).kind).toBe('applied');
});

test('a restored home keeps the environments of a placement that it removed after the backup', () => {
  const region = new CopyRegion();
  region.event(forcedMove);
  const now = { revision: 9, timeMs: 0 };
  const restored = afterRestore(new FederationReader().read(region.member.tables)!, now.revision);
  const placements = [{ ...restored.placements[0]!, settings: { ...settings, stamp: 2, isRemoved: true } }];
  const informed = applyEvent(restored, { kind: 'learn', sender: eu, directory: { regions: [], placements } }, now);
  expect(applyEvent(informed, { kind: 'rejoin', region: { ...us, number: 9 }, refills: [] }, now)?.holdings.get(id)).toEqual({
    kind: 'ended',
  });
});

test('a session that can have forwarded a write cannot repeat it after the placement was removed', () => {
  const region = new CopyRegion();
  const session = new Uint8Array(16).fill(1);
  const inSession = (sequence: number) => ({ session: { session, sequence, firstIncomplete: 1 } });
  region.accept({ kind: 'open-session', session });
  const deletion = region.batch({ ...changeOf('shop/prod', 0), kind: 'deleted' });
  region.learn(eu, { stamp: 2, isRemoved: true });
  const token = new FederationReader().read(region.member.tables)!.version;
  region.accept({ ...deletion, placements: [{ id, token }], reaches: { name: null } });
  expect(region.member.apply(write('shop/new', '1'), inSession(1))).toMatchObject({ refusal: { code: 'session-unknown' } });
  expect(region.member.apply(write('local/new', '1'), inSession(2)).kind).toBe('applied');
  expect(region.member.apply(write('shop/new', '1')).kind).toBe('applied');
});

// Members hash these rows. After a release, other bytes need a new feature level.
test('the rows of a federation and of a conflict keep their format', () => {
  const region = new CopyRegion();
  region.event(forcedMove);
  region.accept(write('shop/prod', 'lost'));
  region.learn(eu, {}, 30);
  region.fill(30, [changeOf('shop/prod', 90)]);
  const { tables } = region.member;
  expect([...conflictsIn(tables, scope)].map(({ environment }) => decodeUtf8(environment!.cursorAt('A')!.valueBytes))).toEqual([
    'lost',
  ]);
  expect([
    ...[metaKeys.regions, metaKeys.feeds].map((key) => decodeUtf8(tables.get('meta', key)!)),
    ...(['conflicts', 'environments'] as const).flatMap((table) =>
      tables.range(table, { limit: 9 }).map(({ key, value }) => `${hexOf(key)} ${hexOf(value)}`),
    ),
  ]).toMatchSnapshot();
});

test.each([1, 2])('a copied secret with data key %i of 2 keeps that key in use', (keyId) => {
  const region = new CopyRegion();
  const key = { wrapped: new Uint8Array(60), check: new Uint8Array(16) };
  region.accept({ kind: 'raise-level', featureLevel: returnsLevel });
  region.accept({ kind: 'found-keyring', masterKey: new Uint8Array(8), hashKey: key, dataKey: key });
  region.accept({ kind: 'add-data-key', id: 2, key });
  region.accept({ kind: 'mark-resealed', id: 2 });
  const value = { kind: 'sealed', keyId, nonce: new Uint8Array(12), bytes: new Uint8Array(21), plainLengthBytes: 5 } as const;
  const variables = [{ name: 'A', value, secret: true, hash: hashOf('x'), type: null, comment: none }];
  region.accept(region.batch({ ...changeOf('shop/prod', 101, 90), variables }));
  expect(readKeyring(region.member.tables)!.resealedId).toBe(keyId);
});
