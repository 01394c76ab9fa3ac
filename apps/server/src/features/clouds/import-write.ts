import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { decodeUtf8 } from '@env-cli/support';
import { CloudDifference, type VariableUpdateSchema, type WriteRequest, WriteRequestSchema } from '@env-cli/wire';

import type { Difference } from './differences.ts';
import type { StoredVariable } from './stored-content.ts';

/** The write of an import. */
export interface ImportedContent {
  readonly namespace: string;
  readonly environment: string;
  /** The revision of the environment that was compared; 0 if it does not exist. */
  readonly modifyRevision: number;
  readonly variables: readonly StoredVariable[];
  readonly differences: readonly Difference[];
  /** Values of lost revisions. They get exactly their marks. */
  readonly rescued?: readonly StoredVariable[];
  readonly reason: string;
  /** Whether an existing variable becomes a secret if it gets an encrypted value. */
  readonly marksSecrets: boolean;
  /** The mirror would delete the object of a variable that becomes a secret. */
  readonly hasOnlyPlain?: boolean;
  /** Labels to add. */
  readonly labels?: Readonly<Record<string, string>>;
}

/**
 * Creates the write of an import. It contains only changed and new variables, and fails if the environment has changed since the
 * comparison. New variables become secrets, unless the store keeps them unencrypted.
 */
export function importWriteOf(content: ImportedContent): WriteRequest {
  const { namespace, environment, modifyRevision, reason, labels = {} } = content;
  const byName = new Map(content.differences.map(({ name, difference }) => [name, difference]));
  const variables = content.variables.flatMap(({ name, value, secret }): MessageInitShape<typeof VariableUpdateSchema>[] => {
    const difference = byName.get(name);
    if (difference === CloudDifference.CHANGED) {
      // The mark of the store comes before a guess.
      const mark = secret && content.marksSecrets ? { secret } : { noGuess: !secret || content.hasOnlyPlain === true };
      return [{ name, value: decodeUtf8(value), ...mark }];
    }
    return difference === CloudDifference.ONLY_IN_STORE ? [{ name, value: decodeUtf8(value), secret }] : [];
  });
  for (const { name, value, secret } of content.rescued ?? []) variables.push({ name, value: decodeUtf8(value), secret });
  const changes = [
    ...(variables.length === 0 ? [] : [{ case: 'set', value: { variables } } as const]),
    ...(Object.keys(labels).length === 0 ? [] : [{ case: 'label', value: { set: labels } } as const]),
  ];
  const actions = modifyRevision === 0 ? [{ case: 'create', value: { variables, labels } } as const] : changes;
  return create(WriteRequestSchema, {
    namespace,
    conditions: [{ environment, demand: { case: 'modifyRevision', value: BigInt(modifyRevision) } }],
    operations: actions.map((action) => ({ environment, action })),
    reason,
  });
}
