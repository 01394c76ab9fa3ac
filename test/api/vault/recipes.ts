import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

/** The first block of code below a heading of the manual, with the address of a member. */
export function recipeOf(heading: string, origin: string): string {
  const [, section = ''] = readFileSync('docs/programs/vault-clients.md', 'utf8').split(`\n## ${heading}\n`);
  const [, code] = /^```\w+\n(.*?)^```/ms.exec(section) ?? [];
  assert(code !== undefined, `the manual has no recipe for ${heading}`);
  return code.replaceAll('https://env.example.com:7391', origin);
}

/** Each line of the secret contains it, so a search also finds a single line or an escaped form. */
export const mark = 'planted-7f3a';

/** Version 2 of `payments/prod`. Version 1 has only `DB_URL=old`. */
export const values = { DB_URL: 'postgres://db', SECRET_KEY: `${mark} "one"\r\n${mark} twö\n` } as const;
