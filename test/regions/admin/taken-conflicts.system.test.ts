import { standingOf } from '@env-cli/regions';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { MemberUnavailable } from '../../../apps/server/src/member/member.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

const regions = await TestRegions.federated(['eu', 'us']);
const cli = new OperatedRegions(regions);
const eu = regions.get('eu');
const names = ['pay/once', 'pay/seen', 'pay/removed', 'old/a'];
const prefixes = ['pay/', 'old/'];

beforeAll(async () => {
  for (const name of names) await cli.run('eu', `set ${name} A=old --create`);
  for (const prefix of prefixes) await cli.run('eu', `placement set ${prefix}`);
  regions.cut('eu');
  for (const name of names) await cli.run('eu', `set ${name} A=lost`);
  for (const prefix of prefixes) await cli.run('us', `placement move ${prefix} --to us --force --reason lost`);
  regions.heal();
  for (const prefix of prefixes) await cli.run('us', `placement wait ${prefix}`);
});
afterAll(() => regions.close());

test('a take whose dismissal finds no leader is not repeated over a later write', async () => {
  const propose = eu.member.propose.bind(eu.member);
  const spy = jest.spyOn(eu.member, 'propose').mockImplementation(async (proposal, ...rest) => {
    if (proposal.body.kind !== 'dismiss-conflicts') return propose(proposal, ...rest);
    spy.mockRestore();
    await cli.run('us', 'set pay/once A=later');
    throw new MemberUnavailable('no-leader', 'the cluster has no leader');
  });
  const { stderr } = await cli.attempt('eu', 'conflicts take pay/once');
  expect(await cli.run('us', 'export pay/once')).toBe('A=later\n');
  expect(stderr).toMatch(/was written.*conflicts dismiss '?pay\/once@\d+/);
});

test('the command that `conflicts show` proposes overwrites no change after the comparison', async () => {
  const proposed = async (): Promise<string> =>
    /'env-cli (conflicts take .*)'/.exec(await cli.run('eu', 'conflicts show pay/seen'))![1]!;
  const outdated = await proposed();
  await cli.run('us', 'set pay/seen A=later');
  await expect(cli.run('eu', outdated)).rejects.toThrow('pay/seen is at revision');
  expect(await cli.run('eu', 'export pay/seen')).toBe('A=later\n');
  await cli.run('eu', await proposed());
  expect(await cli.run('us', 'export pay/seen')).toBe('A=lost\n');
});

test('a former copy of a removed placement refuses a take, and keeps the conflict', async () => {
  await cli.run('us', 'placement remove old/ --yes');
  await eu.until(({ holdings }) => [...holdings.values()].some(({ kind }) => kind === 'ended'));
  await expect(cli.run('eu', 'conflicts take old/a')).rejects.toThrow('the region us would not get the write');
  expect(await cli.run('eu', 'conflicts list')).toContain('old/a@');
});

test('a removed region refuses a take until it is added again', async () => {
  await cli.run('us', 'region remove eu --yes');
  await eu.until(
    (federation) =>
      standingOf(federation) === 'removed' && [...federation.holdings.values()].every(({ kind }) => kind === 'ended'),
  );
  await expect(cli.run('eu', 'conflicts take pay/removed')).rejects.toThrow('env-cli region add eu');
  await cli.run('us', 'region add eu eu.test:7361');
  await cli.run('us', 'placement wait pay/');
  await cli.run('eu', 'conflicts take pay/removed');
  expect(await cli.run('us', 'export pay/removed')).toBe('A=lost\n');
});
