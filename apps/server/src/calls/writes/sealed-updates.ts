import type { VariableUpdate, WriteRequest } from '@env-cli/wire';

import { invalid, Refused } from '../errors/refusal.ts';
import { namespaceOf, variableName, writtenName } from '../requests/requested-names.ts';
import { updatesOf } from '../requests/variable-inputs.ts';
import type { SealedValue, SealedValues } from '../secrets/sealed-values.ts';

interface SealedUpdate extends SealedValue {
  readonly update: VariableUpdate;
  readonly field: string;
}

/** Whether the write needs {@link openSealedUpdates} before it is proposed. */
export function hasSealedUpdates({ operations }: WriteRequest): boolean {
  for (const operation of operations) {
    for (const { sealed } of updatesOf(operation)) if (sealed !== undefined) return true;
  }
  return false;
}

/** Changes the request: each sealed value becomes an ordinary secret. Check the rights of the caller first. */
export async function openSealedUpdates(request: WriteRequest, values: SealedValues, deadline: number): Promise<void> {
  const updates = [...sealedUpdatesOf(request)];
  const results = await values.open(updates, 'operations', deadline);
  for (const [at, { update, place, field }] of updates.entries()) {
    const opened = results[at]!;
    if ('problem' in opened) {
      const { environment, variable } = place;
      throw new Refused({
        code: 'sealed-value-invalid',
        field: `${field}.sealed`,
        environment,
        variable,
        problem: opened.problem,
      });
    }
    update.value = opened.value;
    update.secret = true;
    update.sealed = undefined;
  }
}

function* sealedUpdatesOf(request: WriteRequest): Iterable<SealedUpdate> {
  const namespace = namespaceOf(request);
  for (const [index, operation] of request.operations.entries()) {
    const environment = writtenName(operation.environment, `operations[${index}].environment`);
    for (const [at, update] of updatesOf(operation).entries()) {
      if (update.sealed === undefined) continue;
      const field = `operations[${index}].variables[${at}]`;
      if (update.value !== '') throw invalid(field, 'can contain value or sealed, not both');
      if (update.template !== undefined) throw invalid(field, 'can contain template or sealed, not both');
      if (update.keepValue) throw invalid(field, 'can contain keep_value or sealed, not both');
      // Otherwise, a caller without the right `reveal` could read every sealed value of its environments.
      if (update.secret === false) throw invalid(`${field}.secret`, 'cannot be false for a sealed value');
      const variable = variableName(update.name, `${field}.name`);
      yield { update, field, sealed: update.sealed, place: { namespace, environment, variable } };
    }
  }
}
