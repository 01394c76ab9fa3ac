import { join } from 'node:path';

import { expect, jest, test } from '@jest/globals';

import { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { RawSecrets, settingsOf } from '../../../libs/mirrors/providers/google/src/testing/google-stores.ts';
import { cliOf, serverOf } from '../../compat/packed-build.ts';
import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import { wordsOf } from '../../kit/user.ts';
import { bundledMember } from '../../support/cluster.ts';
import { isFullRun } from '../../support/full-run.ts';
import { AdoptedProject, rules } from './adopted-project.ts';

jest.setTimeout(900_000);

const stepCount = 6;

/** Runs sequences at the same time, on one real member and our fake of Secret Manager. All end with a restore. `adopter` is an earlier build. */
async function brokenRulesOf(seedCount: number, adopter?: string): Promise<ReadonlyMap<string, string>> {
  const google = stoppedAtEnd(await FakeSecretManager.start());
  const place = { project: 'test-project', location: '', port: google.port };
  const secrets = new RawSecrets(place, '');
  closedAtEnd(secrets.client);
  const env = { ...settingsOf(place).env, METADATA_SERVER_DETECTION: 'none' };
  let build = adopter;
  const { admin, client, folder, processes, restore } = await useCluster({
    needs: 'mirrors',
    env,
    program: () => (build === undefined ? bundledMember : serverOf(build)),
  });
  const command = async (line: string): Promise<number> => {
    const words = wordsOf(`${line} --timeout 2m`);
    return (await (build === undefined ? admin.attempt(words) : admin.start([...cliOf(build), ...words]).result())).exitCode;
  };
  const broken = new Map<string, string>();
  const projects = Array.from(
    { length: seedCount },
    (_, seed) => new AdoptedProject(seed, { google, secrets, client, command, broken }),
  );
  await Promise.all(projects.map((project) => project.adopt()));
  if (build !== undefined) {
    await processes.end(1, 'SIGTERM');
    build = undefined;
    await processes.startStopped();
  }
  await Promise.all(
    projects.map(async (project) => {
      for (let count = 0; count < stepCount; count++) await project.step();
    }),
  );
  const backup = join(folder, 'backup');
  expect(await command(`backup ${backup}`)).toBe(0);
  await Promise.all(projects.map((project) => project.set()));
  await restore(backup);
  await Promise.all(projects.map((project) => project.scan(rules.restore)));
  return broken;
}

test('lost tags, disabled versions, copies, undos and a restore cost an adopted project no value, version or setting', async () => {
  expect(await brokenRulesOf(isFullRun ? 40 : 12)).toEqual(new Map());
});

test('the mirrors and stamps of 0.6.0 follow the same rules after an upgrade', async () => {
  expect(await brokenRulesOf(6, 'level-6-b6c5635')).toEqual(new Map());
});
