import type { Change, Variable, VariableChange } from '@env-cli/client';

import { formatCauses, formatLinkGrant, formatOrigin } from '../output/link-text.ts';
import type { Style } from '../output/style.ts';
import { formatLabels, formatTime, formatValue, oneLine } from '../output/text.ts';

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
  if (change.kind !== 'deleted' && linkLines(change, style) !== '') shown.push('links');
  if (change.linksAfter?.frozen) shown.push('(frozen)');
  if (change.causes !== undefined) shown.push(oneLine(formatCauses(change)));
  return shown.join(' ');
}

/** Formats a change as lines of a diff. */
export function changeLines(
  {
    variables,
    labelsBefore,
    labelsAfter,
    description,
    ...links
  }: Pick<Change, 'linksBefore' | 'linksAfter' | 'variables' | 'labelsBefore' | 'labelsAfter' | 'description'>,
  style: Style,
  formatVariable = variableLine,
): string {
  const lines = variables.map((variable) => formatVariable(variable, style)).join('');
  const described = description === null ? '' : `${style.yellow('~ description')}: ${oneLine(description) || 'none'}\n`;
  return lines + labelLines(labelsBefore, labelsAfter, style) + described + linkLines(links, style);
}

function linkLines({ linksBefore, linksAfter }: Pick<Change, 'linksBefore' | 'linksAfter'>, style: Style): string {
  const [from, to] = [linksBefore, linksAfter].map((links) => oneLine(links?.parents.join(', ') || 'none'));
  const [before = [], after = []] = [linksBefore, linksAfter].map((links) => links?.grants.map(formatLinkGrant).map(oneLine));
  return [
    from === to ? '' : `${style.yellow('~ parents')}: ${from} → ${to}\n`,
    linksBefore?.frozen === linksAfter?.frozen ? '' : `${style.yellow(linksAfter?.frozen ? '~ frozen' : '~ no longer frozen')}\n`,
    ...before.filter((grant) => !after.includes(grant)).map((grant) => `${style.red('- link grant')} ${grant}\n`),
    ...after.filter((grant) => !before.includes(grant)).map((grant) => `${style.green('+ link grant')} ${grant}\n`),
  ].join('');
}

/** The origins of the sides of a change. Empty if all are own values. */
function originNote(sides: readonly Variable[], style: Style): string {
  const origins = [...new Set(sides.map(formatOrigin))];
  return origins.join('') === '' ? '' : style.dim(`  (${oneLine(origins.map((each) => each || 'own value').join(' → '))})`);
}

/** Formats the change of a variable as a line of a diff. */
export function variableLine({ name, before, after }: VariableChange, style: Style): string {
  const shownName = oneLine(name);
  if (before === null && after === null) return '';
  if (before === null) return `${style.green(`+ ${shownName}`)}=${formatValue(after!, style)}${originNote([after!], style)}\n`;
  if (after === null) return `${style.red(`- ${shownName}`)}=${formatValue(before, style)}${originNote([before], style)}\n`;
  // Both sides are masked if one is a secret, so the values do not show a change of the mark.
  const values = [`${formatValue(before, style)} → ${formatValue(after, style)}`, ...markChanges(before, after)].join(', ');
  const attributeChanges =
    before.value === after.value && before.valueHash === after.valueHash ? formatAttributeChanges(before, after) : '';
  return `${style.yellow(`~ ${shownName}`)}: ${attributeChanges === '' ? values : attributeChanges}${originNote([before, after], style)}\n`;
}

/** Like {@link variableLine}, with whole values and all changed properties, because an approver must see everything that will run. */
export function wholeVariableLine({ name, before, after }: VariableChange, style: Style): string {
  if (after === null) return variableLine({ name, before, after }, style);
  const [from, to] = [before, after].map(
    (side) => side && (side.value === null ? formatValue(side, style) : withVisibleBlanks(side.value)),
  );
  const isSame = before !== null && after.value !== null && before.value === after.value;
  const text = after.template?.text;
  const parts = [
    before === null
      ? `${style.green(`+ ${oneLine(name)}`)}=${to}`
      : `${style.yellow(`~ ${oneLine(name)}`)}: ${isSame ? to : `${from} → ${to}`}`,
    originNote(before === null ? [after] : [before, after], style),
  ];
  const { template: _template, expireTime: _expireTime, ...plain } = after;
  const properties = [
    formatAttributeChanges(before ?? { ...plain, secret: false, type: null, comment: '' }, after),
    text && !before?.template?.text ? `template ${oneLine(text)}` : '',
  ].filter(Boolean);
  // The properties have their own line, so that a value cannot imitate them.
  return `${parts.join('')}\n${properties.length === 0 ? '' : `    ${properties.join(', ')}\n`}`;
}

/** Also escapes the spaces at both ends, and the characters that look like a space or like nothing. */
function withVisibleBlanks(value: string): string {
  return oneLine(value).replace(
    /^ | $|(?! )[\p{Zs}\p{Default_Ignorable_Code_Point}\u2800]/gu,
    (character) => `\\u{${character.codePointAt(0)!.toString(16)}}`,
  );
}

function markChanges(before: Variable, after: Variable): string[] {
  if (before.secret === after.secret) return [];
  return [after.secret ? 'marked as secret' : 'no longer a secret'];
}

/** Formats changes of the properties of a variable whose value stays. */
function formatAttributeChanges(
  before: NonNullable<VariableChange['before']>,
  after: NonNullable<VariableChange['after']>,
): string {
  const parts = markChanges(before, after);
  if (before.type !== after.type) parts.push(`type ${before.type ?? 'none'} → ${after.type ?? 'none'}`);
  if (before.comment !== after.comment)
    parts.push(`comment ${oneLine(before.comment) || 'none'} → ${oneLine(after.comment) || 'none'}`);
  const [expired, expires] = [before, after].map(({ expireTime = null }) => formatTime(expireTime) || 'never');
  if (expired !== expires) parts.push(`expires ${expired} → ${expires}`);
  const [from, to] = [before.template?.text, after.template?.text];
  if (from && to && from !== to) parts.push(oneLine(`${from} → ${to}`));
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
