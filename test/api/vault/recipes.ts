import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

/** The first block of code below a heading of the manual, with the address of a member and the manual's setting for its CA. */
export function recipeOf(heading: string, origin: string): string {
  const page = readFileSync('docs/programs/vault-clients.md', 'utf8');
  const [, section = ''] = page.split(`\n## ${heading}\n`);
  const [, code] = /^```\w+\n(.*?)^```/ms.exec(section) ?? [];
  assert(code !== undefined, `the manual has no recipe for ${heading}`);
  const setting = (start: string): string =>
    page.split('`').find((text) => text.startsWith(start)) ?? assert.fail(`the manual has no setting ${start}`);
  return code
    .replace(/^export VAULT_ADDR=.*/m, `$& ${setting('VAULT_CACERT=')}`)
    .replace(/^( +)uri: .*/m, `$&\n$1${setting('ssl:')}`)
    .replace(/^( +)server: .*/m, `$&\n$1${setting('caProvider:')}`)
    .replaceAll('https://env.example.com', origin);
}

/** Each line of the secret contains it, so a search also finds a single line or an escaped form. */
export const mark = 'planted-7f3a';

/** Version 2 of `payments/prod`. Version 1 has only `DB_URL=old`. */
export const values = { DB_URL: 'postgres://db', SECRET_KEY: `${mark} "one"\r\n${mark} twö\n` } as const;
