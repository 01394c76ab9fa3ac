import { type Client, connect } from '@env-cli/client';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { PlacedRegions } from '../../../apps/server/src/testing/placed-regions.ts';
import { listenerOf } from '../../api/http/served-api.ts';
import { useFolder } from '../../kit/folder.ts';
import { User } from '../../kit/user.ts';
import { OperatedRegions } from '../../regions/admin/operated-regions.ts';
import { describeWhere } from '../../support/capability.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { goMissing } from '../../support/go-checks.ts';
import { nodeStarter, printVariables, Start } from './starters.ts';
import { pairWriter, withWriteRelay } from './write-relay.ts';

/** Transactions precede this many chunks of a client. Reads in turn cannot end before they stop. */
const writesMax = 30;

describeWhere('programs that start a command with environments of several regions', goMissing, () => {
  let regions: PlacedRegions;
  let eu: Client;
  let listener: Awaited<ReturnType<typeof listenerOf>>;
  let program: string;
  /** Names of a spread placement that us lacks. */
  let far: string[];

  beforeAll(async () => {
    program = await buildEnvCliRun();
    regions = await PlacedRegions.start(['eu', 'us']);
    eu = await connect(regions.all.get('eu').server.address, { followLeader: false });
    listener = await listenerOf(regions.all.get('us').server);
    const names = Array.from({ length: 20 }, (_, at) => `spread/${at}`);
    for (const name of [...names, 'copied/a', 'delayed/a']) await eu.environments.create(name);
    await regions.place('copied/');
    const operated = new OperatedRegions(regions.all);
    await operated.run('eu', 'placement set spread/ --home hash --copies 1 --slots 4');
    await operated.run('eu', 'placement set delayed/ --home eu --follow-after us=1h');
    far = (await eu.environments.batchGet(names)).environments.filter(({ home }) => home === undefined).map(({ name }) => name);
  }, 600_000);
  afterAll(async () => {
    await eu.close();
    await listener.close(0);
    await regions.close();
  });

  const cases = ['env-cli-run', 'env-cli run', 'env-cli run --region-contexts'].flatMap((starter) =>
    ['copied', 'delayed', 'spread'].map((placement) => [starter, placement]),
  );
  test.each(cases)(
    '%s sees whole transactions of a %s placement, beside a local environment',
    async (starter, placement) => {
      const [a, b] = placement === 'spread' ? (far as [string, string]) : [`${placement}/a`, `${placement}/b`];
      const write = pairWriter(eu, [a, b]);
      await write();
      let writes = 0;
      const isGo = starter === 'env-cli-run';
      const target = isGo ? `:${listener.port}` : regions.all.get('us').server.address;
      const outcome = await withWriteRelay(
        target,
        async () => (writes += 1) <= writesMax && (await write()),
        async (address) => {
          const env = { XDG_CONFIG_HOME: useFolder(), ENV_CLI_URL: `http://${address}` };
          const flags = isGo ? [] : starter === 'env-cli run' ? ['--endpoint', address] : ['--context', 'world'];
          const contexts = [`us --endpoint ${address}`, `eu --endpoint ${address}`, 'world --region-contexts us,eu'];
          if (flags.includes('world')) await new User({ env }).runAll(...contexts.map((line) => `context set ${line}`));
          return new Start(isGo ? [program] : nodeStarter, [`local,${a},${b}`, '--timeout=1m', ...flags, ...printVariables], env)
            .outcome;
        },
      );
      expect(outcome).toMatchObject({ exitCode: 0, variables: { A: expect.stringMatching(/^\d+$/), B: outcome.variables['A'] } });
    },
    180_000,
  );
});
