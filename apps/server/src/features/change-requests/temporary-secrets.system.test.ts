import { View } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { set } from '../../testing/linked-api.ts';
import { keepOperation } from '../../testing/operations.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const temporary = { temporarySeconds: 60n };
const unmarked = [set('app/prod', { KEY: { value: 'second', secret: false } })];
let app: ProtectedApi;

beforeEach(async () => {
  app = await ProtectedApi.start();
});
afterEach(() => app.close());

async function markDuringTemporaryValue(): Promise<void> {
  await app.writeAs('eve', [set('app/prod', { KEY: 'first' })], temporary);
  await app.write([keepOperation('app/prod', 'KEY', { secret: true })]);
}

test('a second temporary value does not remove the secret mark from the earlier definition', async () => {
  await app.write([set('app/prod', { KEY: 'tiger' })]);
  await markDuringTemporaryValue();
  await app.writeAs('eve', unmarked, temporary);
  await app.work(60_000);
  expect((await app.get('app/prod', View.FULL)).variables).toMatchObject([{ value: 'tiger', secret: true }]);
});

test('a write of the temporary value without its secret mark does not bring the earlier value back', async () => {
  await app.write([set('app/prod', { KEY: 'tiger' })]);
  await markDuringTemporaryValue();
  await app.writeAs('eve', [set('app/prod', { KEY: { value: 'first', secret: false } })]);
  await app.work(60_000);
  expect(await app.values('app/prod')).toEqual({ KEY: 'first' });
});

test('a second temporary value is refused if the earlier value cannot get the secret mark', async () => {
  await app.write([set('app/prod', { KEY: { value: 'tiger', secret: false } })]);
  await markDuringTemporaryValue();
  expect(await app.refused(() => app.writeAs('eve', unmarked, temporary))).toMatch(/^invalid.*has become a secret/);
});
