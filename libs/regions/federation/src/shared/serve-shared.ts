import { readProgress, type ReadTables } from '@env-cli/keyspace';
import {
  type ChangedName,
  changedNames,
  crdtOf,
  type Federation,
  hasAll,
  hasWrite,
  isMerging,
  type KnownPlacement,
  mayHold,
  placedById,
  readSharedEnvironment,
  readSharedProgress,
  sharedNames,
  sharedNamesMax,
  type SharedProgress,
  type Sharing,
  unionOf,
  type VersionVector,
} from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import type { RequestOf, ResponseOf, SentState } from '../messages.ts';
import { pageLimits } from '../pages.ts';
import type { Freshness, Received, RegionPorts } from '../ports.ts';
import { RegionError } from '../region-error.ts';
import { admitRegion } from '../source/admission.ts';
import { FeedStop, sentVariable } from '../source/sent-changes.ts';

/** The longest time between two messages. A read with the token of another region waits for the next one. */
const heartbeatMs = 500;
/** The shortest time between two reads while there is no backlog, so that changes share messages. */
const pauseMs = 10;
/** Environments of one message. It ends within a write only above the hard limits. */
const statesMax = 256;
const hardBytesMax = 2 * 1024 * 1024;

type Message = ResponseOf<'shared'>;

/** Sends each shared environment that has changed here, also by a merge. So writes find their way around a broken connection. */
export async function* serveShared(
  local: LocalRegion,
  request: Received<RequestOf<'shared'>>,
  signal: AbortSignal,
): AsyncGenerator<Message> {
  const { clock } = local.ports;
  const cursor = new SharedCursor(local.ports, request);
  let dueMs = -Infinity;
  try {
    for (let freshness: Freshness = 'strong'; ; freshness = 'recent') {
      const { appliedCount } = local;
      const message = await local.read(freshness, (federation, tables) => cursor.next(federation, tables));
      const isIdle = message.kind === 'states' && message.reached !== null;
      if (!isIdle || message.states.length > 0 || clock.monotonicMs() >= dueMs) {
        yield message;
        dueMs = isIdle ? clock.monotonicMs() + heartbeatMs : -Infinity;
      }
      await local.pause(isIdle ? pauseMs : 1, signal);
      if (isIdle) await local.advanced(appliedCount, Math.max(0, dueMs - clock.monotonicMs()), signal);
    }
  } catch (error) {
    if (!(error instanceof FeedStop)) throw error;
    yield { kind: 'stop', problem: error.problem };
  }
}

interface Source {
  readonly tables: ReadTables;
  readonly placement: KnownPlacement;
  readonly holding: Sharing;
  readonly progress: SharedProgress;
}

/** The place of one receiver in the rows of a shared placement. It exists only during the call. */
class SharedCursor {
  readonly #ports: RegionPorts;
  readonly #request: Received<RequestOf<'shared'>>;
  #start: Extract<Message, { kind: 'start' }> | null = null;
  /** The writes that the receiver has with the messages so far. */
  #has: VersionVector;
  /** The next name of a sweep. Null after it. */
  #sweptFrom: string | null = null;
  #from: ChangedName = { sequence: 0, name: '' };

  constructor(ports: RegionPorts, request: Received<RequestOf<'shared'>>) {
    this.#ports = ports;
    this.#request = request;
    this.#has = unionOf(request.body.has, [{ writer: request.body.writer, counter: Number.MAX_SAFE_INTEGER }]);
  }

  /** Throws `FeedStop` or a `RegionError`. */
  next(state: Federation | null, tables: ReadTables): Message {
    const { peer, body } = this.#request;
    const federation = admitRegion(state, body, peer);
    const placed = placedById(federation, body.id);
    if (placed?.holding.kind !== 'shared' || !isMerging(placed.holding))
      throw new RegionError('not-ready', `the region ${federation.name} does not share the placement now`);
    const { placement, holding } = placed;
    if (!mayHold(placement.settings, peer)) throw new FeedStop(body.id, 'excluded');
    const source = { tables, placement, holding, progress: readSharedProgress(tables, body.id) };
    if (this.#start === null) return (this.#start = this.#begin(source));
    if (holding.writer !== this.#start.writer || !hasAll(unionOf(this.#has, this.#start.swept), source.progress.forgotten))
      throw new RegionError('changed', `the region ${federation.name} has removed rows that this feed had not sent`);
    return this.#sweptFrom === null ? this.#states(source) : this.#names(source, this.#sweptFrom);
  }

  /** No row tells a new or restored receiver of forgotten deletions. It needs a sweep: all names, and then all rows. */
  #begin({ placement, holding: { writer }, progress: { forgotten } }: Source): Extract<Message, { kind: 'start' }> {
    const { peer, body } = this.#request;
    const needsSweep = !hasAll(body.has, forgotten);
    const position = !needsSweep && body.known?.writer === writer ? body.known.position : 0;
    this.#ports.report({ kind: position === 0 ? 'fill' : 'feed', region: peer.name, scope: placement });
    this.#sweptFrom = needsSweep ? '' : null;
    this.#from = { sequence: position + 1, name: '' };
    return { kind: 'start', writer, position, swept: needsSweep ? forgotten : [] };
  }

  #names({ tables, placement }: Source, from: string): Message {
    const names: string[] = [];
    this.#sweptFrom = null;
    for (const name of sharedNames(tables, 'row', placement, from)) {
      if (names.length === statesMax) {
        this.#sweptFrom = name;
        break;
      }
      names.push(name);
    }
    return { kind: 'names', names, next: this.#sweptFrom };
  }

  #states(source: Source): Message {
    const { tables, placement, holding, progress } = source;
    const states: SentState[] = [];
    let bytes = 0;
    for (const changed of changedNames(tables, placement.id, this.#from)) {
      const isFull =
        changed.sequence === states.at(-1)?.sequence
          ? states.length >= sharedNamesMax || bytes >= hardBytesMax
          : states.length >= statesMax || bytes >= pageLimits.bytesMax;
      if (isFull) {
        this.#from = changed;
        return { kind: 'states', states, position: changed.sequence - 1, reached: null };
      }
      states.push(this.#state(source, changed));
      bytes += states.at(-1)!.bytes;
    }
    const { sequence: position, has, forgotten } = progress;
    this.#from = { sequence: position + 1, name: '' };
    this.#has = unionOf(this.#has, has);
    const merged = holding.sources.map(({ region, revision }) => ({ region, revision }));
    const isComplete = holding.phase === 'open' && !holding.hasOlderNames;
    return {
      kind: 'states',
      states,
      position,
      reached: { revision: readProgress(tables).revision, merged, has, forgotten, isComplete },
    };
  }

  #state({ tables, placement, progress }: Source, { name, sequence }: ChangedName): SentState {
    const { row, bytes } = readSharedEnvironment(tables, placement.namespace, name);
    const { seen, writes } = crdtOf(row, progress);
    const sending = { keys: this.#ports.keys, receiver: this.#request.body };
    const sent = writes.map(({ registers, number: _number, ...head }) => ({
      ...head,
      keys: [...registers.keys()],
      values: hasWrite(this.#has, head)
        ? null
        : [...registers.values()].flatMap((value) =>
            value === null ? [] : [sentVariable(sending, placement, name, value.variable())],
          ),
    }));
    return { name, sequence, bytes, seen, writes: sent };
  }
}
