import { parseJson } from '../json-file.ts';
import { checkJsonLimits, endOfString } from '../json-text.ts';
import { LineError } from '../line-error.ts';
import { lineCount } from '../text-file.ts';
import type { Tree } from './tree.ts';

interface Token {
  readonly source: string;
  readonly line: number;
}

/** Throws a {@link LineError}. `fixedLine`: the line of all values, for JSON in a string of another file. */
export function jsonTreeOf(text: string, fixedLine?: number): Tree {
  checkJsonLimits(text);
  // The standard parser checks the syntax, but it reports neither lines nor repeated names.
  parseJson(text);
  const start = /["[\]{}]|[\w.+-]+/g;
  let [line, end] = [1, 0];
  const next = (): Token => {
    start.lastIndex = end;
    const { 0: found, index } = start.exec(text)!;
    line += lineCount(text.slice(end, index)) - 1;
    end = found === '"' ? endOfString(text, index) : index + found.length;
    return { source: text.slice(index, end), line: fixedLine ?? line };
  };
  return treeOf(next(), next);
}

/** `next` skips commas and colons. */
function treeOf({ source, line }: Token, next: () => Token): Tree {
  if (source === '[') {
    const items: Tree[] = [];
    for (let token = next(); token.source !== ']'; token = next()) items.push(treeOf(token, next));
    return { kind: 'list', line, items };
  }
  if (source === '{') {
    const fields = new Map<string, Tree>();
    for (let key = next(); key.source !== '}'; key = next()) {
      const name = JSON.parse(key.source) as string;
      const first = fields.get(name);
      if (first !== undefined) throw new LineError(key.line, `${name} is already set in line ${first.line}`);
      fields.set(name, treeOf({ ...next(), line: key.line }, next));
    }
    return { kind: 'object', line, fields };
  }
  if (source === 'null') return { kind: 'null', line, problem: 'is null, not a string' };
  if (source.startsWith('"')) return { kind: 'scalar', line, text: JSON.parse(source) as string };
  return { kind: 'scalar', line, text: source, literal: source };
}
