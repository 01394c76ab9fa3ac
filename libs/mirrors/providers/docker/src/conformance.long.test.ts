import { conformanceCases, hiddenValueCases, inUseCases } from '@env-cli/outbox/testing';
import { StoreHarness, storyCases } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { originCases } from '../../../../../test/support/adoption-rules.ts';
import { DockerEngine, dockerOrSkip } from '../../../../../test/support/docker-engine.ts';
import { dockerUnderTest } from './testing/docker-stores.ts';

const root = dockerOrSkip();

(root === null ? describe.skip : describe)('the conformance suite with docker-swarm against a real engine', () => {
  let engine: DockerEngine;

  beforeAll(async () => {
    engine = await DockerEngine.start(root!);
  });
  afterAll(async () => engine?.stop());

  test('a released secret keeps its value and loses the labels of the mirror', async () => {
    const target = dockerUnderTest(engine, 'secret', 'blob');
    const harness = new StoreHarness(target.open);
    try {
      harness.define(target.definition);
      await harness.startLeader();
      harness.cluster.write('shop', { A: '1' });
      await harness.settled();
      harness.cluster.undefine(1, 'release');
      await harness.settled();
      expect((await target.objects()).map(({ labels }) => labels)).toEqual([{}]);
      expect(await target.contents(['shop'])).toEqual({ shop: { A: '1' } });
    } finally {
      await harness.close();
      await target.close();
    }
  });

  describe.each([
    ['a secret for each variable', 'secret', 'per-variable', 'off'],
    ['a secret for each environment and updates of services', 'secret', 'blob', 'on'],
    ['a config for each variable and updates of services', 'config', 'per-variable', 'on'],
    ['a config for each environment', 'config', 'blob', 'off'],
  ] as const)('with %s', (_title, kind, layout, updates) => {
    // A secret hides its value, so a mirror cannot adopt it.
    const rules =
      kind === 'secret'
        ? [...hiddenValueCases, ...inUseCases('addOddObjects'), ...originCases.slice(0, 2)]
        : [...conformanceCases, ...inUseCases('adoption', 'tags', 'manage', 'addOddObjects'), ...originCases];
    test.each([...rules, ...storyCases.filter((story) => story.layout === layout)])('$title', async ({ run }) => {
      const target = dockerUnderTest(engine, kind, layout, { update_services: updates });
      try {
        await expect(run(target)).resolves.toBeUndefined();
      } finally {
        await target.close();
      }
    });
  });
});
