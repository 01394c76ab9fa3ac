import type { SharedState } from '@env-cli/environments';
import type { ReadTables, VariableCursor } from '@env-cli/keyspace';
import {
  type CopyProblem,
  crdtOf,
  hasWrite,
  merge,
  readSharedEnvironment,
  readSharedProgress,
  type Region,
  registerValueOf,
  sharedNames,
} from '@env-cli/regions';

import { batchesOf, positionBefore } from '../batches.ts';
import { type LocalRegion, requireAccepted } from '../local-region.ts';
import type { ResponseOf, SentState } from '../messages.ts';
import type { Sealer } from '../ports.ts';
import { needsSeal, takenVariable } from '../receiver/batch-proposer.ts';
import { callRegion, destinationOf, envelopeOf } from '../region-calls.ts';
import { RegionError } from '../region-error.ts';
import { commandOf, type Shared, stepRowsMax, workIn } from './shared-work.ts';

/** The shortest time between two commands without a change. Each write returns from all other regions, and a command costs a sync. */
const progressMsMin = 400;
const progressMsPerFeed = 20;
/** Own rows that one step of a sweep reads. */
const sweptRowsMax = 128;
/** Commands that wait for their result. Writes of this region queue behind them. */
const pendingMax = 4;

type MessageOf<Kind> = Extract<ResponseOf<'shared'>, { kind: Kind }>;
type Progress = Pick<MessageOf<'states'>, 'position' | 'reached'>;

/** A state that changes this region, without the values that it has seen. `batchesOf` keeps those of one sequence together. */
interface News extends SentState {
  readonly origin: { readonly revision: number };
  readonly rows: number;
}

/** Merges the shared environments of another region until the call fails. */
export async function followShared(local: LocalRegion, shared: Shared, source: Region, signal: AbortSignal): Promise<void> {
  const { federation, placement, holding } = shared;
  const { has, sources } = await local.ports.member.read('any', (tables) => readSharedProgress(tables, placement.id));
  const known = sources.find(({ region }) => region === source.number);
  const request = {
    ...envelopeOf(federation, source),
    id: placement.id,
    keys: local.ports.keys.mode,
    writer: holding.writer,
    has,
    known: known === undefined ? null : { writer: known.writer, position: known.position },
  };
  const receiver = new SharedReceiver(local, shared, source, known?.token ?? 0);
  try {
    for await (const { body } of callRegion(local, destinationOf(source), 'shared', request, signal)) await receiver.take(body);
  } finally {
    await receiver.settled();
  }
}

class SharedReceiver {
  readonly #local: LocalRegion;
  readonly #shared: Shared;
  readonly #source: Region;
  readonly #pending: Promise<void>[] = [];
  readonly #failure = new AbortController();
  readonly #progressMs: number;
  #token: number;
  #start: MessageOf<'start'> | null = null;
  #sweptFrom = '';
  #proposed = { progress: '', atMs: -Infinity };

  constructor(local: LocalRegion, shared: Shared, source: Region, token: number) {
    this.#local = local;
    this.#shared = shared;
    this.#source = source;
    this.#token = token;
    const feeds = [...shared.federation.holdings.values()].flatMap((holding) =>
      holding.kind === 'shared' ? holding.sources : [],
    );
    this.#progressMs = Math.max(progressMsMin, feeds.length * progressMsPerFeed);
  }

  async take(message: ResponseOf<'shared'>): Promise<void> {
    this.#failure.signal.throwIfAborted();
    if (message.kind === 'stop') {
      await this.#record(message.problem);
      throw new RegionError('not-ready', `the region ${this.#source.name} stopped the feed: ${message.problem}`);
    }
    if (message.kind === 'start') {
      this.#start = message;
      // Apply must know of a sweep before this member reads its own names.
      if (message.swept.length > 0) await this.#propose([], { position: 0, reached: null });
      return this.settled();
    }
    if (this.#start === null) throw new RegionError('rejected', `the region ${this.#source.name} sent no start of its feed`);
    return message.kind === 'names' ? this.#sweep(message) : this.#merge(message.states, message);
  }

  /** Waits for all results. Never rejects. */
  async settled(): Promise<void> {
    await Promise.all(this.#pending.splice(0));
  }

  /** An environment without a row at the source is empty there, and has seen the forgotten writes. */
  async #sweep({ names, next }: MessageOf<'names'>): Promise<void> {
    const present = new Set(names);
    for (let from: string | undefined = this.#sweptFrom; from !== undefined;) {
      const first: string = from;
      const own = await this.#local.ports.member.read('any', (tables) => {
        const found: string[] = [];
        for (const name of sharedNames(tables, 'row', this.#shared.placement, first))
          if ((next !== null && name >= next) || found.push(name) > sweptRowsMax) break;
        return found;
      });
      from = own[sweptRowsMax];
      const absent = own.slice(0, sweptRowsMax).filter((name) => !present.has(name));
      const states = absent.map((name) => ({ name, sequence: 1, bytes: name.length, seen: this.#start!.swept, writes: [] }));
      await this.#merge(states, { position: 0, reached: null });
    }
    this.#sweptFrom = next ?? '';
  }

  async #merge(states: readonly SentState[], { position, reached }: Progress): Promise<void> {
    const { member, clock } = this.#local.ports;
    const news = states.length === 0 ? [] : await member.read('any', (tables) => this.#newsIn(tables, states));
    const proposed = { progress: JSON.stringify([position, reached]), atMs: clock.monotonicMs() };
    const isDue = proposed.progress !== this.#proposed.progress && proposed.atMs >= this.#proposed.atMs + this.#progressMs;
    if (news.length === 0 && !isDue) return;
    const batches = batchesOf(news, { rowsMax: stepRowsMax, rowsOf: ({ rows }) => rows });
    for (const [at, batch] of batches.entries()) {
      const rest = batches[at + 1];
      await this.#propose(batch, { position: positionBefore(rest, position), reached: rest === undefined ? reached : null });
    }
    this.#proposed = proposed;
  }

  /** A state that adds nothing now adds nothing later, and a write that this region has seen stays seen. */
  #newsIn(tables: ReadTables, states: readonly SentState[]): News[] {
    const { placement } = this.#shared;
    const progress = readSharedProgress(tables, placement.id);
    const workOf = workIn(tables, placement);
    return states.flatMap((sent) => {
      const { row, bytes } = readSharedEnvironment(tables, placement.namespace, sent.name);
      const own = crdtOf(row, progress);
      const after = merge(own, stateOf(sent, () => []).state);
      if (after === own) return [];
      const writes = sent.writes.map((write) => (hasWrite(own.seen, write) ? { ...write, values: null } : write));
      return [{ ...sent, writes, origin: { revision: sent.sequence }, rows: workOf(after, Math.max(bytes, sent.bytes)) }];
    });
  }

  async #propose(batch: readonly News[], { position, reached }: Progress): Promise<void> {
    const { keys, member } = this.#local.ports;
    if (this.#pending.length >= pendingMax) await this.#pending.shift();
    this.#failure.signal.throwIfAborted();
    const sealedCount = batch.flatMap(({ writes }) => writes.flatMap(({ values }) => values ?? [])).filter(needsSeal).length;
    const seal: Sealer | null = sealedCount === 0 ? null : await keys.sealer(sealedCount);
    const { namespace } = this.#shared.placement;
    const states = batch.map((sent) =>
      stateOf(sent, (values) =>
        values.map((value) => registerValueOf(takenVariable(value, { namespace, environment: sent.name }, seal))),
      ),
    );
    const { writer, swept } = this.#start!;
    const afterToken = this.#token;
    this.#token = this.#local.randomId();
    const step = {
      kind: 'merge',
      source: this.#source.number,
      writer,
      afterToken,
      token: this.#token,
      position,
      swept,
      reached,
    } as const;
    const command = commandOf(
      this.#shared,
      step,
      batch.reduce((sum, { rows }) => sum + rows, 0),
      states,
    );
    const commit = async (): Promise<void> => {
      const result = await member.propose(command);
      if (result.kind === 'refused' && result.refusal.code === 'no-space') await this.#record('no-space');
      requireAccepted(result);
    };
    this.#pending.push(commit().catch((error: unknown) => this.#failure.abort(error)));
  }

  async #record(problem: CopyProblem): Promise<void> {
    const source = this.#source.number;
    if (this.#shared.holding.sources.some((known) => known.region === source && known.problem === problem)) return;
    requireAccepted(await this.#local.ports.member.propose(commandOf(this.#shared, { kind: 'stop', source, problem })));
  }
}

/** A write without values gets tombstones. The merge uses only its keys, because this region has seen it. */
function stateOf(
  { name, sequence, seen, writes }: SentState,
  stored: (values: NonNullable<SentState['writes'][number]['values']>) => readonly VariableCursor[],
): SharedState {
  const taken = writes.map(({ keys, values, ...head }) => {
    const byKey = new Map(stored(values ?? []).map((value) => [value.name, value]));
    return { ...head, number: 0, registers: new Map(keys.map((key) => [key, byKey.get(key) ?? null])) };
  });
  return { name, sequence, state: { seen, writes: taken } };
}
