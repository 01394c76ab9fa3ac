import { Client, DatabaseError, type QueryResultRow } from 'pg';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { oneLine } from '../../output/text.ts';
import type { Address } from './rotation-file.ts';
import type { Credential } from './target.ts';

/** For a connection, for the end of one, and for a statement beyond the wait for the lock. */
export const responseMsMax = 15_000;

export interface SessionOptions {
  /** Null: the CAs of Node.js. */
  readonly ca: string | null;
  readonly statementMsMax: number;
}

export function placeOf({ host, port }: Address): string {
  return `${oneLine(host)}, port ${port}`;
}

/** A connection to a server or a pooler. It throws the errors of the library. */
export class Session {
  readonly #client: Client;
  #isPinned = false;
  /** Why the connection ended between two statements. The library's later errors do not contain this cause. */
  #loss: Error | null = null;

  static async open({ host, port, database, tls }: Address, credential: Credential, options: SessionOptions): Promise<Session> {
    const { ca, statementMsMax } = options;
    const client = new Client({
      host,
      port,
      database,
      ...credential,
      // Without `host`, the certificate of an IP address is compared with `localhost`.
      ssl: tls && { host, rejectUnauthorized: true, ...(ca !== null && { ca }) },
      application_name: 'env-cli rotate',
      connectionTimeoutMillis: responseMsMax,
      query_timeout: statementMsMax,
    });
    const session = new Session(client);
    await client.connect();
    return session;
  }

  private constructor(client: Client) {
    this.#client = client;
    // The next statement reports a lost connection. Without a listener, it would end the process.
    client.on('error', (error) => (this.#loss ??= error));
  }

  /**
   * Behind a pooler, keeps a transaction open from now on. The pooler then gives the server's connection to no other client, and
   * closes it with this session, so that locks and settings end too. A pooler shows itself by a process id of its own.
   */
  async pin(): Promise<void> {
    const [server] = await this.query<{ readonly pid: number }>('SELECT pg_backend_pid() AS pid');
    if (server!.pid === (this.#client as Client & { readonly processID: number }).processID) return;
    await this.#client.query('BEGIN');
    this.#isPinned = true;
  }

  /** The statements of one call are one transaction. */
  async query<Row extends QueryResultRow>(text: string, values: unknown[] = []): Promise<Row[]> {
    try {
      const { rows } = await this.#client.query<Row>(text, values);
      if (this.#isPinned) await this.#client.query('COMMIT AND CHAIN');
      return rows;
    } catch (error) {
      if (this.#isPinned && error instanceof DatabaseError) await this.#client.query('ROLLBACK AND CHAIN').catch(() => undefined);
      throw error instanceof DatabaseError ? error : (this.#loss ?? error);
    }
  }

  async close(): Promise<void> {
    await this.#client.end();
  }
}

/** A wrong password, a disabled login, a missing line in pg_hba.conf, or a missing privilege. PgBouncer has one code for all errors. */
export function isDenial(error: unknown): error is DatabaseError {
  if (!(error instanceof DatabaseError)) return false;
  return (
    /^(?:28|42501)/.test(error.code ?? '') ||
    (error.code === '08P01' && /authentication|no such user|login rejected/i.test(error.message))
  );
}

export function problemOf(error: unknown): string {
  const { message, code = '' } = error as NodeJS.ErrnoException;
  return oneLine(message || code).replace(/\.$/, '');
}

/** An error at the primary server, with the next step. */
export function failureAt(primary: Address, error: unknown, setupAdvice: string): CliError {
  if (error instanceof CliError) return error;
  const { message, code = '' } = error as NodeJS.ErrnoException;
  const failure = (exitCode: number, advice: string): CliError =>
    new CliError(exitCode, `PostgreSQL at ${placeOf(primary)}: ${problemOf(error)}. ${advice}`);
  if (code === '55P03') return failure(exitCodes.conflict, 'Another rotator holds the lock. Run the command again later.');
  if (code === '57P05' || code === '25P03')
    return failure(exitCodes.unavailable, 'The next run continues the rotation. If this repeats, raise postgres.idleTimeout.');
  if (isDenial(error))
    return failure(exitCodes.refused, `Check postgres.user, postgres.passwordFile and pg_hba.conf. ${setupAdvice}.`);
  if (/^(?:3D|42|25)/.test(code))
    return failure(exitCodes.refused, 'Check postgres.database, and that this is a primary server of version 14 or newer.');
  if (/CERT|SIGNATURE|ISSUER/.test(code))
    return failure(exitCodes.refused, 'Check postgres.host, and name the CA of the server in postgres.caFile.');
  if (message.includes('does not support SSL'))
    return failure(exitCodes.refused, 'Turn on TLS in the server, or set postgres.tls to false.');
  return failure(exitCodes.unavailable, 'Check postgres.host and postgres.port. The next run continues the rotation.');
}
