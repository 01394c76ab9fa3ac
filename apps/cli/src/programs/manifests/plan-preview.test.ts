import { expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { run } from '../../testing/run-program.ts';

test('apply --dry-run only compares at a member without previews', async () => {
  const member = await FakeMember.start({ 'Environments.BatchGet': () => ({}), 'Access.CanI': () => ({ allowed: true }) });
  const stdin = '{apiVersion: env-cli.io/v1, kind: Environment, spec: {name: a, variables: []}}';
  const { exitCode, stdout } = await run(['apply', '-f', '-', '--dry-run', '-o', 'json', '-e', member.address], {
    stdin,
  }).finally(() => member.stop());
  const items = [{ kind: 'Environment', name: 'a', key: '', action: 'create', note: '' }];
  expect([exitCode, JSON.parse(stdout)]).toEqual([0, { items, dryRun: true, revisions: [], mirrors: [] }]);
});
