import { shellWord } from '@env-cli/support';

/** Programs depend on these codes. docs/environments/warnings.md describes them. */
export const warningCodes = [
  'SECRET_BECOMES_PLAIN',
  'PLACEHOLDER_REPLACES_SECRET',
  'ROTATED_VARIABLE',
  'NAME_DIFFERS_IN_CASE',
  'LOOKS_LIKE_SECRET',
  'MIRROR_DELETES_OBJECT',
  'MIRROR_CHANGES',
  'MIRROR_REFUSES_VARIABLE',
  'STILL_TEMPORARY',
  'RETURN_CANCELLED',
  'RETURN_BLOCKED',
  'RETURN_MISSING',
  'MARK_MISSES_DEPENDENTS',
  'OVERRIDE_LOST',
  'PART_NOT_GRANTED',
  'ACCESS_REMAINS',
  'LINK_GRANT_NOT_RESTORED',
  'SOURCES_CHANGED',
  'NAME_IN_USE',
  'PROTECTION_LOST',
  'INCOMPLETE',
] as const;

export interface Warning {
  readonly code: (typeof warningCodes)[number];
  readonly environment: string;
  readonly message: string;
  readonly variables?: string[];
  readonly command?: string;
  readonly needsConfirmation?: boolean;
}

/** Names in one sentence. */
const namesMax = 20;

export function warningsOf(code: Warning['code'], environment: string, messages: readonly string[]): Warning[] {
  return messages.map((message) => ({ code, environment, message }));
}

/** Empty if no variable is concerned. */
export function aboutVariables(warning: Warning & { readonly variables: string[] }): Warning[] {
  return warning.variables.length === 0 ? [] : [warning];
}

export function listed(names: readonly string[]): string {
  return `${names.slice(0, namesMax).join(', ')}${names.length > namesMax ? `, and ${names.length - namesMax} more` : ''}`;
}

export function commandOf(namespace: string, words: readonly string[]): string {
  return `env-cli ${[...words, ...(namespace === 'default' ? [] : ['--namespace', namespace])].map(shellWord).join(' ')}`;
}
