import { oneLine } from './text.ts';

/** Maximum number of names in a message. */
const namesShownMax = 5;

/** The same for variables that the user must correct one by one. */
const variablesListedMax = 50;

/** Lists the first names, and the number of the others. */
export function summarizeNames(names: readonly string[], shownMax = namesShownMax): string {
  const shown = oneLine(names.slice(0, shownMax).join(', '));
  return names.length > shownMax ? `${shown} and ${names.length - shownMax} more` : shown;
}

export function listNames(names: readonly string[]): string {
  return summarizeNames(names, variablesListedMax);
}
