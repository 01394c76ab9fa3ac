import { readFileSync } from 'node:fs';

/** The table of planted bugs of links in docs/simulator.md. */
export const documentedBugs: readonly { readonly name: string; readonly line: string }[] = Array.from(
  readFileSync('docs/simulator.md', 'utf8')
    .split('\n## Links and schemas\n')[1]!
    .matchAll(/^\| (.+?) +\| (\d+) +\| (.+?) +\|$/gm),
  ([, name, seed, rule]) => ({ name: name!, line: `seed ${seed}: ${name} (${rule})` }),
);
