import {
  type EnvironmentDraft,
  environmentAt,
  type EnvironmentReader,
  type Revision,
  type StateTransaction,
  type VariableContent,
  type VariableCursor,
} from '@env-cli/keyspace';

import { guessesLevel } from '../commands/feature-levels.ts';
import type { Operation } from '../commands/operation.ts';
import { entryLimits } from '../limits/cluster-limits.ts';
import type { WorkMeter } from '../limits/work-meter.ts';
import { isInherited } from '../links/definition.ts';
import { refusalOfRevision } from '../reads/state-position.ts';
import { RedactedValues, refusalOfRedacted } from '../redactions/redacted-values.ts';
import type { Refusal } from '../results/command-refusal.ts';
import { asSecret, hasOwnMark } from './variable-rules.ts';

interface RestoreContext {
  readonly transaction: StateTransaction;
  readonly featureLevel: number;
  /** The position of the operation in the request. */
  readonly index: number;
  readonly work: WorkMeter;
}

/** Returns a draft to an earlier revision. From feature level 9 on, its secrets stay secrets. */
export function restore(
  draft: EnvironmentDraft,
  operation: Extract<Operation, { readonly kind: 'restore' }>,
  { transaction, featureLevel, work, index }: RestoreContext,
): Refusal | null {
  const { progress, tables } = transaction;
  const refusal = refusalOfRevision(operation.revision, progress) ?? work.charge(entryLimits.restoreRows);
  if (refusal !== null) return refusal;
  const past = environmentAt(tables, draft.namespace, draft.name, draft.row, operation.revision, progress.floor);
  if (past === null) {
    return { code: 'not-found', field: `operations[${index}].revision`, environment: operation.environment };
  }
  const redacted = refusalOfRedactedIn(past, operation.revision, draft, transaction);
  if (redacted !== null) return redacted;
  if (!draft.exists) draft.create();
  const variables: VariableContent[] = [];
  for (const cursor = past.variables(); cursor.next();) {
    const keepsMark = featureLevel >= guessesLevel && losesMark(cursor, draft);
    // Apply cannot encrypt a value.
    if (keepsMark && !cursor.isHashed)
      return { code: 'restore-unmarks', environment: draft.name, variable: cursor.name, revision: operation.revision };
    variables.push(keepsMark ? asSecret(cursor.variable()) : cursor.variable());
  }
  draft.clearVariables();
  for (const variable of variables) draft.setVariable(variable);
  draft.clearLabels();
  for (const label of past.labels()) draft.setLabel(label);
  draft.describe(past.description);
  draft.properties = draft.properties.rolledBackTo(past.properties);
  return null;
}

/** An inherited variable gets its mark from its source, and a template can get it from a part. */
function losesMark(past: VariableCursor, draft: EnvironmentDraft): boolean {
  if (past.secret || isInherited(past, draft.name)) return false;
  const present = draft.variable(past.name);
  return present !== null && hasOwnMark(present);
}

/** The values of sources are resolved again, so only an own definition can bring a redacted value back. */
function refusalOfRedactedIn(
  past: EnvironmentReader,
  revision: Revision,
  draft: EnvironmentDraft,
  { tables, progress }: StateTransaction,
): Refusal | null {
  const values = new RedactedValues(tables, (_, at) =>
    environmentAt(tables, draft.namespace, draft.name, draft.row, at, progress.floor),
  );
  const redactionOf = values.at(draft, revision);
  if (redactionOf === null) return null;
  for (const cursor = past.variables(); cursor.next();) {
    const redaction = isInherited(cursor, draft.name) ? null : redactionOf(cursor, { isDefinition: true });
    if (redaction !== null) return refusalOfRedacted(draft, cursor.name, redaction);
  }
  return null;
}
