import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

import type { KeyService } from '@env-cli/provider-common';
import { keyServiceRules } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { hashicorpOrSkip, HashicorpServer, managementToken } from '../../../../../test/support/hashicorp-servers.ts';
import { vaultKey } from './vault-key.ts';

const bin = hashicorpOrSkip('vault');
const { signal } = new AbortController();
const cluster = 'c0ffee';

let server: HashicorpServer;
const closing: KeyService[] = [];

async function administer(path: string, body: object): Promise<void> {
  const headers = { 'x-vault-token': managementToken };
  const response = await fetch(`${server.address}/v1/${path}`, { method: 'PUT', headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${path}: HTTP ${response.status}`);
}

async function newKey(
  env: Readonly<Record<string, string>> = { VAULT_TOKEN: managementToken },
  name = `key-${randomUUID().slice(0, 8)}`,
): Promise<KeyService> {
  await administer(`clusters/transit/keys/${name}`, {});
  const service = vaultKey(`clusters/transit/${name}`, {
    hashicorp: { env: { VAULT_ADDR: server.address, ...env } },
  });
  closing.push(service);
  return service;
}

(bin === null ? describe.skip : describe)('a key of the transit engine, at a real server', () => {
  beforeAll(async () => {
    server = await HashicorpServer.start('vault', bin!);
    await administer('sys/mounts/clusters/transit', { type: 'transit' });
  });
  afterAll(async () => {
    for (const service of closing) service.close();
    await server.stop();
  });

  test.each(keyServiceRules)('$title', async ({ run }) => {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-vault-'));
    const file = join(folder, 'token');
    writeFileSync(file, managementToken);
    const service = await newKey({ VAULT_TOKEN_FILE: file });
    const disable = (): void => writeFileSync(file, 'unknown');
    // This version of the server ignores the associated data.
    await expect(run({ service, otherKey: await newKey(), bindsCluster: false, disable })).resolves.toBeUndefined();
    rmSync(folder, { recursive: true });
  });

  test('a new version of the key decrypts earlier master keys', async () => {
    const service = await newKey({ VAULT_TOKEN: managementToken }, 'rotated');
    const wrapped = await service.wrap(new Uint8Array(32), cluster, signal);
    await administer('clusters/transit/keys/rotated/rotate', {});
    expect(await service.unwrap(wrapped, cluster, signal)).toEqual(new Uint8Array(32));
    expect(Buffer.from(await service.wrap(new Uint8Array(32), cluster, signal)).toString()).toMatch(/^vault:v2:/);
  });
});

test('the master key is not sent to another machine without encryption', () => {
  const env = { VAULT_ADDR: 'http://vault.internal:8200', VAULT_TOKEN: 'token' };
  expect(() => vaultKey('transit/key', { hashicorp: { env } })).toThrow('VAULT_ADDR must start with https://');
});

test('the id of the cluster is the associated data, which Vault authenticates since version 1.13', async () => {
  // Our own fake of one call, from the API documentation of the transit secrets engine.
  const encrypted = new Map<string, { readonly plaintext: string; readonly associated_data: string }>();
  const respond = async (request: IncomingMessage): Promise<object> => {
    const body = (await json(request)) as { plaintext: string; ciphertext: string; associated_data: string };
    const found = encrypted.get(body.ciphertext);
    if (found === undefined) {
      const ciphertext = `vault:v1:${encrypted.size}`;
      encrypted.set(ciphertext, body);
      return { data: { ciphertext } };
    }
    const isForeign = found.associated_data !== body.associated_data;
    return isForeign ? { errors: ['cipher: message authentication failed'] } : { data: { plaintext: found.plaintext } };
  };
  const fake = createServer((request, response) => {
    void respond(request).then((body) => response.writeHead('errors' in body ? 400 : 200).end(JSON.stringify(body)));
  });
  await new Promise<void>((resolve) => fake.listen(0, '127.0.0.1', resolve));
  const VAULT_ADDR = `http://127.0.0.1:${(fake.address() as AddressInfo).port}`;
  const service = vaultKey('transit/key', { hashicorp: { env: { VAULT_ADDR, VAULT_TOKEN: 'token' } } });
  const wrapped = await service.wrap(new Uint8Array(32), cluster, signal);
  expect(await service.unwrap(wrapped, cluster, signal)).toEqual(new Uint8Array(32));
  expect(await service.unwrap(wrapped, 'other', signal)).toBeNull();
  service.close();
  fake.close();
});
