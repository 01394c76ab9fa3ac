import { CST, Lexer } from 'yaml';

import { LineError } from './line-error.ts';
import { lineAt } from './text-file.ts';

export interface YamlLimit {
  /** Names, values, marks, comments, spaces and line breaks of one document. The parser needs about 200 bytes of memory for each. */
  readonly tokensMax: number;
  /** The next step for the user, without a final period. */
  readonly advice: string;
}

export const yamlLimits = {
  /** A variable with all its properties needs 30 tokens. */
  variables: { tokensMax: 250_000, advice: 'An environment has at most 4,096 variables' },
  /** A grant with all its fields needs 50 tokens. */
  grants: { tokensMax: 1_000_000, advice: 'A cluster has at most 10,000 grants' },
  /** One `List` can contain many environments. */
  manifests: { tokensMax: 4_000_000, advice: 'Write each object as a document of its own, after a line with ---' },
} as const satisfies Record<string, YamlLimit>;

/** Open brackets. A manifest in a `List` needs 8. */
const depthMax = 64;

/** Marks of the lexer that are not a part of the text. */
const marks: ReadonlySet<string> = new Set([CST.DOCUMENT, CST.FLOW_END, CST.SCALAR]);

/** Counts the tokens of each document without keeping them. Throws a {@link LineError} at the limit. */
export function checkYamlLimit(source: string, { tokensMax, advice }: YamlLimit): void {
  let tokens = 0;
  let depth = 0;
  let offset = 0;
  let isScalar = false;
  for (const token of new Lexer().lex(source)) {
    const isMark: boolean = !isScalar && marks.has(token);
    if (!isMark) {
      if (!isScalar && token === '---') [tokens, depth] = [0, 0];
      if (!isScalar && (token === '[' || token === '{')) depth++;
      if (!isScalar && (token === ']' || token === '}')) depth--;
      if (depth > depthMax) throw new LineError(lineAt(source, offset), `more than ${depthMax} brackets are open`);
      if (++tokens > tokensMax) {
        const limit = tokensMax.toLocaleString('en');
        throw new LineError(lineAt(source, offset), `the document has more than ${limit} YAML tokens. ${advice}`);
      }
      offset += token.length;
    }
    isScalar = isMark && token === CST.SCALAR;
  }
}
