import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';

import { CliError } from '../../errors/cli-error.ts';
import { inputLimits } from '../../formats/bounded-input.ts';
import { readText } from '../../formats/read-text.ts';
import { refusedAt } from '../../manifest-format/manifest.ts';
import type { Io } from '../../output/io.ts';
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
  // The line can contain the password itself, so the message does not repeat it.
  if (path !== '-' && !existsSync(path))
    throw refusedAt(source, 'cannot read the file. This line must have the path of a file that you can read');
  const text = await readText(io, path, inputLimits.credential).catch((error: unknown) => {
    throw error instanceof CliError ? refusedAt(source, error.message.replace(/\.$/, '')) : error;
  });
  if (text.trim() === '') throw refusedAt(source, 'the file that this line names is empty');
  return text.replace(/\r?\n$/, '');
}

/** The comment of the newest user holds its generation. */
export const generationStart = 'env-cli rotate: generation ';
/** The comment of the other user names the rotation. */
export const markStart = 'env-cli rotate: state ';

/** The set-up SQL calls no cluster, so its mark has no `origin`. A mark needs no escapes in SQL. */
export function markOf(namespace: string, state: string, { owner, database }: PostgresOptions, origin?: string): string {
  const cluster = origin === undefined ? '' : `, cluster ${origin}`;
  return `${markStart}${state}, namespace ${namespace}, database ${database}, owner ${owner}${cluster}`.replaceAll(
    /[^\w ,:./@-]/g,
    '?',
  );
}

/** The settings of all roles, except those in which two users can differ. */
export const settingsQuery = `SELECT pg_get_userbyid(setrole) AS role, setdatabase, name, substr(entry, length(name) + 2) AS value
      FROM pg_db_role_setting, unnest(setconfig) entry, split_part(entry, '=', 1) name
      WHERE name NOT IN ('role', 'session_authorization', 'application_name')`;

/** One statement, so it succeeds or changes nothing. It keeps roles that exist, with their passwords and settings. */
export function setupSql(
  { owner, user: rotator }: PostgresOptions,
  users: readonly string[],
  { password, mark }: { readonly password: string; readonly mark: string },
): string {
  const both = users.map((user) => `"${user}"`).join(', ');
  const names = users.map((user) => `'${user}'`).join(', ');
  return `-- Run this as an administrator of PostgreSQL 14 or newer. The role "${owner}" must exist.
DO $setup$ DECLARE item record; BEGIN
  FOR item IN SELECT rolname, mark FROM pg_roles, shobj_description(oid, 'pg_authid') mark
    WHERE rolname IN (${names}) AND starts_with(mark, '${markStart}')
      AND regexp_replace(mark, ', cluster [0-9a-z]+$', '') <> '${mark}'
  LOOP
    RAISE 'the user % belongs to another rotation (%)', item.rolname, item.mark USING HINT = format(
      'Name two other users in the rotation file. If that rotation no longer runs, first run: COMMENT ON ROLE %I IS NULL', item.rolname);
  END LOOP;
  -- Both users act as the owner, so each can use the tables that the other has created.
  ${users.map((user) => createRole(user, 'NOLOGIN')).join('\n  ')}
  GRANT "${owner}" TO ${both};
  ${users.map((user) => `ALTER ROLE "${user}" SET role = '${owner}';`).join('\n  ')}
  -- A session has the settings of its user, so the users get those of the owner that they lack.
  FOR item IN SELECT u.rolname, s.name, s.value, current_setting(s.name, true) AS earlier, format('ALTER ROLE %I %s SET %I FROM CURRENT',
      u.rolname, (SELECT format('IN DATABASE %I', datname) FROM pg_database WHERE oid = s.setdatabase), s.name) AS statement
    FROM pg_roles u, (${settingsQuery}) s
    WHERE u.rolname IN (${names}) AND s.role = '${owner}' AND NOT EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) entry
      WHERE setrole = u.oid AND setdatabase = s.setdatabase AND starts_with(entry, s.name || '='))
  LOOP BEGIN
    PERFORM pg_catalog.set_config(item.name, item.value, true);
    EXECUTE item.statement;
    PERFORM pg_catalog.set_config(item.name, item.earlier, true);
  EXCEPTION WHEN OTHERS THEN RAISE WARNING '% did not get the setting %: %', item.rolname, item.name, SQLERRM;
  END; END LOOP;
  -- The rotator, with a verifier of its password. It ends connections only with --now.
  ${createRole(rotator, `LOGIN PASSWORD '${scramVerifier(password)}'`)}
  ALTER ROLE "${rotator}" CREATEROLE;
  BEGIN
    GRANT pg_signal_backend TO "${rotator}";
  EXCEPTION WHEN insufficient_privilege THEN
    RAISE NOTICE 'you cannot grant pg_signal_backend. Without it, --now replaces a password, but only names the sessions that remain';
  END;
  IF current_setting('server_version_num')::int >= 160000 THEN
    EXECUTE 'GRANT ${both} TO "${rotator}" WITH ADMIN TRUE, INHERIT FALSE, SET FALSE';
  END IF;
END $setup$;
`;
}

function createRole(role: string, options: string): string {
  return `IF to_regrole('"${role}"') IS NULL THEN CREATE ROLE "${role}" ${options}; END IF;`;
}
