import { closeSync, constants, ftruncateSync, openSync, readFileSync, statSync, writeFileSync } from 'node:fs';

import type { Variable } from '@env-cli/client';
import { looksLikeSecret } from '@env-cli/editing';
import { caseWarnings, type RevealedVariable } from '@env-cli/formats';
import { encodingOfUserFile, shellWord } from '@env-cli/support';

import type { CodeVariableFlags } from '../../../consuming/code-variable-options.ts';
import { checkCodeVariables } from '../../../consuming/code-variables.ts';
import { maskedBytesMin } from '../../../consuming/secret-forms.ts';
import { secretsOf } from '../../../consuming/secret-parts.ts';
import { refusedError } from '../../../errors/cli-error.ts';
import { requireRevealed } from '../../../formats/require-revealed.ts';
import type { Invocation } from '../../../invocation.ts';
import { type Io, printData, printMessage } from '../../../output/io.ts';
import { formatCount } from '../../../output/text.ts';
import { inheritedSecretsOf } from '../../../settings/credentials.ts';
import { formatEnvFile, isReservedName } from './env-file.ts';
import { formatMaskCommands, hasShortMask } from './mask-commands.ts';
import { reachesRunner } from './step-output.ts';

/** Linux starts no program with a longer `NAME=value` (MAX_ARG_STRLEN), so all later steps would fail. */
const assignmentBytesMax = 128 * 1024 - 1;

export interface ExportedVariables {
  readonly environment: string;
  readonly all: readonly Variable[];
  /** The variables of `--only`, or all. */
  readonly selected: readonly Variable[];
}

/** Throws unless this process is a step of a job whose runner gets the masks. They contain the secrets. */
export function assertInStep(io: Io): void {
  if (io.env['GITHUB_ACTIONS'] !== 'true' || !io.env['GITHUB_ENV'])
    throw refusedError(
      'the format github-actions works only in a step of GitHub Actions, which sets GITHUB_ACTIONS and GITHUB_ENV. ' +
        "Elsewhere, use another format or 'env-cli run'.",
    );
  if (!reachesRunner(io))
    throw refusedError(
      'the runner must read the standard output of this command to mask the secrets. Nothing was exported. ' +
        'Call it directly in a step, without >, >>, |, $(…) or a program that collects its output: it writes to $GITHUB_ENV itself.',
    );
}

/** `env-cli export -o github-actions`. Masks the secrets, and then passes the variables to the later steps of the job. */
export async function exportToSteps(
  { io, settings }: Invocation,
  { environment, all, selected }: ExportedVariables,
  flags: CodeVariableFlags,
): Promise<void> {
  const reserved = selected.map(({ name }) => name).filter(isReservedName);
  const variables = requireRevealed(
    environment,
    selected.filter(({ name }) => !isReservedName(name)),
  );
  assertPassable(environment, variables);
  // The variables reach all later steps, with all their credentials.
  checkCodeVariables(environment, variables, { ...flags, refuseCodeVariables: true });

  const secretNames = new Set(selected.filter(({ secret }) => secret).map(({ name }) => name));
  const secrets = variables.filter(({ name }) => secretNames.has(name));
  // `proposesSecret` would also take doubtful values, and the runner drops a job output that contains a mask.
  const values = new Map(all.map(({ name, value }) => [name, value]));
  const unmarked = variables.filter(
    ({ name, value }) =>
      !secretNames.has(name) &&
      Buffer.byteLength(value) >= maskedBytesMin &&
      looksLikeSecret(name, value, (other) => values.get(other) ?? undefined),
  );
  // A template can contain a secret that --only leaves out. The runner gets no other secret.
  const isPassed = ({ secret, value }: Variable): boolean => secret && secrets.some((each) => each.value.includes(value ?? ''));
  const related = secretsOf(all.map((variable) => ({ ...variable, secret: isPassed(variable) })));
  const masks = formatMaskCommands(
    secrets.map(({ value }) => value),
    [...related, ...unmarked.map(({ value }) => value), ...inheritedSecretsOf(io, settings)],
    { isAct: io.env['ACT'] === 'true' },
  );
  const isWindows = io.env['RUNNER_OS'] === 'Windows';
  await appendAfterMasks(io, masks, formatEnvFile(variables, isWindows ? '\r\n' : '\n'));

  const short = secrets.filter(({ value }) => hasShortMask(value)).map(({ name }) => name);
  const messages = [
    `The later steps get ${formatCount(variables.length, 'variable')} of ${environment}, with ${formatCount(secrets.length, 'masked secret')}.`,
    ...(reserved.length === 0 ? [] : [`Left out, because GitHub Actions reserves these names: ${reserved.join(', ')}.`]),
    ...(unmarked.length === 0
      ? []
      : [`Also masked, because they look like secrets: ${unmarked.map(({ name }) => name).join(', ')}.`]),
    ...(short.length === 0 ? [] : [shortMaskWarning(short)]),
    ...(isWindows ? caseWarnings(variables) : []),
  ];
  // The runner finds commands in standard error too, so no message may contain a value.
  for (const message of messages) await printMessage(io, message);
}

function shortMaskWarning(names: readonly string[]): string {
  return (
    `These secrets have a value or a line below ${maskedBytesMin} bytes: ${names.join(', ')}. The runner masks such text everywhere, ` +
    "which can reveal it, and drops job outputs that contain it. If a value is no secret, remove its mark with 'env-cli mark'."
  );
}

function assertPassable(environment: string, variables: readonly RevealedVariable[]): void {
  const rules: readonly (readonly [string, (variable: RevealedVariable) => boolean])[] = [
    ['a step cannot get a value with a zero byte', ({ value }) => value.includes('\0')],
    [
      'a step cannot get a variable of 128 KiB or more',
      ({ name, value }) => Buffer.byteLength(`${name}=${value}`) > assignmentBytesMax,
    ],
  ];
  for (const [problem, isBroken] of rules) {
    const names = variables.filter(isBroken).map(({ name }) => name);
    if (names.length === 0) continue;
    throw refusedError(
      `${problem}: ${names.join(', ')}. Nothing was exported. Select the other variables with --only. ` +
        `'env-cli get ${shellWord(environment)}' lists them.`,
    );
  }
}

/** Prints the masks only if the file can be written, and writes all of `text` or nothing. */
async function appendAfterMasks(io: Io, masks: string, text: string): Promise<void> {
  const { descriptor, before } = openEnvFile(io.env['GITHUB_ENV']!);
  try {
    await printData(io, masks).catch((error: unknown) => {
      throw refusedError(
        `cannot send the masks to the runner (${codeOf(error)}). Nothing was exported. Remove the pipe after the command.`,
      );
    });
    try {
      writeFileSync(descriptor, before.length === 0 || before.at(-1) === 0x0a ? text : `\n${text}`);
    } catch (error) {
      ftruncateSync(descriptor, before.length);
      throw refusedError(`cannot write to $GITHUB_ENV (${codeOf(error)}). Nothing was exported. Check the disk of the runner.`);
    }
  } finally {
    closeSync(descriptor);
  }
}

/** The runner creates the file. A file that this program created would keep the secrets after the job. */
function openEnvFile(path: string): { readonly descriptor: number; readonly before: Buffer } {
  let problem = 'it is no regular file';
  try {
    if (statSync(path).isFile()) {
      const before = readFileSync(path);
      if (encodingOfUserFile(before) === 'utf-8')
        return { descriptor: openSync(path, constants.O_WRONLY | constants.O_APPEND), before };
      problem = 'this step has written UTF-16 to it';
    }
  } catch (error) {
    problem = codeOf(error);
  }
  throw refusedError(
    `cannot append to $GITHUB_ENV (${problem}). Nothing was exported. Run the command in a step of its own, with the file of the runner.`,
  );
}

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? 'unknown error';
