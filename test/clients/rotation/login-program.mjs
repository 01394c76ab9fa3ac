// A program with a database. For each port on its standard input, it logs in once, and prints `ok` or the error.
import { createInterface } from 'node:readline';

import { Client } from 'pg';

const { DB_USER: user, DB_PASSWORD: password } = process.env;
for await (const port of createInterface({ input: process.stdin })) {
  const client = new Client({ host: '127.0.0.1', port: Number(port), database: 'payments', user, password });
  client.on('error', () => undefined);
  try {
    await client.connect();
    await client.query('SELECT 1');
    process.stdout.write('ok\n');
  } catch (error) {
    process.stdout.write(`${error.message}\n`);
  } finally {
    await client.end();
  }
}
