import type { Client, Environment, Updates, Variable } from '@env-cli/client';
import { looksLikeSecret, proposesSecret } from '@env-cli/editing';

import { agrees, hasUser } from '../../arguments/confirm.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { listNames } from '../../output/name-list.ts';
import { proposedCommand } from '../../output/proposed-commands.ts';
import { oneLine } from '../../output/text.ts';
import type { FileContent } from '../../writing/kept-values.ts';
import type { ImportFlags } from './import-flags.ts';

/** The one page of a folder that is searched for marks. */
const folderPage = { pageSize: 100, timeoutMs: 2000 };

/** The environments of a bulk import that get a hint, and those whose values are examined. More would slow it down. */
const hintsMax = 5;
const examinedMax = 1000;

/** The variables for which the import says nothing about a mark, and which pass the test. */
export function undeclaredNames(variables: Updates, test: typeof proposesSecret): string[] {
  const textOf = (name: string): string | undefined => {
    const update = Object.hasOwn(variables, name) ? variables[name] : undefined;
    if (typeof update !== 'object') return update;
    return 'template' in update ? update.template : update.value;
  };
  return Object.entries(variables).flatMap(([name, update]) => {
    const [isDeclared, text] = [typeof update !== 'string' && update.secret !== undefined, textOf(name)];
    return !isDeclared && text !== undefined && test(name, text, textOf) ? name : [];
  });
}

/** The variables that become secrets by `--detect-secrets`, or by the answer of a user on a terminal. */
export async function detectedSecrets(
  { io }: Invocation,
  { environment, variables }: FileContent,
  before: readonly Variable[],
  flags: ImportFlags,
): Promise<readonly string[]> {
  const mayAsk = hasUser(io) && !flags.yes && !flags.dryRun && !flags.isBulk && flags.secretNames === undefined;
  if (!flags.detectSecrets && !mayAsk) return [];
  const existing = new Map(before.map((variable) => [variable.name, variable]));
  const names = undeclaredNames(variables, (name, value, siblings) => {
    const present = existing.get(name);
    if (present === undefined) return proposesSecret(name, value, siblings);
    // Another value creates an own variable. An equal one stays inherited, and an override of a secret needs no mark.
    if (present.origin !== undefined)
      return (
        !present.secret && value !== present.value && value !== present.template?.text && proposesSecret(name, value, siblings)
      );
    // A user has chosen to keep a doubtful value plain. An ordinary one, such as `null` or a URL without a password, shows no such choice.
    return (
      !present.secret &&
      !proposesSecret(name, present.value ?? '', (other) => existing.get(other)?.value ?? undefined) &&
      proposesSecret(name, value, siblings)
    );
  });
  if (flags.detectSecrets || names.length === 0) return names;
  await printMessage(io, `These variables of ${environment} may be secrets: ${listNames(names)}.`);
  return (await agrees(io, 'Mark them as secrets?')) ? names : [];
}

/** What `--detect-secrets` reports if it has marked nothing. Null if the input marks each variable itself. */
export function noDetectionNote(
  invocation: Invocation,
  { environment, variables }: FileContent,
  before: readonly Variable[],
): string | null {
  if (undeclaredNames(variables, () => true).length === 0) return null;
  const plain = new Set(before.filter(({ secret, origin }) => !secret && origin === undefined).map(({ name }) => name));
  const kept = undeclaredNames(variables, looksLikeSecret).filter((name) => plain.has(name));
  const note = `Detected no ${before.length === 0 ? '' : 'new '}secrets in ${environment}.`;
  if (kept.length === 0) return note;
  return `${note} These look like secrets, but existing variables keep their marks: ${listNames(kept)}. ${markAdvice(invocation, environment, kept)}`;
}

/** A bulk import has no preview, so its hints know only the input. They contain no values. */
export class BulkHints {
  readonly lines: string[] = [];
  #examined = 0;

  add(invocation: Invocation, { environment, variables }: FileContent): void {
    if (invocation.output !== 'table' || this.lines.length > hintsMax || this.#examined++ >= examinedMax) return;
    const names = undeclaredNames(variables, looksLikeSecret);
    if (names.length === 0) return;
    const hint = `These look like secrets, and have no mark in the input: ${listNames(names)}. ${markAdvice(invocation, environment, names)}`;
    this.lines.push(this.lines.length < hintsMax ? hint : 'More environments have values that look like secrets.');
  }
}

export function markAdvice({ settings: { namespace } }: Invocation, environment: string, names: readonly string[]): string {
  const command = proposedCommand(namespace, 'mark', environment, ...names, '--secret');
  return oneLine(`To mark ${names.length === 1 ? 'it' : 'them'}, run ${command}.`);
}

/** A file loses the marks of the environment from which it was exported. Names the one of the folder in which most of `plain` are secrets. */
export async function hintsOfFolder(
  invocation: Invocation,
  client: Client,
  environment: string,
  plain: ReadonlySet<string>,
): Promise<string[]> {
  const [model] = (plain.size === 0 ? [] : await folderOf(client, environment).catch(() => []))
    .map(({ name, variables }) => ({
      name,
      secrets: variables.flatMap((each) => (each.secret && plain.has(each.name) ? each.name : [])),
    }))
    // Environments of subfolders are less likely to be the source of the file.
    .toSorted((a, b) => b.secrets.length - a.secrets.length || a.name.split('/').length - b.name.split('/').length);
  if (model === undefined || model.secrets.length === 0 || model.name === environment) return [];
  const { name, secrets } = model;
  const problem = `${listNames(secrets)} ${secrets.length === 1 ? 'is a secret' : 'are secrets'} in ${name}, but not in ${environment}.`;
  return [`${problem} ${markAdvice(invocation, environment, secrets)} 'env-cli copy' keeps secret marks.`];
}

async function folderOf({ environments }: Client, environment: string): Promise<readonly Environment[]> {
  const prefix = environment.slice(0, environment.lastIndexOf('/') + 1);
  for await (const { items } of environments.list({ prefix, ...folderPage }).pages()) return items;
  return [];
}
