import { existsSync } from 'node:fs';
import { join, sep } from 'node:path';

import { confirm } from '../../arguments/confirm.ts';
import { refusedError, usageError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { type Io, printData, printMessage } from '../../output/io.ts';
import { cell, formatTable } from '../../output/table.ts';
import { formatCount, oneLine } from '../../output/text.ts';
import { changeChoices, foldersUpwards, isEnvironmentName, nearestOf, readChoices, type Choice } from '../../project/choices.ts';
import { clusterOf } from '../../project/folder-selection.ts';
import { projectFileName, readProjectFile } from '../../project/project-file.ts';
import { readOwnSettings, type Flags } from '../../settings/settings.ts';

export interface SetupFlags extends Flags {
  readonly yes?: boolean;
  readonly list?: boolean;
  readonly remove?: boolean;
}

type Proposal = Pick<Choice, 'folder' | 'environment' | 'file' | 'suggested'>;

/** `env-cli setup [ENVIRONMENT]`. It does not call the cluster, so the environments need not exist yet. */
export async function setup(invocation: Invocation, environment: string | undefined, flags: SetupFlags): Promise<void> {
  const { io } = invocation;
  if (environment !== undefined && (flags.list ?? flags.remove) === true)
    throw usageError('--list and --remove take no environment');
  if (flags.list === true) return await list(invocation);
  const [here] = foldersUpwards();
  if (here === undefined) throw refusedError('the current folder does not exist any more. Change to the folder of your project.');
  if (flags.remove === true) return await remove(invocation, here);
  const proposals = environment === undefined ? await proposalsOfFile(io) : [await personalProposal(io, here, environment)];
  const { context, namespace } = readOwnSettings(flags, io.env);
  const { value, kind, from } = clusterOf(flags, io.env);
  const cluster = kind === 'context' ? null : value;
  const choices = proposals.map((proposal): Choice => ({ ...proposal, namespace, context, cluster }));
  const before = readChoices(io.env);
  await printMessage(io, `Cluster ${value} (${from}), namespace ${namespace}:`);
  for (const choice of choices) await printMessage(io, describeChoice(choice, before));
  if (environment === undefined && flags.yes !== true)
    await confirm(io, 'Programs that you run in these folders get the secrets of these environments. Accept?');
  const isReplaced = (old: Choice): boolean =>
    choices.some(({ folder, file }) => old.folder === folder || (file !== null && old.file === file));
  await changeChoices(io.env, (all) => [...all.filter((old) => !isReplaced(old)), ...choices]);
  await printAsData(invocation, { folders: choices });
  if (kind === 'flag') await printMessage(io, `Later commands need the ${from} too. To store it, use 'env-cli context set'.`);
  await printMessage(io, "Saved. To start a program, run 'env-cli run -- COMMAND'.");
}

async function proposalsOfFile(io: Io): Promise<readonly Proposal[]> {
  const file = await readProjectFile(io);
  if (file === null)
    throw usageError(`there is no ${projectFileName} in this folder or above it. Run 'env-cli setup ENVIRONMENT'.`);
  return file.suggestions.map((each) => ({ ...each, file: file.path, suggested: each.environment }));
}

async function personalProposal(io: Io, folder: string, environment: string): Promise<Proposal> {
  if (!isEnvironmentName(environment)) throw usageError('write the name of one environment, in lower case, such as payments/dev');
  // An invalid project file must not prevent a personal choice.
  const file = await readProjectFile(io).catch(() => null);
  return { folder, environment, file: null, suggested: nearestOf(file?.suggestions ?? [])?.environment ?? null };
}

/** The environment comes first, so that the name of a folder cannot imitate it. */
function describeChoice({ folder, environment }: Choice, before: readonly Choice[]): string {
  const old = before.find((each) => each.folder === folder)?.environment ?? environment;
  const replaces = old === environment ? '' : ` (replaces ${old})`;
  return `  ${environment}${replaces} for ${oneLine(folder)}${existsSync(folder) ? '' : ', which does not exist'}`;
}

async function list(invocation: Invocation): Promise<void> {
  const folders = readChoices(invocation.io.env);
  if (await printAsData(invocation, { folders })) return;
  if (folders.length === 0)
    return await printMessage(invocation.io, "No folder has an environment. Run 'env-cli setup' in a project.");
  const columns = ['IN USE', 'FOLDER', 'ENVIRONMENT', 'NAMESPACE', 'CLUSTER'].map((title) => ({
    title,
    wraps: title === 'FOLDER',
  }));
  const used = nearestOf(folders);
  const rows = folders.map((each) =>
    [each === used ? 'yes' : '', each.folder, each.environment, each.namespace, each.cluster ?? `context ${each.context}`].map(
      cell,
    ),
  );
  await printData(invocation.io, formatTable(columns, rows, invocation));
}

async function remove(invocation: Invocation, here: string): Promise<void> {
  const { io } = invocation;
  const isBelow = ({ folder }: Choice): boolean => join(folder, sep).startsWith(join(here, sep));
  const folders = readChoices(io.env).filter(isBelow);
  await changeChoices(io.env, (all) => all.filter((each) => !isBelow(each)));
  await printAsData(invocation, { folders });
  const left = nearestOf(readChoices(io.env));
  const note = left === undefined ? '' : ` The choice ${left.environment} for ${oneLine(left.folder)} applies here.`;
  await printMessage(io, `Removed ${formatCount(folders.length, 'choice')}.${note}`);
}
