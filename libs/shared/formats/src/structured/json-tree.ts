import { printParseErrorCode, visit } from 'jsonc-parser';

import { depthMax, tooDeep, tooManyValues, valuesMax } from '../json-text.ts';
import { LineError } from '../line-error.ts';
import type { Tree } from './tree.ts';

const causeByError: Partial<Record<ReturnType<typeof printParseErrorCode>, string>> = {
  PropertyNameExpected: 'expected a name in double quotes; there may be an extra comma before it',
  ValueExpected: 'expected a value',
  ColonExpected: 'expected a : after the name',
  CommaExpected: 'expected a comma',
  CloseBraceExpected: 'expected a comma or }',
  EndOfFileExpected: 'more text follows the end of the document',
  UnexpectedEndOfComment: 'a comment does not end',
  UnexpectedEndOfString: 'quotes are not closed in this line',
  InvalidCharacter: 'quotes contain a tab or another control character',
};

/**
 * Parses JSON. A file can have comments, and commas after the last item, as .NET and editors allow them. Throws a {@link LineError}.
 * `fixedLine`: the line of all values, for strict JSON in a string of another file.
 */
export function jsonTreeOf(text: string, fixedLine?: number): Tree {
  const roots: Tree[] = [];
  /** The lists and objects that are not closed yet. */
  const open: (Tree[] | Map<string, Tree>)[] = [roots];
  let key = { name: '', line: 0 };
  let valueCount = 0;
  const lineOf = (index: number): number => fixedLine ?? index + 1;

  /** A value in an object has the line of its name. */
  const add = (lineIndex: number, treeAt: (line: number) => Tree): void => {
    if (++valueCount > valuesMax) throw new LineError(lineOf(lineIndex), tooManyValues);
    const parent = open.at(-1)!;
    if (Array.isArray(parent)) parent.push(treeAt(lineOf(lineIndex)));
    else parent.set(key.name, treeAt(key.line));
  };
  const enter = (lineIndex: number, children: Tree[] | Map<string, Tree>): void => {
    if (open.length > depthMax) throw new LineError(lineOf(lineIndex), tooDeep);
    add(lineIndex, (line) =>
      Array.isArray(children) ? { kind: 'list', line, items: children } : { kind: 'object', line, fields: children },
    );
    open.push(children);
  };

  visit(
    text,
    {
      onArrayBegin: (_offset, _length, lineIndex) => enter(lineIndex, []),
      onObjectBegin: (_offset, _length, lineIndex) => enter(lineIndex, new Map()),
      onArrayEnd: () => void open.pop(),
      onObjectEnd: () => void open.pop(),
      onObjectProperty: (name, _offset, _length, lineIndex) => {
        key = { name, line: lineOf(lineIndex) };
        const first = (open.at(-1) as Map<string, Tree>).get(name);
        if (first !== undefined) throw new LineError(key.line, `${name} is already set in line ${first.line}`);
      },
      onLiteralValue: (value: unknown, offset, length, lineIndex) =>
        add(lineIndex, (line) => leafOf(value, text.slice(offset, offset + length), line)),
      onError: (error, _offset, _length, lineIndex) => {
        const cause = causeByError[printParseErrorCode(error)];
        throw new LineError(lineOf(lineIndex), cause === undefined ? 'invalid JSON' : `invalid JSON: ${cause}`);
      },
    },
    fixedLine === undefined ? { allowTrailingComma: true } : { disallowComments: true },
  );
  return roots[0]!;
}

/** A number stays as `source` writes it, because a long one would lose digits. */
function leafOf(value: unknown, source: string, line: number): Tree {
  if (value === null) return { kind: 'null', line, problem: 'is null, not a string' };
  return typeof value === 'string'
    ? { kind: 'scalar', line, text: value }
    : { kind: 'scalar', line, text: source, literal: source };
}
