import type { TargetKind, TargetOption } from '@env-cli/provider-common';

/** The options of providers in Markdown: one table for each group of providers that have the same option with the same default. */
export function optionsTables(providers: readonly TargetKind[]): string {
  const rows = new Set(providers.flatMap(({ options }) => options.map(rowOf)));
  const tables = new Map<string, string[]>();
  for (const row of rows) {
    const names = providers
      .filter(({ options }) => options.some((option) => rowOf(option) === row))
      .map(({ name }) => `\`${name}\``);
    const title = `Options of ${sentenceList(names)}:`;
    tables.set(title, [...(tables.get(title) ?? []), row]);
  }
  return [...tables]
    .map(([title, sameTitle]) => [title, '', '| option | default | meaning |', '| --- | --- | --- |', ...sameTitle].join('\n'))
    .join('\n\n');
}

const place = /(<!-- options of (?<names>[a-z, -]+): made by `npm run docs` -->\n)[^]*?(\n<!-- end of options -->)/g;

/** Fills in the tables of a page. Each stands between a comment with the names of its providers and the next comment. */
export function withOptionsTables(page: string, providers: readonly TargetKind[]): string {
  return page.replaceAll(place, (_all, begin: string, names: string, end: string) => {
    const own = names.split(', ').map((name) => providers.find((provider) => provider.name === name)!);
    return `${begin}\n${optionsTables(own)}\n${end}`;
  });
}

/** The names of the providers whose options a page lists. */
export function providersIn(page: string): readonly string[] {
  return [...page.matchAll(place)].flatMap((found) => found.groups!['names']!.split(', '));
}

function sentenceList(words: readonly string[]): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}

function rowOf({ flag, text, default: value, defaultText, choices }: TargetOption): string {
  const byDefault = defaultText ?? (value === null ? 'required' : `\`${value}\``);
  const listed = choices === undefined || !flag.includes('<') ? '' : `: ${choices.map((choice) => `\`${choice}\``).join(', ')}`;
  return `| \`${flag}\` | ${byDefault} | ${text}${listed} |`;
}
