import { createSecretKey } from 'node:crypto';

import { create } from '@bufbuild/protobuf';
import { sealingSeedOf } from '@env-cli/encryption';
import { CompareSecretsRequestSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { candidateValuesOf } from '../../features/environments/secret-comparison.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import type { Keyring } from './keyring.ts';
import { SealedValues } from './sealed-values.ts';
import { SealingKeys } from './sealing-keys.ts';

const seed = sealingSeedOf({ hashKey: createSecretKey(Buffer.alloc(32, 1)), dataKey: createSecretKey(Buffer.alloc(32, 2)) });
const keyring = { newestId: 1, sealingSeed: () => seed } as unknown as Keyring;
const member = FakeMember.alone();
const values = new SealedValues(new SealingKeys(member, keyring));
/** Made with the Python library pyhpke. Repositories contain such values, so it must open in every version. */
const golden = {
  place: { namespace: 'default', environment: 'shop/payments', variable: 'KEY' },
  sealed:
    'sealed:v1:AAHLKmsq2QrIVyTj9zL0UAvuSvxCq_Mxb912m9VmyWW1FkpVYNP1I1gC-gISu1ewHxAUPBMOhgPMrcDxPqVIi-1LMdbU5BKXA33Lq8P45sKh0KPKyeKeQg',
};
const open = (count: number) =>
  values.open(
    Array.from({ length: count }, () => golden),
    'operations',
    Infinity,
  );

test('a value that another implementation has sealed opens', async () => {
  expect(await open(1)).toEqual([{ value: 'grüße' }]);
});

test('a call with one sealed value does not wait for an earlier call with many', async () => {
  const many = open(100);
  expect(await Promise.race([many, open(1)])).toHaveLength(1);
  await many;
});

test('the numbers of sealed values and of concurrent calls are limited', async () => {
  await expect(open(4_097)).rejects.toMatchObject({ refusal: { code: 'invalid' } });
  const running = Array.from({ length: 64 }, () => open(1));
  await expect(open(1)).rejects.toMatchObject({ code: 'too-busy' });
  await Promise.all(running);
  expect(await open(1)).toHaveLength(1);
});

test('no value is opened after the deadline of its call', async () => {
  await expect(values.open([golden], 'operations', 0)).rejects.toThrow('the deadline passed');
});

test('one comparison cannot test several guesses of a secret', async () => {
  const candidates = ['a', 'b'].map((value) => ({ name: 'KEY', content: { case: 'value' as const, value } }));
  const request = create(CompareSecretsRequestSchema, { name: 'shop', candidates });
  await expect(candidateValuesOf(request, values, Infinity)).rejects.toMatchObject({ refusal: { field: 'candidates' } });
});

test('a member without a master key has no public key', async () => {
  await expect(new SealingKeys(member, null).publicKey('first', Infinity)).rejects.toMatchObject({
    refusal: { code: 'no-sealing-key' },
  });
});
