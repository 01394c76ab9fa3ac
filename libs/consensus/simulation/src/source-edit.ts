import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { assert } from '@env-cli/support';
import ts from 'typescript';

/** Replaces one expression in one function. Neither the file nor the layout of the source matters. */
export interface SourceEdit {
  /** The folder of a library below its role, or that of an app. */
  readonly library: string;
  /** For example `countVote` or `Writes.stored`. The name is unique in the library. */
  readonly function: string;
  /** An expression that occurs once in the function. */
  readonly find: string;
  readonly replace: string;
}

/** An edit with its file and the position of the expression. */
interface LocatedEdit {
  readonly file: string;
  readonly start: number;
  readonly end: number;
  readonly replace: string;
}

const root = fileURLToPath(new URL('../../../..', import.meta.url));
const listed = new Map<string, string[]>();
const contents = new Map<string, string>();
const parsed = new Map<string, ts.SourceFile>();

/** Finds the place of an edit. Fails unless the function and the expression exist exactly once. */
export function locateEdit({ library, function: name, find, replace }: SourceEdit): LocatedEdit {
  const functions = sourcesOf(library, name).flatMap((source) => functionsNamed(name, source));
  assert(functions.length === 1, `${library} has ${functions.length} functions ${name}; a planted bug needs exactly one`);
  const [{ source, node }] = functions as [(typeof functions)[number]];
  const wanted = tokensOf(find);
  const found = nodesIn(node, (one) => ts.isExpression(one) && !isName(one) && tokensOf(one.getText(source)) === wanted);
  assert(
    found.length === 1,
    `${name} in ${source.fileName} has ${found.length} expressions \`${find}\`; a planted bug needs exactly one`,
  );
  return { file: source.fileName, start: found[0]!.getStart(source), end: found[0]!.end, replace };
}

/** Applies the edits that belong to this source. */
export function applyEdits(content: string, edits: readonly LocatedEdit[]): string {
  return edits
    .toSorted((a, b) => b.start - a.start)
    .reduce((edited, { start, end, replace }) => `${edited.slice(0, start)}(${replace})${edited.slice(end)}`, content);
}

/** The source files of a library that mention the function. */
function sourcesOf(library: string, name: string): ts.SourceFile[] {
  const word = name.split('.').at(-1)!;
  const files =
    listed.get(library) ?? globSync(`${root}{apps,libs/*}/${library}/src/**/*.ts`).filter((file) => !file.endsWith('.test.ts'));
  listed.set(library, files);
  return files.filter((file) => contentOf(file).includes(word)).map(parse);
}

function contentOf(file: string): string {
  const known = contents.get(file) ?? readFileSync(file, 'utf8');
  contents.set(file, known);
  return known;
}

function parse(file: string): ts.SourceFile {
  const known = parsed.get(file) ?? ts.createSourceFile(file, contentOf(file), ts.ScriptTarget.Latest, true);
  parsed.set(file, known);
  return known;
}

function functionsNamed(name: string, source: ts.SourceFile): { readonly source: ts.SourceFile; readonly node: ts.Node }[] {
  const isNamed = (node: ts.Node): boolean => {
    if (ts.isFunctionDeclaration(node)) return node.name?.text === name;
    if (!ts.isMethodDeclaration(node) && !ts.isAccessor(node)) return false;
    return ts.isClassDeclaration(node.parent) && `${node.parent.name?.text}.${node.name.getText(source)}` === name;
  };
  return nodesIn(source, isNamed).map((node) => ({ source, node }));
}

/** The outermost nodes below `top` for which `matches` is true. */
function nodesIn(top: ts.Node, matches: (node: ts.Node) => boolean): ts.Node[] {
  const found: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    if (matches(node)) found.push(node);
    else ts.forEachChild(node, visit);
  };
  ts.forEachChild(top, visit);
  return found;
}

/** Whether a node names a declaration or a property, and is therefore not an expression. */
function isName(node: ts.Node): boolean {
  return (node.parent as { readonly name?: ts.Node }).name === node;
}

/** The tokens of an expression, without layout, comments and trailing commas. */
function tokensOf(expression: string): string {
  const scanner = ts.createScanner(ts.ScriptTarget.Latest, true, ts.LanguageVariant.Standard, expression);
  const tokens: string[] = [];
  while (scanner.scan() !== ts.SyntaxKind.EndOfFileToken) {
    const token = scanner.getTokenText();
    if (/^[)\]}]$/.test(token) && tokens.at(-1) === ',') tokens.pop();
    tokens.push(token);
  }
  return tokens.join(' ');
}
