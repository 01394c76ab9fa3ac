import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

const regions = await TestRegions.federated(['eu', 'us']);
const cli = new OperatedRegions(regions);
const history = (region: string): Promise<string> => cli.run(region, 'history pay/db --reveal -o json');

beforeAll(async () => {
  for (const command of ['set pay/db KEY=first --secret --create', 'placement set pay/ --copies us'])
    await cli.run('eu', command);
  await cli.run('us', 'get pay/db');
});
afterAll(() => regions.close());

test('a redaction covers one region, names the other one, and a copy cannot roll back to a value that the home has redacted', async () => {
  await cli.run('eu', 'set pay/db KEY=leaked');
  const { modifyRevision } = JSON.parse(await cli.run('us', 'get pay/db -o json')).environment;
  await cli.run('eu', 'set pay/db KEY=fresh');
  expect(await cli.run('eu', 'redact pay/db KEY --yes')).toContain('Run the command in us too.');
  expect(await history('eu')).not.toContain('leaked');
  expect(await history('us')).toContain('leaked');
  expect((await cli.attempt('us', `rollback pay/db ${modifyRevision}`)).stderr).toContain('is redacted');
  expect(await cli.run('us', 'redact pay/db KEY --yes')).toContain('Run the command in eu too.');
  expect(await history('us')).toMatch(/^(?![^]*leaked)[^]*fresh/);
});

test('a copy with a delay refuses a redaction, because an earlier value could still arrive', async () => {
  await cli.run('eu', 'placement set pay/ --follow-after us=1h');
  await cli.run('eu', 'set pay/db KEY=second-leak');
  await cli.run('eu', 'set pay/db KEY=last');
  const { exitCode, stderr } = await cli.attempt('us', 'redact pay/db KEY --yes');
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('--follow-after')]);
});

test('a shared placement refuses a redaction', async () => {
  for (const command of ['set flags/web KEY=1 --create', 'set flags/web KEY=2', 'placement set flags/ --copies us --shared'])
    await cli.run('eu', command);
  expect((await cli.attempt('eu', 'redact flags/web KEY --yes')).stderr).toContain('is in a shared placement');
});
