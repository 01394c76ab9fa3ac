import { execFile } from 'node:child_process';
import { createReadStream, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

import type { TlsOptions } from '@env-cli/client';

import { ownBuild } from './build.ts';
import { randomValues } from './payload.ts';
import type { OurRun } from './workloads.ts';

export const adminName = 'root';

const environmentsCount = 1000;
const secretBytes = 64;
/** Number of successive values of a secret. With only two, a late write could repeat the current value. */
const versionsCount = 8;

/** An environment of env-cli, or a path of Vault. */
export interface Secrets {
  readonly name: string;
  readonly values: Readonly<Record<string, string>>;
}

/** New values for each environment of a size. */
export function newSecrets(count = 1): Secrets[] {
  const values = randomValues(environmentsCount * count, secretBytes);
  return Array.from({ length: environmentsCount }, (_, n) => ({
    name: `bench/${count}/${String(n).padStart(4, '0')}`,
    values: Object.fromEntries(values.slice(n * count, (n + 1) * count).map((value, at) => [`SECRET_${at}`, value])),
  }));
}

/** The variables of a write that marks all values as secret. */
export const markedOf = (values: Secrets['values']) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, { value, secret: true }]));

/** The value that a read checks. Each environment has it at another position. */
export function checkedValue({ values }: Secrets, n: number): string {
  const all = Object.values(values);
  return all[n % all.length]!;
}

/** The writes of a load, which repeats them. Each one changes all its secrets. */
export function secretWrites({ secrets: count = 1, changesOne }: OurRun): Secrets[] {
  const writes = Array.from({ length: versionsCount }, () => newSecrets(count)).flat();
  return changesOne ? writes.map(({ name, values }) => ({ name, values: { SECRET_0: values['SECRET_0']! } })) : writes;
}

/** Returns a function that creates the environments of a line once, with `create`. */
export function seeder(create: (environments: readonly Secrets[]) => Promise<unknown>): (run: OurRun) => Promise<Secrets[]> {
  const bySize = new Map<number, Secrets[]>();
  return async ({ secrets: count = 1 }) => {
    if (!bySize.has(count)) await create(bySize.set(count, newSecrets(count)).get(count)!);
    return bySize.get(count)!;
  };
}

/** Creates certificates for three members and the administrator. Returns their directory and the certificate of the CA. */
export async function createCertificates(directory: string): Promise<{ readonly certs: string; readonly ca: string }> {
  const certs = resolve(directory, 'certs');
  await promisify(execFile)(process.execPath, [ownBuild.cli, 'certs', 'create', certs, '--user', adminName]);
  return { certs, ca: readFileSync(join(certs, 'ca.pem'), 'utf8') };
}

export function tlsOf(certs: string, user: string): TlsOptions {
  return {
    caFile: join(certs, 'ca.pem'),
    certFile: join(certs, `user-${user}.pem`),
    keyFile: join(certs, `user-${user}-key.pem`),
  };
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
