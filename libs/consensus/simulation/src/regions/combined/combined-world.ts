import type { Applied } from '../cluster.ts';
import { resolveNext } from '../linked/linked-world.ts';
import { SharedWorld } from '../shared/shared-world.ts';
import { SharedWriters } from '../shared/shared-writers.ts';
import { checkResolved, frozenIn, schemaUnrestOf } from './link-checks.ts';
import { LinkWriters } from './link-writers.ts';
import { MaskedReads } from './masked-reads.ts';
import { MirrorTargets } from './mirror-targets.ts';

/** Regions with placements of each kind, links, schemas, secret marks and mirrors. */
export class CombinedWorld extends SharedWorld {
  readonly mirrors = new MirrorTargets(this);
  readonly #linkWriters = new LinkWriters(this);
  readonly #maskedReads = new MaskedReads(this);
  readonly #sharedWriters = new SharedWriters(this);

  /** One step of the clients and workers of these features. */
  work(): void {
    const { random } = this.scheduler;
    this.#linkWriters.writeAny();
    if (random.chance(0.3)) this.#sharedWriters.writeAny();
    for (const cluster of this.clusters.filter(({ isRunning }) => isRunning)) {
      if (random.chance(0.4)) resolveNext(cluster);
      if (random.chance(0.1)) this.#maskedReads.check(cluster);
      if (random.chance(0.3)) this.mirrors.deliver(cluster, random.pick([3, 30]));
      if (random.chance(0.3)) this.mirrors.check(cluster);
      if (frozenIn(cluster).length > 0) this.scheduler.count('frozen dependent');
    }
  }

  protected override check(applied: Applied): void {
    super.check(applied);
    this.#maskedReads.note(applied);
    if (applied.body.kind === 'restore') this.mirrors.scan(applied.cluster);
  }

  protected override checkRest(): string | null {
    const running = this.clusters.filter(({ isRunning }) => isRunning);
    if (running.filter(resolveNext).length > 0) return 'a propagation is pending';
    const unrest = super.checkRest() ?? schemaUnrestOf(running);
    for (const cluster of unrest === null ? running : []) {
      checkResolved(cluster);
      this.mirrors.check(cluster);
      this.#maskedReads.check(cluster);
    }
    return unrest;
  }
}
