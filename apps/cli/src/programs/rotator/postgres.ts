import { createHash } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

import type { QueryResultRow } from 'pg';

import { type CliError, refusedError } from '../../errors/cli-error.ts';
import type { Io } from '../../output/io.ts';
import { formatCount, oneLine } from '../../output/text.ts';
import { otherUser } from './plan.ts';
import { connectionsQuery, lostSettingsQuery, ownedQuery, type RoleRow, rolesQuery } from './postgres-queries.ts';
import { failureAt, isDenial, placeOf, problemOf, responseMsMax, Session, type SessionOptions } from './postgres-session.ts';
import { generationStart, markStart, readNamedFile, scramVerifier } from './postgres-setup.ts';
import type { Address, PostgresOptions } from './rotation-file.ts';
import type { Credential, Target, TargetFacts, Unreadiness } from './target.ts';

const disconnectRoundsMax = 5;
const objectsNamedMax = 5;
/** The pause between two looks at the connections, or at a replica that lags. */
const lookIntervalMs = 20;
/** A run waits this long for a replica. After that, the next run continues. */
const lagMsMax = 3_000;

interface Rotation {
  readonly users: readonly [string, string];
  /** See `markOf`. */
  readonly mark: string;
  /** The command line of this rotation, for messages. */
  readonly command: string;
}

/** Sends all changes on the connection that holds the lock, so none can outlast it. The names need no escapes: see `userRule`. */
export class Postgres implements Target {
  readonly #options: PostgresOptions;
  readonly #rotation: Rotation;
  readonly #own: Credential;
  readonly #sessionOptions: SessionOptions;
  readonly #replicas = new Map<Address, Promise<Session>>();
  #session!: Session;
  /** The user that lacks the mark, as of the last inspection. */
  #unmarked: string | null = null;

  static async open(io: Io, options: PostgresOptions, rotation: Rotation): Promise<Postgres> {
    const own = { user: options.user, password: await readNamedFile(io, options.passwordFile) };
    const target = new Postgres(options, rotation, own, options.caFile && (await readNamedFile(io, options.caFile)));
    target.#session = await target.#atPrimary(Session.open(options, own, target.#sessionOptions));
    return target;
  }

  private constructor(options: PostgresOptions, rotation: Rotation, own: Credential, ca: string | null) {
    this.#options = options;
    this.#rotation = rotation;
    this.#own = own;
    this.#sessionOptions = { ca, statementMsMax: options.idleTimeoutMs + 2 * responseMsMax };
  }

  async lock(): Promise<void> {
    const { idleTimeoutMs } = this.#options;
    const key = createHash('sha256').update(`env-cli rotate ${this.#rotation.users.toSorted().join()}`).digest().readBigInt64BE();
    await this.#atPrimary(this.#session.pin());
    // The wait outlasts a paused holder. Without a synchronous commit, a crash could lose a password that is published.
    await this.#query(`SET idle_session_timeout = ${idleTimeoutMs}; SET idle_in_transaction_session_timeout = ${idleTimeoutMs};
      SET lock_timeout = ${idleTimeoutMs + responseMsMax};
      SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off';
      SELECT pg_advisory_lock('${key}'::bigint)`);
  }

  async inspect(watch?: { readonly user: string; readonly forMs: number }): Promise<TargetFacts> {
    const { owner, user: rotator, replicas } = this.#options;
    const { users, mark } = this.#rotation;
    const roles = await this.#query<RoleRow>(rolesQuery, [users, owner]);
    const other = roles.find(({ comment }) => comment?.startsWith(markStart) === true && comment !== mark);
    const otherRotation =
      other &&
      `${other.name} belongs to another rotation (${oneLine(other.comment!)}). Name two other users in the field users, or use the file and the context of that rotation. If it no longer runs, first run in PostgreSQL: COMMENT ON ROLE "${other.name}" IS NULL`;
    const refuse = (problem: string, advice = otherRotation ?? this.#setupAdvice): CliError => this.#refusal(problem, advice);
    for (const user of users) {
      const role = roles.find(({ name }) => name === user);
      if (role === undefined) throw refuse(`the role ${user} does not exist`);
      if (role.isReplica) throw refuse('this server is a replica', 'Name the primary server in postgres.host');
      if (!role.isMember) throw refuse(`${user} is not a member of the owner ${owner}`);
      if (!role.mayAlter) throw refuse(`${rotator} cannot change ${user}: it needs CREATEROLE, and from version 16 ADMIN OPTION`);
    }
    const [newest, older] = roles.toSorted((a, b) => generationOf(b) - generationOf(a));
    const generation = generationOf(newest);
    this.#unmarked = generation > 0 && older!.comment !== mark ? older!.name : null;
    const endMs = watch === undefined ? 0 : performance.now() + watch.forMs;
    let counted = await this.#connections();
    while (performance.now() < endMs && !counted.connections.has(watch!.user)) {
      await pause(lookIntervalMs);
      const { connections, gaps } = await this.#connections();
      counted = { connections: new Map([...counted.connections, ...connections]), gaps };
    }
    return {
      ...counted,
      generation,
      newest: generation > 0 ? newest!.name : undefined,
      enabled: roles.filter(({ enabled }) => enabled).map(({ name }) => name),
      unnamedReplicas: replicas === null ? newest!.replicas : 0,
      otherRotation,
    };
  }

  login(credential: Credential): Promise<string | null> {
    return this.#atPrimary(this.#loginAt(this.#options, credential));
  }

  async prove(credential: Credential, generation: number): Promise<Unreadiness[]> {
    const { replicas, poolers } = this.#options;
    const proveAt = async (address: Address, kind: 'replica' | 'pooler'): Promise<Unreadiness[]> => {
      const place = `the ${kind} at ${placeOf(address)}`;
      try {
        // A login before the arrival of the password would fail, and could raise an alert.
        if (kind === 'replica' && !(await this.#arrives(address, credential.user, (role) => generationOf(role) === generation)))
          return [{ isPassing: true, message: `${place} has not received the password yet` }];
        const problem = await this.#loginAt(address, credential);
        const hint = kind === 'pooler' ? '. PgBouncer needs auth_user and auth_query to learn a new password' : '';
        return problem === null ? [] : [{ isPassing: false, message: `${place} rejects it: ${problem}${hint}` }];
      } catch (error) {
        return [{ isPassing: true, message: `${place} cannot be checked: ${problemOf(error)}` }];
      }
    };
    const atReplicas = (await Promise.all((replicas ?? []).map((address) => proveAt(address, 'replica')))).flat();
    // A pooler can lead to a replica, and holds back all clients of a user after one failed login.
    return atReplicas.length > 0 ? atReplicas : (await Promise.all(poolers.map((address) => proveAt(address, 'pooler')))).flat();
  }

  async differences(present: string | null, next: string): Promise<string[]> {
    const { owner, database } = this.#options;
    const isOwn = present !== null && this.#rotation.users.includes(present);
    const names = async (text: string, values: unknown[]): Promise<string> =>
      oneLine((await this.#query<{ readonly name: string }>(text, values)).map(({ name }) => name).join(', '));
    const model = present ?? owner;
    // The values stay out of the message, because a setting can be a secret.
    const settings = await names(lostSettingsQuery, [model, next, isOwn]);
    const objects = isOwn && present !== next ? await names(ownedQuery, [present, objectsNamedMax]) : '';
    const advice = model === owner ? this.#setupAdvice : `Set the same with ALTER ROLE "${next}" SET`;
    const reassign = `REASSIGN OWNED BY "${present}" TO "${owner}"`;
    return [
      ...(settings === ''
        ? []
        : [`${next} lacks these settings of ${isOwn || model === owner ? model : 'the published user'}: ${settings}. ${advice}`]),
      ...(objects === ''
        ? []
        : [`${next} cannot use what belongs to ${present}: ${objects}. In the database ${database}, run: ${reassign}`]),
    ];
  }

  async install({ user, password }: Credential, generation: number, isKept: boolean): Promise<void> {
    // A new verifier of the same password would fail the logins that a pooler has begun.
    await this.#query(`${isKept ? '' : `ALTER ROLE "${user}" LOGIN PASSWORD '${scramVerifier(password)}';`}
      COMMENT ON ROLE "${user}" IS '${generationStart}${generation}'; ${this.#marking(otherUser(this.#rotation, user))}`);
  }

  async claim(): Promise<void> {
    if (this.#unmarked !== null) await this.#query(this.#marking(this.#unmarked));
  }

  async change(step: 'disable' | 'enable', user: string): Promise<void> {
    await this.#query(`ALTER ROLE "${user}" ${step === 'enable' ? 'LOGIN' : 'NOLOGIN'}`);
  }

  async disconnect(user: string): Promise<string[]> {
    const [present] = await this.#query<RoleRow>(rolesQuery, [[user], this.#options.owner]);
    const atReplica = async (address: Address): Promise<string[]> => {
      const place = `the replica at ${placeOf(address)}`;
      try {
        const hasArrived = await this.#arrives(
          address,
          user,
          (role) => role.enabled === present!.enabled && role.comment === present!.comment,
        );
        const remaining = await this.#endSessions(await this.#replica(address), user, place);
        return hasArrived ? remaining : [...remaining, `${place} lags, and still accepts the earlier password of ${user}`];
      } catch (error) {
        return [`${place} cannot be checked for sessions of ${user}: ${problemOf(error)}`];
      }
    };
    const primary = await this.#atPrimary(this.#endSessions(this.#session, user, placeOf(this.#options)));
    return [...primary, ...(await Promise.all((this.#options.replicas ?? []).map(atReplica))).flat()];
  }

  async close(): Promise<void> {
    await Promise.allSettled([...this.#replicas.values()].map(async (session) => await (await session).close()));
    await this.#session.close();
  }

  get #setupAdvice(): string {
    return `As an administrator of the database, run the SQL that '${this.#rotation.command} --print-setup' prints`;
  }

  #marking(user: string): string {
    return `COMMENT ON ROLE "${user}" IS '${this.#rotation.mark}'`;
  }

  async #connections(): Promise<Pick<Required<TargetFacts>, 'connections' | 'gaps'>> {
    const count = async (session: Session) =>
      await session.query<{ readonly name: string; readonly count: number }>(connectionsQuery, [this.#rotation.users]);
    const gaps: string[] = [];
    const atReplicas = (this.#options.replicas ?? []).map((address) =>
      this.#replica(address)
        .then(count)
        .catch((error: unknown) => {
          gaps.push(`the replica at ${placeOf(address)} cannot be checked: ${problemOf(error)}`);
          return [];
        }),
    );
    const connections = new Map<string, number>();
    for (const row of (await Promise.all([this.#atPrimary(count(this.#session)), ...atReplicas])).flat())
      connections.set(row.name, (connections.get(row.name) ?? 0) + row.count);
    return { connections, gaps };
  }

  /** Each run connects once, also if that fails. */
  #replica(address: Address): Promise<Session> {
    if (!this.#replicas.has(address)) this.#replicas.set(address, Session.open(address, this.#own, this.#sessionOptions));
    return this.#replicas.get(address)!;
  }

  /** Whether a change of a user reaches a replica within {@link lagMsMax}. */
  async #arrives(address: Address, user: string, hasArrived: (role: RoleRow) => boolean): Promise<boolean> {
    const session = await this.#replica(address);
    for (const endMs = performance.now() + lagMsMax; ; await pause(lookIntervalMs)) {
      if ((await session.query<RoleRow>(rolesQuery, [[user], this.#options.owner])).some(hasArrived)) return true;
      if (performance.now() > endMs) return false;
    }
  }

  async #endSessions(session: Session, user: string, place: string): Promise<string[]> {
    const statement = (waitMs: number): string =>
      `SELECT pg_terminate_backend(pid, ${waitMs}) FROM pg_stat_activity WHERE usename = '${user}'`;
    let advice = 'Run the command again';
    try {
      // The first rounds only signal, because the wait for each connection takes at least 100 ms.
      for (let round = 0; round < disconnectRoundsMax; round++)
        if ((await session.query(statement(round < 2 ? 0 : responseMsMax))).length === 0) return [];
    } catch (error) {
      if (!isDenial(error)) throw error;
      advice = `${this.#own.user} lacks the role pg_signal_backend, so run there as an administrator: ${statement(0)}`;
    }
    const [row] = await session.query<{ readonly count: number }>(connectionsQuery, [[user]]);
    return row === undefined ? [] : [`${user} still has ${formatCount(row.count, 'session')} at ${place}. ${advice}`];
  }

  async #loginAt(address: Address, credential: Credential): Promise<string | null> {
    // The library would use PGPASSWORD in its place.
    if (credential.password === '') return 'the password is empty';
    const { owner } = this.#options;
    let session: Session | undefined;
    try {
      session = await Session.open(address, credential, this.#sessionOptions);
      const [row] = await session.query<{ readonly role: string }>('SELECT current_user AS role');
      if (row!.role === owner) return null;
      throw this.#refusal(`${credential.user} does not act as the owner ${owner}`, this.#setupAdvice, address);
    } catch (error) {
      if (isDenial(error)) return oneLine(error.message);
      throw error;
    } finally {
      await session?.close();
    }
  }

  #query<Row extends QueryResultRow>(text: string, values: unknown[] = []): Promise<Row[]> {
    return this.#atPrimary(this.#session.query<Row>(text, values));
  }

  #atPrimary<Result>(call: Promise<Result>): Promise<Result> {
    return call.catch((error: unknown) => {
      throw failureAt(this.#options, error, this.#setupAdvice);
    });
  }

  #refusal(problem: string, advice: string, address: Address = this.#options): CliError {
    return refusedError(`PostgreSQL at ${placeOf(address)}: ${problem}. ${advice}.`);
  }
}

function generationOf(role: RoleRow | undefined): number {
  return Number(new RegExp(`^${generationStart}(\\d{1,14})$`).exec(role?.comment ?? '')?.[1] ?? 0);
}
