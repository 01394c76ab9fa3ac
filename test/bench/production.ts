import { execFile } from 'node:child_process';
import { createReadStream, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

import { adminName } from './access-rules.ts';
import { ownBuild } from './build.ts';
import { randomValues } from './payload.ts';

const secretsCount = 1000;
const secretBytes = 64;
/** Number of successive values of a secret. With only two, a late write could repeat the current value. */
const versionsCount = 8;

/** An environment of env-cli, or a path of Vault, with one value. */
export interface Secret {
  readonly name: string;
  readonly value: string;
}

/** A new value for each secret of the production lines. */
export function newSecrets(): Secret[] {
  return randomValues(secretsCount, secretBytes).map((value, n) => ({ name: `bench/${String(n).padStart(4, '0')}`, value }));
}

/** The writes of a load, which repeats them. Each one changes its secret. */
export function secretWrites(): Secret[] {
  return Array.from({ length: versionsCount }, newSecrets).flat();
}

/** Creates certificates for three members and the administrator. Returns their directory and the certificate of the CA. */
export async function createCertificates(directory: string): Promise<{ readonly certs: string; readonly ca: string }> {
  const certs = resolve(directory, 'certs');
  await promisify(execFile)(process.execPath, [ownBuild.cli, 'certs', 'create', certs, '--user', adminName]);
  return { certs, ca: readFileSync(join(certs, 'ca.pem'), 'utf8') };
}

/** Rejects if the audit files contain fewer than `reads` reveals. `revealsOf` counts those of one line. */
export async function checkAudit(files: readonly string[], reads: number, revealsOf: (line: string) => number): Promise<string> {
  let reveals = 0;
  for (const file of files)
    for await (const line of createInterface({ input: createReadStream(file) })) reveals += revealsOf(line);
  const result = `the audit log has ${reveals} reveals for ${reads} reads`;
  if (reveals < reads) throw new Error(result);
  return result;
}
