import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';

import type { Client, Updates } from '@env-cli/client';
import { LineError, placeholderProblem } from '@env-cli/formats';
import { formatDuration } from '@env-cli/support';

import { CliError, refusedError, usageError } from '../../errors/cli-error.ts';
import { failureOf, type Failure } from '../../errors/failure.ts';
import { inputName } from '../../formats/bounded-input.ts';
import { parseEnvironmentLine } from '../../formats/environment-line.ts';
import { linesOf } from '../../formats/text-lines.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { inputBytesOf, RateProgress } from '../../output/progress.ts';
import { formatCount, oneLine } from '../../output/text.ts';
import { withInterruption } from '../../processes/interruption.ts';
import { untilAborted } from '../../until-aborted.ts';
import { endDryRuns, printPreview } from '../../writing/dry-run.ts';
import { skippedField } from '../../writing/kept-values.ts';
import { MirrorWait } from '../../writing/mirror-wait.ts';
import { formatKeptRotated } from '../../writing/rotated-values.ts';
import { formatMarked } from '../../writing/marked-secrets.ts';
import { placeholdersOf } from '../../writing/value-guard.ts';
import type { ImportFlags } from './import-flags.ts';
import { folderOfPrefix } from './import-folder.ts';
import { LineWriter, type FailedLine } from './line-writer.ts';
import { rotatedByEnvironment } from './rotated-lines.ts';

/** Time limit of a write without --timeout, in milliseconds. An import continues after the election of a leader. */
const writeTimeoutMs = 60_000;

/** Maximum number of warnings that are printed. */
const notesMax = 50;

const canRepeat = 'You can import the same file again: equal values change nothing.';
const keepLinks = "To keep them, use 'env-cli export --manifest' and 'env-cli apply'. To import resolved values, add --flatten";

/**
 * `env-cli import FILE.jsonl [PREFIX]`. Writes the environment of each line while it reads the file, so that the file can have any size. `prefix`
 * is added to the names.
 */
export async function importLines(invocation: Invocation, file: string, prefix: string, flags: ImportFlags): Promise<void> {
  checkFlags(flags);
  const { io } = invocation;
  const from = inputName(file);
  const isDry = flags.dryRun === true;
  const progress = new RateProgress(io, 'environment', file === '-' ? null : await sizeOf(file));
  const wait = new MirrorWait(flags);
  const notes: string[] = [];
  let noteCount = 0;
  const note = (sentence: string): void => void (noteCount++ < notesMax && notes.push(sentence));
  let readBytes = 0;
  let lastLine = 0;
  let isInterrupted = false;
  /** An error in the file. */
  let fileError: unknown = null;

  const readInto = async (client: Client, writer: LineWriter, signal: AbortSignal): Promise<void> => {
    const rotated = flags.includeRotated
      ? null
      : await untilAborted(rotatedByEnvironment(invocation, client, folderOfPrefix(prefix)), signal);
    const source: AsyncIterable<Uint8Array | string> = file === '-' ? io.stdin : createReadStream(file);
    const chunks = chunksOf(source, from, signal, (bytes) => (readBytes += bytes));
    for await (const lines of linesOf(chunks)) {
      for (const { line, text } of lines) {
        signal.throwIfAborted();
        const environment = parseEnvironmentLine(text, line);
        if (environment.hasLinks && flags.flatten !== true)
          throw new LineError(line, `${environment.name} has links. ${keepLinks}`);
        if (flags.replace === true && flags.allowEmpty !== true && Object.keys(environment.variables).length === 0)
          throw new LineError(line, `${environment.name} has no variables. To remove all its variables, add --allow-empty`);
        let variables = flags.secret === false ? declaredPlain(environment.variables) : environment.variables;
        const name = folderOfPrefix(prefix) + environment.name;
        if (rotated?.has(name)) {
          const { names: kept, states } = await rotated.get(name)!({ variables, replace: flags.replace === true });
          variables = { ...variables, ...Object.fromEntries(kept.map((each) => [each, { keepValue: true } as const])) };
          writer.skipped += kept.length;
          if (kept.length > 0) note(formatKeptRotated(name, kept, states));
        }
        for (const [variable, value] of flags.skipEmpty === true ? [] : placeholdersOf(variables)) {
          const problem = placeholderProblem(value);
          if (problem !== null) note(`${from}, line ${line} (${oneLine(variable)}): ${problem}`);
        }
        await writer.add(line, { ...environment, name, variables }, text.length);
        lastLine = line;
      }
      await writer.sendIfIdle();
    }
  };
  const importWith = async (client: Client, signal: AbortSignal): Promise<LineWriter> => {
    // A failed write must also end the wait for the next line of a slow pipe.
    const failure = new AbortController();
    const writer: LineWriter = new LineWriter(client, {
      replace: flags.replace === true,
      allowEmpty: flags.allowEmpty === true,
      skipEmpty: flags.skipEmpty === true,
      createIfAbsent: flags.create === true,
      write: {
        timeoutMs: flags.timeout === undefined ? writeTimeoutMs : invocation.settings.timeoutMs,
        ...(flags.reason === undefined ? {} : { reason: flags.reason }),
      },
      wait,
      onResponse: (response) => {
        for (const sentence of formatMarked(invocation, response.marked)) note(sentence);
        return printPreview(invocation, response);
      },
      onWritten: () => isDry || progress.reached(writer.written, readBytes),
      onKept: note,
      onFailed: () => failure.abort(),
    });
    try {
      await readInto(client, writer, AbortSignal.any([signal, failure.signal]));
    } catch (error) {
      if (isAbortOf(signal, error)) isInterrupted = true;
      else if (!isAbortOf(failure.signal, error)) fileError = error;
    }
    await writer.end();
    progress.end();
    if (noteCount > notesMax)
      notes.push(
        `${formatCount(noteCount - notesMax, 'more message')} about marked secrets, empty values, placeholders and rotated variables.`,
      );
    for (const sentence of notes) await printMessage(io, sentence);
    return writer;
  };

  const { written, skipped, changed, failed } = await withInterruption(io, { endsAtSecondSignal: true }, async (signal) => {
    try {
      return await withClient(invocation, (client) => importWith(client, signal), { signal });
    } catch (error) {
      throw isAbortOf(signal, error) ? interruptedError(0) : error;
    } finally {
      progress.end();
    }
  });
  const count = formatCount(written, 'environment');
  if (failed !== null) {
    const { message, exitCode } = refusalOf(failed, io.now());
    if (fileError instanceof CliError) await printMessage(io, `${fileError.message}.`);
    if (!isDry)
      await printMessage(
        io,
        `Written: ${count}. They include all lines before line ${failed.line}, and possibly some later lines. ${canRepeat}`,
      );
    throw new CliError(exitCode, `${from}, line ${failed.line}: ${message}`);
  }
  if (fileError !== null) {
    if (!isDry) await printMessage(io, `Written before the error: ${count}. ${canRepeat}`);
    throw fileError instanceof LineError ? refusedError(`${from}, line ${fileError.line}: ${fileError.message}.`) : fileError;
  }
  if (isInterrupted) throw interruptedError(isDry ? 0 : lastLine);
  if (lastLine === 0) throw refusedError(`${from} contains no environments. Nothing was written.`);
  if (isDry) return await endDryRuns(invocation, changed);
  const took = `in ${formatDuration(progress.seconds)}`;
  if (!(await printAsData(invocation, { written, changed, ...skippedField(skipped) })))
    await printMessage(
      io,
      `Imported ${formatCount(written, 'environment')} from ${from} ${took}${changed ? '' : '; none of them changed'}.`,
    );
  await wait.end(invocation);
}

function checkFlags(flags: ImportFlags): void {
  const unsupported = [
    ['--if-revision', flags.ifRevision, 'it applies to a single environment'],
    ['--secret', flags.secret === true ? true : undefined, 'each line marks its own secrets'],
    ['--secret-names', flags.secretNames, 'each line marks its own secrets'],
    ['--plain-names', flags.plainNames, 'each line marks its own secrets'],
    ['--detect-secrets', flags.detectSecrets, 'each line marks its own secrets'],
    ['--resolve-references', flags.resolveReferences, 'it requires a dotenv file'],
    ['--templates', flags.templates, 'it requires a dotenv file'],
    ['--comments', flags.comments, 'each line has its own comments'],
    ['--nested', flags.nested, 'it requires a JSON or YAML file'],
    ['--select', flags.select, 'it requires a JSON or YAML file'],
  ] as const;
  for (const [name, value, reason] of unsupported)
    if (value !== undefined) throw usageError(`${name} cannot be used with JSON Lines, because ${reason}`);
}

/** Variables that the file marks as secrets keep their marks. */
function declaredPlain(variables: Updates): Updates {
  return Object.fromEntries(
    Object.entries(variables).map(([name, update]) => [
      name,
      typeof update === 'string' ? { value: update, secret: false } : 'sealed' in update ? update : { secret: false, ...update },
    ]),
  );
}

async function sizeOf(file: string): Promise<number | null> {
  try {
    return inputBytesOf(await stat(file));
  } catch (error) {
    throw unreadableError(file, error);
  }
}

function unreadableError(from: string, error: unknown): CliError {
  return refusedError(`cannot read ${from}: ${(error as Error).message}`);
}

function isAbortOf(signal: AbortSignal, error: unknown): boolean {
  return signal.aborted && error === signal.reason;
}

/** `lastLine`: 0 if no line was written. */
function interruptedError(lastLine: number): CliError {
  if (lastLine === 0) return refusedError('the import was interrupted. Nothing was written.');
  return refusedError(`the import was interrupted after line ${lastLine}. All lines up to this one were written. ${canRepeat}`);
}

function refusalOf({ environment, error }: FailedLine, now: Date): Failure {
  const attempt = { environment: environment.name, mayCreate: true, variables: Object.keys(environment.variables) };
  return failureOf(error, attempt, now);
}

/** Returns the data of `source`. Rejects with the reason of `signal` when that aborts, even while `source` waits for data. */
async function* chunksOf(
  source: AsyncIterable<Uint8Array | string>,
  from: string,
  signal: AbortSignal,
  onRead: (bytes: number) => void,
): AsyncGenerator<Uint8Array | string> {
  const iterator = source[Symbol.asyncIterator]();
  const read = async (): Promise<IteratorResult<Uint8Array | string>> => {
    try {
      return await iterator.next();
    } catch (error) {
      throw unreadableError(from, error);
    }
  };
  for (;;) {
    const next = await untilAborted(read(), signal);
    if (next.done === true) return;
    onRead(next.value.length);
    yield next.value;
  }
}
