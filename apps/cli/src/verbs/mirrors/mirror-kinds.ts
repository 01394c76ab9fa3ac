import type { MirrorKind, MirrorKindOption } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { similarWord } from '../../arguments/similar-word.ts';
import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { oneLine } from '../../output/text.ts';

const kindColumns: readonly Column[] = [{ title: 'KIND' }, { title: 'VENDOR' }, { title: 'DESCRIPTION', wraps: true }];

const optionColumns: readonly Column[] = [
  { title: 'OPTION' },
  { title: 'DEFAULT', wraps: true },
  { title: 'VALUES', optional: true, wraps: true },
  { title: 'UPDATE' },
  { title: 'DESCRIPTION', wraps: true },
];

const valueForms: Readonly<Record<MirrorKindOption['type'], string>> = {
  string: '',
  choice: '',
  switch: 'true, false',
  integer: 'an integer',
  duration: 'a duration',
  mirror: 'a mirror',
};

/** `env-cli mirror kinds [KIND]`. */
export async function listKinds(invocation: Invocation, name: string | undefined): Promise<void> {
  const { io } = invocation;
  const { header, kinds } = await readKinds(invocation);
  if (name !== undefined) return await showKind(invocation, kindNamed(name, kinds));
  if (await printAsData(invocation, { header, kinds })) return;
  const rows = kinds.map((kind) => [kind.name, kind.vendor, kind.description].map((text) => cell(text)));
  await printData(io, formatTable(kindColumns, rows, invocation));
  await printMessage(io, "To list the options of a kind, run 'env-cli mirror kinds KIND'.");
}

async function showKind(invocation: Invocation, kind: MirrorKind): Promise<void> {
  if (await printAsData(invocation, kind)) return;
  const rows = kind.options.map(({ name, defaultText, choices, type, updatable, description }) => [
    cell(name),
    cell(defaultText || 'required'),
    cell(choices.join(', ') || valueForms[type]),
    updatable ? 'yes' : 'no',
    cell(description),
  ]);
  await printData(invocation.io, formatTable(optionColumns, rows, invocation));
  const next = `To create such a mirror, run 'env-cli mirror create NAME --to ${shellWord(kind.name)} --option KEY=VALUE --scope SCOPE'.`;
  await printMessage(invocation.io, [...kind.notes, next].map((line) => oneLine(line)).join('\n'));
}

export function readKinds(invocation: Invocation) {
  return withClient(invocation, (client) => client.mirrors.kinds());
}

export function kindNamed(name: string, kinds: readonly MirrorKind[]): MirrorKind {
  const kind = kinds.find((each) => each.name === name);
  if (kind !== undefined) return kind;
  const names = kinds.map((each) => each.name);
  const similar = similarWord(name, names) ?? names.find((each) => each.startsWith(`${name}-`));
  const next = similar === undefined ? "To list the kinds, run 'env-cli mirror kinds'" : `A similar kind is ${oneLine(similar)}`;
  throw new CliError(exitCodes.refused, `the member has no kind of target ${oneLine(name)}. ${next}.`);
}
