import ts from 'typescript';

const searches = /^(?:includes|startsWith|endsWith|indexOf|lastIndexOf|search|match|matchAll|replace|replaceAll|split)$/;
/** The names that this project gives to text for a person. */
const messageName = /(?:^|\.)(?:message|rawMessage|problem|error|failure|warning|note|sentence|why|stderr|atField)$/;
/** Several words, or one before a colon. */
const phrase = /\b[A-Za-z][a-z]+(?:[:,]? [a-z]+)+|\b[a-z]{4,}: /g;

interface Search {
  readonly place: string;
  /** Null: a message is searched for a computed string, or for the end of a sentence. */
  readonly phrases: readonly string[] | null;
}

/** The places (`path:line`) that look for words which these programs write themselves, or that take a message apart. */
export function messageReadersIn(programs: ReadonlyMap<string, string>): string[] {
  const written: string[] = [];
  const found = [...programs].flatMap(([path, code]) => searchesIn(path, code, written));
  const allWritten = written.join('\n');
  const isOwn = ({ phrases }: Search): boolean => phrases === null || phrases.some((words) => allWritten.includes(words));
  return [...new Set(found.filter(isOwn).map(({ place }) => place))];
}

/** Adds all other strings to `written`. */
function searchesIn(path: string, code: string, written: string[]): Search[] {
  const file = ts.createSourceFile(path, code, ts.ScriptTarget.Latest);
  const found: Search[] = [];
  const patterns = new Set<ts.Node>();
  const isMessage = (node: ts.Node): boolean => messageName.test(node.getText(file));
  const add = (node: ts.Node, phrases: Search['phrases']): void => {
    patterns.add(node);
    found.push({ place: `${path}:${file.getLineAndCharacterOfPosition(node.getStart(file)).line + 1}`, phrases });
  };
  const addWords = (node: ts.Node): void => {
    const text = node.getText(file).replaceAll(/\\.|\$\{.*?\}/g, '|');
    add(node, text.match(phrase) ?? []);
  };
  const visit = (node: ts.Node): void => {
    if (patterns.has(node)) return;
    if (ts.isRegularExpressionLiteral(node)) addWords(node);
    else if (ts.isStringLiteralLike(node) || ts.isTemplateLiteralToken(node)) written.push(node.text);
    else if (ts.isBinaryExpression(node) && /^[!=]==$/.test(node.operatorToken.getText(file))) {
      if (isMessage(node.left) && isText(node.right)) addWords(node.right);
    } else if (ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression)) {
      const [{ expression: subject, name }, [pattern]] = [node.expression, node.arguments];
      if (pattern !== undefined && searches.test(name.text)) {
        const isFixed = ts.isStringLiteralLike(pattern) || ts.isRegularExpressionLiteral(pattern);
        if (isMessage(subject) && (!isFixed || /\.\)? /.test(pattern.getText(file)))) add(pattern, null);
        else if (isText(pattern)) addWords(pattern);
      }
    }
    ts.forEachChild(node, visit);
  };
  visit(file);
  return found;
}

function isText(node: ts.Node): boolean {
  return ts.isStringLiteralLike(node) || ts.isTemplateExpression(node);
}

const sdkReader =
  /strings\.(?!TrimSpace)\w+\([\w.]*(?:Message|Error\(\))|(?:\.message|getMessage\(\))\.(?:starts|ends|contains|split|replace)| in (?:str\(error\)|\w+\.message)/;

/** The places in Go, Python or Java that search the message of an error. */
export function messageReadersInSdks(programs: ReadonlyMap<string, string>): string[] {
  return [...programs].flatMap(([path, code]) =>
    code.split('\n').flatMap((line, at) => (sdkReader.test(line) ? `${path}:${at + 1}` : [])),
  );
}
