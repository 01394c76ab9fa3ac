/** Matches `$${`, a reference with the groups environment, variable and filter, or an invalid `${`. */
export function templateTokenWith(...filters: readonly string[]): RegExp {
  return new RegExp(
    String.raw`\$\$\{|\$\{(?:(?:([a-z0-9][a-z0-9._/-]*):)?([A-Za-z_][\w.-]*)(\|(?:${filters.join('|')}))?\})?`,
    'g',
  );
}

/** The tokens of stored templates. Members must agree on them. */
export const templateToken: RegExp = templateTokenWith('url');

/** The valid tokens, for messages. */
export const templateForms = '${NAME}, ${ENVIRONMENT:NAME} or ${NAME|url}, and $${ for a literal ${';

/** Leaves only the unreserved characters of RFC 3986, so that the result is valid in every part of a URL. */
export function percentEncoded(value: string): string {
  return encodeURIComponent(value).replaceAll(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
