import { type Mark, regionLimits } from '@env-cli/regions';

import type { MonotonicMs } from '../../member/member.ts';
import type { CallContext } from '../admission/call-context.ts';

/** Beyond this number, the connection whose marks changed longest ago is forgotten. Its tokens stay valid. */
const connectionsMax = 20_000;

/** A state of another region that a client has seen. */
export interface SeenMark extends Mark {
  /** That state existed at this time. */
  readonly seenMs: MonotonicMs;
  /** Whether this member has applied the writes of its own region that the state can contain. */
  isApplied: boolean;
  /** From this applied index on, all copies here cover the state, and tokens omit it. Infinity until then. */
  coveredIndex: number;
}

const none: readonly SeenMark[] = [];

/**
 * What each connection has seen in other regions. The tokens of its responses carry these marks, because an SDK replaces its token
 * with that of any response, and sends none with a write. One list for the whole member would let a wrong token delay other clients.
 */
export class SeenMarks {
  readonly #byConnection = new Map<string, readonly SeenMark[]>();

  of(context: CallContext): readonly SeenMark[] {
    return this.#byConnection.size === 0 ? none : (this.#byConnection.get(keyOf(context)) ?? none);
  }

  note(context: CallContext, mark: Mark): SeenMark {
    const key = keyOf(context);
    const known = this.#byConnection.get(key) ?? none;
    const covering = known.find(({ region, revision }) => region === mark.region && revision >= mark.revision);
    if (covering !== undefined) return { ...covering, revision: mark.revision };
    const seen = { ...mark, seenMs: performance.now(), isApplied: false, coveredIndex: Infinity };
    this.#byConnection.delete(key);
    this.#byConnection.set(key, [...known.filter(({ region }) => region !== mark.region), seen].slice(-regionLimits.regionsMax));
    if (this.#byConnection.size > connectionsMax) this.#byConnection.delete(this.#byConnection.keys().next().value!);
    return seen;
  }
}

function keyOf(context: CallContext): string {
  return `${context.clientAddress()} ${context.principal}`;
}
