import { expect, test } from '@jest/globals';

import { underTest as github } from '../../../libs/mirrors/providers/lists/src/github/testing/under-test.ts';
import { underTest as gitlab } from '../../../libs/mirrors/providers/lists/src/gitlab/testing/under-test.ts';
import { usePlatformCluster } from './platform-cluster.ts';

const exposure = 'the plain value of ZONE is still exposed at the target';

test.each(['refuse', 'skip'])(
  'with the policy %s, the write and the status say that a new secret is exposed if GitLab cannot mask it',
  async (policy) => {
    const { cluster, target, place, values } = await usePlatformCluster(gitlab);
    const { admin } = cluster;
    await admin.runAll(
      'create shop/ci ZONE=1234 PORT=80',
      `mirror create ci ${target} --prefix shop/ --unfit-values ${policy}`,
      'mirror wait ci',
    );
    const { exitCode, stderr } = await admin.attempt('mark shop/ci ZONE --secret --wait mirrored');
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining('The plain value stays exposed at the target')]);
    expect(await admin.output('mirror status ci -o json')).toContain(exposure);
    expect(values()).toEqual({ ZONE: '1234', PORT: '80' });

    place.remove(place.rows.find(({ name }) => name === 'ZONE'));
    await admin.attempt('set shop/ci PORT=81 --wait mirrored');
    expect(await admin.output('mirror status ci -o json')).not.toContain(exposure);
  },
);

test('the status says that a new secret is exposed if GitHub refuses its write', async () => {
  const { cluster, fake, target } = await usePlatformCluster(github);
  const { admin } = cluster;
  await admin.runAll('create shop/ci ZONE=1234', `mirror create ci ${target} --prefix shop/`, 'mirror wait ci');
  fake.intercept = ({ method }) => (method === 'PUT' ? { status: 422, body: { message: 'Refused' } } : undefined);
  expect((await admin.attempt('mark shop/ci ZONE --secret --wait mirrored')).stderr).toContain(exposure);
});
