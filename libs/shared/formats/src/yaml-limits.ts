import { CST, Lexer } from 'yaml';

import { LineError } from './line-error.ts';
import { lineAt } from './text-file.ts';
import { requestBytesMax, tooManyBytes } from './variable-limits.ts';

export interface YamlLimit {
  /** Names, values, marks, comments, spaces and line breaks of one document. The parser needs about 250 bytes of memory for each. */
  readonly tokensMax: number;
  /** The next step for the user, without a final period. */
  readonly advice: string;
}

export const yamlLimits = {
  /** A variable with all its properties needs 30 tokens. */
  variables: { tokensMax: 250_000, advice: 'An environment has at most 4,096 variables' },
  /** A grant with all its fields needs 50 tokens. */
  grants: { tokensMax: 1_000_000, advice: 'A cluster has at most 10,000 grants' },
  /** One `List` can contain many environments: about 100,000 variables. */
  manifests: { tokensMax: 2_000_000, advice: 'Write each object as a document of its own, after a line with ---' },
} as const satisfies Record<string, YamlLimit>;

const documentsMax = 100_000;

/** Open brackets. A manifest in a `List` needs 8. */
const depthMax = 64;

/** Marks of the lexer that are not a part of the text. */
const marks: ReadonlySet<string> = new Set([CST.DOCUMENT, CST.FLOW_END, CST.SCALAR]);

/** Counts the tokens of each document without keeping them. Throws a {@link LineError} at the limit. */
export function checkYamlLimit(source: string, { tokensMax, advice }: YamlLimit): void {
  let [documents, tokens, depth, offset] = [0, 0, 0, 0];
  let isScalar = false;
  const refusal = (problem: string): LineError => new LineError(lineAt(source, offset), problem);
  for (const token of new Lexer().lex(source)) {
    if (!isScalar && marks.has(token)) {
      isScalar = token === CST.SCALAR;
      continue;
    }
    if (!isScalar) {
      if (token === '---') [documents, tokens, depth] = [documents + 1, 0, 0];
      else if (token === '[' || token === '{') depth++;
      else if (token === ']' || token === '}') depth--;
    }
    if (documents > documentsMax) throw refusal('the file has more than 100,000 documents. Split it into several files');
    if (depth > depthMax) throw refusal(`more than ${depthMax} brackets are open`);
    if (token.length > requestBytesMax) throw refusal(tooManyBytes);
    if (++tokens > tokensMax)
      throw refusal(`the document has more than ${tokensMax.toLocaleString('en')} YAML tokens. ${advice}`);
    offset += token.length;
    isScalar = false;
  }
}
