import type { Holding, Placed } from '@env-cli/regions';

import { Violation } from '../checks.ts';
import type { Applied } from './cluster.ts';
import { eventsOf } from './commands.ts';
import type { Step, WriteRecord } from './write-record.ts';

/** Checks that no region divides a write. */
export class HomeStates {
  readonly #record: WriteRecord;
  /** Each state that a placement had at a home. */
  readonly #states = new Set<string>();

  constructor(record: WriteRecord) {
    this.#record = record;
  }

  /** `steps` are the changes of the command in this placement. */
  check({ cluster, body }: Applied, { placement, holding }: Placed, earlier: Holding | undefined, steps: readonly Step[]): void {
    const what = `${placement.prefix} in ${cluster.name}`;
    if (body.kind === 'take-changes' && 'name' in body.reaches && steps.some((a) => steps.some((b) => isDivided(a, b))))
      throw new Violation('a page of a fill keeps a write in one revision', what);
    if (holding.kind !== 'home' || (earlier?.kind === 'home' && steps.length === 0)) return;
    const history = this.#record.of(cluster);
    const names = history.names(placement).toSorted();
    const stateAt = (revision: number): string =>
      `${placement.id} ${names.flatMap((name) => history.at(name, revision)?.id ?? []).join()}`;
    const isAccepted = eventsOf(body).some((event) => event.kind === 'take-home' && event.acceptsIncomplete);
    if (earlier?.kind === 'copy' && !isAccepted && !this.#states.has(stateAt(Infinity)))
      throw new Violation('a home never serves a state that no home had', what);
    for (const revision of new Set([Infinity, ...steps.map((step) => step.revision)])) this.#states.add(stateAt(revision));
  }
}

function isDivided(a: Step, b: Step): boolean {
  return a.write !== null && a.write.command === b.write?.command && a.revision !== b.revision;
}
