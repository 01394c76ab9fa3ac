import { conformanceCases, inUseCases } from '@env-cli/outbox/testing';
import { type StoreUnderTest, storyCases } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { originCases } from '../../../../../test/support/adoption-rules.ts';
import { hashicorpOrSkip, HashicorpServer, managementToken } from '../../../../../test/support/hashicorp-servers.ts';
import { consulUnderTest, nomadUnderTest } from './testing/hashicorp-stores.ts';

const stores: readonly {
  readonly title: string;
  readonly server: 'consul' | 'nomad';
  readonly layout: 'per-variable' | 'blob';
  readonly open: (address: string) => StoreUnderTest;
}[] = [
  {
    title: 'consul-kv in the layout per-variable',
    server: 'consul',
    layout: 'per-variable',
    open: (address) => consulUnderTest(address, managementToken, 'per-variable'),
  },
  {
    title: 'consul-kv in the layout blob',
    server: 'consul',
    layout: 'blob',
    open: (address) => consulUnderTest(address, managementToken, 'blob'),
  },
  { title: 'nomad-variables', server: 'nomad', layout: 'blob', open: (address) => nomadUnderTest(address) },
];

describe.each(stores)('the conformance suite with $title', ({ server: name, layout, open }) => {
  const bin = hashicorpOrSkip(name);
  let server: HashicorpServer;

  beforeAll(async () => {
    if (bin !== null) server = await HashicorpServer.start(name, bin);
  });
  afterAll(async () => server?.stop());

  // This version of Nomad has no locks.
  const inUse = [...inUseCases('adoption', 'tags', 'addOddObjects'), ...(name === 'consul' ? inUseCases('manage') : [])];
  const rules = [...conformanceCases, ...inUse, ...originCases, ...storyCases.filter((story) => story.layout === layout)];
  (bin === null ? describe.skip : describe)('against a real server', () => {
    test.each(rules)('$title', async ({ run }) => {
      const target = open(server.address);
      try {
        await expect(run(target)).resolves.toBeUndefined();
      } finally {
        await target.close();
      }
    });
  });
});
