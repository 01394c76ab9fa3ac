import { allPlaced, placedAt } from '@env-cli/regions';

import { Violation } from '../checks.ts';
import type { Applied } from './cluster.ts';
import { namespace } from './commands.ts';
import type { Scheduler } from './scheduler.ts';
import { conflictsOf, hasSeen, type Step, type WriteRecord } from './write-record.ts';

/** Checks which replaced states a region lists. */
export class ConflictChecks {
  readonly #scheduler: Scheduler;
  readonly #record: WriteRecord;
  /** A restore loses the conflicts after its backup, and the region does not list them a second time (decision 101). */
  readonly #listed = new Set<Step>();
  #hasFork = false;
  /** A home began without knowing exactly which writes it has. Regions then list states in case of doubt. */
  #hasDoubt = false;

  constructor(scheduler: Scheduler, record: WriteRecord) {
    this.#scheduler = scheduler;
    this.#record = record;
  }

  check({ cluster, body }: Applied, steps: readonly Step[]): void {
    const federation = cluster.federation!;
    const event = body.kind === 'change-regions' ? body.event : null;
    this.#hasFork ||= event?.kind === 'take-home' || event?.kind === 'adopt';
    this.#hasDoubt ||=
      event?.kind === 'adopt' ||
      allPlaced(federation).some(
        ({ placement: { id, tenure } }) =>
          (event?.kind === 'take-home' && event.id === id && tenure.previous === null) ||
          tenure.lineage.some(({ after }) => after !== undefined),
      );
    if (body.kind !== 'take-changes' || !('name' in body.reaches)) return;
    for (const { name, write, before } of steps) {
      const replaced = this.#record.of(cluster).steps.get(name)!.at(-2);
      if (replaced === undefined) continue;
      const what = `${name} in ${cluster.name}`;
      if (conflictsOf(cluster, name).some((conflict) => conflict.name === name && conflict.revision === replaced.revision)) {
        this.#listed.add(replaced);
        this.#scheduler.count(before === null ? 'conflict of a deletion' : 'conflict of a write');
        if (!this.#hasFork || (!this.#hasDoubt && hasSeen(write, before))) throw new Violation('a conflict has a cause', what);
      } else if (before === null && replaced.isOwn && !this.#listed.has(replaced) && hasSeen(replaced.before, write)) {
        const { held } = placedAt(federation, namespace, name)!.placement;
        if (replaced.revision > Math.max(cluster.progress.floor, held!.fromRevision))
          throw new Violation('no deletion is lost silently', what);
      }
    }
  }
}
