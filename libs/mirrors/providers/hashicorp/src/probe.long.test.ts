import { probeTarget } from '@env-cli/outbox/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { hashicorpOrSkip, HashicorpServer, managementToken } from '../../../../../test/support/hashicorp-servers.ts';
import { consulUnderTest } from './testing/hashicorp-stores.ts';

const bin = hashicorpOrSkip('consul');

(bin === null ? describe.skip : describe)('a test of Consul with ACLs', () => {
  let server: HashicorpServer;
  beforeAll(async () => {
    server = await HashicorpServer.start('consul', bin!);
  });
  afterAll(() => server.stop());

  async function create(kind: string, body: object): Promise<{ readonly SecretID: string }> {
    const request = { method: 'PUT', headers: { 'X-Consul-Token': managementToken }, body: JSON.stringify(body) };
    return (await (await fetch(`${server.address}/v1/acl/${kind}`, request)).json()) as { SecretID: string };
  }

  test.each([
    ['write', 'ok ok ok ok ok', []],
    ['read', 'ok failed not-checked not-checked not-checked', ['key:write']],
    ['deny', 'failed failed failed not-checked not-checked', ['key:read', 'key:write']],
  ])('a token with the policy %s has the results %s, and lacks %j', async (policy, results, missing) => {
    await create('policy', { Name: policy, Rules: `key_prefix "env-cli-test/" { policy = "${policy}" }` });
    const { SecretID } = await create('token', { Policies: [{ Name: policy }] });
    expect(await probeTarget(consulUnderTest(server.address, SecretID, 'per-variable'))).toMatchObject({
      results,
      missing,
      remaining: [],
    });
  });

  test('an unknown token does not count as a missing permission', async () => {
    expect(await probeTarget(consulUnderTest(server.address, 'unknown', 'blob'))).toMatchObject({ missing: [], remaining: [] });
  });
});
