import type { DiffAnswer, DiffOptions } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { readOptions, withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatCauses } from '../../output/link-text.ts';
import { formatAge, oneLine } from '../../output/text.ts';
import { revisionNumber, revisionRange, wholeNumber } from '../../settings/settings.ts';
import { changeLines, labelLines, variableLine } from '../../writing/change-lines.ts';
import { neverExistedError } from './history.ts';

/** The two sides of a comparison. */
export interface Sides {
  readonly name: string;
  readonly revision: number;
  readonly otherName: string;
  readonly otherRevision: number;
}

/**
 * Parses the arguments of a comparison: `A 12 14`, `A 12` (compared with the newest revision) or `A B`. A name can have a suffix `@revision`.
 *
 * A number is always a revision, even if an environment has the same name.
 */
export function sidesOf(first: string, others: readonly [string, ...string[]]): Sides {
  const left = sideOf(first);
  const [second, third] = others;
  const from = wholeNumber(second);
  if (from === null) {
    if (third !== undefined) throw usageError(`unexpected argument '${third}'. Use diff A B, or diff A@12 B@14`);
    const right = sideOf(second);
    return { ...left, otherName: right.name, otherRevision: right.revision };
  }
  if (left.revision !== 0) throw usageError(`'${first}' already contains a revision. Use diff A 12 14, or diff A@12 A@14`);
  if (from === 0) throw usageError(`'${second}' is not a revision. ${revisionRange}`);
  const to = third === undefined ? 0 : revisionNumber(third);
  if (to === null) throw usageError(`'${third}' is not a revision. ${revisionRange} Omit it to use the newest revision`);
  return { name: left.name, revision: from, otherName: left.name, otherRevision: to };
}

/** An environment at a revision; 0: the newest. */
interface Side {
  readonly name: string;
  readonly revision: number;
}

function sideOf(text: string): Side {
  const sign = text.lastIndexOf('@');
  if (sign === -1) return { name: text, revision: 0 };
  const revision = revisionNumber(text.slice(sign + 1));
  if (revision === null)
    throw usageError(
      `'${text}' does not end with a revision. Write ${text.slice(0, sign)}@12, or ${text.slice(0, sign)} for the newest revision. ${revisionRange}`,
    );
  return { name: text.slice(0, sign), revision };
}

/** `env-cli diff`. Shows the changes from the left side to the right side, or the last change of a single environment. */
export async function diff(invocation: Invocation, first: string, others: readonly string[]): Promise<void> {
  const [second, ...rest] = others;
  if (second === undefined) return await lastChange(invocation, sideOf(first));
  const { name, ...sides } = sidesOf(first, [second, ...rest]);
  invocation.attempt = { environment: name, otherEnvironment: sides.otherName };
  const options: DiffOptions = { ...readOptions(invocation), ...sides };
  const response = await withClient(invocation, (client) => client.environments.diff(name, options));
  await printDiff(invocation, { name, ...sides }, response);
}

/** Shows the newest change of an environment, or the newest up to a revision. */
async function lastChange(invocation: Invocation, { name, revision }: Side): Promise<void> {
  invocation.attempt = { environment: name };
  const options = { ...readOptions(invocation), revision, pageSize: 1 };
  const { header, change } = await withClient(invocation, async (client) => {
    for await (const page of client.environments.history(name, options).pages()) {
      const [newest] = page.items;
      if (newest !== undefined) return { header: page.header, change: newest };
      if (page.compacted)
        throw refusedError(
          `the last change of ${name} has been compacted. To see the environment, run 'env-cli get ${shellWord(name)}'.`,
        );
    }
    throw neverExistedError(name, revision);
  });
  const { variables, labelsBefore, labelsAfter, description, kind, linksBefore, linksAfter, causes } = change;
  const states = { leftExists: kind !== 'created', rightExists: kind !== 'deleted' };
  const response = {
    header,
    variables,
    labelsBefore,
    labelsAfter,
    ...states,
    revision: change.revision,
    description,
    ...(linksBefore && { linksBefore }),
    ...(linksAfter && { linksAfter }),
    ...(causes && { causes }),
  };
  if (await printAsData(invocation, response)) return;
  await printData(invocation.io, changeLines(change, invocation.style));
  const by = change.principal === '' ? '' : ` by ${oneLine(change.principal)}`;
  const when = change.time === null ? '' : `, ${formatAge(change.time, invocation.io.now())}`;
  await printMessage(
    invocation.io,
    `${oneLine(name)} was ${kind} at revision ${change.revision}${by}${when}${causes ? `, ${formatCauses(change)}` : ''}.`,
  );
}

/** Prints a comparison in the requested output format. */
export async function printDiff(invocation: Invocation, { name, ...sides }: Sides, response: DiffAnswer): Promise<void> {
  if (await printAsData(invocation, response)) return;
  const lines = response.variables.map((change) => variableLine(change, invocation.style)).join('');
  const labels = labelLines(response.labelsBefore, response.labelsAfter, invocation.style);
  if (lines + labels !== '') await printData(invocation.io, lines + labels);
  if (!response.leftExists) await printMessage(invocation.io, `${absenceMessage(name, sides.revision)}.`);
  if (!response.rightExists) await printMessage(invocation.io, `${absenceMessage(sides.otherName, sides.otherRevision)}.`);
  if (lines + labels === '' && response.leftExists && response.rightExists)
    await printMessage(invocation.io, 'There are no differences.');
}

function absenceMessage(which: string, revision: number): string {
  return `${which}${revision === 0 ? '' : ` at revision ${revision}`} does not exist`;
}
