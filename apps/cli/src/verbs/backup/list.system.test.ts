import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { backupName } from '@env-cli/provider-registry';

import { run } from '../../testing/run-program.ts';

const names = [1, 2].map((revision) => backupName('c1c1c1c1', revision * 1_000, revision));
const pageOf = {
  s3: (name: string, next: string) =>
    `<ListBucketResult><Name>bucket</Name><Contents><Key>${name}</Key><Size>7</Size></Contents>` +
    `<NextContinuationToken>${next}</NextContinuationToken></ListBucketResult>`,
  gs: (name: string, nextPageToken: string) =>
    JSON.stringify({ kind: 'storage#objects', items: [{ name, size: '7' }], nextPageToken }),
};
let respond: (url: string) => string;
const server = createServer(({ url = '' }, response) => {
  const body = respond(url);
  response.setHeader('content-type', body.startsWith('{') ? 'application/json' : 'text/xml').end(body);
});

beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(server.close(), 'close'));

describe.each(['s3', 'gs'] as const)('backup list with %s', (scheme) => {
  const list = (verb = 'list') =>
    run(
      ['backup', verb, `${scheme}://bucket?endpoint=http://127.0.0.1:${(server.address() as AddressInfo).port}`, '-o', 'json'],
      { env: { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' } },
    );

  test('backup list shows the backups of all pages, newest first', async () => {
    respond = (url) => (url.includes('oken=second') ? pageOf[scheme](names[1]!, '') : pageOf[scheme](names[0]!, 'second'));
    expect(JSON.parse((await list()).stdout)).toMatchObject([{ revision: 2, bytes: 7, cluster: 'c1c1c1c1' }, { revision: 1 }]);
  });

  test('verify does not take a backup from the future for the newest one', async () => {
    respond = () => pageOf[scheme](backupName('c1c1c1c1', Date.now() + 3_600_000, 1), '');
    expect(await list('verify')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('has a time in the future') });
  });

  test('backup list does not take the page of a proxy for an empty bucket', async () => {
    respond = () => '<html><body>Log in</body></html>';
    expect(await list()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('check the URL and the proxy') });
  });
});

test.each(['list', 'verify'])('backup %s refuses a URL with credentials, and does not print them', async (verb) => {
  expect(await run(['backup', verb, 's3://id:hush@bucket'])).toMatchObject({
    exitCode: 2,
    stderr: expect.not.stringContaining('hush'),
  });
});

test.each([
  ['s3://bucket/prod', "run 'env-cli backup --now'"],
  ['--now prod', '--now takes no file'],
  ['drill s3://bucket/prod', 'Give a URL with --from'],
  ['dril', "Did you mean 'env-cli backup drill'?"],
])('backup %s names the likely mistake', async (words, message) => {
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect((await run(['backup', ...words.split(' '), '-e', endpoint, '--timeout', '100ms'])).stderr).toContain(message);
});
