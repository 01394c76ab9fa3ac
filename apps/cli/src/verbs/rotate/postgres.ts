import { createHash } from 'node:crypto';

import { Client, type ClientConfig, DatabaseError, type QueryResultRow } from 'pg';

import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import type { Io } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import { readNamedFile, scramVerifier } from './postgres-setup.ts';
import type { PostgresOptions } from './rotation-file.ts';
import type { Credential, Target, TargetFacts } from './target.ts';

/** For a connection, for the end of one, and for a statement beyond the wait for the lock. */
const responseMsMax = 15_000;
const disconnectRoundsMax = 5;
/** The comment of a user holds its generation, and changes in one transaction with its password. */
const commentStart = 'env-cli rotate: generation ';
const setupAdvice = "As an administrator of the database, run the SQL that 'env-cli rotate -f FILE --print-setup' prints.";

/** `$1` are the users, `$2` is the owner. */
const rolesQuery = `
  SELECT r.rolname AS name, r.rolcanlogin AS enabled, shobj_description(r.oid, 'pg_authid') AS comment,
    (SELECT count(*)::int FROM pg_stat_activity WHERE usesysid = r.oid) AS connections,
    coalesce((SELECT pg_has_role(r.oid, oid, 'MEMBER') FROM pg_roles WHERE rolname = $2), false) AS "isMember",
    me.rolsuper OR (me.rolcreaterole AND NOT r.rolsuper AND (current_setting('server_version_num')::int < 160000
      OR pg_has_role(r.oid, 'MEMBER WITH ADMIN OPTION'))) AS "mayAlter",
    pg_has_role('pg_signal_backend', 'USAGE') AS "maySignal", pg_is_in_recovery() AS "isReplica"
  FROM pg_roles r, pg_roles me WHERE r.rolname = ANY($1) AND me.rolname = current_user`;

type RoleRow = { readonly name: string; readonly comment: string | null; readonly connections: number } & Readonly<
  Record<'enabled' | 'isMember' | 'mayAlter' | 'maySignal' | 'isReplica', boolean>
>;

/** Sends all changes on the connection that holds the lock, so none can outlast it. The names need no escapes: see `userRule`. */
export class Postgres implements Target {
  readonly #options: PostgresOptions;
  readonly #users: readonly string[];
  readonly #ssl: NonNullable<ClientConfig['ssl']>;
  readonly #needsSignals: boolean;
  #session!: Client;

  /** `needsSignals`: refuses a rotator that could not end connections. */
  static async open(io: Io, options: PostgresOptions, users: readonly string[], needsSignals: boolean): Promise<Postgres> {
    const { host, user, tls, caFile, passwordFile } = options;
    const password = await readNamedFile(io, passwordFile);
    const ca = caFile && (await readNamedFile(io, caFile));
    // Without `host`, the certificate of an IP address is compared with `localhost`.
    const target = new Postgres(options, users, tls && { host, rejectUnauthorized: true, ...(ca && { ca }) }, needsSignals);
    target.#session = await target.#connect({ user, password }).catch((error: unknown) => {
      throw target.#failure(error);
    });
    return target;
  }

  private constructor(
    options: PostgresOptions,
    users: readonly string[],
    ssl: NonNullable<ClientConfig['ssl']>,
    needsSignals: boolean,
  ) {
    this.#options = options;
    this.#users = users;
    this.#ssl = ssl;
    this.#needsSignals = needsSignals;
  }

  async lock(): Promise<void> {
    const { idleTimeoutMs } = this.#options;
    const key = createHash('sha256').update(`env-cli rotate ${this.#users.toSorted().join()}`).digest().readBigInt64BE();
    // The wait outlasts a paused holder. Without a synchronous commit, a crash could lose a password that is published.
    await this.#query(`SET idle_session_timeout = ${idleTimeoutMs}; SET lock_timeout = ${idleTimeoutMs + responseMsMax};
      SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off';
      SELECT pg_advisory_lock('${key}'::bigint)`);
  }

  async inspect(): Promise<TargetFacts> {
    const { owner, user: rotator } = this.#options;
    const roles = await this.#query<RoleRow>(rolesQuery, [this.#users, owner]);
    const refuse = (problem: string, advice = setupAdvice): CliError => refusedError(`${this.#place}: ${problem}. ${advice}`);
    for (const user of this.#users) {
      const role = roles.find(({ name }) => name === user);
      if (role === undefined) throw refuse(`the role ${user} does not exist`);
      if (role.isReplica) throw refuse('this server is a replica', 'Name the primary server in postgres.host.');
      if (!role.isMember) throw refuse(`${user} is not a member of the owner ${owner}`);
      if (!role.mayAlter) throw refuse(`${rotator} cannot change ${user}: it needs CREATEROLE, and from version 16 ADMIN OPTION`);
      if (this.#needsSignals && !role.maySignal) throw refuse(`${rotator} needs the role pg_signal_backend for --now`);
    }
    const generations = roles.map(({ comment }) => new RegExp(`^${commentStart}(\\d{1,14})$`).exec(comment ?? '')?.[1] ?? 0);
    return {
      generation: Math.max(...generations.map(Number)),
      enabled: roles.filter(({ enabled }) => enabled).map(({ name }) => name),
      connections: new Map(roles.map(({ name, connections }) => [name, connections])),
    };
  }

  async login(credential: Credential): Promise<string | null> {
    // The library would use PGPASSWORD in its place.
    if (credential.password === '') return 'the password is empty';
    let client: Client | undefined;
    try {
      client = await this.#connect(credential);
      const { rows } = await client.query<{ readonly role: string }>('SELECT current_user AS role');
      const { owner } = this.#options;
      if (rows[0]!.role === owner) return null;
      throw refusedError(`${this.#place}: ${credential.user} does not act as the owner ${owner}. ${setupAdvice}`);
    } catch (error) {
      if (isDenial(error)) return oneLine(error.message);
      throw this.#failure(error);
    } finally {
      await client?.end();
    }
  }

  async install({ user, password }: Credential, generation: number): Promise<void> {
    // The statements of one message are one transaction.
    await this.#query(
      `ALTER ROLE "${user}" LOGIN PASSWORD '${scramVerifier(password)}'; COMMENT ON ROLE "${user}" IS '${commentStart}${generation}'`,
    );
  }

  async change(step: 'disable' | 'enable' | 'disconnect', user: string): Promise<void> {
    if (step !== 'disconnect') return void (await this.#query(`ALTER ROLE "${user}" ${step === 'enable' ? 'LOGIN' : 'NOLOGIN'}`));
    // The first rounds only signal, because the wait for each connection takes at least 100 ms.
    for (let round = 0; round < disconnectRoundsMax; round++) {
      const statement = 'SELECT pg_terminate_backend(pid, $2) FROM pg_stat_activity WHERE usename = $1';
      if ((await this.#query(statement, [user, round < 2 ? 0 : responseMsMax])).length === 0) return;
    }
    throw new CliError(exitCodes.unavailable, `${this.#place}: ${user} still has connections. Run the command again.`);
  }

  async close(): Promise<void> {
    await this.#session.end();
  }

  get #place(): string {
    return `PostgreSQL at ${oneLine(this.#options.host)}, port ${this.#options.port}`;
  }

  async #connect({ user, password }: Credential): Promise<Client> {
    const { host, port, database, idleTimeoutMs } = this.#options;
    const limits = { connectionTimeoutMillis: responseMsMax, query_timeout: idleTimeoutMs + 2 * responseMsMax };
    const client = new Client({
      host,
      port,
      database,
      user,
      password,
      ssl: this.#ssl,
      application_name: 'env-cli rotate',
      ...limits,
    });
    // The next statement reports a lost connection. Without a listener, it would end the process.
    client.on('error', () => undefined);
    await client.connect();
    return client;
  }

  async #query<Row extends QueryResultRow>(text: string, values: unknown[] = []): Promise<Row[]> {
    try {
      return (await this.#session.query<Row>(text, values)).rows;
    } catch (error) {
      throw this.#failure(error);
    }
  }

  #failure(error: unknown): CliError {
    if (error instanceof CliError) return error;
    const { message, code = '' } = error as NodeJS.ErrnoException;
    const failure = (exitCode: number, advice: string): CliError =>
      new CliError(exitCode, `${this.#place}: ${oneLine(message || code).replace(/\.$/, '')}. ${advice}`);
    if (code === '55P03') return failure(exitCodes.conflict, 'Another rotator holds the lock. Run the command again later.');
    if (isDenial(error))
      return failure(exitCodes.refused, `Check postgres.user, postgres.passwordFile and pg_hba.conf. ${setupAdvice}`);
    if (/^(?:3D|42|25)/.test(code))
      return failure(exitCodes.refused, 'Check postgres.database, and that this is a primary server of version 14 or newer.');
    if (/CERT|SIGNATURE|ISSUER/.test(code))
      return failure(exitCodes.refused, 'Check postgres.host, and name the CA of the server in postgres.caFile.');
    if (message.includes('does not support SSL'))
      return failure(exitCodes.refused, 'Turn on TLS in the server, or set postgres.tls to false.');
    return failure(exitCodes.unavailable, 'Check postgres.host and postgres.port. The next run continues the rotation.');
  }
}

/** A wrong password, a disabled login, a missing line in pg_hba.conf, or a missing privilege. */
function isDenial(error: unknown): error is DatabaseError {
  return error instanceof DatabaseError && /^(?:28|42501)/.test(error.code ?? '');
}
