import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brotliCompressSync } from 'node:zlib';

import { afterAll, expect, test } from '@jest/globals';

import { ApiListener } from './listener/api-listener.ts';
import { consoleRoute } from './pages.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-pages-'));
writeFileSync(join(folder, 'index.html.br'), brotliCompressSync('page'));
writeFileSync(join(folder, 'main-A1.js.br'), brotliCompressSync('script'));
const listener = new ApiListener({
  routes: [consoleRoute(folder)],
  tls: null,
  publicUrl: null,
  trustedProxies: [],
  onFault: () => undefined,
});
// No request reads a file.
rmSync(folder, { recursive: true });
await listener.listen({ host: '127.0.0.1', port: 0 });
afterAll(() => listener.close(0));

async function get(path: string, encoding = 'gzip'): Promise<Record<string, unknown>> {
  const response = await fetch(`http://127.0.0.1:${listener.port}${path}`, {
    headers: { 'accept-encoding': encoding, 'sec-fetch-site': 'cross-site' },
  });
  return { status: response.status, text: await response.text(), ...Object.fromEntries(response.headers) };
}

test.each(['/', '/ui/', '/ui/callback?code=1', '/ui/e/shop/web.js'])(
  'a link to %s leads to the page with its policies',
  async (path) => {
    expect(await get(path)).toMatchObject({
      text: 'page',
      'cache-control': 'no-store',
      'content-security-policy': expect.stringContaining("trusted-types 'none'"),
      'cross-origin-opener-policy': 'same-origin',
      'referrer-policy': 'same-origin',
    });
  },
);

test.each([
  ['gzip, br', 'br'],
  ['gzip, deflate', 'gzip'],
  ['br;q=0, gzip', 'gzip'],
  ['identity', undefined],
  ['gzip;q=0', undefined],
])('a client that accepts %s gets a file with the encoding %s', async (accepted, encoding) => {
  const reply = await get('/ui/assets/main-A1.js', accepted);
  expect(reply).toMatchObject({ text: 'script', 'cache-control': expect.stringContaining('immutable') });
  expect(reply['content-encoding']).toBe(encoding);
});

test('a file of another version is missing, and no cache keeps that', async () => {
  expect(await get('/ui/assets/main-B2.js')).toMatchObject({ status: 404, 'cache-control': 'no-store' });
});
