import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { expect, jest, test } from '@jest/globals';

import { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { RawSecrets, settingsOf } from '../../../libs/mirrors/providers/google/src/testing/google-stores.ts';
import { folderOf } from '../../compat/packed-build.ts';
import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import { runProgram } from '../../kit/program.ts';
import { bundledMember } from '../../support/cluster.ts';
import { isFullRun } from '../../support/full-run.ts';
import { AdoptedProject, rules } from './adopted-project.ts';

jest.setTimeout(900_000);

const stepCount = 6;
const released = join(folderOf('level-6-b6c5635'), 'dist/main.js');

/** Runs sequences at the same time, on one real member and our fake of Secret Manager. All end with a restore. */
async function brokenRulesOf(program: string, seedCount: number, adopter = program): Promise<ReadonlyMap<string, string>> {
  const google = stoppedAtEnd(await FakeSecretManager.start());
  const place = { project: 'test-project', location: '', port: google.port };
  const secrets = new RawSecrets(place, '');
  closedAtEnd(secrets.client);
  const env = { ...settingsOf(place).env, METADATA_SERVER_DETECTION: 'none' };
  let running = adopter;
  const { admin, client, folder, processes } = await useCluster({ needs: 'mirrors', env, program: () => running });
  const command = async (line: string): Promise<number> => (await admin.attempt(`${line} --timeout 2m`)).exitCode;
  const broken = new Map<string, string>();
  const projects = Array.from(
    { length: seedCount },
    (_, seed) => new AdoptedProject(seed, { google, secrets, client, command, broken }),
  );
  await Promise.all(projects.map((project) => project.adopt()));
  if (running !== program) {
    await processes.end(1, 'SIGTERM');
    running = program;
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
  const { dataDir, peerAddress } = processes.member(1);
  await processes.end(1);
  rmSync(dataDir, { recursive: true });
  // The restore of the kit is that of this build.
  const flags = [`--from=${backup}`, '--member-id=1', `--data-dir=${dataDir}`, `--members=1=${peerAddress}`];
  await runProgram([process.execPath, program, 'restore', ...flags]);
  await processes.startStopped();
  await Promise.all(projects.map((project) => project.scan(rules.restore)));
  return broken;
}

test('lost tags, disabled versions, copies, undos and a restore cost an adopted project no value, version or setting', async () => {
  expect(await brokenRulesOf(bundledMember, isFullRun ? 40 : 12)).toEqual(new Map());
});

test('the mirrors and stamps of 0.6.0 follow the same rules after an upgrade', async () => {
  expect(await brokenRulesOf(bundledMember, 6, released)).toEqual(new Map());
});

test('a member of 0.6.0 breaks each rule of the sequences on an adopted project', async () => {
  expect(new Set((await brokenRulesOf(released, 5)).keys())).toEqual(new Set(Object.values(rules)));
});
