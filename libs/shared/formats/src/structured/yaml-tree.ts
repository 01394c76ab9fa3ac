import { isAlias, isMap, isNode, isScalar, isSeq, type Node, type Scalar, visit, type YAMLMap } from 'yaml';

import { depthMax, valuesMax } from '../json-text.ts';
import { LineError } from '../line-error.ts';
import {
  isWrittenNull,
  stringOf,
  stringProblem,
  type YamlDocument,
  yamlDocumentsOf,
  yamlLimits,
  type YamlOrigin,
} from '../yaml.ts';
import type { Tree } from './tree.ts';

/** The size of the largest file. Aliases cannot make it larger. */
const charactersMax = 16 * 2 ** 20;

/** What all documents of a file contain so far. Each alias counts as a copy. */
interface Size {
  values: number;
  characters: number;
}

/** Returns the documents that are not empty, with their aliases and merge keys resolved. Throws a {@link LineError}. */
export function yamlTreesOf(text: string): readonly Tree[] {
  const size: Size = { values: 0, characters: 0 };
  const trees: Tree[] = [];
  for (const parsed of yamlDocumentsOf(text, yamlLimits.variables)) {
    const { contents } = parsed.document;
    if (contents === null || (isScalar(contents) && contents.source === '')) continue;
    trees.push(new TreeReader(parsed, size).read(contents, parsed.origin.lineAt(contents.range[0]), 0));
  }
  return trees;
}

class TreeReader {
  readonly #origin: YamlOrigin;
  readonly #size: Size;
  readonly #targets = new Map<Node, Node>();

  constructor({ document, origin }: YamlDocument, size: Size) {
    this.#origin = origin;
    this.#size = size;
    const anchors = new Map<string, Node>();
    visit(document, {
      Node: (_key, node, path) => {
        // The path has a mapping and a pair for each level.
        if (path.length > 2 * depthMax + 1) throw tooDeep(this.#lineOf(node, 1));
        if (node.anchor !== undefined) anchors.set(node.anchor, node);
        const target = isAlias(node) ? anchors.get(node.source) : undefined;
        if (target === undefined) return;
        this.#targets.set(node, target);
        // Only an anchor without an alias is probably the start of a value, and is refused.
        delete target.anchor;
      },
    });
  }

  read(written: unknown, line: number, depth: number): Tree {
    if (depth > depthMax) throw tooDeep(line);
    if (++this.#size.values > valuesMax)
      throw new LineError(line, 'there are more than 100,000 values, including those of aliases');
    const invalid = (problem: string): Tree => ({ kind: 'invalid', line, problem });
    const node = isAlias(written) ? this.#targets.get(written) : written;
    if (node === undefined) return invalid('is a list or an alias, not a string. Quote a value that starts with * or &');
    if (isScalar(node)) return this.#scalar(node, line);
    if (!isMap(node) && !isSeq(node)) return { kind: 'scalar', line, text: '', literal: 'null' };
    if (depth > 0 && node.tag?.startsWith('!') === true) return invalid('starts with !, which is a tag in YAML. Remove the tag');
    if (isSeq(node))
      return { kind: 'list', line, items: node.items.map((item) => this.read(item, this.#lineOf(item, line), depth + 1)) };
    // Otherwise a password in braces would become a name.
    if (depth > 0 && node.items.some(({ value }) => value === null))
      return invalid('has a name without a value. Quote a value that starts with {');
    return { kind: 'object', line, fields: this.#fields(node, line, depth) };
  }

  #fields({ items }: YAMLMap, start: number, depth: number): ReadonlyMap<string, Tree> {
    const fields = new Map<string, Tree>();
    for (const { key, value } of items) {
      const line = this.#lineOf(key, start);
      if (!isScalar(key) || typeof key.value !== 'string') throw new LineError(line, 'a name must be a string');
      const tree = this.read(value, line, depth + 1);
      if (key.value === '<<' && key.type === 'PLAIN') merge(fields, tree);
      else fields.set(this.#counted(key.value, line), tree);
    }
    return fields;
  }

  #scalar(node: Scalar, line: number): Tree {
    const text = this.#counted(stringOf(node), line);
    const problem = stringProblem(node, this.#origin.source);
    if (problem !== null) return { kind: isWrittenNull(node) ? 'null' : 'invalid', line, problem };
    const isLiteral = node.type === 'PLAIN' && !/^!$|:(?:str|binary)$/.test(node.tag ?? '') && literalPattern.test(text);
    return isLiteral ? { kind: 'scalar', line, text, literal: text.toLowerCase() || 'null' } : { kind: 'scalar', line, text };
  }

  #counted(text: string, line: number): string {
    this.#size.characters += text.length;
    if (this.#size.characters > charactersMax)
      throw new LineError(line, 'the file has more than 16 MiB with the values of its aliases');
    return text;
  }

  #lineOf(node: unknown, fallback: number): number {
    return isNode(node) && node.range ? this.#origin.lineAt(node.range[0]) : fallback;
  }
}

/** The scalars that JSON can write without quotes. */
const literalPattern = /^(?:|[Tt]rue|TRUE|[Ff]alse|FALSE|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[Ee][+-]?\d+)?)$/;

/** Own fields take precedence over merged ones, and earlier mappings over later ones. */
function merge(fields: Map<string, Tree>, merged: Tree): void {
  for (const tree of merged.kind === 'list' ? merged.items : [merged]) {
    if (tree.kind !== 'object') throw new LineError(tree.line, '<< needs the alias of an earlier mapping');
    for (const [name, field] of tree.fields) if (!fields.has(name)) fields.set(name, field);
  }
}

function tooDeep(line: number): LineError {
  return new LineError(line, `the lists or mappings are nested too deeply: the limit is ${depthMax} levels`);
}
