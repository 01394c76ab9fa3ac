import { conformanceCases, inUseCases } from '@env-cli/outbox/testing';
import { storyCases } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { originCases } from '../../../../../test/support/adoption-rules.ts';
import { kubernetesOrSkip, KubernetesServer } from '../../../../../test/support/kubernetes-server.ts';
import { kubernetesUnderTest } from './testing/kubernetes-stores.ts';

const programs = kubernetesOrSkip();
const rules = [
  ...conformanceCases,
  ...inUseCases('adoption', 'tags', 'manage', 'addOddObjects'),
  ...originCases,
  ...storyCases.filter((story) => story.layout === 'blob'),
];

(programs === null ? describe.skip : describe)('the conformance suite with kubernetes against a real control plane', () => {
  let server: KubernetesServer;

  beforeAll(async () => {
    server = await KubernetesServer.start(programs!, { controllers: null });
  });
  afterAll(async () => server?.stop());

  describe.each([
    ['a Secret for each environment', 'secret', 'off'],
    ['a ConfigMap for each environment', 'config-map', 'off'],
    ['a Secret for each environment and restarts of workloads', 'secret', 'on'],
  ] as const)('with %s', (_title, object, restart) => {
    test.each(rules)('$title', async ({ run }) => {
      const target = await kubernetesUnderTest(server, object, { restart });
      try {
        await expect(run(target)).resolves.toBeUndefined();
      } finally {
        await target.close();
      }
    });
  });
});
