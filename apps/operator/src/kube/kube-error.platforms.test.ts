import { expect, test } from '@jest/globals';

import { KubeError } from './kube-error.ts';

test.each([
  [`secrets "a" is forbidden: ValidatingAdmissionPolicy 'labels' with binding 'all' denied request: hunter2`, 'labels'],
  ['admission webhook "validation.gatekeeper.sh" denied the request: [azurepolicy-probes] hunter2', 'azurepolicy-probes'],
  ['admission webhook "check.example.com" denied the request: [hunter2] is wrong', 'check.example.com'],
  ['Invalid value: admission webhook "hunter2" denied the request', null],
])('a refusal names its admission policy, and quotes nothing else: %s', (message, policy) => {
  const error = new KubeError('POST /a', 403, { reason: 'Forbidden', message });
  expect(error.policy).toBe(policy);
  expect(error.message).not.toContain('hunter2');
});
