import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';

import { CliError } from '../../errors/cli-error.ts';
import { inputLimits } from '../../formats/bounded-input.ts';
import { readText } from '../../formats/read-text.ts';
import type { Io } from '../../output/io.ts';
import { refusedAt } from '../manifests/manifest.ts';
import type { NamedFile, PostgresOptions } from './rotation-file.ts';

/** The defaults of PostgreSQL. */
const scram = { iterations: 4_096, saltBytes: 16 } as const;

/** What PostgreSQL stores for a password (RFC 5803). A statement with it can appear in a log, and does not contain the password. */
export function scramVerifier(password: string): string {
  const salt = randomBytes(scram.saltBytes);
  const salted = pbkdf2Sync(password.normalize('NFKC'), salt, scram.iterations, 32, 'sha256');
  const keyOf = (name: string): Buffer => createHmac('sha256', salted).update(name).digest();
  const storedKey = createHash('sha256').update(keyOf('Client Key')).digest('base64');
  return `SCRAM-SHA-256$${scram.iterations}:${salt.toString('base64')}$${storedKey}:${keyOf('Server Key').toString('base64')}`;
}

/** Returns the text without its last line break. */
export async function readNamedFile(io: Io, { path, source }: NamedFile): Promise<string> {
  const text = await readText(io, path, inputLimits.credential).catch((error: unknown) => {
    throw error instanceof CliError ? refusedAt(source, error.message.replace(/\.$/, '')) : error;
  });
  if (text.trim() === '') throw refusedAt(source, 'the file that this line names is empty');
  return text.replace(/\r?\n$/, '');
}

/** One statement, so it succeeds or changes nothing. It keeps roles that exist, and their passwords. */
export function setupSql({ owner, user: rotator }: PostgresOptions, users: readonly string[], password: string): string {
  const both = users.map((user) => `"${user}"`).join(', ');
  return `-- Run this as an administrator of PostgreSQL 14 or newer. The role "${owner}" must exist.
DO $setup$ BEGIN
  -- Both users act as the owner, so each can use the tables that the other has created.
  ${users.map((user) => createRole(user, 'NOLOGIN')).join('\n  ')}
  GRANT "${owner}" TO ${both};
  ${users.map((user) => `ALTER ROLE "${user}" SET role = '${owner}';`).join('\n  ')}
  -- The rotator, with a verifier of its password. It ends connections only with --now.
  ${createRole(rotator, `LOGIN PASSWORD '${scramVerifier(password)}'`)}
  ALTER ROLE "${rotator}" CREATEROLE;
  GRANT pg_signal_backend TO "${rotator}";
  IF current_setting('server_version_num')::int >= 160000 THEN
    EXECUTE 'GRANT ${both} TO "${rotator}" WITH ADMIN TRUE, INHERIT FALSE, SET FALSE';
  END IF;
END $setup$;
`;
}

function createRole(role: string, options: string): string {
  return `IF to_regrole('"${role}"') IS NULL THEN CREATE ROLE "${role}" ${options}; END IF;`;
}
