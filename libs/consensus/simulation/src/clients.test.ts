import { describe, expect, test } from '@jest/globals';
import { type CommandResult, decodeCommand, encodeEntryData } from '@env-cli/environments';
import { type MemoryTables, readProgress, type Revision } from '@env-cli/keyspace';
import type { Entry, Index, MemberId, Term } from '@env-cli/raft';
import type { ProposalBatch } from '@env-cli/replica';

import { RefusedCommands } from './refused-commands.ts';
import { Clients } from './clients.ts';
import { FreshReads } from './fresh-reads.ts';
import { History } from './history.ts';
import type { SimulatedMember } from './simulated-member.ts';
import { Random } from './random.ts';
import { ruleBrokenBy } from './testing/rule-broken.ts';
import { commandOf, TestState, written } from './testing/test-state.ts';
import { Timeline } from './timeline.ts';

/** The part of a member that clients use. */
interface FakeMember {
  readonly id: MemberId;
  readonly alive: boolean;
  readonly running: boolean;
  readonly incarnationNumber: number;
  readonly clockMs: number;
  readonly status: null;
  readonly appliedIndex: number;
  readonly tables: MemoryTables;
  propose(batch: ProposalBatch): void;
  read(id: number): void;
}

/** The faults of the members in a test. */
interface Wrong {
  /** Changes the results of the first member after some writes. */
  readonly result?: (result: CommandResult) => CommandResult;
  /** Adds a second member that has applied nothing. It reports a wrong applied index or grants strong reads immediately. */
  readonly second?: 'claims all' | 'grants reads';
}

const writesBefore = 3;

/** Runs clients against a member with a fault. Returns the broken rule, or null. */
function ruleBrokenByMember({ result: changeResult = (result) => result, second }: Wrong): string | null {
  const timeline = new Timeline();
  const clients = new Clients(timeline, new Random(1), {
    clients: 1,
    windowMax: 1,
    environments: 1,
    timeoutMs: 100,
    thinkMsMax: 10,
    readProbability: 1,
  });
  const callbacks = clients.callbacksOf(1 as MemberId);
  const state = new TestState(1);
  let writes = 0;
  const right: FakeMember = {
    id: 1 as MemberId,
    alive: true,
    running: true,
    incarnationNumber: 1,
    clockMs: 0,
    status: null,
    get appliedIndex() {
      return state.index;
    },
    tables: state.tables,
    propose: ({ counters, bytes }) => {
      timeline.after(1, 'turn', () => {
        const [counter = 0] = counters;
        const applied = state.applyEncoded(bytes);
        const result = decodeCommand(bytes).body.kind === 'write' && ++writes > writesBefore ? changeResult(applied) : applied;
        const [index, term] = [state.index as Index, 1 as Term];
        const { revision } = readProgress(state.tables);
        callbacks.applied({ index, term, revision, results: [{ counter, index, result }], hashes: null });
      });
    },
    read: (id) => callbacks.readReady(id, state.index as Index),
  };
  const lagging: FakeMember = {
    ...right,
    id: 2 as MemberId,
    get appliedIndex() {
      return second === 'claims all' ? state.index : 1;
    },
    tables: state.tables.clone(),
    propose: () => undefined,
    read: (id) => {
      if (second === 'grants reads') clients.callbacksOf(2 as MemberId).readReady(id, 1 as Index);
    },
  };
  return ruleBrokenBy(() => {
    clients.start((second === undefined ? [right] : [right, lagging]) as unknown as SimulatedMember[], {
      keys: new Random(1),
      access: new Random(1),
      people: new Random(1),
      team: new Random(1),
    });
    while (timeline.nowMs < 2_000) timeline.step();
    expect(clients.counts.acknowledged).toBeGreaterThan(writesBefore);
    expect(clients.counts.reads).toBeGreaterThan(0);
  });
}

const revised = (by: number) => (result: CommandResult) =>
  result.kind === 'applied' ? { ...result, revision: (result.revision + by) as Revision } : result;

describe('each rule for clients detects a wrong result of a member', () => {
  test('a correct member breaks no rule for clients', () => {
    expect(ruleBrokenByMember({})).toBeNull();
  });

  const cases: readonly (readonly [rule: string, why: string, wrong: Wrong])[] = [
    ['a later write has a higher revision', 'a write has the revision of an earlier write', { result: revised(-1) }],
    ['an acknowledged write is not lost', 'a write is reported with a wrong revision', { result: revised(1) }],
    [
      'a session applies each write once',
      'a write is reported as unchanged',
      { result: () => ({ kind: 'unchanged', revision: 99 as Revision }) },
    ],
    [
      'a client never reads an older revision than before',
      'a member reports a higher applied index than its state has',
      { second: 'claims all' },
    ],
    ['a strong read is never stale', 'a member grants a read before it has applied all known writes', { second: 'grants reads' }],
  ];
  test.each(cases)('%s: %s', (rule, _why, wrong) => {
    expect(ruleBrokenByMember(wrong)).toBe(rule);
  });
});

/** The history of one state. */
function seen({ tables }: TestState): History {
  const history = new History();
  history.see(tables, readProgress(tables).revision);
  return history;
}

/** A member with this state. */
const showing = ({ tables, index }: TestState): SimulatedMember =>
  ({ id: 1, clockMs: 5, tables, appliedIndex: index }) as unknown as SimulatedMember;

describe('each rule for states detects a wrong state', () => {
  test('a read returns the latest write', () => {
    const history = seen(written('x', 'y'));
    for (const right of [written(), written('x'), written('x', 'y')])
      expect(ruleBrokenBy(() => history.checkState('a member', right.tables))).toBeNull();
    for (const wrong of [written('y'), written('y', 'x')])
      expect(ruleBrokenBy(() => history.checkState('a member', wrong.tables))).toBe('a read returns the latest write');
  });

  test('a session applies each write once', () => {
    expect(ruleBrokenBy(() => seen(written('x', 'y', 'x')))).toBe('a session applies each write once');
  });

  test('a read is not older than reported', () => {
    const reads = new FreshReads();
    reads.sent(1, showing(written()), 2);
    expect(reads.read(showing(written()))).toBe(false);
    reads.complete(1, 2 as Index);
    expect(reads.read(showing(written('x', 'y')))).toBe(true);
    expect(ruleBrokenBy(() => reads.read(showing(written('x'))))).toBe('a read is not older than reported');
  });
});

/** An entry that contains the command with this counter. */
const holding = (counter: number): Entry => ({
  index: 2 as Index,
  term: 1 as Term,
  kind: 'command',
  data: encodeEntryData({ stampMs: 0, deltaMs: 0, commands: [commandOf({ kind: 'mark-hashes' }, counter)] }),
});

describe('a refused command is never applied', () => {
  const cases: readonly (readonly [why: string, play: (lost: RefusedCommands) => void])[] = [
    [
      'a refused command is committed later',
      (lost) => {
        lost.refused(7, 'no-leader');
        lost.committed([holding(7)]);
      },
    ],
    [
      'a committed command is refused later',
      (lost) => {
        lost.committed([holding(7)]);
        lost.refused(7, 'no-leader');
      },
    ],
  ];
  test.each(cases)('an applied command that was refused breaks a rule: %s', (_why, play) => {
    expect(ruleBrokenBy(() => play(new RefusedCommands()))).toBe('a refused command is never applied');
  });

  test('a refusal of another command breaks no rule', () => {
    const lost = new RefusedCommands();
    lost.refused(8, 'no-leader');
    expect(ruleBrokenBy(() => lost.committed([holding(7)]))).toBeNull();
  });
});
