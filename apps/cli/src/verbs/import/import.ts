import { stat } from 'node:fs/promises';

import type { Client, Updates, WriteAnswer, WriteOptions } from '@env-cli/client';
import { foreignFormatOf, type ImportFormat, importFormatOf, parseVariables } from '@env-cli/formats';
import { shellWord } from '@env-cli/support';

import { hasUser } from '../../arguments/confirm.ts';
import { CliError, exitCodes, refusedError, usageError } from '../../errors/cli-error.ts';
import { inputLimits, inputName, InputTotal, readInput } from '../../formats/bounded-input.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { listNames, summarizeNames } from '../../output/name-list.ts';
import { Progress } from '../../output/progress.ts';
import { proposedCommand } from '../../output/proposed-commands.ts';
import { formatCount } from '../../output/text.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { endDryRuns, printPreview } from '../../writing/dry-run.ts';
import { keptValuesOf, lossError, needsGuard, readIfAllowed, skippedField } from '../../writing/kept-values.ts';
import { formatMarked } from '../../writing/marked-secrets.ts';
import { MirrorWait, writeModeOf } from '../../writing/mirror-wait.ts';
import { printRequests, submits } from '../../writing/submission.ts';
import { placeholdersOf } from '../../writing/value-guard.ts';
import { confirm, writeOptionsOf } from '../../writing/write.ts';
import { assertUnambiguous, type Import, printFileWarnings } from './file-problems.ts';
import { type FileWrite, writeFileVariables } from './file-write.ts';
import type { ImportFlags } from './import-flags.ts';
import { readFolder } from './import-folder.ts';
import { layerWarnings } from './layered-files.ts';
import { hintsOfFolder, undeclaredNames } from './secret-marks.ts';

/** Maximum number of concurrent writes. */
const concurrentWritesMax = 16;

/** A folder with more files is a bulk import, which makes few previews and asks no questions. */
const previewedFilesMax = 20;

type ImportAnswer = WriteAnswer & ReturnType<typeof skippedField>;

/**
 * `env-cli import FILE [ENVIRONMENT]`. Writes a file in one write. A folder becomes one environment for each file, and a file of JSON Lines one
 * for each line.
 */
export async function importFile(
  invocation: Invocation,
  file: string,
  environment: string | undefined,
  flags: ImportFlags,
): Promise<void> {
  if (environment === '' && flags.replace === true) {
    const advice = 'For a folder or JSON Lines without a prefix, write /';
    throw usageError(`the environment is empty, so --replace could remove variables of the wrong environments. ${advice}`);
  }
  const prefix = environment === '/' ? '' : environment;
  if (file !== '-' && (await isFolder(file))) return await importFolder(invocation, file, required(prefix, file), flags);
  if (flags.exclude !== undefined) throw usageError('--exclude requires a folder');
  const format = flags.format ?? importFormatOf(file);
  if (format === 'jsonl' && submits(flags))
    throw usageError(
      "JSON Lines are written as they arrive, and cannot be a request. Import each environment from its own file, or use 'env-cli apply'",
    );
  if (format === 'jsonl') return await (await import('./import-lines.ts')).importLines(invocation, file, prefix ?? '', flags);
  await importVariables(invocation, { file, format, environment: required(environment, file) }, flags);
}

function required(environment: string | undefined, file: string): string {
  if (environment !== undefined) return environment;
  const lines =
    file === '-'
      ? ". For one environment per line, run 'env-cli import - --format jsonl'"
      : '. Write a dot for the environment of the present folder';
  throw usageError(
    `name the environment, or a prefix for the files of a folder: 'env-cli import ${shellWord(file)} ENVIRONMENT'${lines}`,
  );
}

interface VariablesFile {
  readonly file: string;
  /** Null: neither an option nor the name gives it. */
  readonly format: ImportFormat | null;
  readonly environment: string;
}

async function importVariables(invocation: Invocation, source: VariablesFile, flags: ImportFlags): Promise<void> {
  const { io } = invocation;
  const { file, format, environment } = source;
  if (format !== null && format !== 'dotenv' && format !== 'compose-env') {
    if (flags.resolveReferences === true) throw usageError('--resolve-references requires a dotenv file');
    if (flags.templates === true) throw usageError('--templates requires a dotenv file');
    if (flags.comments === true) throw usageError('--comments requires a dotenv file');
  }
  const foreign = format === null ? foreignFormatOf(file) : null;
  if (foreign !== null)
    throw usageError(
      `env-cli does not read ${foreign}. Convert ${inputName(file)} to JSON, or add --format dotenv if it has that syntax`,
    );
  const read = await parseImport(source, await readInput(io, file, inputLimits.variables), flags);
  const { from, variables } = read;
  const names = Object.keys(variables);
  if (names.length === 0) assertMayBeEmpty(from, flags);
  invocation.attempt = { environment, ifRevision: flags.ifRevision, mayCreate: true, variables: names };
  await withClient(invocation, async (client) => {
    await assertUnambiguous(io, client, [read], flags);
    const result = await write(invocation, client, read, flags, writeModeOf(flags));
    const { response } = result;
    const keptCount = names.filter((name) => result.kept.names.has(name) || result.rotated.includes(name)).length;
    await printFileWarnings(io, [read]);
    const sentence = `${environment} has the values of ${from} (${keptCount === 0 ? '' : `${names.length - keptCount} of `}${formatCount(names.length, 'variable')}), at revision ${writtenRevision(response)}`;
    await confirm(invocation, response, flags, sentence, async () => {
      if (invocation.output !== 'table' || flags.secretNames !== undefined) return;
      for (const hint of await hintsOfFolder(invocation, client, environment, result.unnoticed)) await printMessage(io, hint);
    });
  });
}

async function isFolder(path: string): Promise<boolean> {
  return await stat(path).then(
    (found) => found.isDirectory(),
    // The read that follows reports the error.
    () => false,
  );
}

/** Reads all files below a folder first. Then it writes each file as a whole. */
async function importFolder(invocation: Invocation, folder: string, prefix: string, flags: ImportFlags): Promise<void> {
  if (flags.ifRevision !== undefined)
    throw usageError('--if-revision cannot be used with a folder, because it applies to a single environment');
  const { format: only } = flags;
  if (only === 'jsonl') throw usageError('--format jsonl requires a file, not a folder');
  const { files, skipped, foreign, explain } = await readFolder(folder, prefix, only, flags.exclude);
  const all: Import[] = [];
  const total = new InputTotal('Import the subfolders separately, or use JSON Lines.');
  for (const { path: file, format, environment } of files) {
    const bytes = await readInput(invocation.io, file, inputLimits.variables);
    total.add(bytes.length);
    all.push(await parseImport({ file, format, environment }, bytes, flags).catch((error: unknown) => explain(file, error)));
  }
  const imports = withVariables(all, flags);
  await withClient(invocation, async (client) => {
    if (flags.create !== true) await assertEnvironmentsExist(client, prefix, imports);
    await assertUnambiguous(invocation.io, client, imports, flags);
    await assertNoLosses(client, flags.skipEmpty === true ? [] : imports.filter((each) => needsGuard(each, flags)));
  });
  if (skipped.length > 0) await printMessage(invocation.io, `Not imported from ${folder}: ${summarizeNames(skipped)}.`);
  const empty = all.filter((each) => !imports.includes(each)).map(({ from }) => from);
  if (empty.length > 0)
    await printMessage(invocation.io, `Not imported, because the file contains no variables: ${summarizeNames(empty)}.`);
  const progress = new Progress(invocation.io, 'environments', imports.length);
  const written: ImportAnswer[] = [];
  const wait = new MirrorWait(flags);
  const isBulk = imports.length > previewedFilesMax;
  const heirs = new Set<string>();
  try {
    await withClient(invocation, async (client) => {
      for (const group of await groupsOf(client, imports, flags))
        await writeAll(invocation, client, {
          imports: group,
          flags: { ...flags, isBulk },
          written,
          heirs,
          progress,
          wait,
        });
    });
  } catch (error) {
    progress.end();
    if (flags.dryRun === true) throw error;
    if (submits(flags)) {
      if (wait.requests.length > 0) await printRequests(invocation, wait.requests);
      throw error;
    }
    await printMessage(
      invocation.io,
      `${written.length} of ${formatCount(imports.length, 'environment')} were written before the error.`,
    );
    throw error;
  } finally {
    progress.end();
  }
  await printFileWarnings(invocation.io, imports);
  if (foreign !== null) await printMessage(invocation.io, foreign);
  for (const warning of layerWarnings(imports, (name) => heirs.has(name))) await printMessage(invocation.io, warning);
  const changed = written.filter((response) => response.changed).length;
  const skippedCount = skippedField(written.reduce((sum, { skippedVariables = 0 }) => sum + skippedVariables, 0));
  if (flags.dryRun === true) {
    for (const response of written) await printPreview(invocation, response);
    return await endDryRuns(invocation, changed > 0);
  }
  if (submits(flags)) {
    if (!(await printAsData(invocation, { requests: wait.requests, ...skippedCount })))
      await printRequests(invocation, wait.requests);
    return await wait.printReturns(invocation);
  }
  if (!(await printAsData(invocation, { environments: imports.map(({ environment }) => environment), changed, ...skippedCount })))
    await printMessage(
      invocation.io,
      `Imported ${formatCount(imports.length, 'environment')} from ${folder}; ${changed === 0 ? 'none' : changed} of them changed.`,
    );
  await wait.end(invocation);
}

/** Returns the files to write. A file without variables, such as a `.env.local` with only comments, is skipped without `--replace`. */
function withVariables(imports: readonly Import[], flags: ImportFlags): readonly Import[] {
  const filled = imports.filter(({ variables }) => Object.keys(variables).length > 0);
  if (filled.length === imports.length || (filled.length > 0 && flags.replace !== true)) return filled;
  assertMayBeEmpty(imports.find((each) => !filled.includes(each))!.from, flags);
  return imports;
}

async function assertEnvironmentsExist({ environments }: Client, prefix: string, imports: readonly Import[]): Promise<void> {
  const absent = new Set(imports.map(({ environment }) => environment));
  // A file `.env` at the top level becomes the environment with the name of the prefix without its slash.
  for await (const { name } of environments.list({ prefix: prefix.replace(/\/$/, ''), namesOnly: true })) absent.delete(name);
  if (absent.size === 0) return;
  const advice = 'To create missing environments, add --create. Nothing was written.';
  throw new CliError(exitCodes.notFound, `environment ${summarizeNames([...absent])} does not exist. ${advice}`);
}

/** Each write checks this again. The check before the first one keeps a refusal from leaving a part of the folder imported. */
async function assertNoLosses(client: Client, imports: readonly Import[]): Promise<void> {
  const problemOf = async (file: Import): Promise<string | null> =>
    (await keptValuesOf(client, file, await readIfAllowed(client, file.environment, 'masked'), {})).problem;
  const problems: (string | null)[] = [];
  for (let at = 0; at < imports.length; at += concurrentWritesMax)
    problems.push(...(await Promise.all(imports.slice(at, at + concurrentWritesMax).map(problemOf))));
  const found = problems.filter((problem) => problem !== null);
  if (found.length > 0) throw lossError(summarizeNames(found), 'Nothing was written. ');
}

/** Protected environments come first, so that their refusal leaves the others unchanged. */
async function groupsOf(client: Client, imports: readonly Import[], flags: ImportFlags): Promise<readonly (readonly Import[])[]> {
  const scopes: string[] = [];
  try {
    for await (const { scope } of client.protections.list()) scopes.push(scope);
  } catch {
    // The writes report the error.
  }
  const isGuarded = ({ environment }: Import): boolean =>
    scopes.some((scope) => scope === environment || (/(?:^|\/)$/.test(scope) && environment.startsWith(scope)));
  const [guarded, open] = [imports.filter(isGuarded), imports.filter((each) => !isGuarded(each))];
  if (flags.request === true && flags.at === undefined && guarded.length > 0 && open.length > 0)
    throw refusedError(
      `of these environments, only ${summarizeNames(guarded.map(({ environment }) => environment))} can get a request. Import each protected one with 'env-cli import FILE ENVIRONMENT --request', and the others from a folder without these files. Nothing was written.`,
    );
  return [guarded, open];
}

interface Writing {
  readonly imports: readonly Import[];
  readonly flags: ImportFlags;
  /** Grows as writes are acknowledged. */
  readonly written: ImportAnswer[];
  /** The written environments that have inherited variables. */
  readonly heirs: Set<string>;
  readonly progress: Progress;
  readonly wait: MirrorWait;
}

/** Writes several environments at a time. After the first error, it starts no further write. */
async function writeAll(
  invocation: Invocation,
  client: Client,
  { imports, flags, written, heirs, progress, wait }: Writing,
): Promise<void> {
  // A question needs the terminal for itself.
  const mayAsk = !flags.isBulk && hasUser(invocation.io);
  const rest = imports.values();
  let failed = false;
  const worker = async (): Promise<void> => {
    for (const each of rest) {
      if (failed) return;
      try {
        const response = await wait.write(async (options) => {
          const result = await write(invocation, client, each, flags, options);
          if (result.before.some(({ origin }) => origin !== undefined)) heirs.add(each.environment);
          return result.response;
        });
        written.push(response);
        if (!mayAsk) progress.add(1);
      } catch (error) {
        if (!failed)
          invocation.attempt = { environment: each.environment, mayCreate: true, variables: Object.keys(each.variables) };
        failed = true;
        throw error;
      }
    }
  };
  // Waits for all writes, because the cluster may still execute writes that were sent before the error.
  const ended = await Promise.allSettled(Array.from({ length: mayAsk ? 1 : concurrentWritesMax }, worker));
  const refused = ended.find((each) => each.status === 'rejected');
  if (refused !== undefined) throw refused.reason;
}

async function parseImport({ file, format, environment }: VariablesFile, bytes: Uint8Array, flags: ImportFlags): Promise<Import> {
  const from = inputName(file);
  const {
    values,
    warnings,
    templates = {},
    secretNames: marked,
    jsonNames,
    comments,
    resolved = [],
    dollarWords = [],
  } = await parseVariables(from, bytes, {
    format,
    resolveReferences: flags.resolveReferences === true,
    templates: flags.templates === true,
    nested: flags.nested,
    select: flags.select,
  });
  const { secretNames = [], plainNames = [] } = flags;
  for (const [option, names] of Object.entries({ '--secret-names': secretNames, '--plain-names': plainNames })) {
    const unknown = names.filter((name) => !Object.hasOwn(values, name));
    if (unknown.length > 0)
      throw refusedError(`${option} contains ${unknown.join(', ')}, but ${from} does not. Nothing was written.`);
  }
  const both = plainNames.filter((name) => secretNames.includes(name));
  if (both.length > 0) throw usageError(`--secret-names and --plain-names both contain ${both.join(', ')}`);
  const variables: Updates = Object.fromEntries(
    Object.entries(values).map(([name, value]) => {
      const secret = secretNames.includes(name) || marked?.has(name) === true || flags.secret;
      const comment = flags.comments === true ? comments?.get(name) : undefined;
      const mark = plainNames.includes(name) ? { noGuess: true } : secret !== undefined && { secret };
      const properties = { ...mark, ...(comment !== undefined && { comment }) };
      if (jsonNames?.has(name) === true) return [name, { value, type: 'json', ...properties }];
      if (Object.hasOwn(templates, name)) return [name, { template: templates[name]!, ...properties }];
      return [name, !mark && comment === undefined ? value : { value, ...properties }];
    }),
  );
  const skipped = flags.skipEmpty === true ? placeholdersOf(variables) : undefined;
  return {
    environment,
    from,
    variables,
    warnings: warnings.filter(({ name }) => skipped?.has(name) !== true),
    resolved,
    dollarWords,
  };
}

/** A failed command in a pipe produces empty input. With `--replace`, it would remove all variables. */
function assertMayBeEmpty(from: string, { replace, allowEmpty }: ImportFlags): void {
  if (replace !== true) throw refusedError(`${from} contains no variables. Nothing was written.`);
  if (allowEmpty === true) return;
  const advice = 'To remove all variables of the environment, add --allow-empty.';
  throw refusedError(`${from} contains no variables. Nothing was written. ${advice}`);
}

/** `unnoticed`: the written plain variables about which neither the user nor a warning has said anything. */
async function write(
  invocation: Invocation,
  client: Client,
  file: Import,
  { wait: _wait, ...flags }: ImportFlags,
  wait: WriteOptions,
): Promise<FileWrite & { readonly response: ImportAnswer; readonly unnoticed: ReadonlySet<string> }> {
  const { io } = invocation;
  const options = { ...writeOptionsOf(flags), ...wait };
  const { environment, from, variables } = file;
  const result = await writeFileVariables(invocation, client, file, options, flags);
  const { response, warnings, rotated, overridden, detected, marked, before, kept } = result;
  if (detected.length > 0 && response.changed && response.preview === undefined)
    await printMessage(
      io,
      formatMarked(
        invocation,
        detected.map((name) => ({ environment, name })),
      )[0]!,
    );
  const staying = before.flatMap(({ name, secret }) => (secret && flags.plainNames?.includes(name) ? name : []));
  if (staying.length > 0) {
    const command = proposedCommand(invocation.settings.namespace, 'mark', environment, ...staying, '--no-secret');
    await printMessage(io, `Existing secrets keep their marks: ${listNames(staying)}. To remove them, run ${command}.`);
  }
  if (kept.note !== null) await printMessage(io, kept.note);
  if (marked.length > 0)
    await printMessage(io, `These values of ${from} contain a secret, so they are secrets too: ${summarizeNames(marked)}.`);
  if (overridden.length > 0)
    await printMessage(
      io,
      `The file overrides inherited variables or templates of ${environment}: ${summarizeNames(overridden)}.`,
    );
  const suspects = warnings?.flatMap((each) => (each.code === 'LOOKS_LIKE_SECRET' ? each.variables : [])) ?? [];
  const settled = before
    .filter(({ name, secret, origin }) => secret || (origin && !overridden.includes(name)))
    .map(({ name }) => name);
  const guessed = response.marked?.map(({ name }) => name) ?? [];
  const noticed = new Set([...suspects, ...guessed, ...settled, ...detected, ...marked, ...rotated, ...kept.names]);
  const unnoticed = new Set(undeclaredNames(variables, (name) => !noticed.has(name)));
  return { ...result, unnoticed, response: { ...response, ...skippedField(kept.names.size + rotated.length) } };
}
