import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { until } from '@env-cli/support/testing';

import { plainSecrets } from '../../../apps/server/src/calls/secrets/secrets.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

// `us` accepts no forwarded principals, and `ch` has no master key. The tests continue with the state of the previous ones.
const regions = await TestRegions.separate(['eu', 'us', 'ap', 'ch'], (name) => ({
  ...(name === 'us' && { options: { 'distributed.region_principals': new Map() } }),
  ...(name === 'ch' && { secrets: plainSecrets }),
}));
const cli = new OperatedRegions(regions);
const localRead = (name: string): string => `get ${name} --consistency eventual`;

beforeAll(async () => {
  for (const name of ['us', 'ap']) await cli.run('eu', `region add ${name} ${name}.test:7361`);
  await regions.get('us').until((federation) => federation.regions.length === 3);
  for (const name of ['payments/prod', 'customers/prod']) await cli.run('eu', `set ${name} A=first --create`);
  await cli.run('ap', 'set taken/own A=own --create');
});
afterEach(() => regions.heal());
afterAll(() => regions.close());

test('a new placement is created at its home, and is filled when the command ends', async () => {
  expect(await cli.run('us', 'placement set payments/ --home eu --copies all')).toBe(
    'The home of payments/ is eu, with copies in ap, us.\n',
  );
  expect(await cli.run('ap', localRead('payments/prod'))).toContain('first');
  expect(await cli.run('ap', 'placement list')).toContain('default payments/ eu ap,us (all allowed)');
  expect(await cli.run('ap', 'region list')).toContain('ap ap ap.test:7361 this region');
  expect(await cli.run('ap', 'region status')).toMatch(/eu responds \d\.\d s 2 \d+ 1\n[^]*payments\/ us copy eu:2\n$/);
  expect(regions.get('eu').audited).toContainEqual(
    expect.objectContaining({
      principal: expect.stringContaining('via us'),
      object: 'placement set payments/ --home eu --copies all',
    }),
  );
});

const directory = async (): Promise<unknown> => {
  const { regions: known, placements } = (await regions.get('eu').region.local.federation('strong'))!;
  return { known, placements };
};

test.each([
  ['placement set payments/eu/', 4, 'overlaps the placement payments/'],
  ['placement set taken/', 4, 'the region ap has environments of its own under taken/'],
  ['placement set new/ --home mars', 3, 'no region mars'],
  ['placement set new/ --copies us,mars', 3, 'no region mars'],
  ['placement set new/ --stay mars', 1, 'the jurisdiction mars'],
  ['placement set new/ --stay eu --copies us', 1, 'region us does not have the jurisdiction eu'],
  ['placement set new/ --stay eu --home ap', 1, 'must stay in eu'],
  ['placement set new/ --home us', 1, 'belongs to the region us, so run the command there'],
  ['placement set payments/ --home us', 1, '`env-cli placement move payments/ -n default --to us`'],
  ['placement set payments/ --follow-after us=25h', 1, 'at most 24 hours'],
  ['placement set payments/ --follow-after eu=1m', 1, 'Only a copy'],
  ['placement set payments/ --follow-after us', 2, 'ap=10m'],
  ['placement set payments/ --copies all,us', 2, 'cannot be combined'],
  ['placement set payments/ --stay eu --no-stay', 2, 'cannot be used with'],
  ["placement set payments/ --copies ''", 2, 'one or more names'],
  ["placement set payments/ --stay ''", 2, 'one or more names'],
  ["placement set new/ --home ''", 2, '--home is empty'],
  ["placement set ''", 2, 'with / at the end'],
  ['placement set New/', 1, 'prefix'],
  ['placement wait other/', 3, 'no placement other/'],
  ['placement remove other/ --yes', 3, 'no placement other/'],
  ['placement move payments/ --to mars', 3, 'no region mars'],
  ['placement move payments/ --to ap --force --reason why', 1, 'Move it without --force'],
  ["placement move payments/ --to ap --force --reason ''", 2, '--reason is empty'],
  ['placement move payments/ --to ap --force --accept-incomplete', 2, 'needs a reason'],
  ['placement move payments/ --to ap --accept-incomplete', 2, 'needs --force'],
  ['placement adopt payments/', 1, 'no environments of the region eu block'],
  ['region add mars mars.test', 1, 'must be HOST:PORT'],
  ['region add mars', 1, 'region add mars HOST:PORT'],
  ['region add mars mars.test:7361', 5, 'cannot be reached'],
  ['region remove eu --yes', 1, 'eu is this region'],
  ['region rejoin', 1, 'was not restored'],
  ["region status ''", 2, 'is empty'],
  ["conflicts dismiss --prefix ''", 2, 'is empty'],
  ["conflicts take payments/prod ''", 2, 'is empty'],
  ['conflicts show payments/prod', 3, 'no conflict of payments/prod'],
])('%s is refused and changes nothing', async (command, exitCode, cause) => {
  const before = await directory();
  expect(await cli.attempt('eu', command)).toEqual({ exitCode, stdout: '', stderr: expect.stringContaining(cause) });
  expect(await directory()).toEqual(before);
});

test('a wanted delay is no lag, and catch-up ends it once', async () => {
  await cli.run('ap', 'placement set payments/ --follow-after ap=10m');
  regions.get('eu').member.nowMs = Date.now();
  await cli.run('eu', 'set payments/prod A=second');
  expect(Object.keys(await cli.metrics('us'))).toContain('region_lag_seconds{region="eu"}');
  expect(Object.keys(await cli.metrics('ap'))).not.toContain('region_lag_seconds{region="eu"}');
  await until(async () => (await cli.run('us', localRead('payments/prod'))).includes('second'));
  expect(await cli.run('ap', localRead('payments/prod'))).toContain('first');
  await cli.run('ap', 'placement catch-up payments/');
  await until(async () => (await cli.run('ap', localRead('payments/prod'))).includes('second'));
  const { stderr } = await cli.attempt('eu', 'placement move payments/ --to ap');
  await cli.run('eu', /`env-cli (.*)`/.exec(stderr)![1]!);
  expect(await cli.run('ap', 'placement move payments/ --to ap')).toContain('The home of payments/ is ap');
});

test('a compaction warns while a copy is delayed or its region is silent', async () => {
  const preview = (age: string): Promise<string> => cli.run('eu', `cluster compact --older-than ${age} --dry-run`);
  await cli.run('eu', 'placement set delayed/ --follow-after us=10m');
  expect(await preview('1h')).not.toContain('Warning');
  expect(await preview('1m')).toContain('the delayed copies of delayed/ get compacted changes at once');
  regions.cut('us');
  expect(await preview('1h')).toContain('Warning: there is no response from us.');
  regions.heal();
  await cli.run('eu', 'placement wait delayed/');
  await cli.run('eu', 'placement remove delayed/ --yes');
});

test('a recall asks on a terminal before it deletes the history of other regions, and a new placement does not', async () => {
  const no = { stdinIsTerminal: true, stderrIsTerminal: true, stdin: 'n\n' };
  expect(await cli.attempt('eu', 'placement set asked/ --stay eu,us', no)).toMatchObject({ exitCode: 0 });
  expect(await cli.attempt('eu', 'placement set asked/ --stay eu', no)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('This deletes the whole history in us, also'),
  });
  expect(await cli.run('eu', 'placement list')).toContain('asked/ eu us');
  for (const flags of ['--stay eu --yes', '--stay eu'])
    expect(await cli.attempt('eu', `placement set asked/ ${flags}`, no)).toMatchObject({ exitCode: 0 });
  await cli.run('eu', 'placement remove asked/ --yes');
});

test('a recall is pending until each excluded region has proved it', async () => {
  await cli.run('eu', 'placement set customers/');
  regions.cut('ap');
  expect(await cli.run('eu', 'placement set customers/ --stay eu --no-wait --yes')).toContain(
    'deletes the whole history in ap, us',
  );
  const waitAgain = await cli.commandOfAlarm('eu', 'recall-pending', 'ap has not proved');
  regions.heal();
  expect(await cli.run('eu', waitAgain)).toMatch(
    /ap deleted its copy at .*erased its history. Its backups from 2.*Z to 2.*Z can still contain/,
  );
  expect((await cli.status('eu')).alarms.map(({ kind }) => kind)).not.toContain('recall-pending');
});

test('names that block a forced placement stay local until they are adopted, and are then conflicts', async () => {
  expect(await cli.run('eu', 'placement set taken/ --force')).toContain('ap has environments of its own under taken/');
  await cli.run('ap', await cli.commandOfAlarm('eu', 'names-blocked'));
  expect(await cli.run('ap', await cli.commandOfAlarm('eu', 'conflicts'))).toContain('taken/own@1 write ap');
  expect(await cli.attempt('eu', 'placement set taken/ --copies none')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('Take or dismiss each line of `env-cli conflicts list taken/ -n default` in ap'),
  });
  expect(await cli.run('ap', 'conflicts dismiss --prefix taken/ --yes')).toBe('Dismissed 1 conflict.\n');
  await cli.run('ap', 'placement remove taken/ --yes');
  expect(await cli.run('ap', 'placement list')).not.toContain('taken/');
});

test('each home accepts a new region, and the status names the one that has not', async () => {
  await cli.run('us', 'placement set orders/');
  expect(await cli.run('eu', 'region add ch ch.test:7361')).toContain(
    "ch gets no copies from us until you run 'env-cli region add ch' there",
  );
  expect(await cli.run('eu', 'placement list')).toMatch(/orders\/ us ap,eu .*\n.*payments\/ ap ch,eu,us/);
  await regions.get('us').until((federation) => federation.regions.length === 4);
  await cli.run('us', await cli.commandOfAlarm('eu', 'not-accepted'));
  expect(await cli.run('us', 'placement list')).toContain('orders/ us ap,ch,eu');
});

test('a stopped copy and a removed region raise alarms', async () => {
  await cli.run('us', 'set orders/prod KEY=hidden --secret --create');
  expect(await cli.commandOfAlarm('ch', 'copy-stopped', 'cannot encrypt')).toBe('cluster keys');
  const metrics = await cli.metrics('ch');
  expect(metrics['region_alarms{kind="copy-stopped"}']).toBeGreaterThan(0);
  expect(metrics['alarm_subjects{kind="copy-stopped",subject="region ch"}']).toBe(1);
  expect(await cli.run('eu', 'region remove ch --yes')).toContain('If it has mirrors, check their targets');
  expect(await cli.commandOfAlarm('ch', 'removed')).toBe('region add ch HOST:PORT');
});

test.each(['access remove mallory', 'token delete unknown'])('%s names the other regions', async (command) => {
  await cli.run('eu', 'access block mallory');
  expect((await cli.attempt('eu', command)).stderr).toContain('in ap, us too');
});
