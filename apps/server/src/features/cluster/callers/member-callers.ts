import type { Figures } from '../../../base/services.ts';
import type { Callers } from '../../../calls/callers/callers.ts';
import { workFadeMs } from '../../../calls/callers/usage.ts';
import type { ClientConnections } from '../../../calls/connections/client-connections.ts';
import type { AccessControl } from '../../../calls/rights/access-control.ts';
import type { SpaceReserve } from '../../../calls/writes/space-reserve.ts';
import { type CallerRow, resources, rowsOf } from './caller-rows.ts';

const sampleIntervalMs = 1_000;

interface Sources {
  readonly callers: Callers;
  readonly connections: ClientConnections;
  readonly reserve: SpaceReserve;
  readonly access: AccessControl;
}

/** Collects what the parts of this member know about its callers. */
export class MemberCallers {
  readonly #timer = setInterval(() => this.#sample(), sampleIntervalMs).unref();
  readonly #sources: Sources;
  #loopTimes = performance.eventLoopUtilization();
  /** Fades like the time of a caller. */
  #busyShare = 0;

  constructor(sources: Sources) {
    this.#sources = sources;
  }

  rows(): CallerRow[] {
    const { callers, connections, reserve, access } = this.#sources;
    return rowsOf({
      loads: callers.loads(),
      busyShare: this.#busyShare,
      connections: connections.countsByCaller(),
      connectionsMax: connections.limit,
      // A blocked principal adds nothing more, but its bytes take days to fade.
      additions: reserve
        .additions()
        .map((each) => ({ ...each, isHeavy: each.isHeavy && access.rules.acceptsProof(each.principal, Infinity) })),
    });
  }

  figures(): Figures {
    const heavy = this.rows().flatMap(({ heavyIn }) => heavyIn);
    return Object.fromEntries(
      resources.map((resource) => [`heavy_callers{resource="${resource}"}`, heavy.filter((each) => each === resource).length]),
    );
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const times = performance.eventLoopUtilization();
    const { idle, active, utilization } = performance.eventLoopUtilization(times, this.#loopTimes);
    this.#loopTimes = times;
    if (idle + active > 0) this.#busyShare += (utilization - this.#busyShare) * (1 - Math.exp(-(idle + active) / workFadeMs));
  }
}
