import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { SecretManagerServiceClient } from '@google-cloud/secret-manager/build/src/v1/index.js';
import { create, toBinary } from '@bufbuild/protobuf';
import { anyPack } from '@bufbuild/protobuf/wkt';
import { ErrorInfoSchema, RetryInfoSchema, StatusSchema } from '@env-cli/wire';
import { Metadata, status } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { Connection } from './connection.ts';
import { crc32c } from './crc32c.ts';
import { Refused } from './testing/fake-google.ts';
import { FakeSecretManager } from './testing/fake-secret-manager.ts';

const place = { project: 'test-project', location: '', serviceAccount: '' };
const call = {
  method: 'listSecrets',
  request: { parent: 'projects/test-project' },
  routing: {},
  doing: 'listing',
  isPage: true,
} as const;
const { signal } = new AbortController();
let folder: string;
let fake: FakeSecretManager;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'env-cli-google-'));
  fake = await FakeSecretManager.start();
});
afterAll(() => {
  fake.stop();
  rmSync(folder, { recursive: true });
});

/** A connection that can reach nothing but a closed port or the fake. */
function connect(credentialsFile: string, url = 'https://127.0.0.1:9'): Connection {
  const env = { CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER: url };
  return new Connection({
    service: 'secretmanager',
    place,
    settings: { credentialsFile, env },
    client: SecretManagerServiceClient,
  });
}

test('a missing credentials file is a temporary failure, and the file is read again by the next call', async () => {
  const path = join(folder, 'missing.json');
  const connection = connect(path);
  await expect(connection.attempt(call, signal)).rejects.toMatchObject({
    class: 'unavailable',
    message: `reading the credentials: the credentials file ${path} cannot be used (ENOENT)`,
  });
  for (const content of ['{ "private_key": "s3cret" ', 'null', '{}']) {
    writeFileSync(path, content);
    await expect(connection.attempt(call, signal)).rejects.toMatchObject({
      message: `reading the credentials: the credentials file ${path} cannot be used`,
    });
  }
  await connection.close();
});

test('a call makes one attempt, although the SDK would retry its code', async () => {
  const connection = connect('', `http://127.0.0.1:${fake.port}`);
  fake.before = () => {
    throw new Refused(status.UNAVAILABLE, 'try again');
  };
  await expect(connection.attempt(call, signal)).rejects.toMatchObject({ class: 'unavailable' });
  expect(fake.calls).toHaveLength(1);
  await connection.close();
});

test('the reason and the delay in the details of a failed call are read', async () => {
  const connection = connect('', `http://127.0.0.1:${fake.port}`);
  const details = create(StatusSchema, {
    code: status.RESOURCE_EXHAUSTED,
    details: [
      anyPack(ErrorInfoSchema, create(ErrorInfoSchema, { reason: 'RATE_LIMIT_EXCEEDED', domain: 'googleapis.com' })),
      anyPack(RetryInfoSchema, create(RetryInfoSchema, { retryDelay: { seconds: 7n } })),
    ],
  });
  const metadata = new Metadata();
  metadata.set('grpc-status-details-bin', Buffer.from(toBinary(StatusSchema, details)));
  fake.before = () => {
    throw new Refused(status.RESOURCE_EXHAUSTED, 'Quota exceeded', metadata);
  };
  await expect(connection.attempt(call, signal)).rejects.toMatchObject({
    class: 'throttled',
    retryAfterMs: 7_000,
    message: 'listing: RESOURCE_EXHAUSTED (RATE_LIMIT_EXCEEDED): Google requests fewer calls',
  });
  await connection.close();
});

test('the checksum of a value is CRC32C', () => {
  expect(crc32c(Buffer.from('123456789'))).toBe(0xe306_9283);
});
