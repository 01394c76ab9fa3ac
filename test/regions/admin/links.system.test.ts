import type { MessageInitShape } from '@bufbuild/protobuf';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { Environments, type OperationSchema, Policies, Regions, View } from '@env-cli/wire';

import { reasonOf } from '../../../apps/server/src/calls/errors/error-reason.ts';
import { lockedSecrets } from '../../../apps/server/src/calls/secrets/secrets.ts';
import { grantOf, switchAccessOn } from '../../../apps/server/src/testing/access-rules.ts';
import { InProcessApi } from '../../../apps/server/src/testing/in-process-calls.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

// ap gets no copy.
const regions = await TestRegions.federated(['eu', 'us', 'ap']);
const cli = new OperatedRegions(regions);
const [eu, us, ap] = [regions.get('eu'), regions.get('us'), regions.get('ap')];
const schemaOf = (name: string, scope: string) => ({
  name,
  scope,
  kind: { case: 'schema' as const, value: { variables: [{ name: 'KEY', pattern: '[a-z/]+' }] } },
});
const onBase = (action: NonNullable<MessageInitShape<typeof OperationSchema>['action']>) => ({
  home: 'us',
  operations: [{ environment: 'pay/base', action }],
});
const read = async (name: string) =>
  (await us.client.call(Environments, 'get', { name, options: { view: View.FULL } })).environment!;

beforeAll(async () => {
  for (const command of [
    'set pay/base KEY=first --secret --expires 90d --create',
    'set pay/base --template URL=db://${KEY|url}',
    'link grant pay/base pay/',
    'create pay/prod',
    'link parents pay/prod pay/base',
    'set pay/hidden --template DSN=ü${pay/base:URL} --create',
    'placement set pay/ --copies us',
  ])
    await cli.run('eu', command);
});

afterAll(() => regions.close());

test('a changed base arrives with its dependents in one revision, in a region with other keys', async () => {
  expect((await read('pay/prod')).variables[0]).toMatchObject({
    value: 'first',
    origin: 'pay/base',
    expireTime: expect.anything(),
  });
  const action = { case: 'set' as const, value: { variables: [{ name: 'KEY', value: 'a/b' }] } };
  const { revision, dependents } = await us.client.call(Environments, 'write', {
    operations: [{ environment: 'pay/base', action }],
  });
  expect(dependents).toMatchObject({ changed: 2 });
  expect(await read('pay/prod')).toMatchObject({
    modifyRevision: revision,
    variables: [{ value: 'a/b' }, { value: 'db://a%2Fb' }],
  });
  expect(await read('pay/hidden')).toMatchObject({
    modifyRevision: revision,
    variables: [{ value: 'üdb://a%2Fb', secret: true }],
  });
  expect(await cli.run('us', 'uses pay/base KEY --consistency eventual')).toMatch(/pay\/hidden DSN[^]*pay\/prod KEY/);
});

test.each(['', ' --dry-run'])('a copy refuses a link to its local environment%s', async (flag) => {
  await cli.run('us', 'set local A=1 --create');
  await cli.run('us', 'link grant local pay/');
  await expect(cli.run('us', `link parents pay/prod local${flag}`)).rejects.toThrow('not in the same placement');
});

test('other regions ask the home for frozen environments, and a wider check names its gap', async () => {
  await cli.run('us', 'link revoke pay/base pay/');
  for (const region of ['us', 'ap']) {
    expect(await cli.run(region, 'uses pay/base')).toContain('frozen');
    expect(await cli.run(region, 'explain pay/prod URL')).toContain('frozen');
    expect(await cli.attempt(region, 'check pay/')).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('frozen') });
  }
  expect((await cli.attempt('us', 'check')).stderr).toMatch(/The check of pay\/ is incomplete.* 2 problems/s);
  await expect(cli.run('ap', 'uses pay/base KEY --copies')).rejects.toThrow('searches only the called region');
  await cli.run('us', 'link grant pay/base pay/ --wait resolved');
});

test('other regions change schemas at the home, but not its local ones', async () => {
  await ap.client.call(Policies, 'put', { policy: schemaOf('short', 'pay/prod') });
  await us.client.call(Policies, 'put', { policy: schemaOf('pay', 'pay/') });
  await expect(cli.run('us', 'set pay/base KEY=1 --dry-run')).rejects.toThrow('must match');
  expect(await us.client.call(Policies, 'delete', { name: 'short' })).toMatchObject({ changed: true });
  await eu.client.call(Policies, 'put', { policy: schemaOf('own', 'own/') });
  await expect(us.client.call(Policies, 'put', { policy: schemaOf('own', 'pay/') })).rejects.toThrow('not in the same placement');
  expect((await ap.client.call(Policies, 'list', { environment: 'pay/prod', options: { home: 'eu' } })).policies).toMatchObject([
    { name: 'pay' },
  ]);
});

test('after a forced move, the schema holds, and conflicts show and take definitions', async () => {
  regions.cut('eu');
  await cli.run('eu', 'set pay/base KEY=lost --expires 30d');
  await cli.run('eu', 'link grant pay/base pay/new');
  await cli.run('eu', 'set pay/new --template OWN=x${pay/base:KEY} --create');
  await cli.run('eu', 'link parents pay/new pay/base');
  await cli.run('us', 'placement move pay/ --to us --force --reason lost');
  await expect(cli.run('us', 'set pay/base KEY=1')).rejects.toThrow('must match');
  regions.heal();
  await cli.run('us', 'placement wait pay/');
  expect((await eu.client.call(Regions, 'listConflicts', {})).conflicts).toMatchObject([
    { name: 'pay/base' },
    { name: 'pay/new' },
  ]);
  expect(await cli.run('eu', 'conflicts show pay/new')).toContain('none → pay/base');
  for (const name of ['base', 'new']) await cli.run('eu', `conflicts take pay/${name}`);
  expect((await read('pay/base')).links?.grants).toHaveLength(2);
  expect((await read('pay/new')).variables).toMatchObject([
    { origin: 'pay/base', expireTime: expect.anything() },
    { value: 'xlost', template: { text: 'x${pay/base:KEY}', secret: false } },
    { origin: 'pay/base' },
  ]);
});

describe('with access control', () => {
  const inAp = InProcessApi.on(ap.server.modules, 20_000);
  const { write, preview, uses } = Environments.method;

  beforeAll(async () => {
    await switchAccessOn(us.member, [
      { ...grantOf('alice', 'admin'), namespace: '*' },
      grantOf('bob', 'editor'),
      grantOf('carol', 'maintainer'),
    ]);
    await switchAccessOn(ap.member, [
      grantOf('alice', 'maintainer', 'pay/base'),
      grantOf('carol', 'editor'),
      grantOf('alice', 'viewer', 'pay/prod'),
      { ...grantOf('bob', 'admin'), namespace: '*' },
    ]);
  });

  test('the home shows no dependent that the rules of the called region hide', async () => {
    const visible = [{ environment: 'pay/base' }, { environment: 'pay/prod' }];
    expect(await inAp.call(uses, { name: 'pay/base', options: { home: 'us' } }, 'alice')).toMatchObject({
      uses: visible,
      hidden: 2,
    });
    const { changes } = await inAp.call(
      preview,
      { write: onBase({ case: 'set', value: { variables: [{ name: 'KEY', value: 'new' }] } }) },
      'alice',
    );
    expect(changes).toMatchObject(visible);
    expect(changes.map(({ variables }) => Boolean(variables[0]!.before!.valueHash))).toEqual([true, false]);
    await expect(inAp.call(write, onBase({ case: 'unset', value: { names: ['URL'] } }), 'alice')).rejects.toThrow(
      'a dependent that you cannot list',
    );
  });

  test.each(['bob', 'carol'])('link grants and schemas need the right grant in both regions: %s', async (principal) => {
    expect(await inAp.call(write, onBase({ case: 'linkGrants', value: { replace: true } }), principal).catch(reasonOf)).toBe(
      'ACCESS_DENIED',
    );
    expect(await inAp.call(Policies.method.put, { policy: schemaOf('base', 'pay/base') }, principal).catch(reasonOf)).toBe(
      'ACCESS_DENIED',
    );
  });
});

test('regions without a master key copy templates that are not secret', async () => {
  const pair = await TestRegions.federated(['eu', 'us'], () => ({ secrets: lockedSecrets }));
  try {
    const operated = new OperatedRegions(pair);
    for (const command of ['set pay/a A=1 --create', 'set pay/a --template B=x${A}', 'placement set pay/'])
      await operated.run('eu', command);
    expect(await operated.run('us', 'get pay/a B')).toContain('x1');
  } finally {
    await pair.close();
  }
});
