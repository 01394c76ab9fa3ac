import { featureLevelMax } from '@env-cli/environments';
import { eventually } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useFolder } from '../kit/folder.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { runProgram } from '../kit/program.ts';
import { userAt } from '../kit/user.ts';
import { LocalFederation } from '../regions/federation.ts';
import { arrived, write } from '../regions/values.ts';
import { all } from '../support/all-items.ts';
import { bundledMember, smallFiles } from '../support/cluster.ts';
import { cliOf, serverOf } from './packed-build.ts';

const waitMs = 120_000;
const build = 'level-5-5b21c1f';
const listed = { selfApproval: true, emergency: ['oncall'] } as const;
let programOfUs = serverOf(build);
const federation = closedAtEnd(
  await LocalFederation.start({
    regions: ['eu', 'us'],
    cluster: (name) => ({
      program: () => (name === 'us' ? programOfUs : bundledMember),
      flags: ['--level-raise-after=1d'],
      env: smallFiles,
    }),
  }),
);

const env = { XDG_CONFIG_HOME: useFolder(), ENV_CLI_ENDPOINT: federation.cluster('eu').addresses };
const releasedCli = (...words: string[]) => runProgram([...cliOf(build), ...words], { env });
const { attempt: cli } = userAt(federation.cluster('us').addresses);

test('the command line of 0.5.0 lists a protection with persons for emergencies, and cannot replace it', async () => {
  const { protections } = federation.client('eu');
  await protections.put([{ scope: 'local', ...listed }]);
  expect((await releasedCli('protect')).stdout).toContain('local');
  await expect(releasedCli('protect', 'local', '--self-approval')).rejects.toThrow('Use a client of version 0.6.0');
  expect(await all(protections.list())).toMatchObject([listed]);
});

test('with a member of 0.5.0, protect and doctor work as before, and names for emergencies are refused', async () => {
  const done = await cli('protect old/ --self-approval');
  expect([done.exitCode, done.stderr.includes('not checked')]).toEqual([0, false]);
  expect((await cli('doctor')).stdout.replaceAll(/\s+/g, ' ')).toContain('ok environments');
  const refused = await cli('protect old/ --self-approval --emergency oncall');
  expect([refused.exitCode > 0, refused.stderr]).toEqual([true, expect.stringMatching(/upgrade/i)]);
});

test('a region of 0.5.0 never stores a protection without its lists, and gets them after its upgrade', async () => {
  const [eu, us] = [federation.client('eu'), federation.client('us')];
  const refusal = /the region us has a copy of .* and feature level 5/;
  await eu.regions.setPlacement('copied/');
  await federation.settled('copied/', 'eu');
  await expect(eu.protections.put([{ scope: 'copied/db', ...listed }])).rejects.toThrow(refusal);

  // The protection is older than this copy.
  await eu.protections.put([{ scope: 'moved/db', ...listed }]);
  await eu.regions.setPlacement('moved/');
  await expect(eu.regions.movePlacement('moved/', 'us')).rejects.toThrow(refusal);
  await write(eu, 'moved/other', 'late');
  await arrived(us, 'moved/other', 'late');
  expect(await all(us.protections.list({ environment: 'moved/db' }))).toEqual([]);

  await federation.cluster('us').end(1, 'SIGTERM');
  programOfUs = bundledMember;
  await federation.restart('us');
  await eventually('us has the new level', () => us.cluster.raiseLevel(featureLevelMax), waitMs);
  await federation.settled('moved/', 'eu');
  await eventually('the move begins', () => eu.regions.movePlacement('moved/', 'us'), waitMs);
  await federation.settled('moved/', 'us');
  expect(await all(us.protections.list({ environment: 'moved/db' }))).toMatchObject([listed]);
  expect(federation.faults()).toEqual([]);
}, 600_000);
