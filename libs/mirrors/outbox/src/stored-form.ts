import type { ObservedKey, StoredForm, VariableRefusal, WantedKey } from '@env-cli/mirroring';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import { fieldTypesOf, literals, returningFieldsOf } from './field-types.ts';
import { contentHash, type KeyedHash } from './provider.ts';

const unencrypted =
  'it is a secret, and programs read its key unencrypted: let them ask for decryption, and then update the mirror with --encrypt-adopted';

interface FormRules {
  readonly hash: KeyedHash;
  /** The names of the secret variables. */
  readonly secrets: ReadonlySet<string>;
  /** See `Adoption.encrypt`. */
  readonly encrypts: boolean;
}

/**
 * Converts wanted content to the form of an adopted key, so that the programs that read the key notice only new values. Refuses
 * variables that do not fit this form.
 */
export function inStoredForm(
  wanted: WantedKey,
  found: ObservedKey | undefined,
  { hash, secrets, encrypts }: FormRules,
): WantedKey {
  const { content } = wanted;
  if (found === undefined || content.kind !== 'value') return wanted;
  const recorded = found.stamps.at(-1)?.fieldTypes;
  // The value of a disabled object cannot be read, so only its stamp has the types.
  const form = found.form ?? (found.isDisabled && recorded !== undefined ? { variablesHash: '', fields: [] } : undefined);
  if (form === undefined || found.valueHash === null) return wanted;
  const exposed = form.isPlain ? wanted.variables.filter((name) => secrets.has(name)) : [];
  if (exposed.length > 0 && !encrypts)
    return refused(
      wanted,
      exposed.map((variable) => ({ variable, reason: unencrypted })),
    );
  const { bytes, refusals, ...types } =
    form.fields === undefined ? { bytes: content.bytes, refusals: [] } : withFields(content.bytes, form.fields, recorded, hash);
  if (refusals.length > 0) return refused(wanted, refusals);
  const attributes = (exposed.length === 0 ? form.attributes : undefined) ?? content.attributes;
  // Other spaces or escapes are no reason for a write. A renewal writes the bytes, so it needs their own hash.
  const isEqual = attributes === (form.attributes ?? '') && hash(content.bytes) === form.variablesHash;
  const isKept = isEqual && !(found.needsRenewal && found.stamps.at(-1)?.valueHash === found.valueHash);
  return {
    ...wanted,
    content: { ...content, ...types, bytes, attributes, hash: isKept ? found.valueHash : contentHash(hash, bytes, attributes) },
  };
}

/** Refuses to write secrets to an adopted key that would expose them. A key with the wanted content needs no write. */
export function withoutExposure(wanted: WantedKey, found: ObservedKey | undefined, secrets: ReadonlySet<string>): WantedKey {
  const { content, variables } = wanted;
  if (found?.exposure === undefined || content.kind !== 'value' || content.hash === found.valueHash) return wanted;
  if (!variables.some((name) => secrets.has(name))) return wanted;
  return { ...wanted, content: { kind: 'refused', reason: found.exposure, refusals: [], skipped: false } };
}

/** Names the secrets that the mirror once delivered as plain values. No policy can skip them, because the status would then be `SYNCED`. */
export function withExposed(wanted: WantedKey, found: ObservedKey | undefined, secrets: ReadonlySet<string>): WantedKey {
  const { content, variables } = wanted;
  const readable = found?.stamps.length ? (found.readable ?? []) : [];
  const exposed = variables.filter((name) => secrets.has(name) && (readable === 'all' || readable.includes(name)));
  if (exposed.length === 0) return wanted;
  return { ...wanted, exposed, content: content.kind === 'refused' ? { ...content, skipped: false } : content };
}

/** Gives a JSON object of strings the order and the types of existing fields. Returning fields get their `recorded` types. New fields follow as strings. */
export function withFields(
  rendered: Uint8Array,
  existing: NonNullable<StoredForm['fields']>,
  recorded: string | undefined,
  hash: KeyedHash,
): { readonly bytes: Uint8Array; readonly refusals: readonly VariableRefusal[]; readonly fieldTypes?: string } {
  const values = new Map(Object.entries(JSON.parse(decodeUtf8(rendered)) as Record<string, string>));
  const names = new Set(existing.map(({ name }) => name));
  const fields = [
    ...existing,
    ...returningFieldsOf(
      [...values].filter(([name]) => !names.has(name)),
      recorded,
      hash,
    ),
  ];
  const refusals: VariableRefusal[] = [];
  const written = fields.flatMap(({ name: variable, type }) => {
    const value = values.get(variable);
    if (value === undefined) return [];
    if (type !== 'string' && !literals[type].test(value)) {
      const next = `set a ${type}, or unset the variable and set it again after the delivery`;
      refusals.push({ variable, reason: `programs read this JSON field as a ${type}: ${next}` });
    }
    return `${jsonString(variable)}:${type === 'string' ? jsonString(value) : value}`;
  });
  return { bytes: encodeUtf8(`{${written.join(',')}}`), refusals, ...fieldTypesOf(fields, recorded, hash) };
}

/** A string of JSON. `{{` is escaped, because Parameter Store would interpret it as a reference. */
export function jsonString(text: string): string {
  return JSON.stringify(text).replaceAll('{{', String.raw`\u007b\u007b`);
}

function refused(wanted: WantedKey, refusals: readonly VariableRefusal[]): WantedKey {
  return { ...wanted, content: { kind: 'refused', reason: 'the existing key keeps its type', refusals, skipped: false } };
}
