import { connectionVariableOf } from '@env-cli/connections';
import { oneLine, shellWord } from '@env-cli/support';

import { refusedError, usageError } from '../errors/cli-error.ts';
import { failureOf } from '../errors/failure.ts';
import { printMessage, type Io } from '../output/io.ts';
import { readContexts } from '../settings/contexts.ts';
import { readOwnSettings, readSettings, type Flags, type Origin, type Settings } from '../settings/settings.ts';
import { nearestOf, readChoices, type Choice } from './choices.ts';
import { readProjectFile } from './project-file.ts';

export interface FolderSelection {
  readonly choice: Choice;
  readonly settings: Settings;
}

/** The addresses or the contexts of regions that select the cluster. */
export function clusterOf(flags: Flags, env: Io['env']): Origin {
  const { endpoint, regionContexts } = readOwnSettings(flags, env).origins;
  return readSettings(flags, env).regions.length === 0 ? endpoint : regionContexts;
}

/** The meaning of `.`. Precedence: flag, environment variable, choice, context. The project file has no part in it. */
export function selectionOf(flags: Flags, given: Io['env']): FolderSelection {
  const choice = nearestOf(readChoices(given));
  if (choice === undefined)
    throw usageError("this folder has no environment. Name one, or run 'env-cli setup' or 'env-cli setup ENVIRONMENT'.");
  const { ENV_CLI_CONTEXT: context = '', ENV_CLI_NAMESPACE: namespace = '' } = given;
  // A connection has its own cluster and namespace.
  if (connectionVariableOf(given) !== undefined && (flags.endpoint ?? flags.context ?? flags.regionContexts) === undefined)
    return { choice, settings: readSettings(flags, given) };
  const env = { ...given, ENV_CLI_CONTEXT: context || (choice.context ?? ''), ENV_CLI_NAMESPACE: namespace || choice.namespace };
  const { value, from } = clusterOf(flags, env);
  const isExplicit = (flags.context ?? context) !== '' || /^(?:flag |ENV_CLI_)/.test(from);
  if (!isExplicit && choice.cluster !== null && choice.cluster !== value) {
    const again = choice.file === null ? ` ${shellWord(choice.environment)}` : '';
    throw refusedError(
      `${oneLine(choice.folder)} was set up for the cluster ${choice.cluster}, and your settings now select ${value}. To use that one, run 'env-cli setup${again}' there.`,
    );
  }
  return { choice, settings: readSettings(flags, env) };
}

/** Like {@link selectionOf}, and reports what the user may not expect. */
export async function selectFolder(flags: Flags, io: Io): Promise<FolderSelection> {
  const selection = selectionOf(flags, io.env);
  for (const notice of [await fileNotice(io, selection.choice), placeNotice(io, selection)])
    if (notice !== null) await printMessage(io, `env-cli: ${oneLine(notice)}`).catch(() => undefined);
  return selection;
}

async function fileNotice(io: Io, { environment, suggested }: Choice): Promise<string | null> {
  try {
    const file = await readProjectFile(io);
    const now = nearestOf(file?.suggestions ?? [])?.environment ?? null;
    if (file === null || now === suggested || now === environment) return null;
    return `${file.path} now suggests ${now ?? 'nothing'} for this folder. Your choice ${environment} stays. To review the file, run 'env-cli setup'.`;
  } catch (error) {
    return `${failureOf(error, {}, io.now()).message} Your choice ${environment} stays.`;
  }
}

/** Set if the same name without the dot would be another environment. */
function placeNotice({ env }: Io, { choice, settings: { context, namespace, regions } }: FolderSelection): string | null {
  const { current, contexts } = readContexts(env);
  const usualNamespace = (current === null ? undefined : contexts[current]?.namespace) ?? 'default';
  if (choice.context === current && choice.namespace === usualNamespace) return null;
  const of = context === null || regions.length > 0 ? '' : ` of the context ${context}`;
  return `using ${choice.environment} in the namespace ${namespace}${of}`;
}
