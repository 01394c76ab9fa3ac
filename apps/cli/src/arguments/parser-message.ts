import { isFileContent } from '@env-cli/support';

import { dotAdvice } from '../errors/name-advice.ts';

/** An error of commander, for the user. Commander quotes arguments, and takes a private key for an unknown option. */
export function parserMessage(text: string, words: readonly string[]): string {
  return words
    .filter(isFileContent)
    .reduce((message, word) => message.replaceAll(word, '***'), text)
    .replace(/^error: /, 'env-cli: ')
    .replace("missing required argument 'environment'", `$&. ${dotAdvice}.`);
}
