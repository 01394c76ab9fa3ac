import { isDeepStrictEqual } from 'node:util';

import { parse, stringify } from 'smol-toml';

/** By full name, such as `server.listen`. Null removes an option. */
export type OptionChanges = Readonly<Record<string, string | number | boolean | readonly string[] | null>>;

/** Changes options in a valid `member.toml`. Comments stay, unless a changed option spans lines or has an unusual form. */
export function withOptions(text: string, changes: OptionChanges): string {
  const tables = parse(text) as Record<string, Record<string, unknown>>;
  const lines = text.trimEnd().split('\n');
  for (const [option, value] of Object.entries(changes)) {
    const [section, name] = option.split('.') as [string, string];
    if (isDeepStrictEqual(tables[section]?.[name] ?? null, value)) continue;
    if (value === null) delete tables[section]![name];
    else (tables[section] ??= {})[name] = value;
    setLine(lines, section, name, value === null ? [] : [`${name} = ${JSON.stringify(value).replaceAll('","', '", "')}`]);
  }
  const [edited, rewritten] = [`${lines.join('\n')}\n`, stringify(tables)];
  try {
    return isDeepStrictEqual(parse(edited), parse(rewritten)) ? edited : rewritten;
  } catch {
    return rewritten;
  }
}

function setLine(lines: string[], section: string, name: string, replacement: readonly string[]): void {
  const start = lines.findIndex((line) => line.trim().startsWith(`[${section}]`));
  const found = lines.findIndex((line, at) => at > start && new RegExp(`^\\s*(\\[|${name}\\s*=)`).test(line));
  if (start < 0) lines.push('', `[${section}]`, ...replacement);
  else if (found < 0 || lines[found]!.trim().startsWith('[')) lines.splice(start + 1, 0, ...replacement);
  else lines.splice(found, 1, ...replacement);
}
