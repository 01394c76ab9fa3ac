import { expect, test } from '@jest/globals';
import type { VariableCursor } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, decodeUtf8, encodeUtf8 } from '@env-cli/support';
import * as fc from 'fast-check';

import { isFullRun } from '../../../../../test/support/full-run.ts';
import { ConflictResolver, type MergeUnit } from './conflict-resolver.ts';
import { readCrdt, writeCrdt } from './crdt-codec.ts';
import { type CrdtEnvironment, merge } from './crdt-environment.ts';
import { existenceKey, markedSecret, registerValueOf } from './register-values.ts';

const hashKey = new Uint8Array(32);
const yearMs = 365 * 86_400_000;

/** The model keeps every write with its whole past, and has no counters. A value with `!` is a secret. */
interface ModelWrite {
  readonly id: number;
  readonly region: number;
  readonly stamp: number;
  readonly past: ReadonlySet<ModelWrite>;
  readonly values: ReadonlyMap<string, string | null>;
  readonly replacesAll: boolean;
}

interface Replica {
  readonly state: CrdtEnvironment;
  readonly known: ReadonlySet<ModelWrite>;
}

const keys = [existenceKey, 'A', 'B'];

/** The writes to a register that no other one has seen, with the winner last. */
function siblingsOf(known: ReadonlySet<ModelWrite>, key: string): ModelWrite[] {
  const all = [...known];
  return all
    .filter(
      (write) =>
        write.values.has(key) && !all.some((later) => later.past.has(write) && (later.replacesAll || later.values.has(key))),
    )
    .toSorted((a, b) => a.stamp - b.stamp || a.region - b.region);
}

function modelOf(known: ReadonlySet<ModelWrite>, unit: MergeUnit): { values: Map<string, string>; lost: string[] } {
  const winnerOf = (key: string): ModelWrite | undefined =>
    siblingsOf(known, key).findLast(({ values }) => values.get(key) !== null);
  const values = new Map<string, string>();
  const lost: string[] = [];
  for (const key of keys) {
    const register = unit === 'variable' ? key : existenceKey;
    const value = (winnerOf(existenceKey) && winnerOf(register))?.values.get(key) ?? null;
    const rivals = siblingsOf(known, register);
    if (value !== null)
      values.set(key, rivals.some((write) => write.values.get(key)?.endsWith('!')) ? value.replace(/!?$/, '!') : value);
    for (const write of rivals) if ((write.values.get(key) ?? null) !== value) lost.push(`${write.id} ${key}`);
  }
  return { values, lost: lost.toSorted() };
}

function viewOf(state: CrdtEnvironment, unit: MergeUnit): ReturnType<typeof modelOf> {
  const resolver = new ConflictResolver(state, unit, hashKey);
  return {
    values: new Map(
      [...resolver.values()].map(([key, value]) => [key, decodeUtf8(value.valueBytes) + (value.secret ? '!' : '')]),
    ),
    lost: resolver
      .lostWrites()
      .flatMap((lost) => lost.keys.map((key) => `${lost.write.principal} ${key}`))
      .toSorted(),
  };
}

function valueOf(name: string, text: string): VariableCursor {
  const bytes = encodeUtf8(text.replace('!', ''));
  const plain = registerValueOf({
    name,
    value: { kind: 'plain', bytes },
    secret: false,
    hash: null,
    type: null,
    comment: new Uint8Array(0),
  });
  return text.endsWith('!') ? markedSecret(plain, hashKey) : plain;
}

const steps = fc.record({
  region: fc.nat(),
  action: fc.constantFrom('set', 'set', 'secret', 'equal', 'unset', 'delete', 'receive', 'receive', 'receive'),
  key: fc.constantFrom('A', 'B'),
  clockMs: fc.constantFrom(0, yearMs, yearMs, yearMs + 1, 2 * yearMs),
  /** Any earlier state of any region can arrive, also twice. */
  message: fc.nat(),
});
type Step = typeof steps extends fc.Arbitrary<infer T> ? T : never;

function written({ state, known }: Replica, { region, action, key, clockMs }: Step, id: number, unit: MergeUnit): Replica {
  const { values: after } = modelOf(known, unit);
  const replacesAll = after.size === 0 || action === 'delete' || unit === 'environment';
  after.set(existenceKey, '').set(key, action === 'equal' ? 'equal' : `${id}${action === 'secret' ? '!' : ''}`);
  if (action === 'unset') after.delete(key);
  if (action === 'delete') after.clear();
  const values = new Map<string, string | null>(replacesAll ? [[existenceKey, null], ...after] : [[key, after.get(key) ?? null]]);
  const replaced = (replacesAll ? keys : [key]).flatMap((each) => siblingsOf(known, each));
  const stamp = Math.max(clockMs, ...replaced.map((write) => write.stamp + 1));

  const origin = { region, revision: id, regionName: 'r', timeMs: clockMs };
  const head = { writer: String(region), counter: id, stamp: clockMs, origin, principal: String(id), reason: '' };
  const change = {
    after: new Map([...after].map(([name, text]) => [name, valueOf(name, text)])),
    keys: [key],
    deletes: action === 'delete',
  };
  return {
    state: new ConflictResolver(state, unit, hashKey).written(head, change),
    known: new Set(known).add({ id, region, stamp, past: known, values, replacesAll }),
  };
}

function received(own: Replica, other: Replica): Replica {
  const sent = readCrdt(new ByteReader(writeCrdt(new ByteWriter(), other.state).take()));
  return { state: merge(own.state, sent), known: new Set([...own.known, ...other.known]) };
}

/** The results of all orders in which the other states can arrive. */
function allOrders(own: CrdtEnvironment, others: readonly CrdtEnvironment[]): CrdtEnvironment[] {
  return others.length === 0 ? [own] : others.flatMap((other, at) => allOrders(merge(own, other), others.toSpliced(at, 1)));
}

test.each(['variable', 'environment'] as const)(
  'a merge by %s equals a model with all writes, for 2 to 5 regions in every order of delivery',
  (unit) => {
    let conflictCount = 0;
    const property = fc.property(
      fc.integer({ min: 2, max: 5 }),
      fc.array(steps, { maxLength: 30, size: 'max' }),
      (count, history) => {
        const empty: Replica = { state: { seen: [], writes: [] }, known: new Set() };
        const replicas = Array.from({ length: count }, () => empty);
        const messages = [empty];
        for (const step of history) {
          const region = step.region % count;
          const own = replicas[region]!;
          const next =
            step.action === 'receive'
              ? received(own, messages[step.message % messages.length]!)
              : written(own, { ...step, region }, messages.length, unit);
          messages.push((replicas[region] = next));
          expect(viewOf(next.state, unit)).toEqual(modelOf(next.known, unit));
        }
        const all = replicas.reduce(received);
        const expected = modelOf(all.known, unit);
        for (const state of allOrders(
          empty.state,
          replicas.map((replica) => replica.state),
        ))
          expect(viewOf(state, unit)).toEqual(expected);
        for (const { state } of messages) expect(merge(all.state, state)).toBe(all.state);

        const resolver = new ConflictResolver(all.state, unit, hashKey);
        for (const lost of resolver.lostWrites()) {
          const dismissed = viewOf(
            merge(all.state, resolver.dismissed({ ...lost.write, writer: '9', principal: 'dismissal' }, lost)),
            unit,
          );
          expect(dismissed.values).toEqual(expected.values);
          expect(dismissed.lost.filter((line) => lost.keys.some((key) => line === `${lost.write.principal} ${key}`))).toEqual([]);
          conflictCount++;
        }
      },
    );
    fc.assert(property, { numRuns: isFullRun ? 5_000 : 100 });
    expect(conflictCount).toBeGreaterThan(0);
  },
  600_000,
);
