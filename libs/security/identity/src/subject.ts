import { type Claims, trustedStringsIn } from './claims.ts';

/** Length of a principal in bytes. */
export const principalBytesMax = 256;

/** `{CLAIM}`, or `{CLAIM!=A,B}`, which counts as missing if the claim has one of these values. */
const claimInTemplate = /\{([^{}]+?)(?:!=([^{}]*))?\}/g;

/** The paths of the claims in a template. */
export function claimsOfTemplate(template: string): string[] {
  return [...template.matchAll(claimInTemplate)].map(([, path]) => path!);
}

/**
 * Returns the subject by the first template whose claims all exist. Null if there is none. An unverified claim counts as missing.
 *
 * Each value is percent-encoded, because a branch can be called `x/environment/production`. The value of a template with only one
 * claim keeps `/`, `:` and `=`, because it has no other parts with which they could be confused.
 */
export function subjectOf(claims: Claims, templates: readonly string[]): string | null {
  for (const template of templates) {
    const isOnlyOne = /^\{[^{}]+\}$/.test(template);
    let isComplete = true;
    const subject = template.replaceAll(claimInTemplate, (_all, path: string, excluded: string | undefined) => {
      const values = trustedStringsIn(claims, path);
      const [value = ''] = values;
      if (values.length !== 1 || value === '' || excluded?.split(',').includes(value) === true) isComplete = false;
      return encoded(value, isOnlyOne);
    });
    if (isComplete) return subject;
  }
  return null;
}

/** Encodes everything except letters, digits and `._@+~-`. A `*` would otherwise be a pattern in a grant. */
export function encoded(value: string, keepsSeparators = false): string {
  const kept = keepsSeparators ? /[^A-Za-z0-9._@+~:/=-]/gu : /[^A-Za-z0-9._@+~-]/gu;
  return value.replaceAll(kept, (character) =>
    [...Buffer.from(character)].map((byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join(''),
  );
}
