import { join } from 'node:path';

import { connect } from '@env-cli/client';
import { expect, jest, test } from '@jest/globals';

import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { FakeSecretManager } from '../../../libs/providers/google/src/testing/fake-secret-manager.ts';
import { RawSecrets, settingsOf } from '../../../libs/providers/google/src/testing/google-stores.ts';
import { folderOf } from '../../compat/packed-build.ts';
import { bundledMember, LocalCluster } from '../../support/cluster.ts';
import { isFullRun } from '../../support/full-run.ts';
import { loseAndRestore } from '../adopted-stores/lost-cluster.ts';
import { AdoptedProject, rules } from './adopted-project.ts';

jest.setTimeout(900_000);

const stepCount = 6;
const released = join(folderOf('level-6-b6c5635'), 'dist/main.js');

/** Runs sequences at the same time, on one real member and our fake of Secret Manager. All end with a restore. */
async function brokenRulesOf(program: string, seedCount: number, adopter = program): Promise<ReadonlyMap<string, string>> {
  await using stack = new AsyncDisposableStack();
  const google = stack.adopt(await FakeSecretManager.start(), (each) => each.stop());
  const place = { project: 'test-project', location: '', port: google.port };
  const secrets = stack.adopt(new RawSecrets(place, ''), (each) => each.client.close());
  const env = { ...settingsOf(place).env, METADATA_SERVER_DETECTION: 'none' };
  let running = adopter;
  const cluster = stack.adopt(await LocalCluster.start({ memberCount: 1, env, program: () => running }), (each) => each.close());
  const client = stack.adopt(await connect(cluster.addresses, { timeoutMs: 60_000 }), (each) => each.close());
  const command = async (line: string): Promise<number> =>
    (await run(`${line} --timeout 2m -e ${cluster.addresses}`.split(' '), { now: () => new Date() })).exitCode;
  const broken = new Map<string, string>();
  const projects = Array.from(
    { length: seedCount },
    (_, seed) => new AdoptedProject(seed, { google, secrets, client, command, broken }),
  );
  await Promise.all(projects.map((project) => project.adopt()));
  if (running !== program) {
    await cluster.end(1, 'SIGTERM');
    running = program;
    cluster.startMember(1);
    await cluster.ready();
  }
  await Promise.all(
    projects.map(async (project) => {
      for (let count = 0; count < stepCount; count++) await project.step();
    }),
  );
  const backup = join(cluster.directory, 'backup');
  expect(await command(`backup ${backup}`)).toBe(0);
  await Promise.all(projects.map((project) => project.set()));
  await loseAndRestore(cluster, backup, program);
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
