import type { Client, CloudPlace } from '@env-cli/client';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { stoppedAtEnd } from '../kit/lifetime.ts';
import type { User } from '../kit/user.ts';
import { emulatorOrSkip, RunningEmulator } from '../support/aws-emulators.ts';
import { EmulatedStore } from '../support/aws-store.ts';

const moto = emulatorOrSkip('moto');

(moto === null ? describe.skip : describe)('environments in Parameter Store (moto), seen through a real member', () => {
  let store: EmulatedStore;
  let admin: User;
  let client: Client;
  const place: CloudPlace = { target: { provider: 'aws-ssm' } };
  const cli = (...args: readonly string[]) => admin.attempt(['cloud', ...args]);
  const sync = (...args: readonly string[]) => cli('sync', ...args);
  const byHand = (verb: string, ...more: readonly string[]) => cli(verb, 'by-hand', ...more, '--aws-ssm');

  beforeAll(async () => {
    const aws = stoppedAtEnd(await RunningEmulator.start(moto!));
    store = new EmulatedStore(aws);
    const flags = ['--aws-region=eu-west-1', `--aws-account-id=${aws.account}`];
    ({ admin, client } = await useCluster({ needs: 'mirrors', env: aws.clientEnv, flags }));
    await store.putParameter('/env-cli/Legacy/Prod/DB_URL', 'postgres://legacy');
    await store.putParameter('/env-cli/Legacy/Prod/API_KEY', 'hunter2');
    await client.mirrors.create({ name: 'params', target: { provider: 'aws-ssm' }, prefix: 'shop/' });
    await client.environments.set('shop/prod', { PORT: '80' }, { createIfAbsent: true, awaitMirrors: { names: ['params'] } });
  });

  test('cloud list shows environments of a mirror and of other programs with their owners', async () => {
    const { exitCode, stdout } = await cli('list', '--aws-ssm');
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(/Legacy\/Prod +2 .* -\n/);
    expect(stdout).toMatch(/shop\/prod +1 .* mirror default\/params\n/);
  });

  test('a list with small pages contains every environment once', async () => {
    const names: string[] = [];
    for await (const { name } of client.clouds.list({ mirror: 'params' }, { pageSize: 1 })) names.push(name);
    expect(names).toEqual(['Legacy/Prod', 'shop/prod']);
  });

  test('cloud get hides the values of secrets without --reveal, also in JSON', async () => {
    for (const output of ['table', 'json', 'yaml']) {
      const hidden = await cli('get', 'Legacy/Prod', '--mirror', 'params', '-o', output);
      expect(hidden).toMatchObject({ exitCode: 0 });
      expect(hidden.stdout).toContain('API_KEY');
      expect(hidden.output).not.toContain('hunter2');
    }
    expect((await cli('get', 'Legacy/Prod', '--mirror', 'params', '--reveal')).stdout).toContain('hunter2');
  });

  test('cloud import shows the changes first, then writes secrets, and replaces values only with --overwrite', async () => {
    const words = ['import', 'Legacy/Prod', 'legacy/prod', '--aws-ssm'] as const;
    const planned = await cli(...words);
    expect(planned.stderr).toContain('Nothing was written. To write, add --yes.');
    await expect(client.environments.get('legacy/prod')).rejects.toMatchObject({ reason: 'ENVIRONMENT_NOT_FOUND' });
    expect(await cli(...words, '--yes')).toMatchObject({ exitCode: 0 });
    const { environment } = await client.environments.get('legacy/prod', { view: 'full' });
    expect(environment.variables).toMatchObject([
      { name: 'API_KEY', value: 'hunter2', secret: true },
      { name: 'DB_URL', value: 'postgres://legacy', secret: true },
    ]);
    await client.environments.set('legacy/prod', { DB_URL: 'postgres://new', OWN: 'x' });
    const refused = await cli(...words, '--yes');
    expect(refused).toMatchObject({ exitCode: 1 });
    expect(refused.stderr).toContain('DB_URL');
    expect(refused.stderr).not.toContain('postgres');
    const compared = await client.clouds.compare(place, 'Legacy/Prod', { environment: 'legacy/prod' });
    expect(compared.variables.map(({ name, difference }) => [name, difference])).toEqual([
      ['API_KEY', 'equal'],
      ['DB_URL', 'changed'],
      ['OWN', 'only-in-cluster'],
    ]);
    expect(await cli(...words, '--yes', '--overwrite')).toMatchObject({ exitCode: 0 });
    const after = await client.environments.get('legacy/prod', { view: 'full' });
    expect(after.environment.variables.map(({ name, value }) => [name, value])).toEqual([
      ['API_KEY', 'hunter2'],
      ['DB_URL', 'postgres://legacy'],
      ['OWN', 'x'],
    ]);
  });

  test('cloud import and pull replace a secret by a placeholder only with --allow-empty', async () => {
    await client.clouds.create(place, 'masked', { KEY: '[SENSITIVE]' });
    for (const words of [
      ['import', 'masked'],
      ['sync', 'pull', 'masked'],
    ]) {
      await client.environments.set('masked', { KEY: { value: 'real', secret: true } }, { createIfAbsent: true });
      const command = [...words, '--aws-ssm', '--yes', '--overwrite'];
      const { exitCode, output } = await cli(...command);
      expect(output.replaceAll(/\s+/g, ' ')).toContain('would replace KEY in masked, which also needs --allow-empty');
      expect([exitCode, await valueOfKey()]).toEqual([1, 'real']);
      expect([(await cli(...command, '--allow-empty')).exitCode, await valueOfKey()]).toEqual([0, '[SENSITIVE]']);
      expect(await cli(...command)).toMatchObject({ exitCode: 0 });
    }
    expect(await cli('delete', 'masked', '--aws-ssm', '--yes')).toMatchObject({ exitCode: 0 });
    await client.environments.delete('masked');

    async function valueOfKey(): Promise<string | null> {
      return (await client.environments.get('masked', { view: 'full' })).environment.variables[0]!.value;
    }
  });

  test('cloud create, update and delete change only environments without a mirror, and only in the expected version', async () => {
    expect(await byHand('create', 'A=1', 'B=2')).toMatchObject({ exitCode: 0 });
    expect(await byHand('create', 'C=3')).toMatchObject({ exitCode: 4 });
    const { version, environment } = await client.clouds.get(place, 'by-hand');
    expect(environment.owner).toBe('none');
    expect(await byHand('update', 'A=new', '--unset', 'B', '--yes', '--if-version', version)).toMatchObject({ exitCode: 0 });
    expect(Object.fromEntries(await store.parameters('/env-cli/by-hand'))).toEqual({ A: 'new' });
    expect(await byHand('update', 'A=lost', '--if-version', version)).toMatchObject({ exitCode: 4 });
    expect(await byHand('delete', '--yes', '--if-version', version)).toMatchObject({ exitCode: 4 });
    expect(await byHand('delete', '--yes')).toMatchObject({ exitCode: 0 });
    expect((await store.parameters('/env-cli/by-hand')).size).toBe(0);
    for (const [verb, ...more] of [
      ['update', 'PORT=1'],
      ['delete', '--yes'],
    ] as const) {
      const refused = await cli(verb, 'shop/prod', ...more, '--aws-ssm');
      expect(refused).toMatchObject({ exitCode: 1 });
      expect(refused.stderr).toContain('the mirror default/params owns shop/prod');
    }
    expect(Object.fromEntries(await store.parameters('/env-cli/shop/prod'))).toEqual({ PORT: '80' });
  });

  test('environments of other programs can be changed and deleted', async () => {
    await store.putParameter('/env-cli/theirs/A', '1');
    await store.putParameter('/env-cli/theirs/B', '2');
    const refused = await cli('update', 'theirs', 'B=[SENSITIVE]', '--aws-ssm');
    expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('--allow-empty') });
    expect(await cli('update', 'theirs', 'A=changed', '--aws-ssm')).toMatchObject({ exitCode: 0 });
    expect(Object.fromEntries(await store.parameters('/env-cli/theirs'))).toEqual({ A: 'changed', B: '2' });
    expect(await cli('delete', 'theirs', '--aws-ssm', '--yes')).toMatchObject({ exitCode: 0 });
    expect((await store.parameters('/env-cli/theirs')).size).toBe(0);
  });

  test('an update that would change the type of a parameter is refused, because AWS would delete the parameter', async () => {
    await store.putParameter('/env-cli/typed/A', '1', 'String');
    const refused = await cli('update', 'typed', 'A=2', '--aws-ssm');
    expect(refused).toMatchObject({ exitCode: 1 });
    expect(Object.fromEntries(await store.parameters('/env-cli/typed'))).toEqual({ A: '1' });
    expect(await cli('update', 'typed', 'A=2', '--aws-ssm', '--encrypt-secrets-only')).toMatchObject({ exitCode: 0 });
    expect(Object.fromEntries(await store.parameters('/env-cli/typed'))).toEqual({ A: '2' });
  });

  test('cloud cost counts the objects of a mirror, and cloud advise changes nothing', async () => {
    const { stdout, exitCode } = await cli('cost', '-o', 'json');
    expect(exitCode).toBe(0);
    const [params] = JSON.parse(stdout).mirrors;
    expect(params).toMatchObject({ mirror: 'params', usd: params.lines[3].usd });
    expect(params.lines[0]).toMatchObject({ item: 'aws-ssm standard parameter', quantity: 1 });
    expect(params.lines[2]).toMatchObject({ item: 'aws-ssm call', usd: 0 });
    expect(params.lines[3]).toMatchObject({ item: 'aws-kms call', priceUsd: 0.03 });
    expect(await cli('advise')).toMatchObject({ exitCode: 0 });
    const route = await cli('route', 'shop/prod', '--explain');
    expect(route.exitCode).toBe(0);
    expect(route.stdout).toMatch(/^PROVIDER.*\naws-ssm +0\.00 +\d+ ms +0 of \d+ +99 %\n/);
  });

  test('cloud route --regions keeps only stores with such a region, and says why it removes the others', async () => {
    expect(await cli('route', 'shop/prod', '--regions', 'eu-west-1')).toMatchObject({ exitCode: 0, stdout: 'aws-ssm\n' });
    const elsewhere = await cli('route', 'shop/prod', '--regions', 'nowhere', '--explain');
    expect(elsewhere).toMatchObject({ exitCode: 1 });
    expect(elsewhere.stdout).toMatch(/^aws-ssm .* has no region nowhere$/m);
  });

  test('with --max-age, list and compare return an earlier result with its age, until a change here removes it', async () => {
    const names = async (...more: readonly string[]) => {
      const { stdout, stderr } = await cli('list', '--aws-ssm', '-o', 'json', ...more);
      expect(stderr).toBe('');
      const { environments, ageMs } = JSON.parse(stdout);
      return { ageMs, hasAged: environments.some(({ name }: { readonly name: string }) => name === 'aged') };
    };
    expect(await names()).toEqual({ ageMs: 0, hasAged: false });
    await store.putParameter('/env-cli/aged/A', '1');
    expect(await names('--max-age', '1m')).toEqual({ ageMs: expect.any(Number), hasAged: false });
    expect((await names('--max-age', '1m')).ageMs).toBeGreaterThan(0);
    expect((await cli('list', '--aws-ssm', '--max-age', '1m')).stderr).toMatch(/The leader read the store \d+ seconds? ago/);
    expect(await names('--max-age', '0s')).toEqual({ ageMs: 0, hasAged: true });

    // The store has an age, the cluster does not.
    const compare = async (maxAgeMs: number) => {
      const { ageMs, variables, version } = await client.clouds.compare(place, 'aged', { maxAgeMs });
      return { isOld: ageMs > 0, version, states: variables.map(({ difference }) => difference) };
    };
    await client.environments.set('aged', { A: '1' }, { createIfAbsent: true });
    const { version } = await client.clouds.get(place, 'aged');
    expect(await compare(0)).toEqual({ isOld: false, version, states: ['equal'] });
    await store.putParameter('/env-cli/aged/A', '2');
    expect(await compare(60_000)).toEqual({ isOld: true, version, states: ['equal'] });
    await client.environments.set('aged', { A: '2' });
    expect(await compare(60_000)).toEqual({ isOld: true, version, states: ['changed'] });
    expect(await compare(0)).toMatchObject({ isOld: false, states: ['equal'] });

    expect(await cli('delete', 'aged', '--aws-ssm', '--yes')).toMatchObject({ exitCode: 0 });
    expect(await names('--max-age', '1m')).toEqual({ ageMs: 0, hasAged: false });
  });

  test('cloud sync push writes a deleted parameter again, and names its variable', async () => {
    await store.deleteParameter('/env-cli/shop/prod/PORT');
    expect(await sync('push')).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('repaired PORT') });
    expect(await sync('check')).toMatchObject({ exitCode: 0 });
  });

  test('cloud sync lists every environment with its outcome, and its exit code says whether all are equal', async () => {
    expect(await sync('push')).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^params +shop\/prod +delivered$/m) });
    expect(await sync('check', '-o', 'json')).toMatchObject({ exitCode: 0, stderr: '' });

    await store.putParameter('/env-cli/many/one/A', '1');
    await store.putParameter('/env-cli/many/Two/A', '2');
    const names = ['many/one', 'many/Two'];
    const checked = await sync('check', 'many/one', '--aws-ssm');
    expect(checked).toMatchObject({ exitCode: 1 });
    expect(checked.stderr).toContain('found differences in 1 of 1 environment: many/one (aws-ssm).');
    const planned = await sync('pull', 'many/one', '--aws-ssm');
    expect(planned).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/^aws-ssm +many\/one +different +A only-in-store$/m),
    });
    expect(planned.stderr).toContain('Nothing was written. To write, add --yes.');

    // The store also has an environment whose name the cluster does not accept.
    const pulled = await sync('pull', ...names, '--aws-ssm', '--yes', '-o', 'json');
    expect(pulled).toMatchObject({ exitCode: 1 });
    expect(JSON.parse(pulled.stdout).items).toMatchObject([
      { environment: 'many/one', outcome: 'imported' },
      { environment: 'many/Two', outcome: 'failed', reason: 'INVALID_FIELD' },
    ]);
    expect(pulled.stderr).toContain('1 of 2 environments failed: many/Two (aws-ssm).');
    expect(await sync('check', 'many/one', '--aws-ssm')).toMatchObject({ exitCode: 0 });
    expect(await sync('check', 'typo')).toMatchObject({ exitCode: 5 });
  });

  test.each([
    ['pull', '--overwrite'],
    ['push', '--aws-ssm'],
    ['check', '--yes'],
    ['mirror', '--yes'],
  ])('cloud sync %s %s is a usage error, because the strategy does not allow it', async (...args) => {
    expect(await sync(...args)).toMatchObject({ exitCode: 2 });
  });

  test('cloud get of a missing environment fails with exit code 3', async () => {
    expect(await cli('get', 'nowhere', '--aws-ssm')).toMatchObject({ exitCode: 3 });
  });
});
