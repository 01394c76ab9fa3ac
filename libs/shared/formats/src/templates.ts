import type { DotenvVariable } from './dotenv.ts';
import { LineError } from './line-error.ts';

/** `$$`, `$NAME`, a reference in the syntax of templates, or any other `${`. */
const dollarPattern =
  /\$(?:(?<escape>\$)|(?<bare>[A-Za-z_]\w*)|\{(?<braced>(?:[a-z0-9][a-z0-9._/-]*:[A-Za-z_][\w.-]*|[A-Za-z_][\w.]*)(?:\|url)?)\}|\{)/y;

/**
 * Returns a template for each variable with references. `$NAME` without braces is one only if the file sets the name. Throws a
 * {@link LineError} for a form that templates lack, such as a default.
 */
export function templatesOf(variables: readonly DotenvVariable[]): Readonly<Record<string, string>> {
  const names = new Set(variables.map(({ name }) => name));
  return Object.fromEntries(
    variables.flatMap((variable) => {
      const template = templateOf(variable, names);
      return template === null ? [] : [[variable.name, template]];
    }),
  );
}

function templateOf({ name, value, line, dollars }: DotenvVariable, names: ReadonlySet<string>): string | null {
  let template = '';
  let copiedUpTo = 0;
  let readUpTo = 0;
  for (const at of dollars) {
    dollarPattern.lastIndex = at;
    const found = at < readUpTo ? null : dollarPattern.exec(value);
    if (found === null) continue;
    readUpTo = at + found[0].length;
    const { escape, bare, braced } = found.groups!;
    if ((escape !== undefined && value[readUpTo] !== '{') || (bare !== undefined && !names.has(bare))) continue;
    template += escaped(value.slice(copiedUpTo, at));
    // No message quotes the value, which can be a password.
    if (value[at - 1] === '$')
      throw new LineError(line, `${name} has a $ directly before a reference. Move it into another variable`);
    if ((escape ?? bare ?? braced) === undefined)
      throw new LineError(
        line,
        (say) =>
          `${name} contains a \${…} with a default or another operator, which templates lack. Remove it, or use ${say('resolveReferences')}`,
      );
    template += escape === undefined ? `\${${bare ?? braced}}` : '$$';
    copiedUpTo = readUpTo;
  }
  return copiedUpTo === 0 ? null : template + escaped(value.slice(copiedUpTo));
}

function escaped(literal: string): string {
  return literal.replaceAll('${', () => '$${');
}
