/** Matches `$${`, a reference with the groups environment, variable and filter, or an invalid `${`. Members must agree on it. */
export const templateToken: RegExp = /\$\$\{|\$\{(?:(?:([a-z0-9][a-z0-9._/-]*):)?([A-Za-z_][\w.-]*)(\|url)?\})?/g;

/** The valid tokens, for messages. */
export const templateForms = '${NAME}, ${ENVIRONMENT:NAME} or ${NAME|url}, and $${ for a literal ${';

/** Leaves only the unreserved characters of RFC 3986, so that the result is valid in every part of a URL. */
export function percentEncoded(value: string): string {
  return encodeURIComponent(value).replaceAll(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
