import { expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { go, goFindings, goMissing } from '../../support/go-checks.ts';

describeWhere('the Terraform provider', goMissing, () => {
  test('gofmt and go vet find nothing in the provider', async () => {
    expect(await goFindings('sdk/terraform')).toBe('');
  }, 900_000);

  test('the rules for drift and conflicts pass their unit tests', async () => {
    expect(await go('sdk/terraform', 'test', '-vet=off', './internal/owned')).toMatch(/^ok/);
  }, 300_000);
});
