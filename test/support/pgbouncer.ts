import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { Client } from 'pg';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { account, type PostgresServer } from './postgres-server.ts';

const program = '/usr/sbin/pgbouncer';

export function pgBouncerMissing(): string | null {
  return existsSync(program) ? null : 'the Debian package pgbouncer is not installed';
}

/** PgBouncer in transaction mode, with the certificate of its server. */
export class PgBouncer {
  port = 0;
  log = '';
  #process: ChildProcess | null = null;

  /** With `auth_user`, it asks the server for passwords. With `auth_file`, it knows only its administrator. */
  async start({ folder, port }: PostgresServer, passwords: 'auth_user' | 'auth_file'): Promise<void> {
    this.port = (await freePorts(1))[0]!;
    const [settings, users] = [join(folder, `pgbouncer-${this.port}.ini`), join(folder, 'pgbouncer-users')];
    writeFileSync(users, '"admin" "admin"\n"postgres" "unused"\n');
    writeFileSync(
      settings,
      `[databases]
payments = host=127.0.0.1 port=${port} ${passwords === 'auth_user' ? 'auth_user=postgres' : ''}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${this.port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = ${users}
admin_users = admin
pool_mode = transaction
server_idle_timeout = 1
client_tls_sslmode = allow
client_tls_cert_file = ${join(folder, 'cert.pem')}
client_tls_key_file = ${join(folder, 'key.pem')}
`,
    );
    const child = (this.#process = spawn(program, [settings], { ...account, env: {}, stdio: ['ignore', 'ignore', 'pipe'] }));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.log += text));
    await until(() => this.log.includes('process up') || child.exitCode !== null, 60_000);
    if (child.exitCode !== null) throw new Error(this.log);
  }

  /** Runs commands in its console, one at a time as psql does. */
  async command(commands: string): Promise<void> {
    const client = new Client({ host: '127.0.0.1', port: this.port, database: 'pgbouncer', user: 'admin', password: 'admin' });
    await client.connect();
    try {
      for (const command of commands.split(';').filter((each) => each.trim() !== '')) await client.query(command.trim());
    } finally {
      await client.end();
    }
  }

  async close(): Promise<void> {
    if (this.#process?.exitCode !== null) return;
    this.#process.kill('SIGKILL');
    await once(this.#process, 'exit');
  }
}
