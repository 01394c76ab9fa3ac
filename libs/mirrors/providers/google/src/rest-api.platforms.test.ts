import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, expect, test } from '@jest/globals';

import { RestApi, type RestCall } from './rest-api.ts';
import { FakeCloudRun } from './testing/fake-cloud-run.ts';
import { RestRefused } from './testing/fake-rest.ts';

const place = { project: 'test-project', location: 'europe-west1', serviceAccount: '' };
const path = 'v2/projects/test-project/locations/europe-west1/services/shop';
const read: RestCall = { method: 'GET', path, doing: 'reading shop' };
const { signal } = new AbortController();

const closing: (() => void)[] = [];
afterEach(() => {
  for (const close of closing.splice(0)) close();
});

/** An API that can reach nothing but a port of this machine. */
function apiAt(port: number, credentialsFile = '', scheme = 'http'): RestApi {
  return new RestApi('run', place, {
    credentialsFile,
    env: { CLOUDSDK_API_ENDPOINT_OVERRIDES_RUN: `${scheme}://127.0.0.1:${port}` },
  });
}

async function fakeRun(): Promise<FakeCloudRun> {
  const fake = await FakeCloudRun.start();
  closing.push(() => fake.stop());
  fake.deploy('shop');
  return fake;
}

test('an emulator gets no credentials', async () => {
  const fake = await fakeRun();
  await expect(apiAt(fake.port).attempt(read, signal)).resolves.toMatchObject({ code: 0 });
  expect(fake.requests[0]!.headers['authorization']).toBeUndefined();
});

test.each([
  [404, 'NOT_FOUND', 'conflict', 'NOT_FOUND: it no longer exists'],
  [403, 'PERMISSION_DENIED', 'refused', 'the credentials have no permission'],
  [409, 'ABORTED', 'conflict', 'another program changes it at the same time'],
  [429, 'RESOURCE_EXHAUSTED', 'throttled', 'Google requests fewer calls'],
  [503, 'UNAVAILABLE', 'unavailable', 'Google requests another attempt'],
])('a response with HTTP %i and %s has a class, and its message is not passed on', async (status, code, failure, text) => {
  const fake = await fakeRun();
  fake.before = () => {
    throw new RestRefused(status, code, 's3cret');
  };
  const error = await apiAt(fake.port)
    .attempt(read, signal)
    .catch((caught: unknown) => caught);
  expect(error).toMatchObject({ class: failure, message: expect.stringContaining(text) });
  expect(String(error)).not.toContain('s3cret');
});

test.each([200, 404, 502])('the page of a proxy with HTTP %i never counts as an answer of Google', async (status) => {
  const server: Server = createServer((_request, response) => response.writeHead(status).end('<html>Not found</html>'));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closing.push(() => server.close());
  const { port } = server.address() as AddressInfo;
  await expect(apiAt(port).attempt({ ...read, expected: [5] }, signal)).rejects.toMatchObject({ class: 'connection-lost' });
});

test('an abort at any moment ends a call with a body', async () => {
  const fake = await fakeRun();
  const api = apiAt(fake.port);
  for (let ticks = 0; ticks < 30; ticks++) {
    const controller = new AbortController();
    const call = api
      .attempt({ ...read, method: 'PATCH', body: { etag: '' } }, controller.signal)
      .catch((error: unknown) => error);
    for (let tick = 0; tick < ticks; tick++) await (tick % 5 === 4 ? new Promise(setImmediate) : null);
    controller.abort();
    expect(['timed-out', 'refused']).toContain(((await call) as { class: string }).class);
  }
});

test('missing credentials are a temporary failure, and no call is made', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-google-'));
  closing.push(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'key.json');
  const problem = `reading the credentials: the credentials file ${file} cannot be used`;
  const api = apiAt(9, file, 'https');
  await expect(api.attempt(read, signal)).rejects.toMatchObject({ class: 'unavailable', message: `${problem} (ENOENT)` });
  writeFileSync(file, '{ "private_key": "s3cret" ');
  await expect(api.attempt(read, signal)).rejects.toMatchObject({ class: 'unavailable', message: problem });
});

test('a closed port is a lost connection', async () => {
  await expect(apiAt(9).attempt(read, signal)).rejects.toMatchObject({
    class: 'connection-lost',
    message: expect.stringContaining('reading shop: the connection failed (ECONNREFUSED)'),
  });
});
