import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { setPlacement as setPlacementIn } from '@env-cli/federation';
import { placedAt } from '@env-cli/regions';
import { Environments, Regions, View } from '@env-cli/wire';

import { reasonOf } from '../../../apps/server/src/calls/errors/error-reason.ts';
import { changeAccess, grantOf, switchAccessOn } from '../../../apps/server/src/testing/access-rules.ts';
import { InProcessApi } from '../../../apps/server/src/testing/in-process-calls.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

const regions = await TestRegions.federated(['eu', 'us', 'ap']);
const cli = new OperatedRegions(regions);
const [eu, us] = [regions.get('eu'), regions.get('us')];
const reveals = (): unknown[] => eu.audited.filter(({ method, verb }) => method === 'Regions/GetConflict' && verb === 'reveal');
let forcedMove = '';

beforeAll(async () => {
  for (const name of ['part', 'prod', 'deleted', 'twice-deleted']) await cli.run('eu', `set pay/${name} A=old --create`);
  await cli.run('eu', 'placement set pay/');
  regions.cut('eu');
  await cli.run('eu', 'set pay/part A=lost B=lost');
  await cli.run('eu', 'set pay/prod A=lost LATER=hidden-later REMOVED=hidden-removed');
  await cli.run('eu', 'set pay/prod KEY=hidden-key --secret');
  await cli.run('eu', 'create pay/new --label team=pay');
  for (const name of ['deleted', 'twice-deleted']) await cli.run('eu', `delete pay/${name}`);
  forcedMove = await cli.run('ap', (await cli.commandOfAlarm('ap', 'region-silent')).replace('REGION', 'us'));
  await cli.run('us', 'set pay/prod LATER=hidden-later REMOVED=hidden-removed --secret');
  regions.heal();
  await cli.run('us', 'placement wait pay/');
  await cli.run('eu', 'unset pay/prod REMOVED');
});
afterAll(() => regions.close());

test('a forced move shows the copies and the silence, and records its reason at the new home', () => {
  expect(forcedMove).toMatch(/pay\/ ap copy eu:4\n[^]*the home eu has been silent for \d+ s, since 2[^]*The home of pay\/ is us/);
  expect(us.audited).toContainEqual(
    expect.objectContaining({ object: 'placement move pay/ --to us --force eu is lost', outcome: 'allowed' }),
  );
});

test('a forced move warns that the old home can still accept writes', () => {
  expect(forcedMove).toMatch(/Cut it off from its clients.*apply your schemas again/s);
});

test('the region that had the lost writes lists them, and the others name it', async () => {
  expect(await cli.run('eu', 'conflicts list')).toMatch(/pay\/deleted@9 deletion eu .*\npay\/new@8 write eu/);
  expect(await cli.run('ap', 'conflicts list')).toContain('There are conflicts in eu.');
  expect(JSON.parse(await cli.run('ap', 'conflicts list -o json'))).toEqual({
    conflicts: [],
    otherRegions: ['eu'],
    unreachedRegions: [],
  });
  expect(await cli.metrics('eu')).toMatchObject({ region_conflicts: 5 });
});

test('a conflict masks secrets and later secrets, and a reveal is recorded', async () => {
  const masked = await cli.run('eu', 'conflicts show pay/prod');
  expect(masked).toContain('~ A: old → lost');
  expect(masked + (await cli.run('eu', 'conflicts show pay/prod -o json'))).not.toContain('hidden');
  expect(reveals()).toEqual([]);
  expect(await cli.run('eu', 'conflicts show pay/prod@7 --reveal')).toContain('+ KEY=hidden-key');
  expect(reveals()).not.toEqual([]);
});

test('a take with the revision that it has seen does not overwrite a later change at the home', async () => {
  const id = { name: 'pay/part' };
  const { presentRevision } = await eu.client.call(Regions, 'getConflict', { id });
  for (const value of ['newer', 'old']) await cli.run('us', `set pay/part A=${value}`);
  await expect(eu.client.call(Regions, 'takeConflict', { id, presentRevision })).rejects.toMatchObject({
    reason: 'CONDITION_FAILED',
  });
  const { environment } = await eu.client.call(Environments, 'get', id);
  expect(await eu.client.call(Regions, 'getConflict', { id })).toMatchObject({ presentRevision: environment?.modifyRevision });
});

test('take writes the chosen variables at the home, and dismisses the conflict', async () => {
  expect(await cli.attempt('eu', 'conflicts take pay/part C')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("'C': is neither"),
  });
  await cli.run('eu', 'conflicts take pay/part B');
  expect(await cli.run('us', 'export pay/part')).toBe('A=old\nB=lost\n');
  expect(await cli.attempt('eu', 'conflicts take pay/part')).toMatchObject({ exitCode: 3 });
});

test('a lost deletion can be taken if the environment is gone already', async () => {
  await cli.run('us', 'delete pay/twice-deleted');
  expect(await cli.run('eu', 'conflicts take pay/twice-deleted')).toContain('already had its lost state');
});

describe('with access control', () => {
  const [inEu, inUs] = [InProcessApi.on(eu.server.modules, 20_000), InProcessApi.on(us.server.modules, 20_000)];
  const { listConflicts, getConflict, takeConflict, dismissConflicts, list, setPlacement } = Regions.method;
  const id = { name: 'pay/prod' };
  const editor = grantOf('editor', 'editor', 'pay/');

  beforeAll(async () => {
    const viewer = [grantOf('viewer', 'viewer', 'pay/prod'), grantOf('viewer', 'viewer', 'pay/deleted')];
    await switchAccessOn(eu.member, [...viewer, editor, { ...grantOf('local', 'admin'), namespace: '*' }]);
    await switchAccessOn(us.member, []);
  });

  test('a viewer gets only its own conflicts page by page, and nothing about secrets or addresses', async () => {
    const first = await inEu.call(listConflicts, { pageSize: 1 }, 'viewer');
    expect(first.conflicts).toMatchObject([{ name: 'pay/deleted' }]);
    expect(await inEu.call(listConflicts, { pageToken: first.nextPageToken }, 'viewer')).toMatchObject({
      conflicts: [id],
      nextPageToken: '',
    });
    const { variables } = await inEu.call(getConflict, { id }, 'viewer');
    expect(variables.map(({ name, after }) => [name, after?.value, Number(after?.valueBytes), after?.valueHash].join())).toEqual([
      'A,lost,4,',
      'KEY,,0,',
      'LATER,,0,',
      'REMOVED,,0,',
    ]);
    expect((await inEu.call(list, {}, 'viewer')).regions.flatMap(({ addresses }) => addresses)).toEqual([]);
    expect(await inEu.call(dismissConflicts, { ids: [id] }, 'viewer').catch(reasonOf)).toBe('ACCESS_DENIED');
  });

  test('the home checks the rights of an administrator of another region again', async () => {
    await expect(inEu.call(setPlacement, { prefix: 'pay/', copies: {} }, 'local')).rejects.toThrow(
      'belongs to the region us, so run the command there',
    );
  });

  test('take needs the right at the home too, and unmasks no secret', async () => {
    expect(await inEu.call(takeConflict, { id }, 'editor').catch(reasonOf)).toBe('ACCESS_DENIED');
    await changeAccess(us.member, [{ kind: 'give', grant: editor }]);
    await inEu.call(takeConflict, { id }, 'editor');
    const { environment } = await inUs.call(Environments.method.get, { ...id, options: { view: View.FULL } }, 'root');
    expect(environment!.variables.map(({ value, secret }) => `${value} ${secret}`)).toEqual([
      'lost false',
      'hidden-key true',
      'hidden-later true',
      'hidden-removed true',
    ]);
  });

  test('take creates a lost environment with its labels, and repeats a lost deletion', async () => {
    await inEu.call(takeConflict, { id: { name: 'pay/new' } }, 'editor');
    expect((await inUs.call(Environments.method.get, { name: 'pay/new' }, 'root')).environment?.labels).toEqual({ team: 'pay' });
    const deleted = { name: 'pay/deleted' };
    await inEu.call(takeConflict, { id: deleted }, 'root');
    expect(await inUs.call(Environments.method.get, deleted, 'root').catch(reasonOf)).toBe('ENVIRONMENT_NOT_FOUND');
  });
});

test('take works in a region that has lost its copy', async () => {
  const pair = await TestRegions.federated(['eu', 'us']);
  try {
    const operated = new OperatedRegions(pair);
    await operated.run('eu', 'set pay/a A=old --create');
    await operated.run('eu', 'placement set pay/');
    pair.cut('eu');
    await operated.run('eu', 'set pay/a A=lost');
    await operated.run('us', 'placement move pay/ --to us --force --reason lost');
    pair.heal();
    await operated.run('us', 'placement wait pay/');
    await setPlacementIn(pair.get('us').operation, { namespace: 'default', prefix: 'pay/', force: false, copies: ['us'] });
    await pair.get('eu').until((federation) => placedAt(federation, 'default', 'pay/')?.holding.kind === 'remote');
    await operated.run('eu', 'conflicts take pay/a');
    expect(await operated.run('us', 'export pay/a')).toBe('A=lost\n');
  } finally {
    await pair.close();
  }
});
