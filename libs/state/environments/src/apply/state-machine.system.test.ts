import { describe, expect, test } from '@jest/globals';
import { HashScrub, MemoryTables, type Revision, type TableName, tableNames } from '@env-cli/keyspace';
import { hexOf } from '@env-cli/support';
import * as fc from 'fast-check';

import type { CommandBody, SessionUse } from '../commands/command.ts';
import type { CommittedEntry, EntryOutcome } from '../commands/log-entry.ts';
import { encodeEntryData } from '../commands/entry-data.ts';
import { getEnvironment } from '../reads/get-environment.ts';
import type { Operation } from '../commands/operation.ts';
import { StateMachine } from './state-machine.ts';
import { bootstrapOf, bytesOf, input, mirrorOf, setOf, writeOf } from '../testing/commands.ts';

type LogEntry = Pick<CommittedEntry, 'kind' | 'data' | 'term'>;

const environment = fc.constantFrom('a', 'b', 'b/c', 'd');
const operation: fc.Arbitrary<Operation> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc
      .tuple(environment, fc.constantFrom('A', 'B'), fc.nat(4))
      .map(([name, key, value]) => setOf(name, input(key, String(value)))),
  },
  { weight: 1, arbitrary: environment.map((name): Operation => ({ kind: 'delete', environment: name })) },
  {
    weight: 1,
    arbitrary: fc
      .tuple(environment, fc.nat(30))
      .map(([name, revision]): Operation => ({ kind: 'restore', environment: name, revision: (revision + 1) as Revision })),
  },
  {
    weight: 2,
    arbitrary: fc.tuple(environment, fc.nat(2)).map(([name, value]): Operation => ({
      kind: 'label',
      environment: name,
      set: [{ key: 'k', value: String(value) }],
      remove: [],
    })),
  },
);
const sessionId = fc.nat(2).map((number) => new Uint8Array(16).fill(number));
const definition = fc
  .record({ name: fc.constantFrom('m', 'n'), prefix: fc.constantFrom('', 'b'), demanded: fc.nat(2), option: fc.nat(1) })
  .map(({ name, prefix, demanded, option }) =>
    mirrorOf(name, {
      prefix,
      labels: demanded === 2 ? [] : [{ kind: 'in', key: 'k', values: [String(demanded)] }],
      options: [{ key: 'o', value: String(option) }],
    }),
  );
const report = fc.record({
  mirror: fc.integer({ min: 1, max: 3 }),
  environment,
  revision: fc.integer({ min: 1, max: 40 }).map((revision) => revision as Revision),
  enqueuedIndex: fc.nat(60),
  term: fc.constantFrom(1, 1, 2),
});
const none = new Uint8Array(0);
const randomBody: fc.Arbitrary<CommandBody> = fc.oneof(
  { weight: 12, arbitrary: fc.array(operation, { minLength: 1, maxLength: 3 }).map((operations) => writeOf(operations)) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constantFrom('open-session' as const, 'keep-session' as const, 'close-session' as const),
      session: sessionId,
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('compact' as const), revision: fc.nat(20).map((revision) => revision as Revision) }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('create-mirror' as const, 'update-mirror' as const), definition }) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('delete-mirror' as const),
      mirror: fc.constantFrom('m', 'n'),
      abandon: fc.boolean(),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('pause-mirror' as const),
      mirror: fc.constantFrom('m', 'n'),
      paused: fc.boolean(),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('retry-mirror' as const),
      mirror: fc.constantFrom('m', 'n'),
      environment: fc.option(environment),
    }),
  },
  {
    weight: 2,
    arbitrary: report.map((about) => ({
      kind: 'delivered' as const,
      ...about,
      contentHash: none,
      remoteVersion: none,
      detail: none,
    })),
  },
  { weight: 1, arbitrary: report.map((about) => ({ kind: 'withdrawn' as const, ...about })) },
  {
    weight: 1,
    arbitrary: report.map((about) => ({ kind: 'delivery-failed' as const, ...about, status: 'TARGET_ERROR', detail: none })),
  },
  { weight: 1, arbitrary: fc.constant({ kind: 'mark-hashes' as const }) },
);
const session: fc.Arbitrary<SessionUse | null> = fc.option(
  fc.tuple(sessionId, fc.integer({ min: 1, max: 12 }), fc.nat(3)).map(([id, sequence, back]) => ({
    session: id,
    sequence,
    firstIncomplete: Math.max(1, sequence - back),
  })),
);
const command = fc.tuple(randomBody, session).map(([content, use]) => bytesOf(content, { session: use }));
const entry: fc.Arbitrary<LogEntry> = fc.oneof(
  {
    weight: 10,
    arbitrary: fc
      .record({
        stampMs: fc.nat(1e6),
        deltaMs: fc.constantFrom(0, 5, 3000, 90_000),
        commands: fc.array(command, { maxLength: 4 }),
      })
      .map((data) => ({ kind: 'command' as const, term: 1, data: encodeEntryData(data) })),
  },
  { weight: 1, arbitrary: fc.constant({ kind: 'noop' as const, term: 1, data: none }) },
  { weight: 1, arbitrary: fc.uint8Array({ maxLength: 5 }).map((data) => ({ kind: 'configuration' as const, term: 1, data })) },
);
function entryOf(...commands: Uint8Array[]): LogEntry {
  return { kind: 'command', term: 1, data: encodeEntryData({ stampMs: 5, deltaMs: 5, commands }) };
}

const opened = (number: number) => bytesOf({ kind: 'open-session', session: new Uint8Array(16).fill(number) });
const first: LogEntry = {
  kind: 'command',
  term: 1,
  data: encodeEntryData({
    stampMs: 1,
    deltaMs: 0,
    commands: [bytesOf(bootstrapOf({ sessionTtlMs: 4000, sessionResultsMax: 5 })), opened(0), opened(1)],
  }),
};

/** Applies a log. `edges` states after which entries a transaction ends, and after which of them the process restarts. */
function applied(log: readonly LogEntry[], edges: (index: number) => 'none' | 'end' | 'restart', tables = new MemoryTables()) {
  const outcomes: EntryOutcome[] = [];
  let machine = new StateMachine();
  let transaction = machine.begin(tables);
  for (const [place, content] of log.entries()) {
    outcomes.push(transaction.apply({ ...content, index: place + 1 }));
    const edge = edges(place);
    if (edge === 'none') continue;
    transaction.finish();
    if (edge === 'restart') machine = new StateMachine();
    transaction = machine.begin(tables);
  }
  transaction.finish();
  return { tables, outcomes };
}

function rowsOf(tables: MemoryTables): Record<TableName, string[]> {
  const rows = tableNames.map((name) => [
    name,
    tables.range(name, { limit: 1e6 }).map(({ key, value }) => `${hexOf(key)} ${hexOf(value)}`),
  ]);
  return Object.fromEntries(rows) as Record<TableName, string[]>;
}

const logs = fc.array(entry, { maxLength: 40 }).map((entries) => [first, ...entries]);

test('the same log creates identical rows and results, even if it is applied in other transactions or after a restart (bug 47)', () => {
  fc.assert(
    fc.property(
      logs,
      fc.infiniteStream(fc.constantFrom('none' as const, 'none' as const, 'end' as const, 'restart' as const)),
      (log, stream) => {
        const one = applied(log, () => 'restart');
        const other = applied(log, () => stream.next().value!);
        const all = applied(log, () => 'none');
        expect(rowsOf(other.tables)).toEqual(rowsOf(one.tables));
        expect(rowsOf(all.tables)).toEqual(rowsOf(one.tables));
        expect(other.outcomes).toEqual(one.outcomes);
        expect(all.outcomes).toEqual(one.outcomes);
      },
    ),
    { numRuns: 150 },
  );
});

test('background work sees the changes of earlier entries in its transaction', () => {
  const about = { mirror: 1, environment: 'a', revision: 1 as Revision, enqueuedIndex: 100, term: 1 };
  const bodies: CommandBody[] = [
    writeOf([setOf('a', input('A', '1'))]),
    { kind: 'create-mirror', definition: mirrorOf('m') },
    { kind: 'delivery-failed', ...about, status: 'TARGET_ERROR', detail: none },
    { kind: 'retry-mirror', mirror: 'm', environment: null },
    { kind: 'delivered', ...about, contentHash: none, remoteVersion: none, detail: none },
    writeOf([setOf('b', input('A', '1'))]),
    { kind: 'update-mirror', definition: mirrorOf('m', { prefix: 'x' }) },
    { kind: 'compact', revision: 2 as Revision },
    { kind: 'delete-mirror', mirror: 'm', abandon: true },
  ];
  for (let length = 1; length <= bodies.length; length++) {
    const log = [first, ...bodies.slice(0, length).map((body) => entryOf(bytesOf(body)))];
    expect(rowsOf(applied(log, () => 'none').tables)).toEqual(rowsOf(applied(log, () => 'restart').tables));
  }
});

test('the hashes that apply maintains are those of the rows', () => {
  fc.assert(
    fc.property(logs, (log) => {
      const mark = { ...first, data: encodeEntryData({ stampMs: 1, deltaMs: 0, commands: [bytesOf({ kind: 'mark-hashes' })] }) };
      const { tables, outcomes } = applied([...log, mark], () => 'none');
      const scrub = new HashScrub();
      let step = scrub.step(tables, 10);
      while (step.kind === 'more') step = scrub.step(tables, 10);
      expect(step.broken).toEqual([]);
      expect(outcomes.at(-1)!.hashes).toMatchObject({ index: log.length + 1 });
    }),
    { numRuns: 60 },
  );
});

/** The hashes of a cluster in which the only variable has this value. */
function hashesOf(value: string): string {
  const write = bytesOf(writeOf([setOf('a', input('A', value))]));
  const { outcomes } = applied([first, entryOf(write, bytesOf({ kind: 'mark-hashes' }))], () => 'end');
  return hexOf(outcomes.at(-1)!.hashes!.bytes);
}

test('two states have equal hashes only if their rows are equal', () => {
  expect(hashesOf('1')).toBe(hashesOf('1'));
  expect(hashesOf('1')).not.toBe(hashesOf('2'));
});

describe('a command of a session is executed once (bug 46)', () => {
  test('a command of a session is executed once, however often and in whatever order it is sent', () => {
    const sends = fc.array(fc.integer({ min: 1, max: 12 }), { minLength: 1, maxLength: 60 });
    fc.assert(
      fc.property(sends, fc.integer({ min: 1, max: 8 }), (sequences, perEntry) => {
        const log: LogEntry[] = [first];
        for (let at = 0; at < sequences.length; at += perEntry) {
          const commands = sequences.slice(at, at + perEntry).map((sequence) =>
            bytesOf(writeOf([setOf(`e/${sequence}`, input('N', String(at)))]), {
              session: { session: new Uint8Array(16), sequence, firstIncomplete: Math.max(1, sequence - 3) },
            }),
          );
          log.push({ kind: 'command', term: 1, data: encodeEntryData({ stampMs: 1, deltaMs: 1, commands }) });
        }
        const { outcomes, tables } = applied(log, (place) => (place % 2 === 0 ? 'end' : 'none'));
        const results = outcomes.slice(1).flatMap((outcome) => outcome.outcomes.map(({ result }) => result));
        const revisions = new Map<number, number>();
        const surprises = results.filter((result, place) => {
          const sequence = sequences.at(place)!;
          const before = revisions.get(sequence);
          if (result.kind === 'applied') revisions.set(sequence, result.revision);
          const asExpected =
            result.kind === 'applied'
              ? before === undefined
              : result.kind === 'refused' ||
                (result.kind === 'replayed' && result.outcome === 'applied' && result.revision === before);
          return !asExpected;
        });
        expect(surprises).toEqual([]);
        // The state contains every write that has a result, and no other write.
        expect(tables.size('environments')).toBe(revisions.size);
        expect(tables.size('changes')).toBe(revisions.size);
      }),
    );
  });

  test('a session returns a stored refusal again, and refuses commands of unknown sessions without executing them', () => {
    const use = { session: new Uint8Array(16), sequence: 1, firstIncomplete: 1 };
    const refused = bytesOf(writeOf([{ kind: 'delete', environment: 'a' }]), { session: use });
    const created = bytesOf(writeOf([setOf('a', input('A', '1'))]));
    const foreign = bytesOf(writeOf([setOf('b', input('A', '1'))]), {
      session: { ...use, session: new Uint8Array(16).fill(9) },
    });
    const data = encodeEntryData({ stampMs: 1, deltaMs: 0, commands: [refused, created, refused, foreign] });
    const { outcomes, tables } = applied([first, { kind: 'command', term: 1, data }], () => 'end');
    expect(outcomes.at(1)!.outcomes.map(({ result }) => result)).toMatchObject([
      { kind: 'refused', refusal: { code: 'not-found' } },
      { kind: 'applied', revision: 1 },
      { kind: 'replayed', outcome: 'not-found' },
      { kind: 'refused', refusal: { code: 'session-unknown' } },
    ]);
    expect(tables.size('environments')).toBe(1);
  });
});

describe('invalid bytes in an entry', () => {
  const good = bytesOf(writeOf([setOf('a', input('A', '1'))]));

  test.each([
    ['its bytes are incomplete', good.slice(0, -1)],
    ['it has additional bytes', Uint8Array.of(...good, 0)],
    ['its kind does not exist at its level', Uint8Array.of(...bytesOf({ kind: 'mark-hashes' }).slice(0, -1), 99)],
  ])('an invalid command is refused and the others of its entry are applied: %s', (_why, broken) => {
    const { outcomes } = applied([first, entryOf(broken, good)], () => 'end');
    expect(outcomes.at(1)!.outcomes).toMatchObject([
      {
        requestId: { member: 1, startNonce: 2, counter: 3 },
        result: { kind: 'refused', refusal: { code: 'invalid', field: 'command' } },
      },
      { result: { kind: 'applied' } },
    ]);
  });

  test('random bytes never stop the state machine', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), (noise) => {
        // Random bytes after the format and the level. Only those two can stop a member.
        const { outcomes } = applied(
          [first, entryOf(Uint8Array.of(1, 1, ...noise.map((byte) => byte & 0x0f)), good)],
          () => 'end',
        );
        expect(outcomes.at(1)!.outcomes.at(1)!.result.kind).toBe('applied');
      }),
      // Skip commands of a later version, which stop the member on purpose.
      { numRuns: 300, ignoreEqualValues: true },
    );
  });

  const unknown: [string, Uint8Array, string][] = [
    ['a command format', Uint8Array.of(2, ...good.slice(1)), 'command'],
    ['a feature level', Uint8Array.of(1, 99, ...good.slice(2)), 'level'],
  ];
  test.each(unknown)('a command of a later version stops the member: %s', (_what, bytes, what) => {
    expect(() => applied([first, entryOf(bytes)], () => 'end')).toThrow(
      expect.objectContaining({ name: 'UnsupportedVersion', what }),
    );
  });

  test('an entry of a later version stops the member', () => {
    const data = Uint8Array.of(2, ...entryOf().data.slice(1));
    expect(() => applied([first, { kind: 'command', term: 1, data }], () => 'end')).toThrow(
      expect.objectContaining({ name: 'UnsupportedVersion', what: 'entry', found: 2, known: 1 }),
    );
  });
});

/** An entry that uses a session and creates a mirror. The state machine caches both between transactions. */
function twoCommands(value: string): LogEntry {
  const use = { session: new Uint8Array(16), sequence: 1, firstIncomplete: 1 };
  return entryOf(
    bytesOf(writeOf([setOf('a', input('A', value))]), { session: use }),
    bytesOf({ kind: 'create-mirror', definition: mirrorOf('m') }),
  );
}

test('an unfinished transaction changes neither the tables nor the caches', () => {
  const tables = new MemoryTables();
  const machine = new StateMachine();
  const started = machine.begin(tables);
  started.apply({ ...first, index: 1 });
  started.finish();
  // The store discards the rows of this transaction. The state machine must discard its caches itself.
  machine.begin(tables.clone()).apply({ ...twoCommands('lost'), index: 2 });
  const again = machine.begin(tables);
  const { outcomes } = again.apply({ ...twoCommands('kept'), index: 2 });
  again.finish();
  expect(outcomes.map(({ result }) => result.kind)).toEqual(['applied', 'applied']);
  const lookup = getEnvironment(tables, { namespace: 'default', name: 'a', revision: null });
  expect(lookup).toMatchObject({ kind: 'found', environment: { version: 1 } });
});
