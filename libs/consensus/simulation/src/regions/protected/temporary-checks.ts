import { revertsIn } from '@env-cli/environments';

import { namespace } from '../commands.ts';
import { demand } from '../invariants.ts';
import { type Observed, acceptsWrites, type TemporaryValue, viewOf } from './region-model.ts';

/** The last segment of the environments without links. No schema refuses the end of their temporary values. */
export const unlinked = 'plain';

/** Checks that a temporary value ends with the definition from before it, and that its end replaces no later value. */
export function checkTemporaryValues(observed: Observed): void {
  const { body, result, model, changes, write, count } = observed;
  if (result.kind === 'refused') return;
  if (body.kind === 'revert') checkEnd(observed, body.environment);
  const earlier = model.temporaryValues;
  model.temporaryValues = earlier.filter(({ environment, variable, definition }) =>
    changes.every(({ name, after }) => name !== environment || after?.own[variable] === definition),
  );
  if (body.kind === 'take-changes') model.temporaryValues = model.temporaryValues.filter((each) => outlastsBatch(observed, each));
  const temporaryMs = write?.options?.temporaryMs;
  if (temporaryMs !== undefined) start(observed, earlier, observed.cluster.wallMs + temporaryMs);
  else if (body.kind !== 'revert' && model.temporaryValues.length < earlier.length) count('temporary value replaced');
}

/** A batch from the new home can replace a value and bring it back, which cancels the revert. The model sees only its last state. */
function outlastsBatch({ cluster, changes }: Observed, { environment, variable }: TemporaryValue): boolean {
  if (!changes.some(({ name }) => name === environment)) return true;
  const [stored] = revertsIn(cluster.first.tables, { namespace, scope: environment });
  return stored?.reverts.some((each) => each.variable === variable) === true;
}

function start({ cluster, model, write, count }: Observed, earlier: readonly TemporaryValue[], endMs: number): void {
  for (const operation of write!.operations) {
    const { environment } = operation;
    for (const { name: variable } of operation.kind === 'set' ? operation.variables : []) {
      const isSame = (each: TemporaryValue): boolean => each.environment === environment && each.variable === variable;
      const definition = viewOf(cluster, environment)!.own[variable]!;
      demand(definition.endsWith(` until ${endMs}`), 'a temporary value has its expiry', `${environment} in ${cluster.name}`);
      const { previous } = earlier.find(isSame) ?? { previous: model.views.get(environment)?.own[variable] };
      const value = { environment, variable, definition, previous, endMs, isPostponed: false };
      model.temporaryValues = [...model.temporaryValues.filter((each) => !isSame(each)), value];
      count(earlier.some(isSame) ? 'second temporary value' : 'temporary value');
    }
  }
}

function checkEnd({ cluster, model, changes, count }: Observed, environment: string): void {
  const what = `${environment} in ${cluster.name}`;
  const values = model.temporaryValues.filter((each) => each.environment === environment);
  const isAtHome = acceptsWrites(cluster, environment);
  const change = changes.find(({ name }) => name === environment);
  const [before, after] = [change?.before?.own ?? {}, change?.after?.own ?? {}];
  const ended = Object.keys({ ...before, ...after }).filter((variable) => before[variable] !== after[variable]);
  for (const variable of ended) {
    const value = values.find((each) => each.variable === variable);
    demand(value !== undefined, 'a revert never replaces a later value', `${variable} of ${what}`);
    demand(value!.endMs <= cluster.wallMs, 'a temporary value does not end early', `${variable} of ${what}`);
    demand(after[variable] === value!.previous, 'a revert restores the earlier definition', `${variable} of ${what}`);
    count('temporary value ended');
  }
  // The value keeps its expiry, so that `check` reports it.
  if (!isAtHome && cluster.federation!.restoredRevision === null) {
    if (values.length > 0) count('revert dropped by a former home');
    model.temporaryValues = model.temporaryValues.filter((each) => !values.includes(each));
    return;
  }
  const due = values.filter(({ endMs, isPostponed }) => endMs <= cluster.wallMs && !isPostponed);
  if (ended.length > 0 || due.length === 0) return;
  const isRepeated = values.some(({ isPostponed }) => isPostponed);
  demand(!isAtHome || isRepeated || !environment.endsWith(unlinked), 'a temporary value ends when it is due', what);
  for (const value of due) value.isPostponed = true;
  count('revert postponed');
}
