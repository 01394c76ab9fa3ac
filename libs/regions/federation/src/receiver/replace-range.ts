import { refillReason } from '@env-cli/environments';
import type { EnvironmentReader } from '@env-cli/keyspace';
import type { NameRange, Origin, Placement } from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import type { SentChange } from '../messages.ts';
import { pagesOf } from '../pages.ts';
import type { BatchProposer } from './batch-proposer.ts';
import { lostDeletionsIn } from './lost-deletions.ts';

export interface Replacement {
  readonly placement: Placement;
  readonly range: NameRange;
  /** All environments that the range must have afterwards, sorted by name. */
  readonly states: readonly SentChange[];
  /** Whether this range ends the fill, or the deletion of the copy. */
  readonly isLast: boolean;
  /** What the history shows for the other environments, which are deleted. */
  readonly deletion: { readonly origin: Origin; readonly reason: string };
}

/** Makes a range of names equal to `states`. Only this task changes these names, so it can read them before it proposes. */
export async function replaceRange(local: LocalRegion, proposer: BatchProposer, replacement: Replacement): Promise<void> {
  const { placement, range, isLast } = replacement;
  let { after } = range;
  let rest = replacement.states;
  for await (const { environments, next } of pagesOf(local, placement, range)) {
    const present = new Set(environments.map(({ name }) => name));
    // Reads of the past find the gap in the history by this reason.
    const states = rest
      .filter(({ name }) => next === null || name <= next)
      .map((state) => (present.has(state.name) ? { ...state, reason: refillReason } : state));
    rest = rest.slice(states.length);
    const names = new Set(states.map(({ name }) => name));
    const page = { after, upTo: next ?? range.upTo };
    after = next ?? after;
    // A second deletion lists the first one as a conflict.
    const lost = await local.read('any', (federation, tables) => lostDeletionsIn(federation, tables, placement.id, page));
    const deletions = [...environments, ...lost.map((name) => ({ name, version: 0, lengthBytes: 0 }))]
      .filter(({ name }) => !names.has(name))
      .map((environment) => deletionOf(environment, replacement));
    const changes = [...states, ...deletions].toSorted((a, b) => (a.name < b.name ? -1 : 1));
    await proposer.states(changes, next ?? (isLast ? null : range.upTo));
  }
}

function deletionOf(
  { name, version, lengthBytes }: Pick<EnvironmentReader, 'name' | 'version' | 'lengthBytes'>,
  { placement, deletion }: Replacement,
): SentChange {
  return {
    ...deletion,
    placement: placement.id,
    name,
    kind: 'deleted',
    replaces: null,
    version: version + 1,
    principal: `region ${deletion.origin.regionName}`,
    labels: [],
    description: '',
    variables: [],
    removed: [],
    bytes: name.length,
    environmentBytes: lengthBytes,
  };
}
