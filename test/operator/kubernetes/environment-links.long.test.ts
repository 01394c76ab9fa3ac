import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { DeliverySetup } from './environments/delivery-setup.ts';
import { describeKubernetes } from './support/requirements.ts';

jest.setTimeout(300_000);

const base = {
  linkGrants: [{ scope: 'shop/' }],
  variables: [
    { name: 'KEY', generate: {}, expires: '2031-03-01' },
    { name: 'HOST', value: 'one' },
  ],
  withdrawal: 'delete',
} as const;
const child = { parents: ['shop/base'], variables: [{ name: 'URL', template: '${HOST}/${KEY}' }], withdrawal: 'delete' } as const;
const baseAt = (value: string) => ({ ...base, variables: [base.variables[0], { name: 'HOST', value }] });

// The tests share one control plane and run in this order.
describeKubernetes('Environment objects with links', {}, () => {
  const setup = new DeliverySetup();
  const stored = async (name: string) => (await setup.client.environments.get(name)).environment;
  const deleted = (prefix: string) =>
    eventually(`the deletion of ${prefix}`, async () => (await setup.names(prefix)).length === 0);

  beforeAll(async () => {
    await setup.start();
    for (const namespace of ['shop', 'bank']) await setup.kube.createNamespace(namespace);
    await setup.kube.patch('Store', 'env-cli/main', { metadata: { annotations: { 'env-cli.io/delete-brake': '100' } } });
    await setup.startOperator();
  });
  afterAll(() => setup.stop());

  test.each([
    [{ template: 'a', value: 'b' }, /template excludes/],
    [{ template: 'a', secret: true }, /plain text/],
    [{ generate: {}, secret: false }, /generate excludes/],
    [{ expires: 'never' }, /expires needs/],
  ])('the API server refuses the variable %j', async (fields, message) => {
    await expect(setup.apply('Environment', 'shop/wrong', { spec: { variables: [{ name: 'A', ...fields }] } })).rejects.toThrow(
      message,
    );
  });

  test('a child waits for its parent, and its Secret follows the parent without drift', async () => {
    await setup.object('shop/web', child, 'Reconciling=True/LinkPending');
    await setup.object('shop/base', base);
    await setup.condition('shop/web', 'Ready');
    const { KEY } = (await setup.kube.secret('shop/base'))!;
    await setup.object('shop/base', baseAt('two'));
    await setup.delivered('shop/web', 'URL', `two/${KEY}`);
    await setup.synchronized(2);
    await setup.condition('shop/web', 'Drifted=False');
    expect((await stored('shop/base')).variables[1]?.expireTime).toEqual(new Date('2031-03-01'));
    expect(JSON.stringify(await setup.kube.list('Environment', 'shop')).includes(KEY!)).toBe(false);
  });

  test('a restart of the operator writes nothing, also for overrides of secrets', async () => {
    await setup.object('shop/plain', { parents: ['shop/base'], variables: [{ name: 'KEY', value: 'none' }], drift: 'overwrite' });
    await setup.synchronized(3);
    const state = async () => [
      (await setup.client.environments.get('shop/web')).header.revision,
      await setup.versions('shop', 'Environment'),
    ];
    const before = await state();
    await setup.kube.killOperators();
    await setup.startOperator();
    await setup.synchronized(3);
    expect(await state()).toEqual(before);
    await setup.object('shop/plain', { variables: [{ name: 'KEY', value: 'none' }] });
    expect(await setup.kube.secret('shop/plain')).toEqual({ KEY: 'none' });
    expect(await setup.kube.get('Environment', 'shop/plain')).not.toHaveProperty('status.declared.parents');
  });

  test('an object takes nothing without a link grant, and gives nothing to another namespace', async () => {
    await setup.object('bank/web', { parents: ['shop/base'] }, 'Ready=False/LinkPending');
    await setup.object('bank/web', { variables: [{ name: 'A', template: '${shop/base:KEY}' }] }, 'Ready=False/LinkPending');
    await setup.object('bank/web', { name: 'shop/other', parents: ['shop/base'] }, 'Stalled=True/NameNotAllowed');
    await setup.object('bank/web', { linkGrants: [{ scope: '*' }] }, 'Stalled=True/NameNotAllowed');
    expect(await setup.names('bank/')).toEqual([]);
  });

  test('a status names no dependent of another namespace, and no dependent prevents a revocation', async () => {
    const variables = [{ name: 'A', value: '1' }];
    await setup.object('bank/db', { variables, linkGrants: [{ scope: 'bank/' }] });
    await setup.object('bank/web', { parents: ['bank/db'] });
    await setup.client.environments.write({
      operations: [{ kind: 'link-grants', environment: 'bank/db', give: [{ scope: 'hidden' }] }],
    });
    await setup.set('hidden', { B: { template: '${bank/db:A}' } });
    const { message } = await setup.object('bank/db', { linkGrants: [{ scope: 'bank/' }] }, 'Stalled=True/Refused');
    expect(message).not.toContain('hidden');
    await setup.object('bank/db', { variables: [{ name: 'A', value: '2' }] });
    expect([await stored('hidden'), await stored('bank/web')]).toMatchObject([{ variables: [{ value: '2' }] }, { variables }]);
  });

  test('a violated schema appears in the status', async () => {
    await setup.client.schemas.put({ name: 'shop', scope: 'shop/web', variables: { HOST: { pattern: '[a-z]+' } } });
    expect((await setup.object('shop/base', baseAt('3'), 'Stalled=True/Refused')).message).toMatch(/SCHEMA_VIOLATION.*HOST/);
    await setup.object('shop/base', baseAt('three'));
  });

  test('a withdrawn child returns with its object, although its Secret has inherited keys', async () => {
    await setup.kube.delete('Environment', 'shop/web');
    await deleted('shop/web');
    expect(await setup.object('shop/web', child)).toMatchObject({ reason: 'Delivered' });
  });

  test('a withdrawal ignores inherited changes, keeps manual ones, and deletes a base after its children', async () => {
    await setup.set('shop/manual', { A: '1' });
    await setup.client.environments.write({
      operations: [{ kind: 'link-grants', environment: 'shop/manual', give: base.linkGrants }],
    });
    await setup.object('shop/web', { ...child, parents: ['shop/base', 'shop/manual'] });
    await setup.object('shop/edited', { parents: ['shop/manual'], withdrawal: 'delete' });
    await setup.kube.killOperators();
    await setup.set('shop/edited', { B: '1' });
    await setup.set('shop/manual', { A: '2' });
    for (const name of ['base', 'edited', 'web']) await setup.kube.delete('Environment', `shop/${name}`);
    await setup.startOperator();
    await deleted('shop/base');
    expect(await setup.names('shop/')).toEqual(['shop/edited', 'shop/manual', 'shop/plain']);
  });
});
