import { expect, test } from '@jest/globals';

import type { Kube } from '../kube/kube.ts';
import { declaredValuesOf } from './declared-values.ts';

const metadata = { namespace: 'shop', name: 'web', uid: 'u', resourceVersion: '7', creationTimestamp: '2026-01-01T00:00:00Z' };

/** Without `valueFrom`, no call reaches Kubernetes. */
async function valueOf(variable: { readonly value: string; readonly secret?: boolean }): Promise<unknown> {
  return (await declaredValuesOf({} as Kube, { metadata, spec: { variables: [{ name: 'A', ...variable }] } })).get('A');
}

test.each([
  [{ value: 'info' }, { value: 'info', secret: false }],
  [
    { value: 'info', secret: false },
    { value: 'info', secret: false, isDeclared: true },
  ],
  [{ value: 'sealed:v1:x' }, { sealed: 'sealed:v1:x' }],
  [{ value: 'sealed:v2:x' }, { sealed: 'sealed:v2:x' }],
  [
    { value: 'sealed:v1:x', secret: true },
    { sealed: 'sealed:v1:x', isDeclared: true },
  ],
])('the variable %j declares %j', async (variable, expected) => {
  expect(await valueOf(variable)).toEqual(expected);
});

test('a sealed value with `secret: false` is refused', async () => {
  await expect(valueOf({ value: 'sealed:v1:x', secret: false })).rejects.toThrow("Remove 'secret: false'");
});

test('a value that SOPS has not decrypted is refused', async () => {
  await expect(valueOf({ value: 'ENC[AES256_GCM,data:x]' })).rejects.toThrow('SOPS encrypted');
});
