/** The HTTP load of `http.ts`. It is a separate process, so that it does not delay the measured client. */
import { globalAgent } from 'node:http';
import { setTimeout } from 'node:timers/promises';

import { HttpUser, writeOf } from '../api/http/requests.ts';

// Each waiting client keeps its connection.
globalAgent.maxFreeSockets = Infinity;

const [origin, waitingCount] = process.argv.slice(2) as [string, string];
const user = new HttpUser(origin);
const counts: Record<string, number> = {};
const count = (what: string): number => (counts[what] = (counts[what] ?? 0) + 1);

async function follow(etag: string): Promise<void> {
  for (let known = etag; ;) {
    const { headers, outcome } = await user.send('/v1/environments/web?wait=5m', {
      headers: { 'x-env-cli': 'true', 'if-none-match': known },
    });
    known = headers.etag ?? known;
    count(`wait: ${outcome}`);
  }
}

async function repeat(what: string, method: string, request: object): Promise<void> {
  const sent = { body: Buffer.from(JSON.stringify(request)), headers: { 'content-type': 'application/json' } };
  for (;;) {
    const { status, body } = await user.open(`/envcli.v1.Environments/${method}`, sent);
    await body.forEach(() => undefined);
    count(`${what}: ${status}`);
  }
}

const valuesOf = (length: number, bytes: number): Record<string, string> =>
  Object.fromEntries(Array.from({ length }, (_, n) => [`V${n}`, 'x'.repeat(bytes)]));

for (let n = 0; n < 100; n++) await user.call('Environments/Write', writeOf('create', `large/${n}`, valuesOf(500, 40)));
await user.call('Environments/Write', writeOf('create', 'written', {}));
const { etag } = (await user.send('/v1/environments/web', { headers: { 'x-env-cli': 'true' } })).headers;
for (let n = 1; n <= Number(waitingCount); n++) {
  follow(etag!).catch((error: Error) => count(`wait: ${error.message}`));
  if (n % 100 === 0) await setTimeout(100);
}

process.once('message', () => {
  const variables = Array.from({ length: 4_000 }, (_, n) => ({ name: `V${n}`, value: 'x'.repeat(230) }));
  const operations = Array.from({ length: 4 }, (_, n) => ({ environment: `large/${n}`, set: { variables } }));
  void repeat('4 MB with 48,000 values', 'Write', { operations });
  void repeat('a write of 4,000 variables', 'Write', writeOf('set', 'written', valuesOf(4_000, 200)));
  void repeat('a page of 50,000 variables', 'List', { prefix: 'large/' });
  process.once('message', () => process.send!(counts));
});
process.on('disconnect', () => process.exit());
process.send!('ready');
