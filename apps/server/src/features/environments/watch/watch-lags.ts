import type { Identity } from '@env-cli/access';

import type { Reads } from '../../../calls/reads/reads.ts';
import { type Lag, standingOfLag } from '../../../calls/responses/lag.ts';
import type { AccessControl } from '../../../calls/rights/access-control.ts';
import type { WatchScope } from './scope.ts';
import { selectionOfScope } from './watched-copies.ts';

interface Watching {
  readonly scope: WatchScope;
  readonly identity: Identity;
}

interface Reported {
  /** The version of the federation that `ids` belong to. */
  readonly version: number | undefined;
  readonly ids: readonly number[];
  standing: ReturnType<typeof standingOfLag>;
}

/** The lags that the watches of a stream report. Outside of a federation, they cost no memory while the member is healthy. */
export class WatchLags {
  readonly #reads: Reads;
  readonly #access: AccessControl;
  readonly #reported = new WeakMap<Watching, Reported>();

  constructor(reads: Reads, access: AccessControl) {
    this.#reads = reads;
    this.#access = access;
  }

  /** The lag for a message that has all changes up to `revision`. */
  report(watch: Watching, revision: number): Lag | null {
    const known = this.#of(watch);
    const lag = this.#reads.ages.lagOf(known.ids, revision);
    known.standing = standingOfLag(lag);
    if (lag !== null || known.version !== undefined) this.#reported.set(watch, known);
    return lag;
  }

  /** Whether the client would judge the watch differently than after its last message. */
  hasNews(watch: Watching, revision: number): boolean {
    const { ids, standing } = this.#of(watch);
    return standingOfLag(this.#reads.ages.lagOf(ids, revision)) !== standing;
  }

  #of(watch: Watching): Reported {
    const version = this.#reads.regions?.known.recent?.version;
    const known = this.#reported.get(watch);
    if (known !== undefined && known.version === version) return known;
    const ids =
      version === undefined
        ? []
        : this.#reads.ages.laggingIn(selectionOfScope(watch.scope), this.#access.rightsOf(watch.identity));
    return { version, ids, standing: known?.standing ?? 'current' };
  }
}
