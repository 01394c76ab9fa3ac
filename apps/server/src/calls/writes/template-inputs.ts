import { parseTemplate, type VariableInput } from '@env-cli/environments';
import type { VariableUpdate } from '@env-cli/wire';

import { invalid } from '../errors/refusal.ts';
import { commonInputOf } from '../requests/variable-inputs.ts';

/** The literal characters always get a hash and are encrypted, because a later part can make the variable secret. */
export function templateInputOf(update: VariableUpdate, field: string, hash: Uint8Array): VariableInput {
  if (update.value !== '' || update.keepValue)
    throw invalid(field, 'can contain only one of value, sealed, keep_value and template');
  const parsed = parseTemplate(update.template!);
  if ('problem' in parsed) throw invalid(`${field}.template`, parsed.problem);
  return {
    ...commonInputOf(update, field),
    value: { kind: 'plain', bytes: parsed.literal },
    hash,
    references: parsed.references,
  };
}
