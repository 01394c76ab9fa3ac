import { usageError } from '../errors/cli-error.ts';

/** A connection or a service token. */
const tokenForms = /envcli-connection\.\d[\w.-]*\w|envcli_[\dA-Za-z]{60}/g;

/** Messages quote wrong arguments, and one of them can be a connection or a service token. */
export function withoutTokens(message: string): string {
  return message.replaceAll(tokenForms, '***');
}

/** Refuses a token in the place of a subject. It would be printed, and a grant or a block would store it. */
export function requireNoToken(subject: string): void {
  if (withoutTokens(subject) === subject) return;
  throw usageError(
    "the subject must be a name, not a token or a connection. To find the name, run 'env-cli who-am-i' with that credential",
  );
}
