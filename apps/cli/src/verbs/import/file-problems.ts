import type { Client, Updates } from '@env-cli/client';
import type { FileVariables, FileWarning } from '@env-cli/formats';

import { shellNameWarnings } from '../../consuming/shell-names.ts';
import { refusedError } from '../../errors/cli-error.ts';
import { type Io, printMessage } from '../../output/io.ts';
import { listNames } from '../../output/name-list.ts';
import { readIfAllowed } from '../../writing/kept-values.ts';

/** The new variables of one environment. */
export interface Import extends Required<Pick<FileVariables, 'warnings' | 'resolved' | 'dollarWords'>> {
  readonly environment: string;
  /** Name of the file, or `standard input`. */
  readonly from: string;
  readonly variables: Updates;
}

/** Refuses dotenv files whose readers get different values, unless the user has chosen the text as it is written. */
export async function assertUnambiguous(
  io: Io,
  client: Client,
  imports: readonly Import[],
  { keepText = false }: { readonly keepText?: boolean },
): Promise<void> {
  if (keepText) return;
  const lines: string[] = [];
  for (const file of imports) {
    const ambiguous = file.warnings.filter(({ isAmbiguous }) => isAmbiguous === true);
    lines.push(...linesOf(file, [...ambiguous, ...(await bareReferencesOf(client, file, ambiguous))]));
  }
  for (const line of lines) await printMessage(io, line);
  if (lines.length > 0)
    throw refusedError(
      'programs read these values in different ways. Nothing was written. Follow the advice above, or add --keep-text to store the values as text.',
    );
}

/** Finds each `$NAME` that would remain text, although the environment has that variable after the import. */
async function bareReferencesOf(client: Client, file: Import, reported: readonly FileWarning[]): Promise<readonly FileWarning[]> {
  const { environment, variables } = file;
  const candidates = file.dollarWords.filter(({ name }) => !reported.some((each) => each.name === name));
  if (candidates.length === 0) return [];
  const present = (await readIfAllowed(client, environment, 'masked'))?.variables ?? [];
  const known = new Set([...present.map(({ name }) => name), ...Object.keys(variables)]);
  const problem = `a $NAME remains text, although ${environment} has that variable. For a reference, write \${NAME} and use --templates.`;
  return candidates
    .filter(({ words }) => words.some((word) => known.has(word)))
    .map(({ name, line }) => ({ name, line, problem }));
}

export async function printFileWarnings(io: Io, imports: readonly Import[]): Promise<void> {
  const lines = imports.flatMap((file) =>
    linesOf(
      file,
      file.warnings.filter(({ isAmbiguous }) => isAmbiguous !== true),
    ),
  );
  for (const line of [...lines, ...shellNameWarnings(imports.flatMap(({ variables }) => Object.keys(variables)))])
    await printMessage(io, line);
}

/** One line for each problem, with its variables. */
function linesOf({ from }: Import, warnings: readonly FileWarning[]): string[] {
  return [...new Set(warnings.map(({ problem }) => problem))].map((problem) => {
    const places = warnings.filter((each) => each.problem === problem).map(({ name, line }) => `line ${line} (${name})`);
    return `${from}, ${listNames(places)}: ${problem}`;
  });
}
