import { ByteWriter } from '@env-cli/support';

import { writeContent } from './environment-content.ts';
import { EnvironmentRow } from './environment-row.ts';
import { writeVariable } from './variable-bytes.ts';
import { VariableEdits } from './variable-edits.ts';
import type { VariableValue } from './variable.ts';

/** The stored forms of a secret. */
export interface SecretValue {
  readonly value: VariableValue;
  readonly hash: Uint8Array;
}

const writer = new ByteWriter(64 * 1024);

/**
 * Replaces the encoding of values in the row of an existing environment. The values themselves, the revisions and all other fields
 * stay the same.
 */
export function withValues(row: EnvironmentRow, values: ReadonlyMap<string, SecretValue>): EnvironmentRow {
  const environment = row.live!;
  const edits = new VariableEdits(environment);
  for (const cursor = environment.variables(); cursor.next();) {
    const value = values.get(cursor.name);
    if (value === undefined) continue;
    writeVariable(writer, { ...cursor.variable(), ...value });
    edits.set(cursor.name, writer.cut());
  }
  const { headBytes: head, description, labelBytes: labels } = environment;
  row.copyStartTo(writer);
  writeContent(writer, { head, description, labels, variables: edits.merge('replace') });
  return new EnvironmentRow(row.namespace, row.name, writer.cut());
}
