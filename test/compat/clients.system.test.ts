import { join } from 'node:path';

import type * as Sdk from '@env-cli/client';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { writeIn } from '../kit/folder.ts';
import type { Result } from '../kit/program.ts';
import { type User, wordsOf } from '../kit/user.ts';
import { all } from '../support/all-items.ts';
import { cliOf, clientOf, previousRelease as build, sdkOf } from './packed-build.ts';

describe(`the clients of ${build} with a current member`, () => {
  let folder: string;
  let admin: User;
  let sdk: typeof Sdk;
  let client: Sdk.Client;

  const cli = (line: string): Promise<Result> => admin.start([...cliOf(build), ...wordsOf(line)]).result();
  const output = async (line: string): Promise<string> => (await cli(line)).expecting(0, line).stdout;

  beforeAll(async () => {
    const cluster = await useCluster({ needs: 'threads' });
    ({ admin, folder } = cluster);
    sdk = await sdkOf(build);
    client = await clientOf(build, cluster.addresses);
  });

  test('the command line gets a backup in a format that it can verify', async () => {
    await output(`backup ${folder}/first.backup`);
    expect(await output(`backup verify ${folder}/first.backup`)).toContain('is valid');
  });

  test('the SDK writes, reads and compares environments', async () => {
    const { environments } = client;
    const variables = { PORT: { value: '80', comment: 'public' }, KEY: { value: 'hush', secret: true }, OLD: '' };
    const created = await environments.create('sdk/prod', { variables, labels: { team: 'shop' } });
    const { publicKey } = await environments.sealingKey();
    const sealed = sdk.seal({ publicKey, environment: 'sdk/prod', variable: 'SEALED', value: 'opened' });
    await environments.set('sdk/prod', { PORT: '81', SEALED: { sealed } }, { ifRevision: created.revision });
    await environments.unset('sdk/prod', ['OLD'], { reason: 'unused' });

    expect((await environments.get('sdk/prod')).environment.variables).toMatchObject([
      { name: 'KEY', value: null, secret: true },
      { name: 'PORT', value: '81', comment: 'public' },
      { name: 'SEALED', value: null, secret: true },
    ]);
    const { environments: found, missing } = await environments.batchGet(['sdk/prod', 'none'], { view: 'full' });
    expect([found[0]?.variables.map(({ value }) => value), missing]).toEqual([['hush', '81', 'opened'], ['none']]);
    expect(await all(environments.list({ selector: 'team=shop' }))).toMatchObject([{ name: 'sdk/prod' }]);
    expect(await all(environments.history('sdk/prod'))).toMatchObject([{ reason: 'unused' }, {}, { kind: 'created' }]);
    const { variables: changed } = await environments.diff('sdk/prod', { revision: created.revision });
    expect(changed.map(({ name }) => name)).toEqual(['OLD', 'PORT', 'SEALED']);
  });

  test('the SDK reports refusals with their reasons', async () => {
    const { environments } = client;
    const { revision } = await environments.create('refusals');
    await expect(environments.create('refusals')).rejects.toMatchObject({ reason: 'ENVIRONMENT_EXISTS' });
    await expect(environments.get('none')).rejects.toMatchObject({ reason: 'ENVIRONMENT_NOT_FOUND' });
    const outdated = environments.set('refusals', { A: '1' }, { ifRevision: revision + 1 });
    await expect(outdated).rejects.toMatchObject({ reason: 'CONDITION_FAILED' });
  });

  test('a watch and a live environment of the SDK get a change', async () => {
    const { revision } = await client.environments.create('live', { variables: { PORT: '80' } });
    const live = await client.live('live', { schema: { PORT: sdk.parse.integer } }).ready;
    const changed = new Promise((done) => live.onChange(({ kind }) => kind === 'values' && done(live.get('PORT'))));
    const watch = client.environments.watch({ name: 'live', startRevision: revision + 1 });
    await client.environments.set('live', { PORT: '81' });
    expect((await watch.next()).value).toMatchObject({ changes: [{ variables: [{ name: 'PORT', after: { value: '81' } }] }] });
    expect(await changed).toBe(81);
    await Promise.all([watch.return(), live.close()]);
  });

  test('the SDK follows a dependent through changes of its base, and cannot replace its links', async () => {
    const present = await admin.client();
    await present.environments.create('base', { variables: { KEY: { value: 'a', secret: true }, OLD: '1' } });
    await present.links.grant('base', { scope: 'child' });
    await present.environments.create('child', { parents: ['base'], variables: { URL: { template: 'x:${KEY|url}' } } });
    const { environments } = client;
    const live = await client.live('child').ready;
    const changed = new Promise((done) => live.onChange(() => live.get('OLD') === undefined && done(live.get('URL'))));
    const { revision } = await environments.set('base', { KEY: 'b/c' });
    await environments.unset('base', ['OLD']);
    const resolved = [
      { name: 'KEY', value: 'b/c', secret: true },
      { name: 'URL', value: 'x:b%2Fc', secret: true },
    ];
    const watch = environments.watch({ name: 'child', startRevision: revision, view: 'full' });
    const { changes } = (await watch.next()).value as { readonly changes: readonly Sdk.Change[] };
    expect(changes[0]).toMatchObject({ revision, variables: resolved.map((after) => ({ after })) });
    expect(await changed).toBe('x:b%2Fc');
    await expect(environments.replace('child', { KEY: 'flat' })).rejects.toMatchObject({
      details: { metadata: { reason: 'DEFINITION_REQUIRED' } },
    });
    expect((await environments.get('child', { view: 'full' })).environment.variables).toMatchObject(resolved);
    await Promise.all([watch.return(), live.close()]);
  });

  test('the SDK and the command line get PROTECTED, read a temporary value, and list no protection as a schema', async () => {
    const present = await admin.client();
    try {
      await present.environments.set('guarded', { A: '1' }, { createIfAbsent: true });
      await present.protections.put([{ scope: 'guarded', selfApproval: true }]);
      await present.environments.set('guarded', { A: '2' }, { temporaryMs: 3_600_000, emergency: true, reason: 'test' });
      await expect(client.environments.set('guarded', { A: '3' })).rejects.toMatchObject({
        details: { metadata: { reason: 'PROTECTED' } },
      });
      expect([(await cli('set guarded A=3')).exitCode, await output('get guarded A')]).toEqual([1, '2\n']);
      expect((await client.cluster.alarms()).alarms).toMatchObject([{ kind: 'emergency-write' }]);
      expect(await all(client.schemas.list())).toEqual([]);
    } finally {
      await present.cluster.alarms([{ kind: 'emergency-write', memberId: 0 }]);
    }
  });

  test('no read of the past gives the SDK or the command line a redacted value, and a late watch gets COMPACTED', async () => {
    const { environments } = client;
    const { revision } = await environments.create('leak', { variables: { KEY: { value: 'leaked', secret: true } } });
    await environments.set('leak', { KEY: 'fresh' });
    await admin.run('redact leak KEY --yes');
    const past = { view: 'full', revision } as const;
    for (const read of [
      () => environments.get('leak', past),
      () => environments.batchGet(['leak'], past),
      () => all(environments.list({ ...past, prefix: 'leak' })),
      () => all(environments.watch({ name: 'leak', view: 'full', startRevision: revision })),
      () => environments.write({ operations: [{ kind: 'restore', environment: 'leak', revision }] }),
    ])
      await expect(read()).rejects.toMatchObject({ reason: 'COMPACTED' });
    const shown = [await all(environments.history('leak', { view: 'full' })), await environments.diff('leak', past)];
    expect(JSON.stringify(shown)).toMatch(/^(?!.*leaked).*fresh/);
    expect(await output('history leak --reveal -o json')).toMatch(/^(?![^]*leaked)[^]*fresh/);
    expect(await cli(`export leak --reveal --revision ${revision}`)).toMatchObject({ exitCode: 1, stdout: '' });
  });

  test('the SDK manages mirrors and grants, and reads the status of the cluster', async () => {
    const target = { provider: 'file', directory: join(folder, 'mirrored'), format: 'dotenv' } as const;
    await client.mirrors.create({ name: 'files', target, prefix: 'mirrored/' });
    const options = { createIfAbsent: true, awaitMirrors: { names: ['files'] } };
    expect(await client.environments.set('mirrored/prod', { A: '1' }, options)).toMatchObject({ mirrorsBehind: [] });
    expect(await all(client.mirrors.status('files'))).toMatchObject([{ environment: 'mirrored/prod', state: 'synced' }]);
    const grant = { subject: 'erin', role: 'consumer', namespace: 'default', environments: 'mirrored/' } as const;
    await client.access.change([{ give: grant }]);
    expect(await all(client.access.show())).toMatchObject([grant]);
    expect(await client.cluster.status()).toMatchObject({ leaderId: 1, alarms: [] });
  });

  test('the command line writes, imports, exports and runs an environment', async () => {
    writeIn(folder, 'input.env', 'MODE=fast\nOLD=1\n');
    await output('set cli/prod --create --secret KEY=hush');
    await output(`import ${folder}/input.env cli/prod`);
    await output('unset cli/prod OLD');
    expect(await output('get cli/prod')).toMatch(/^NAME +VALUE +REVISION\nKEY +(?!.*hush).*\nMODE +fast +\d+\n$/);
    expect(JSON.parse(await output('export cli/prod -o json --reveal'))).toEqual({ KEY: 'hush', MODE: 'fast' });
    expect(await cli('run cli/prod -- printenv KEY')).toMatchObject({ exitCode: 0, stdout: 'hush\n' });
    expect(await output('history cli/prod')).toContain('OLD');
    await output('access grant frank viewer cli/');
    expect(await output('cluster status')).toContain('leader');
    await output(`backup ${folder}/cluster.backup`);
    expect([await cli('get none'), await cli('create cli/prod')]).toMatchObject([
      { exitCode: 3, stdout: '' },
      { exitCode: 4, stdout: '' },
    ]);
  });
});
