import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';

import { create, toBinary } from '@bufbuild/protobuf';
import { type Client, seal, type SealedUpdate, type SealRequest } from '@env-cli/client';
import { deriveKeyPair, encodeSealingKey, WriteRequestSchema } from '@env-cli/wire';
import { credentials, Client as GrpcClient } from '@grpc/grpc-js';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { filesContaining } from '../../kit/folder.ts';
import type { Result } from '../../kit/program.ts';
import { environmentYaml, objectYaml } from './manifests.ts';

jest.setTimeout(180_000);

const secret = 'hunter2-of-the-shop';
const users = { viewer: ['viewer shop/'], consumer: ['consumer shop/'], editor: ['editor shop/'] };
const {
  as,
  folder,
  pem,
  processes: cluster,
  restore,
} = await useCluster({ members: 2, tls: 'required', access: true, admin: 'root', users });
let root: Client;
let publicKey: string;

const sealedOf = (other: Partial<SealRequest> = {}): SealedUpdate => ({
  sealed: seal({ publicKey, environment: 'shop/a', variable: 'KEY', value: secret, ...other }),
});
const write = (KEY: SealedUpdate, client = root) => client.environments.set('shop/a', { KEY }, { createIfAbsent: true });
const stored = async (name: string) => (await root.environments.get(name, { view: 'full' })).environment.variables;

const clientOf = (user: string, memberId = 1): Promise<Client> =>
  as(user)
    .with({ env: { ENV_CLI_ENDPOINT: cluster.member(memberId).apiAddress } })
    .client({ followLeader: false });
const cli = (user: string, line: string, stdin = ''): Promise<Result> => as(user).attempt(line, { stdin });

beforeAll(async () => {
  root = await clientOf('root');
  ({ publicKey } = await (await clientOf('viewer', 2)).environments.sealingKey());
  await write(sealedOf());
});

test('a sealed value becomes a secret, and writing it again is no change', async () => {
  expect(await stored('shop/a')).toMatchObject([{ value: secret, secret: true }]);
  expect((await write(sealedOf())).changed).toBe(false);
  expect((await write({ ...sealedOf(), type: 'string' })).changed).toBe(true);
  expect((await write({ ...sealedOf(), type: 'string' })).changed).toBe(false);
});

test('a write outside of a pipeline opens sealed values too', async () => {
  const grpc = new GrpcClient(
    cluster.member(1).apiAddress.replace('127.0.0.1', 'localhost'),
    credentials.createSsl(readFileSync(pem('ca')), readFileSync(pem('user-root-key')), readFileSync(pem('user-root'))),
  );
  const variables = [{ name: 'KEY', sealed: sealedOf({ environment: 'unary' }).sealed }];
  const request = create(WriteRequestSchema, {
    operations: [{ environment: 'unary', action: { case: 'create', value: { variables } } }],
  });
  const encode = (): Buffer => Buffer.from(toBinary(WriteRequestSchema, request));
  await new Promise((resolve) => grpc.makeUnaryRequest('/envcli.v1.Environments/Write', encode, String, request, resolve));
  grpc.close();
  expect(await stored('unary')).toMatchObject([{ value: secret, secret: true }]);
});

test.each([
  ['another namespace', { namespace: 'other' }],
  ['environment', { environment: 'shop/b' }],
  ['variable', { variable: 'OTHER' }],
  ['another cluster', { publicKey: encodeSealingKey(1, deriveKeyPair(randomBytes(32)).publicKey) }],
])('a value for a wrong place is refused: %s', async (cause, other) => {
  await expect(write(sealedOf(other))).rejects.toMatchObject({
    reason: 'SEALED_VALUE_INVALID',
    message: expect.stringContaining(cause),
  });
});

test.each([
  [{ secret: false }, 'INVALID_FIELD'],
  [{ value: 'x' }, 'INVALID_FIELD'],
  [{ type: 'json' }, 'INVALID_FIELD'],
  [{ sealed: '' }, 'SEALED_VALUE_INVALID'],
  [{ sealed: secret }, 'SEALED_VALUE_INVALID'],
])('wrong sealed update %# is refused without its value', async (fields, reason) => {
  const update = { ...sealedOf(), ...fields } as SealedUpdate;
  await expect(write(update)).rejects.toMatchObject({ reason, message: expect.not.stringContaining('hunter') });
});

test.each([
  ['viewer', 'hidden', 'hidden'],
  ['editor', 'hidden', 'hidden'],
  ['consumer', 'equal', 'different'],
])('for the role %s, a right guess is %s and a wrong guess is %s', async (role, right, wrong) => {
  const { environments } = await clientOf(role);
  const guesses = [sealedOf(), { value: secret }, sealedOf({ value: 'x' }), { value: 'x' }];
  const responses = await Promise.all(guesses.map((KEY) => environments.compareSecrets('shop/a', { KEY })));
  expect(responses.map(({ results }) => results[0]?.match)).toEqual([right, right, wrong, wrong]);
  await expect(environments.compareSecrets('other', {})).rejects.toMatchObject({ reason: 'ACCESS_DENIED' });
});

test('a member checks the right to write before it opens a value', async () => {
  await expect(write({ sealed: 'x' }, await clientOf('viewer'))).rejects.toMatchObject({ reason: 'ACCESS_DENIED' });
});

test('an editor can apply sealed values, but neither compare nor export them', async () => {
  const manifest = environmentYaml('shop/a', { KEY: sealedOf().sealed });
  expect(await cli('editor', 'diff -f -', manifest)).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('unknown') });
  expect(await cli('editor', 'apply -f -', manifest)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('already matches'),
  });
  await write(sealedOf({ value: 'drift' }));
  await cli('editor', 'apply -f -', manifest);
  expect(await stored('shop/a')).toMatchObject([{ value: secret }]);
  expect(await cli('editor', 'export shop/ --manifest')).toMatchObject({ exitCode: 1, stdout: '' });
});

test('a reader gets a plan without a preview, and compares a secret template only with the right reveal', async () => {
  const manifest = environmentYaml('shop/linked', { KEY: { generate: {} }, URL: { template: '${KEY}' } });
  expect(await cli('root', 'apply -f -', manifest)).toMatchObject({ exitCode: 0 });
  expect(await cli('consumer', 'diff -f -', manifest)).toMatchObject({ exitCode: 0 });
  const schema = objectYaml('Schema', 'shop', { scope: 'shop/', variables: {} });
  for (const role of ['viewer', 'editor'])
    expect(await cli(role, 'apply -f - --dry-run', manifest + schema)).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/URL +unknown.*\n.*unchecked/),
    });
});

test('no file and no log of a member contains an opened value', () => {
  expect(filesContaining(folder, 'shop/a')).not.toEqual([]);
  expect(filesContaining(folder, secret)).toEqual([]);
  expect(cluster.members.map(({ log }) => log).join()).not.toContain(secret);
});

test('sealed values open after rotations of all keys, and after the restore of an earlier backup', async () => {
  const early = sealedOf();
  const masterKey = `${randomBytes(32).toString('base64')}\n`;
  appendFileSync(cluster.masterKeyFile, masterKey);
  await root.cluster.rotateMasterKey();
  writeFileSync(cluster.masterKeyFile, masterKey);
  expect((await cli('root', `backup ${folder}/backup`)).exitCode).toBe(0);
  await root.cluster.rotateDataKey();
  const late = { sealed: (await cli('root', 'seal shop/a KEY --first-key', secret)).stdout };
  const newest = { sealed: (await cli('root', 'seal shop/a KEY', secret)).stdout };
  for (const client of [root, await clientOf('root', 2)]) {
    for (const update of [newest, early, late]) expect((await write(update, client)).changed).toBe(false);
  }

  await restore(`${folder}/backup`, '--access=keep');
  root = await clientOf('root');
  for (const update of [early, late]) expect((await write(update)).changed).toBe(false);
  await expect(write(newest)).rejects.toThrow('key 2, which this cluster does not have');
});
