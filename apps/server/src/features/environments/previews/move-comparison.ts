import { movesAmong } from '@env-cli/environments';
import type { ChangeReader, VariableContent } from '@env-cli/keyspace';
import { equalBytes, hexOf } from '@env-cli/support';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { resolvedTextOf } from '../../../calls/secrets/secrets.ts';
import type { PreviewSight } from './preview-sight.ts';

/** The deletion and the creation of an environment that gets another name. */
export interface Move {
  readonly from: ChangeReader;
  readonly to: ChangeReader;
}

export function movesIn(changes: readonly ChangeReader[]): Move[] {
  const sidesOf = (kind: ChangeReader['kind']) =>
    changes
      .filter((each) => each.kind === kind)
      .map((change) => ({ change, name: change.name, variables: [...contentOf(change).keys()] }));
  const deleted = sidesOf('deleted');
  return deleted.length === 0
    ? []
    : movesAmong(deleted, sidesOf('created')).map(([from, to]) => ({ from: from.change, to: to.change }));
}

/** The fields of an `envcli.v1.Move`. None if it adds a variable that the caller may not know, because it would look unchanged. */
export function compareMove({ secrets, rights }: Snapshot, sight: PreviewSight | null, { from, to }: Move) {
  const [before, after, hidings] = [contentOf(from), contentOf(to), sight?.hidingsOf(to.name)];
  const reveals = rights.allows('reveal', from) && rights.allows('reveal', to);
  const textOf = ({ namespace, name: environment }: ChangeReader, variable: VariableContent): Uint8Array =>
    resolvedTextOf(secrets, { namespace, environment }, variable);
  const [differing, uncompared]: [string[], string[]] = [[], []];
  for (const name of [...new Set([...before.keys(), ...after.keys()])].toSorted()) {
    const [one, other] = [before.get(name), after.get(name)];
    if (one === undefined && hidings?.get(name) === 'variable') return [];
    if (one === undefined || other === undefined || propertiesOf(one, from.name) !== propertiesOf(other, to.name))
      differing.push(name);
    else if (hidings?.has(name) || (one.secret && !reveals)) uncompared.push(name);
    else if (!equalBytes(textOf(from, one), textOf(to, other))) differing.push(name);
  }
  return [{ oldName: from.name, newName: to.name, differing, uncompared }];
}

/** The variables of a created or deleted environment. */
function contentOf(change: ChangeReader): Map<string, VariableContent> {
  const variables = new Map<string, VariableContent>();
  for (const { name, before, after } of change.variableChanges()) variables.set(name, (after ?? before)!.variable());
  return variables;
}

/** All but the value, without the name of the environment. */
function propertiesOf({ secret, type, comment, details }: VariableContent, owner: string): string {
  const other = (name = ''): string => (name === owner ? '' : name);
  const references = details?.template?.references.map((each) => ({ ...each, environment: other(each.environment) }));
  return JSON.stringify([secret, type, hexOf(comment), details?.expireMs ?? 0, other(details?.origin), references]);
}
