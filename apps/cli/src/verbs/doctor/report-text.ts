import type { Invocation } from '../../invocation.ts';
import { formatCount, oneLine, width } from '../../output/text.ts';
import type { Report, State } from './report.ts';

/** For each subject, so that one cause with many effects does not fill the screen. */
const findingsShownMax = 3;
const stateColumns = 13;
const indentColumns = 27;
const textColumnsMin = 30;
const colors = { ok: 'green', problem: 'red', warning: 'yellow', 'not-checked': 'cyan', ignored: 'dim' } as const;

/** One line for each subject with a summary. Commands are never wrapped, so that they can be copied. */
export function formatReport({ checks }: Report, { io: { stdout }, style }: Invocation): string {
  const textColumns = stdout.isTTY === true ? Math.max(textColumnsMin, (stdout.columns || 80) - indentColumns) : Infinity;
  const indent = ' '.repeat(indentColumns);
  const row = (state: State, subject: string, text: string): string =>
    style[colors[state]](state.replace('-', ' ').padEnd(stateColumns)) +
    subject.padEnd(indentColumns - stateColumns) +
    wrap(oneLine(text), textColumns).join(`\n${indent}`);
  const lines: string[] = [];
  const proposed = new Set<string>();
  for (const { id: subject, summary, findings } of checks) {
    if (summary) lines.push(row('ok', subject, summary));
    // Each kind of finding is shown before the second one of any kind.
    const firsts = findings.filter((finding) => finding === findings.find(({ id }) => id === finding.id));
    const shown = [...new Set([...firsts, ...findings])].slice(0, Math.max(firsts.length, findingsShownMax));
    for (const { id, state, message, next } of findings.filter((finding) => shown.includes(finding))) {
      lines.push(row(state, subject, state === 'not-checked' ? message : `${message} [${id}]`));
      if (state === 'ignored' || (state === 'not-checked' && proposed.has(next))) continue;
      lines.push(`${indent}${style.bold(`$ ${oneLine(next)}`)}`);
      proposed.add(next);
    }
    if (findings.length > shown.length) lines.push(`${indent}${findings.length - shown.length} more; -o json lists all.`);
  }
  const count = (state: State): number =>
    checks.flatMap(({ findings }) => findings).filter((each) => each.state === state).length;
  const partial = checks.filter(({ findings }) => findings.some(({ state }) => state === 'not-checked')).length;
  const gaps = partial === 0 ? '' : `; ${formatCount(partial, 'subject')} not checked completely`;
  return `${lines.join('\n')}\n\n${formatCount(count('problem'), 'problem')}, ${formatCount(count('warning'), 'warning')}${gaps}.\n`;
}

function wrap(text: string, columns: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const fits = lines.length > 0 && width(`${lines.at(-1)} ${word}`) <= columns;
    lines.push(fits ? `${lines.pop()} ${word}` : word);
  }
  return lines;
}
