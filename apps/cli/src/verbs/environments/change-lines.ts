import type { Change, VariableChange } from '@env-cli/client';

import type { Style } from '../../output/style.ts';
import { formatLabels, oneLine, formatValue } from '../../output/text.ts';

/** Maximum number of variable names in a summary. */
const namesMax = 6;

/** Summarizes a change: `+ADDED ~CHANGED -REMOVED labels`. */
export function changeSummary(change: Change, style: Style): string {
  const names = change.variables.map(({ name, before, after }) => {
    if (before === null) return style.green(`+${oneLine(name)}`);
    return after === null ? style.red(`-${oneLine(name)}`) : style.yellow(`~${oneLine(name)}`);
  });
  const shown = names.slice(0, namesMax);
  if (names.length > namesMax) shown.push(`and ${names.length - namesMax} more`);
  if (formatLabels(change.labelsBefore) !== formatLabels(change.labelsAfter) && change.kind !== 'deleted') shown.push('labels');
  if (change.description !== null) shown.push('description');
  return shown.join(' ');
}

/** Formats a change as lines of a diff. */
export function changeLines(
  {
    variables,
    labelsBefore,
    labelsAfter,
    description,
  }: Pick<Change, 'variables' | 'labelsBefore' | 'labelsAfter' | 'description'>,
  style: Style,
): string {
  const lines = variables.map((variable) => variableLine(variable, style)).join('');
  const described = description === null ? '' : `${style.yellow('~ description')}: ${oneLine(description) || 'none'}\n`;
  return lines + labelLines(labelsBefore, labelsAfter, style) + described;
}

/** Formats the change of a variable as a line of a diff. */
export function variableLine({ name, before, after }: VariableChange, style: Style): string {
  const shownName = oneLine(name);
  if (before === null && after === null) return '';
  if (before === null) return `${style.green(`+ ${shownName}`)}=${formatValue(after!, style)}\n`;
  if (after === null) return `${style.red(`- ${shownName}`)}=${formatValue(before, style)}\n`;
  const values = `${formatValue(before, style)} → ${formatValue(after, style)}`;
  const attributeChanges =
    before.value === after.value && before.valueHash === after.valueHash ? formatAttributeChanges(before, after) : '';
  return `${style.yellow(`~ ${shownName}`)}: ${attributeChanges === '' ? values : attributeChanges}\n`;
}

/** Formats changes of the secret mark, the type and the comment. */
function formatAttributeChanges(
  before: NonNullable<VariableChange['before']>,
  after: NonNullable<VariableChange['after']>,
): string {
  const parts: string[] = [];
  if (before.secret !== after.secret) parts.push(after.secret ? 'marked as secret' : 'no longer a secret');
  if (before.type !== after.type) parts.push(`type ${before.type ?? 'none'} → ${after.type ?? 'none'}`);
  if (before.comment !== after.comment)
    parts.push(`comment ${oneLine(before.comment) || 'none'} → ${oneLine(after.comment) || 'none'}`);
  return parts.join(', ');
}

/** Formats changed labels as lines of a diff. */
export function labelLines(
  before: Readonly<Record<string, string>>,
  after: Readonly<Record<string, string>>,
  style: Style,
): string {
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].toSorted();
  return keys
    .filter((key) => before[key] !== after[key])
    .map((key) => {
      if (before[key] === undefined) return `${style.green(`+ label ${key}`)}=${after[key]}\n`;
      if (after[key] === undefined) return `${style.red(`- label ${key}`)}=${before[key]}\n`;
      return `${style.yellow(`~ label ${key}`)}: ${before[key]} → ${after[key]}\n`;
    })
    .join('');
}
