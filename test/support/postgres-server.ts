import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { createAuthority, issue } from '@env-cli/certificates';
import { until } from '@env-cli/support/testing';
import { Client } from 'pg';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { condaPrograms, installConda } from './conda-programs.ts';

/** PostgreSQL refuses to run as root. */
export const account = process.geteuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : null;

export type PostgresVersion = 15 | 18;

/** The programs of Debian if they are installed, or else those of conda-forge. `folder` belongs to a server that will run them. */
function programsOf(version: PostgresVersion, folder?: string): { readonly bin: string } | { readonly missing: string } {
  const bin = `/usr/lib/postgresql/${version}/bin`;
  if (existsSync(join(bin, 'initdb'))) return { bin };
  const requirement = `postgresql=${version}`;
  if (account === null || folder === undefined) return condaPrograms(requirement);
  // The account cannot enter the home folder of root. micromamba links the files that it has already downloaded.
  return { bin: installConda(join(folder, 'programs'), [requirement]) };
}

export function postgresMissing(version: PostgresVersion): string | null {
  const programs = programsOf(version);
  return 'missing' in programs ? programs.missing : null;
}

/** A server with TLS that logs each statement. The role `payments` owns the database `payments`. Only `postgres` needs no password. */
export class PostgresServer {
  readonly folder = mkdtempSync(join(tmpdir(), 'env-cli-postgres-'));
  bin = '';
  port = 0;
  ca = '';
  log = '';
  #process: ChildProcess | null = null;
  #admin: Client | null = null;

  async start(version: PostgresVersion, host = '127.0.0.1'): Promise<void> {
    const { folder } = this;
    const programs = programsOf(version, folder);
    if ('missing' in programs) throw new Error(programs.missing);
    this.bin = programs.bin;
    const authority = await createAuthority();
    const { certificate, key } = await issue(authority, { memberId: 1, hosts: [host] }, 30);
    this.ca = authority.certificate;
    await this.#run({ certificate, key, host }, ['initdb', '-E', 'UTF8']);
    await this.sql('CREATE ROLE payments');
    await this.sql('CREATE DATABASE payments OWNER payments');
  }

  /** Starts as a streaming replica, which applies each change after `lagMs`. */
  async follow({ bin, ca, folder, port }: PostgresServer, lagMs: number): Promise<void> {
    [this.bin, this.ca] = [bin, ca];
    const [certificate, key] = ['cert.pem', 'key.pem'].map((name) => readFileSync(join(folder, name), 'utf8'));
    const copy = ['pg_basebackup', '-h', '127.0.0.1', '-p', String(port), '--write-recovery-conf', '--checkpoint=fast'];
    await this.#run({ certificate: certificate!, key: key!, host: '127.0.0.1' }, copy, `recovery_min_apply_delay=${lagMs}`);
  }

  /** The first list is the command that creates the data directory. */
  async #run(
    { certificate, key, host }: Readonly<Record<'certificate' | 'key' | 'host', string>>,
    [program, ...flags]: readonly string[],
    ...further: string[]
  ): Promise<void> {
    const { folder } = this;
    this.port = (await freePorts(1))[0]!;
    const files = {
      'cert.pem': certificate,
      'key.pem': key,
      hba: 'host all,replication postgres all trust\nhost all all all scram-sha-256\n',
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text, { mode: 0o600 });
    if (account !== null) for (const name of ['', ...Object.keys(files)]) chownSync(join(folder, name), account.uid, account.gid);
    const options = { ...account, cwd: folder, env: {} };
    await promisify(execFile)(join(this.bin, program!), ['-D', 'data', '-U', 'postgres', '--no-sync', ...flags], options);
    const settings = [
      ...further,
      ...`port=${this.port} listen_addresses=${host} unix_socket_directories= fsync=off log_statement=all ssl=on`.split(' '),
      ...Object.entries({ hba_file: 'hba', ssl_cert_file: 'cert.pem', ssl_key_file: 'key.pem' }).map(
        ([setting, name]) => `${setting}=${join(folder, name)}`,
      ),
    ];
    const words = ['-D', 'data', ...settings.map((setting) => `--${setting}`)];
    const child = (this.#process = spawn(join(this.bin, 'postgres'), words, { ...options, stdio: ['ignore', 'ignore', 'pipe'] }));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.log += text));
    await until(() => this.log.includes('ready to accept') || child.exitCode !== null, 60_000);
    if (child.exitCode !== null) throw new Error(this.log);
    this.#admin = await this.connect({ user: 'postgres', password: '', database: 'postgres', host });
  }

  /** Runs statements as the superuser. */
  async sql(text: string): Promise<unknown[]> {
    return (await this.#admin!.query(text)).rows;
  }

  async connect(options: { user: string; password: string; database?: string; host?: string; port?: number }): Promise<Client> {
    const client = new Client({ host: '127.0.0.1', port: this.port, database: 'payments', ssl: false, ...options });
    client.on('error', () => undefined);
    await client.connect();
    return client;
  }

  async close(): Promise<void> {
    await this.#admin?.end();
    if (this.#process?.exitCode === null) {
      this.#process.kill('SIGINT');
      await once(this.#process, 'exit');
    }
    rmSync(this.folder, { recursive: true, force: true });
  }
}
