import type { ReadTables } from '@env-cli/keyspace';
import {
  allNames,
  allPlaced,
  crdtOf,
  type Federation,
  hasAll,
  isMerging,
  mayHold,
  ownRegion,
  partnersOf,
  readSharedEnvironment,
  readSharedProgress,
  sharedNames,
  type SharedRow,
  stableWrites,
  type VersionVector,
  withoutTombstones,
} from '@env-cli/regions';

import { type LocalRegion, requireAccepted } from '../local-region.ts';
import { pagesOf } from '../pages.ts';
import type { Tasks } from '../receiver/task-set.ts';
import { followShared } from './follow-shared.ts';
import { commandOf, type Shared, stepRowsMax, workIn } from './shared-work.ts';

/** The pause between two searches for tombstones, and after each of their pages. */
const forgetMs = 5_000;
const forgetPauseMs = 50;
/** The pause before a feed with a problem tries again. */
const problemRetryMs = 2_000;

/** Adds the tasks of the shared placements. */
export function addSharedTasks(tasks: Tasks, local: LocalRegion, federation: Federation): void {
  for (const { placement, holding } of allPlaced(federation)) {
    if (holding.kind !== 'shared') continue;
    const shared = { federation, placement, holding };
    const key = `${placement.id} ${holding.writer}`;
    if (!isMerging(holding)) {
      tasks.set(`release ${key}`, { name: 'end of a shared placement', run: (signal) => release(local, shared, signal) });
      continue;
    }
    if (holding.hasOlderNames)
      tasks.set(`enlist ${key}`, { name: 'start of a shared placement', run: (signal) => enlist(local, shared, signal) });
    tasks.set(`forget ${key}`, {
      name: 'removal of tombstones',
      run: (signal) => forget(local, shared, signal),
      againMs: forgetMs,
    });
    if (!mayHold(placement.settings, ownRegion(federation))) continue;
    for (const source of partnersOf(federation, placement)) {
      const hasProblem = holding.sources.some(({ region, problem }) => region === source.number && problem !== null);
      tasks.set(`shared ${key} ${source.number} ${source.version}`, {
        name: `shared feed from ${source.name}`,
        run: (signal) => followShared(local, shared, source, signal),
        ...(hasProblem && { againMs: problemRetryMs }),
      });
    }
  }
}

async function enlist(local: LocalRegion, shared: Shared, signal: AbortSignal): Promise<void> {
  for await (const { environments, next } of pagesOf(local, shared.placement, allNames)) {
    const all = environments.map(({ name }) => name);
    for await (const { names, rows, isLast } of batchesIn(local, shared, signal, (_, from) => all.filter((name) => name >= from)))
      requireAccepted(
        await local.ports.member.propose(commandOf(shared, { kind: 'enlist', names, isLast: isLast && next === null }, rows)),
      );
  }
}

async function release(local: LocalRegion, shared: Shared, signal: AbortSignal): Promise<void> {
  const batches = batchesIn(local, shared, signal, (tables, from) => sharedNames(tables, 'row', shared.placement, from));
  for await (const { names, rows, isLast } of batches)
    requireAccepted(await local.ports.member.propose(commandOf(shared, { kind: 'release', names, isLast }, rows)));
}

async function forget(local: LocalRegion, shared: Shared, signal: AbortSignal): Promise<void> {
  const batches = batchesIn(
    local,
    shared,
    signal,
    (tables, from) => sharedNames(tables, 'tombstones', shared.placement, from),
    canForget,
  );
  for await (const { names, rows, isLast } of batches) {
    if (names.length > 0) requireAccepted(await local.ports.member.propose(commandOf(shared, { kind: 'forget', names }, rows)));
    if (!isLast) await local.pause(forgetPauseMs, signal);
  }
}

function canForget({ state }: SharedRow, stable: VersionVector): boolean {
  return state.writes.length === 0 ? hasAll(stable, state.seen) : withoutTombstones(state, stable) !== state;
}

interface Batch {
  readonly names: readonly string[];
  readonly rows: number;
  readonly isLast: boolean;
}

/** Divides sorted names into at least one batch, each from its own read and with the work of one command. */
async function* batchesIn(
  local: LocalRegion,
  { placement }: Shared,
  signal: AbortSignal,
  namesFrom: (tables: ReadTables, from: string) => Iterable<string>,
  selects: typeof canForget = () => true,
): AsyncGenerator<Batch> {
  let from = '';
  const read = (federation: Federation | null, tables: ReadTables): Batch => {
    const progress = readSharedProgress(tables, placement.id);
    const stable = stableWrites(federation!, placement, progress);
    const workOf = workIn(tables, placement);
    const names: string[] = [];
    let rows = 0;
    for (from of namesFrom(tables, from)) {
      const { row, bytes } = readSharedEnvironment(tables, placement.namespace, from);
      const work = workOf(crdtOf(row, progress), bytes);
      if (rows > 0 && rows + work > stepRowsMax) return { names, rows, isLast: false };
      if (row === null || selects(row, stable)) names.push(from);
      rows += work;
    }
    return { names, rows, isLast: true };
  };
  for (let isLast = false; !isLast;) {
    signal.throwIfAborted();
    const batch = await local.read('any', read);
    yield batch;
    ({ isLast } = batch);
  }
}
