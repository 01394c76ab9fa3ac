import { conformanceCases, hiddenValueCases } from '@env-cli/outbox/testing';
import { describe, expect, test } from '@jest/globals';

import { conformanceTargetOf } from './testing/conformance-target.ts';
import { inWorld } from './testing/list-world.ts';
import { platformsUnderTest } from './testing/platform-under-test.ts';

describe.each(await platformsUnderTest())('the conformance suite with $platform.name', (underTest) => {
  describe.each([
    { variables: 'secrets', rules: hiddenValueCases },
    { variables: 'plain variables', rules: conformanceCases },
  ])('against a contract fake with $variables', ({ variables, rules }) => {
    test.each(rules)(
      '$title',
      inWorld(underTest, (world, { run }) =>
        expect(run(conformanceTargetOf(underTest, world, variables === 'secrets'))).resolves.toBeUndefined(),
      ),
    );
  });
});
