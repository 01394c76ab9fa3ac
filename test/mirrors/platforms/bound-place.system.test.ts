import { expect, test } from '@jest/globals';

import { underTest as github } from '../../../libs/mirrors/providers/lists/src/github/testing/under-test.ts';
import { underTest as gitlab } from '../../../libs/mirrors/providers/lists/src/gitlab/testing/under-test.ts';
import type { PlatformUnderTest } from '../../../libs/mirrors/providers/lists/src/testing/platform-under-test.ts';
import { usePlatformCluster } from './platform-cluster.ts';

const proposal = "'env-cli mirror bind ci ENVIRONMENT'";
const production = { A: 'production-a*', B: 'production-b*' };

async function mirrorProduction(underTest: PlatformUnderTest, options: Parameters<typeof usePlatformCluster>[1] = {}) {
  const world = await usePlatformCluster(underTest, options);
  const { admin } = world.cluster;
  await admin.runAll(
    'set sib/prod --create --secret A=production-a B=production-b',
    `mirror create ci ${world.target} --prefix sib/prod --yes`,
    'mirror wait ci --timeout 60s',
    'create sib/prod-test A=test B=test',
  );
  const refusalOf = (line: string): Promise<string> => admin.output(line, { exitCode: 1 });
  return { ...world, admin, refusalOf };
}

test('a repository gets no other environment after a move and a raised delete brake, until its owner chooses one', async () => {
  const { admin, values, refusalOf } = await mirrorProduction(github);
  await admin.runAll('move sib/prod sib/production --yes', 'mirror update ci --delete-brake 100');
  await admin.waitFor('mirror status ci -o json', '"pendingCount": 0');
  const { stderr } = await admin.attempt('set sib/prod-test C=test --wait mirrored');
  expect(values()).toEqual({});
  expect(stderr).toContain(proposal);
  expect(await refusalOf('doctor')).toContain(proposal);
  await admin.runAll('mirror bind ci sib/production', 'set sib/production --secret B=production-b2 --wait mirrored');
  expect(await refusalOf('set sib/prod-test C=2 --wait mirrored')).toContain('delivers only sib/production');
  expect(values()).toEqual({ ...production, B: 'production-b2*' });
});

test('the chosen environment takes over the objects that the delete brake has kept, and no other choice is accepted', async () => {
  const { admin, cluster, fake, values, refusalOf } = await mirrorProduction(gitlab, {
    access: true,
    users: { lea: ['editor sib/'] },
  });
  expect((await admin.attempt('mirror bind ci sib/prod-test')).stderr).toContain('still selects sib/prod');
  await admin.run('move sib/prod sib/production --yes');
  await admin.waitFor('mirror status ci', 'raise the delete brake of the mirror. If another environment replaces this one');
  expect((await admin.attempt('mirror bind ci sib/produktion')).stderr).toContain('does not select sib/produktion');
  expect((await cluster.as('lea').attempt('mirror bind ci sib/prod-test')).stderr).toContain('the right "mirror"');
  const methods: string[] = [];
  fake.intercept = ({ method }) => void methods.push(method);
  await admin.run('mirror bind ci sib/production');
  await admin.waitFor('mirror status ci -o json', '"pendingCount": 0');
  expect([values(), methods.includes('DELETE')]).toEqual([production, false]);
  await admin.runAll('delete sib/prod-test --yes', 'mirror wait ci');
  await admin.runAll('mirror update ci --delete-brake 100', 'delete sib/production --yes --wait mirrored');
  expect(await refusalOf('create sib/prod A=1 --wait mirrored')).toContain('bound to sib/production');
});

test('an environment that returns after the choice of another one does not reach the target through its remaining objects', async () => {
  const { admin, values, refusalOf } = await mirrorProduction(gitlab);
  await admin.runAll(
    'mirror update ci --delete-brake 0',
    'delete sib/prod-test --yes',
    'set sib/production --create --secret A=production-a',
    'delete sib/prod --yes',
    'mirror bind ci sib/production',
    'set sib/production --secret A=production-a2 --wait mirrored',
  );
  expect(await refusalOf('create sib/prod B=test C=test --wait mirrored')).toContain('delivers only sib/production');
  expect(values()).toEqual({ ...production, A: 'production-a2*' });
});

test('a choice can be taken back while the delete brake still holds the withdrawal of the earlier environment', async () => {
  const { admin, values } = await mirrorProduction(gitlab);
  await admin.runAll(
    'mirror update ci --delete-brake 0',
    'delete sib/prod-test --yes',
    'set sib/production --create --secret A=mistake',
    'delete sib/prod --yes',
    'mirror bind ci sib/production',
    'set sib/production --secret A=mistake2 --wait mirrored',
    'delete sib/production --yes',
    'set sib/prod --create --secret A=production-a B=production-b',
    'mirror bind ci sib/prod',
    'set sib/prod --secret A=production-a2 --wait mirrored',
  );
  expect(values()).toEqual({ ...production, A: 'production-a2*' });
});

test('an update that selects one other environment chooses it', async () => {
  const { cluster, target, values } = await usePlatformCluster(gitlab);
  await cluster.admin.runAll(
    'create a/one ONE=1 --label stage=one',
    'create a/two TWO=2 --label stage=two',
    'create b/three THREE=3',
    `mirror create ci ${target} --prefix a/ --selector stage=one --delete-brake 100`,
    'mirror wait ci',
    'mirror update ci --selector stage=two',
    'mirror wait ci',
  );
  expect(values()).toEqual({ TWO: '2' });
  await cluster.admin.runAll('mirror update ci --prefix b/ --no-selector', 'mirror wait ci');
  expect(values()).toEqual({ THREE: '3' });
});
