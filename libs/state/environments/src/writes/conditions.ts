import {
  environmentKeyBytes,
  EnvironmentRow,
  type ReadTables,
  resolvedBytesMax,
  type Revision,
  type StateTransaction,
  type VariableCursor,
} from '@env-cli/keyspace';
import { equalBytes, unreachable } from '@env-cli/support';

import { keyedHash } from '../secrets/keyed-hash.ts';
import type { Condition } from '../commands/operation.ts';
import type { CurrentEnvironment, CurrentVariable, Refusal } from '../results/command-refusal.ts';
import { rowsOfBytes, type WorkMeter } from '../limits/work-meter.ts';

/** Bytes of a plain value that count as one more row when it is hashed. This takes about 0.2 ms. */
const hashedBytesPerRow = 4 * 1024;

/** Length of the plain value in a refusal. */
const reportedValueBytesMax = 1024;

/** The refusal of the first condition that fails, with the present state. Null if all conditions hold. */
export function failedCondition(
  transaction: StateTransaction,
  namespace: string,
  conditions: readonly Condition[],
  work: WorkMeter,
  hashKey: Uint8Array,
): Refusal | null {
  for (let index = 0; index < conditions.length; index++) {
    const condition = conditions[index]!;
    const row = transaction.environments.get(namespace, condition.environment);
    const limitRefusal = work.charge(rowsOfBytes(row?.live?.lengthBytes ?? 0));
    if (limitRefusal !== null) return limitRefusal;
    const variable = 'variable' in condition ? (row?.live?.cursorAt(condition.variable) ?? null) : null;
    const hashingRefusal = work.charge(Math.floor(hashedBytes(condition, variable) / hashedBytesPerRow));
    if (hashingRefusal !== null) return hashingRefusal;
    if (holds(condition, row, variable, hashKey)) continue;
    return {
      code: 'condition-failed',
      field: `conditions[${index}]`,
      environment: condition.environment,
      variable: 'variable' in condition ? condition.variable : '',
      current: currentEnvironment(row, variable),
    };
  }
  return null;
}

/** Like {@link failedCondition}, without a transaction and without a count of the work. */
export function firstFailedCondition(
  tables: ReadTables,
  namespace: string,
  conditions: readonly Condition[],
  hashKey: Uint8Array,
): Condition | undefined {
  const rows = new Map<string, EnvironmentRow | null>();
  return conditions.find((condition) => {
    const name = condition.environment;
    if (!rows.has(name)) {
      const bytes = tables.get('environments', environmentKeyBytes(namespace, name));
      rows.set(name, bytes === undefined ? null : new EnvironmentRow(namespace, name, bytes));
    }
    return !holdsIn(rows.get(name) ?? null, condition, hashKey);
  });
}

/** `row` is that of the environment of the condition. */
export function holdsIn(row: EnvironmentRow | null, condition: Condition, hashKey: Uint8Array): boolean {
  return holds(condition, row, 'variable' in condition ? (row?.live?.cursorAt(condition.variable) ?? null) : null, hashKey);
}

/** Number of bytes that {@link holds} hashes. */
function hashedBytes(condition: Condition, variable: VariableCursor | null): number {
  const isHashed = condition.kind === 'variable-equals' && condition.value === null && variable?.secret === false;
  return isHashed ? variable.valueBytes.length : 0;
}

function holds(condition: Condition, row: EnvironmentRow | null, variable: VariableCursor | null, hashKey: Uint8Array): boolean {
  const live = row?.live ?? null;
  switch (condition.kind) {
    case 'environment-absent':
      return live === null;
    case 'environment-exists':
      return live !== null;
    case 'environment-at-revision':
      return live !== null && live.modifyRevision === condition.revision;
    case 'variable-absent':
      return variable === null;
    case 'variable-at-revision':
      return variable !== null && variable.changedRevision === condition.revision;
    case 'variable-equals': {
      if (variable === null || variable.isTemplate) return false;
      const { hash, value } = condition;
      if (variable.secret) return hash !== null && equalBytes(variable.hash!, hash);
      if (value !== null) return equalBytes(variable.valueBytes, value);
      return hash !== null && equalBytes(keyedHash(hashKey, variable.valueBytes), hash);
    }
    case 'variable-has-text':
      if (variable === null) return false;
      if (variable.hash !== null && !variable.isTemplate) return equalBytes(variable.hash, condition.hash);
      return variable.changedRevision === condition.unchangedSince;
    default:
      return unreachable(condition);
  }
}

/** The present state of an environment and of one of its variables, for a refusal. */
export function currentEnvironment(row: EnvironmentRow | null, variable: VariableCursor | null): CurrentEnvironment {
  if (row?.live != null) {
    const { live } = row;
    return {
      revision: live.modifyRevision,
      exists: true,
      changedBy: live.modifiedBy,
      changedAtMs: live.modifyTimeMs,
      variable: variable === null ? null : currentVariable(variable),
    };
  }
  const tombstone = row?.tombstone ?? null;
  return {
    revision: tombstone?.deleteRevision ?? (0 as Revision),
    exists: false,
    changedBy: tombstone?.deletedBy ?? '',
    changedAtMs: tombstone?.deleteTimeMs ?? 0,
    variable: null,
  };
}

function currentVariable(variable: VariableCursor): CurrentVariable {
  if (variable.isTemplate) {
    const { changedRevision: revision, secret } = variable;
    return { revision, secret, value: null, hash: null, valueBytes: resolvedBytesMax(variable.variable()) };
  }
  return {
    revision: variable.changedRevision,
    secret: variable.secret,
    // Copy the bytes: the result is used after the end of the transaction.
    value: variable.secret || variable.sealed ? null : variable.valueBytes.slice(0, reportedValueBytesMax),
    hash: variable.secret ? variable.hash!.slice() : null,
    valueBytes: variable.plainLengthBytes,
  };
}
