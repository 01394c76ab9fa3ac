import { usageError } from '../errors/cli-error.ts';

/**
 * Refuses an empty argument where the API would take it as "all". An unset variable of a shell or a template gives such an argument.
 * `next` says how to name all on purpose.
 */
export function requireFilled(name: string, text: string | false | undefined, next: string): void {
  if (typeof text === 'string' && text.trim() === '') throw usageError(`${name} is empty. ${next}`);
}

/** `/` names the whole namespace on purpose. The API has an empty string for it. */
export function namesOfScope(scope: string): string {
  return scope === '/' ? '' : scope;
}
