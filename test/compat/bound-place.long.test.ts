import { expect, test } from '@jest/globals';

import { underTest as gitlab } from '../../libs/mirrors/providers/lists/src/gitlab/testing/under-test.ts';
import { usePlatformCluster } from '../mirrors/platforms/platform-cluster.ts';
import { bundledMember } from '../support/cluster.ts';
import { serverOf } from './packed-build.ts';

test('a mirror that 0.8.0 has created keeps its place for a moved environment, also after a restart and with another leader', async () => {
  let program = serverOf('level-8-0442d89');
  const { cluster, target, values } = await usePlatformCluster(gitlab, { members: 3, program: () => program });
  const { admin, processes } = cluster;
  const restart = async (): Promise<void> => {
    await Promise.all([1, 2, 3].map((id) => processes.end(id, 'SIGTERM')));
    await processes.startStopped();
  };
  await admin.runAll(
    'set sib/prod --create --secret A=production-a B=production-b',
    `mirror create ci ${target} --prefix sib/prod`,
    'mirror wait ci --timeout 60s',
    'create sib/prod-test A=test B=test',
    'move sib/prod sib/production --yes',
  );
  await admin.waitFor('mirror status ci', 'raise the delete brake');

  program = bundledMember;
  await restart();
  await admin.run('mirror update ci --delete-brake 100');
  await admin.waitFor('mirror status ci', "Run 'env-cli cluster level --raise'");
  expect(values()).toEqual({ A: 'production-a*', B: 'production-b*' });
  await admin.runAll('cluster level --raise', 'mirror retry ci');
  await admin.waitFor('mirror status ci -o json', '"pendingCount": 0');
  await restart();
  await processes.end((await cluster.client.cluster.status()).leaderId!);
  const refusal = await admin.output('set sib/prod-test C=test --wait mirrored --timeout 60s', { exitCode: 1 });
  expect(refusal).toMatch(/bound to sib\/prod, .*'env-cli mirror bind ci ENVIRONMENT'/);
  expect(values()).toEqual({});

  await admin.runAll('mirror bind ci sib/production', 'delete sib/prod-test --yes', 'mirror wait ci');
  expect(values()).toEqual({ A: 'production-a*', B: 'production-b*' });
}, 360_000);
