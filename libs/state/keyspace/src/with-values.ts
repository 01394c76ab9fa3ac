import { ByteWriter } from '@env-cli/support';

import { writeContent } from './environment-content.ts';
import { EnvironmentRow } from './environment-row.ts';
import { writeVariable } from './variable-bytes.ts';
import { VariableEdits } from './variable-edits.ts';
import type { VariableContent } from './variable.ts';

const writer = new ByteWriter(64 * 1024);

/**
 * Replaces the encoding of values in the row of an existing environment. The values themselves, the revisions and all other fields
 * stay the same.
 */
export function withValues(row: EnvironmentRow, values: ReadonlyMap<string, VariableContent>): EnvironmentRow {
  const environment = row.live!;
  const edits = new VariableEdits(environment);
  for (const cursor = environment.variables(); cursor.next();) {
    const value = values.get(cursor.name);
    if (value === undefined) continue;
    writeVariable(writer, { ...value, changedRevision: cursor.changedRevision });
    edits.set(cursor.name, writer.cut());
  }
  const { headBytes: head, description, labelBytes: labels } = environment;
  row.copyStartTo(writer);
  writeContent(writer, { head, description, labels, variables: edits.merge('replace') });
  return new EnvironmentRow(row.namespace, row.name, writer.cut());
}
