import { Regions } from '@env-cli/wire';
import { afterAll, expect, test } from '@jest/globals';

import { grantOf, switchAccessOn } from '../../../apps/server/src/testing/access-rules.ts';
import { InProcessApi } from '../../../apps/server/src/testing/in-process-calls.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

const regions = await TestRegions.federated(['eu', 'us']);
afterAll(() => regions.close());

test('a conflict hides from a viewer a value that the new home marked and removed during the cut', async () => {
  const [cli, eu] = [new OperatedRegions(regions), regions.get('eu')];
  await cli.run('eu', 'set pay/a A=old KEY=in-use --create');
  await cli.run('eu', 'placement set pay/');
  regions.cut('eu');
  await cli.run('eu', 'set pay/a A=lost');
  for (const line of ['placement move pay/ --to us --force --reason lost', 'mark pay/a KEY --secret', 'unset pay/a KEY'])
    await cli.run('us', line);
  regions.heal();
  await cli.run('us', 'placement wait pay/');
  await switchAccessOn(eu.member, [grantOf('viewer', 'viewer', 'pay/')]);
  const api = InProcessApi.on(eu.server.modules, 20_000);
  const { variables } = await api.call(Regions.method.getConflict, { id: { name: 'pay/a' } }, 'viewer');
  expect(variables.map(({ name, after }) => [name, after?.value])).toEqual([
    ['A', 'lost'],
    ['KEY', undefined],
  ]);
});
