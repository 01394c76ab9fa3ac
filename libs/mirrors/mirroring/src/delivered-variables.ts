import type { DeliveryRow } from './delivery-rows.ts';
import { selectsVariable } from './selection.ts';
import { decodeStatus, type DeliveryState, type DeliveryStatus, synced } from './status.ts';

/** A variable, and the revision of its last change. */
export interface ChangedVariable {
  readonly name: string;
  readonly secret: boolean;
  readonly changedRevision: number;
}

/** The states of a variable whose key the mirror has written. `UNSYNCED`: another program changed or deleted the key afterwards. */
const writtenStates: readonly DeliveryState[] = ['SYNCED', 'UNSYNCED'];

/**
 * The variables that a mirror has delivered and that did not change since. If the target lacks the key of such a variable, another
 * program deleted it. The result does not depend on the history, which can be compacted while a deletion stays reported.
 */
export function deliveredVariablesOf(row: DeliveryRow | null, variables: readonly ChangedVariable[]): ReadonlySet<string> {
  const delivered = new Set<string>();
  // A failed delivery can have written all keys but one.
  for (const report of [row?.delivered, row?.failed]) {
    if (report == null) continue;
    const status = report.detail.length === 0 ? synced : decodeStatus(report.detail);
    const states = new Map(status.variables.map(({ variable, state }) => [variable, state]));
    for (const { name, secret, changedRevision } of variables) {
      const state = states.get(name) ?? status.others.state;
      // The mirror has omitted or deleted the key itself, so its absence after a wider choice is no drift.
      if (status.choice && !selectsVariable({ variables: status.choice }, { secret })) delivered.delete(name);
      else if (changedRevision <= report.revision && writtenStates.includes(state)) delivered.add(name);
    }
  }
  return delivered;
}

/** The variables that each report of a row names as written. `variablesAt` returns null for a compacted revision. */
export function reportedContentOf<Variable extends Pick<ChangedVariable, 'name' | 'secret'>>(
  row: DeliveryRow | null,
  variablesAt: (revision: number) => readonly Variable[] | null,
): { readonly variables: readonly Variable[]; readonly failure: DeliveryStatus | null }[] {
  if (row === null || row.isAbandoned) return [];
  return [
    { ...row, failed: null },
    { ...row, delivered: null },
  ].flatMap((only) => {
    const report = only.delivered ?? only.failed;
    if (report === null) return [];
    const all = variablesAt(report.revision) ?? [];
    const written = deliveredVariablesOf(
      only,
      all.map(({ name, secret }) => ({ name, secret, changedRevision: 0 })),
    );
    return { variables: all.filter(({ name }) => written.has(name)), failure: only.failed && decodeStatus(only.failed.detail) };
  });
}

/**
 * The secrets that changed after a complete delivery of only plain variables. That delivery has left no key of a secret, so one that has
 * a key was plain meanwhile. The result does not depend on the history either, which can be compacted while a mirror is paused.
 */
export function newSecretsOf(row: DeliveryRow | null, variables: readonly ChangedVariable[]): readonly string[] {
  const report = row?.delivered;
  if (report == null || !isOfPlain(report) || (row!.failed !== null && !isOfPlain(row!.failed))) return [];
  return variables.flatMap(({ name, secret, changedRevision }) => (secret && changedRevision > report.revision ? name : []));
}

function isOfPlain({ detail }: { readonly detail: Uint8Array }): boolean {
  return detail.length > 0 && decodeStatus(detail).choice === 'plain';
}
