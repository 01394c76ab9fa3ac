import { type GenerateOptions, generateSecret } from '@env-cli/client';
import { tooManyVariables, variablesMax } from '@env-cli/formats';
import { expiryForms, parseExpiryMs } from '@env-cli/support';

import type { Field } from '../../manifest-format/field.ts';
import { type DeclaredVariable, refusedAt, sealedPrefix, sopsPrefix } from '../../manifest-format/manifest.ts';
import { variableRule } from '../../manifest-format/name-rules.ts';

/** Reads `spec.variables` of an Environment. */
export function variablesOf(list: Field): readonly DeclaredVariable[] {
  const variables = new Map<string, DeclaredVariable>();
  for (const item of list.items()) {
    const name = item
      .only('name', 'value', 'secret', 'valueFrom', 'template', 'generate', 'expires')
      .required('name')
      .name(variableRule);
    if (variables.size === variablesMax) throw refusedAt(item.source, tooManyVariables);
    const first = variables.get(name);
    if (first !== undefined)
      throw refusedAt(item.source, `${name} is already declared in line ${first.source.line}. Remove one of them`);
    const update = updateOf(item);
    const expires = item.optional('expires');
    if (expires !== undefined && update === null) throw expires.refused('needs value, template or generate');
    variables.set(name, { name, source: item.source, update, ...(expires && { expireMs: expireMsOf(expires) }) });
  }
  return [...variables.values()];
}

function updateOf(item: Field): DeclaredVariable['update'] {
  const valueFrom = item.optional('valueFrom');
  if (valueFrom !== undefined) {
    throw valueFrom.refused("needs the operator. Apply the object with kubectl, or set value to the output of 'env-cli seal'");
  }
  const secret = item.optional('secret')?.boolean();
  const [kind, second] = ['value', 'template', 'generate'].filter((key) => item.optional(key) !== undefined);
  if (kind === undefined) return null;
  if (second !== undefined) throw item.refused(`has ${kind} and ${second}. Remove one of them`);
  if (kind === 'generate') {
    if (secret === false) throw item.refused("has a generated value, which is always a secret. Remove 'secret: false'");
    return { generate: generateOptionsOf(item.required(kind)), ...(secret && { secret }) };
  }
  const value = item.required(kind).string();
  if (value.startsWith(sopsPrefix)) throw item.refused("has a value that SOPS encrypted. Decrypt its file with 'sops -d'");
  if (!value.startsWith(sealedPrefix))
    return { ...(kind === 'template' ? { template: value } : { value }), ...(secret !== undefined && { secret }) };
  if (kind === 'template') throw item.refused('has a sealed template. Put the secret into a variable, and refer to it');
  if (secret === false) throw item.refused("has a sealed value, which is always a secret. Remove 'secret: false'");
  return { sealed: value };
}

function generateOptionsOf(field: Field): GenerateOptions {
  if (!field.isMapping) throw field.refused('must be {}, or a mapping such as { format: hex, bytes: 16 }');
  const format = field.only('format', 'bytes').optional('format')?.oneOf('alphanumeric', 'hex', 'base64', 'base64url');
  const bytes = field.optional('bytes')?.string();
  const options = { ...(format && { format }), ...(bytes !== undefined && { bytes: Number(bytes) }) };
  try {
    // Wrong options are also refused while the variable exists.
    generateSecret(options);
  } catch (error) {
    throw field.refused(`is invalid: ${(error as Error).message}`);
  }
  return options;
}

function expireMsOf(field: Field): number {
  const expireMs = parseExpiryMs(field.string());
  if (expireMs === null) throw field.refused(`must be ${expiryForms}`);
  return expireMs;
}
