import { dirname, resolve } from 'node:path';

import { LineError } from '@env-cli/formats';
import { yamlDocumentsOf } from '@env-cli/formats/yaml';
import { durationUnitsMs, parseDurationMs } from '@env-cli/support';

import { Field } from '../../manifest-format/field.ts';
import { refusedAt, type Source } from '../../manifest-format/manifest.ts';
import { environmentRule, type NameRule, variableRule } from '../../manifest-format/name-rules.ts';
import type { Plan } from './plan.ts';

/** A file that the rotation file names, with the line that names it. */
export interface NamedFile {
  readonly path: string;
  readonly source: Source;
}

/** A server or a pooler. */
export interface Address {
  readonly host: string;
  readonly port: number;
  readonly database: string;
  readonly tls: boolean;
}

export interface PostgresOptions extends Address {
  readonly kind: 'postgres';
  /** Null if the file lacks the field. */
  readonly replicas: readonly Address[] | null;
  readonly poolers: readonly Address[];
  /** The role that owns the tables. Both users act as this role. */
  readonly owner: string;
  /** The role of the rotator. */
  readonly user: string;
  readonly passwordFile: NamedFile;
  /** Null: the CAs of Node.js. */
  readonly caFile: NamedFile | null;
  /** The database ends the connection of a rotator that is silent for this time, and with it the lock. */
  readonly idleTimeoutMs: number;
}

export interface CommandOptions {
  readonly kind: 'command';
  readonly words: readonly string[];
  readonly directory: string;
}

export interface RotationFile extends Plan {
  /** The environment with the state. */
  readonly state: string;
  /** The context for each region with a copy. */
  readonly regions: ReadonlyMap<string, string>;
  readonly target: PostgresOptions | CommandOptions;
}

const yamlLimit = { tokensMax: 10_000, advice: 'Check that this is the rotation file' };
const addressesMax = 32;
const { s: secondMs, m: minuteMs, h: hourMs, d: dayMs } = durationUnitsMs;

/** PostgreSQL cuts longer names. The statements rely on the absence of quotes and of `$`. */
const userRule: NameRule = { pattern: /^\w[\w.@-]{0,62}$/, allowed: 'up to 63 letters, digits, _, ., @ and -' };
const hostRule: NameRule = {
  pattern: /^(?:[\w.-]+|[\da-f]*:[\da-f]*:[\da-f:.]*|\/.*)$/i,
  allowed: 'a host name or an IP address without a port, or the folder of a socket',
};
const lineRule: NameRule = { pattern: /^\P{C}{1,512}$/u, allowed: 'one line of up to 512 characters' };

/** Paths are relative to the folder of `path`. All errors are refusals with a line. */
export function parseRotationFile(path: string, text: string): RotationFile {
  try {
    const [first, second] = [...yamlDocumentsOf(text, yamlLimit, true)].map(({ document: { contents }, origin }) => {
      return new Field(contents, '', { file: path, line: origin.lineAt(contents?.range[0] ?? 0) }, origin);
    });
    if (second?.isBlank === false) throw second.refused('is the second one. Write one file for each rotation');
    return rotationOf(first!, dirname(resolve(path)));
  } catch (error) {
    throw error instanceof LineError ? refusedAt({ file: path, line: error.line }, error.message) : error;
  }
}

function rotationOf(root: Field, directory: string): RotationFile {
  root.only('environment', 'state', 'every', 'drain', 'users', 'variables', 'consumers', 'regions', 'postgres', 'command');
  const environment = root.required('environment').name(environmentRule);
  const state = root.required('state').name(environmentRule);
  if (state === environment) throw root.required('state').refused('must be an environment of its own');
  const [first, second, ...further] = root.required('users').distinct((user) => user.name(userRule));
  if (first === undefined || second === undefined || further.length > 0)
    throw root.required('users').refused('must have two names');
  const names = root.optional('variables')?.only('user', 'password');
  const variables = {
    user: names?.optional('user')?.name(variableRule) ?? 'DB_USER',
    password: names?.optional('password')?.name(variableRule) ?? 'DB_PASSWORD',
  };
  if (variables.user === variables.password) throw names!.refused('must name two different variables');
  const consumers = root.optional('consumers')?.distinct((consumer) => consumer.name(lineRule)) ?? [];
  const [postgres, command] = [root.optional('postgres'), root.optional('command')];
  if ((postgres === undefined) === (command === undefined)) throw root.refused('needs either the field postgres or command');
  if (command !== undefined && consumers.length === 0)
    throw command.refused('needs the field consumers, because a command shows no connections');
  const regions = root.optional('regions')?.named(lineRule) ?? [];
  return {
    environment,
    state,
    everyMs: durationOf(root.required('every'), secondMs, 3650 * dayMs, 'from 1s to 3650d'),
    drainMs: durationOf(root.optional('drain'), 0, 30 * dayMs, 'from 0s to 30d') ?? hourMs,
    users: [first, second],
    variables,
    consumers,
    regions: new Map(regions.map(([region, context]) => [region, context.name(lineRule)])),
    target: command === undefined ? postgresOf(postgres!, [first, second], directory) : commandOf(command, directory),
  };
}

function commandOf(field: Field, directory: string): CommandOptions {
  const words = field.items().map((word) => word.string());
  if (!words[0]) throw field.refused('must start with a program');
  return { kind: 'command', words, directory };
}

function postgresOf(field: Field, users: readonly string[], directory: string): PostgresOptions {
  field.only('host', 'port', 'database', 'owner', 'user', 'passwordFile', 'tls', 'caFile', 'idleTimeout', 'replicas', 'poolers');
  const fileOf = (name: Field): NamedFile => ({ path: resolve(directory, name.name(lineRule)), source: name.source });
  const [owner, user] = [field.required('owner').name(userRule), field.required('user').name(userRule)];
  if (users.includes(owner)) throw field.required('owner').refused('must not be one of the users');
  if (users.includes(user)) throw field.required('user').refused('is the role of the rotator, and must not be one of the users');
  const primary = addressOf(field, { port: 5432, database: field.required('database').name(lineRule), tls: true });
  const [replicas, poolers] = ['replicas', 'poolers'].map((name) => {
    const items = field.optional(name)?.items();
    if (items !== undefined && items.length > addressesMax)
      throw field.required(name).refused(`must have at most ${addressesMax} items`);
    return items?.map((item) => addressOf(item.only('host', 'port', 'database', 'tls'), primary));
  });
  const caFile = field.optional('caFile');
  if (caFile !== undefined && ![primary, ...(replicas ?? []), ...(poolers ?? [])].some(({ tls }) => tls))
    throw caFile.refused('has no effect with tls: false. Remove one of them');
  return {
    kind: 'postgres',
    ...primary,
    replicas: replicas ?? null,
    poolers: poolers ?? [],
    owner,
    user,
    passwordFile: fileOf(field.required('passwordFile')),
    caFile: caFile === undefined ? null : fileOf(caFile),
    idleTimeoutMs: durationOf(field.optional('idleTimeout'), secondMs, hourMs, 'from 1s to 1h') ?? minuteMs,
  };
}

function addressOf(field: Field, defaults: Omit<Address, 'host'>): Address {
  const port = Number(
    field.optional('port')?.name({ pattern: /^[1-9]\d*$/, allowed: 'a number from 1 to 65535' }) ?? defaults.port,
  );
  if (port > 65_535) throw field.required('port').refused('must be a number from 1 to 65535');
  return {
    host: field.required('host').name(hostRule),
    port,
    database: field.optional('database')?.name(lineRule) ?? defaults.database,
    tls: field.optional('tls')?.boolean() ?? defaults.tls,
  };
}

function durationOf(field: Field, minMs: number, maxMs: number, range: string): number;
function durationOf(field: Field | undefined, minMs: number, maxMs: number, range: string): number | undefined;
function durationOf(field: Field | undefined, minMs: number, maxMs: number, range: string): number | undefined {
  if (field === undefined) return undefined;
  const ms = parseDurationMs(field.string());
  if (ms === null || ms < minMs || ms > maxMs) throw field.refused(`must be a duration ${range}, with the unit s, m, h or d`);
  return Math.round(ms);
}
