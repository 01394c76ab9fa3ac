import { textIn, type Wording } from './option-words.ts';

/** A value that stands for a missing one. `hidden`: a store or a log has masked it. `reference`: it is an address in another store. */
export type Placeholder = 'empty' | 'hidden' | 'reference';

/** A longer value is no placeholder. */
const placeholderCharactersMax = 1024;

/** What env-cli, Vercel, Doppler, Infisical, Netlify, Terraform, Pulumi, kubectl and the logs of CI print, and what example files contain. */
const hiddenForms = [
  /^[[<(*_]+ ?(?:sensitive|restricted|redacted|masked|hidden|filtered|secret)(?: value|-by-infisical)? ?[\]>)*_]+$/i,
  /^(?:REDACTED|[*•●]{3,}|\*{8,}[^*]{1,4})$/,
  /^(?:<your[ _-][\w -]+>|your[_-][\w-]+[_-]here)$/i,
  /^\(secret, [\d,]+ bytes?\)$/,
];

/** Each form, with the step that gives the values. */
const referenceForms: readonly (readonly [form: RegExp, store: string, step: string])[] = [
  [/^op:\/\/[^/]+\/.|\{\{ *op:\/\//, '1Password', "'op inject -i FILE'"],
  [/^(?:>>)?vault:[^\s#]+\/[^\s#]+#|^<path:\S+#\S+>$/, 'Vault', "'vault kv get -format=json PATH'"],
  [/^ref\+[a-z0-9]+:\/\//, 'another store', "'vals eval -f FILE'"],
  [/^\{\{resolve:(?:ssm|secretsmanager)/, 'AWS', "'aws secretsmanager get-secret-value' or 'aws ssm get-parameter'"],
  [/^@Microsoft\.KeyVault\(/, 'Key Vault', "'az keyvault secret show'"],
  [/^(?:sm|berglas):\/\/./, 'Google Cloud', "'gcloud secrets versions access' or 'berglas access'"],
];

/** Returns null for a real value. White space alone counts as empty, because `echo "$UNSET"` prints a line break. */
export function placeholderOf(value: string): Placeholder | null {
  const text = value.trim();
  if (text === '') return 'empty';
  if (text.length > placeholderCharactersMax) return null;
  if (hiddenForms.some((form) => form.test(text))) return 'hidden';
  return referenceForms.some(([form]) => form.test(text)) ? 'reference' : null;
}

/** Sentences for a warning about a placeholder. Null for other values and for empty ones, which are common. */
export function placeholderProblem(value: string): string | null {
  const wording = placeholderWording(value);
  return wording === null ? null : textIn(wording);
}

export function placeholderWording(value: string): Wording | null {
  const placeholder = placeholderOf(value);
  if (placeholder === 'hidden') return (say) => `the value is only a placeholder. Set the real one ${say('bySetting')}.`;
  if (placeholder !== 'reference') return null;
  const [, store, step] = referenceForms.find(([form]) => form.test(value.trim()))!;
  return `the value is only an address in ${store}. Get the real one with ${step}, and import that.`;
}

/**
 * Whether a write of `value` would lose the present one: no placeholder replaces a secret, and a hidden value replaces no value at all.
 * A secret whose value the caller does not have counts as a real value.
 */
export function losesValue(
  value: string,
  present: { readonly secret: boolean; readonly value?: string | null | undefined } | undefined,
): boolean {
  const placeholder = placeholderOf(value);
  if (placeholder === null || present === undefined) return false;
  return (present.secret || placeholder === 'hidden') && (present.value == null || placeholderOf(present.value) === null);
}
