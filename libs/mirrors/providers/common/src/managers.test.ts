import { expect, test } from '@jest/globals';

import { managerOfTags } from './managers.ts';

test.each([
  ['aws:cloudformation:stack-name', 'db', 'CloudFormation'],
  ['ManagedBy', 'terraform', 'terraform'],
  ['app.kubernetes.io/managed-by', 'Helm', 'Helm'],
  ['Terraform', 'True', 'Terraform'],
  ['Terraform', 'false', undefined],
  ['managed_by', 'platform-team', undefined],
  ['app.kubernetes.io/managed-by', 'env-cli', undefined],
  ['purpose', 'terraform', undefined],
])('the tag %s=%s names the manager %s', (key, value, name) => {
  expect(managerOfTags({ team: 'shop', [key]: value })?.name).toBe(name);
});
