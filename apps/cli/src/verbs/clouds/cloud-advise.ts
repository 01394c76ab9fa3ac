import type { CostAdvice } from '@env-cli/client';

import type { Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { columnsOf, printData, printMessage } from '../../output/io.ts';
import { oneLine, width } from '../../output/text.ts';
import { connectionFlagsOf } from '../../settings/connection-flags.ts';
import type { PlaceFlags } from './place.ts';
import { withCosts } from './read-costs.ts';

/** Longer lines are hard to read. */
const lineWidthMax = 100;
/** A word of a command, as `shellWord` writes it. */
const wordPattern = /(?:"[^"]*"|'[^']*'|\\.|\S)+/g;

const adoptedNote =
  'A saving in this store needs the deletion of secrets or versions of other programs, and a mirror deletes only its own.';

/** `env-cli cloud advise`. */
export async function advise(invocation: Invocation, flags: PlaceFlags): Promise<void> {
  const { io } = invocation;
  await withCosts(invocation, flags, async ({ stores, data }) => {
    const advice = stores
      .flatMap(({ mirror, advice: ofStore }) => ofStore.map((each) => ({ mirror, ...each })))
      .toSorted((a, b) => b.savingUsd - a.savingUsd);
    if (await printAsData(invocation, { ...data, advice })) return;
    if (advice.length > 0) await printData(io, advice.map((each) => formatAdvice(invocation, each)).join('\n'));
    else if (stores.length === 0)
      await printMessage(io, 'There are no mirrors. For advice on a store, add the flags of a target, such as --aws-ssm.');
    else if (data.failed === undefined) await printMessage(io, 'No safe change has a known saving.');
    if (
      stores.some(({ mirror, provider, objectCount }) => mirror === '' && objectCount !== 0 && /secrets?-manager$/.test(provider))
    )
      await printMessage(io, adoptedNote);
    if (new Set(advice.map(({ mirror }) => mirror)).size < advice.length)
      await printMessage(io, "The savings of one mirror overlap. After a change, run 'env-cli cloud advise' again.");
  });
}

function formatAdvice(invocation: Invocation, advice: CostAdvice & { readonly mirror: string }): string {
  const { mirror, subject, change, effort, savingUsd, confidence, programsMustChange, commands, commandsBeforeChange } = advice;
  const lineWidth = Math.min(lineWidthMax, columnsOf(invocation.io.stdout) ?? lineWidthMax);
  const prose = (text: string): string[] => linesOf(oneLine(text).split(' '), lineWidth - 2).map((line) => `  ${line}`);
  const lines = commands.map((command) => formatCommand(invocation, command, lineWidth));
  if (programsMustChange)
    lines.splice(commandsBeforeChange, 0, ...prose('Now change the programs. The next command deletes the old objects.'));
  const title = `${mirror === '' ? 'The store' : oneLine(mirror)}: save ${savingUsd.toFixed(2)} USD a month on ${subject}`;
  return `${[
    invocation.style.bold(`${title} (${confidence} confidence)`),
    ...prose(`${change.charAt(0).toUpperCase()}${change.slice(1)}.`),
    ...prose(`${programsMustChange ? '' : 'Programs need no change. '}${effort}`),
    ...lines,
  ].join('\n')}\n`;
}

/** Only a terminal gets continued lines, so that a script finds each command on one line. The shells of Windows continue no line with `\`. */
function formatCommand({ io, settings }: Invocation, command: string, lineWidth: number): string {
  const line = `${oneLine(command)}${connectionFlagsOf(settings)}`;
  if (io.stdout.isTTY !== true || process.platform === 'win32') return `    ${line}`;
  // A flag stays on the line of its argument.
  const parts: string[] = [];
  for (const [word] of line.matchAll(wordPattern))
    parts.push(word.startsWith('-') || parts.length === 0 ? word : `${parts.pop()} ${word}`);
  return `    ${linesOf(parts, lineWidth - '       \\'.length).join(' \\\n      ')}`;
}

/** Never splits a word. */
function linesOf(words: readonly string[], lineWidth: number): string[] {
  const lines: string[] = [];
  for (const word of words)
    lines.push(lines.length > 0 && width(`${lines.at(-1)} ${word}`) <= lineWidth ? `${lines.pop()} ${word}` : word);
  return lines;
}
