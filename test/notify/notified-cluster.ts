import assert from 'node:assert';
import { join } from 'node:path';

import type { Client, GrantKey } from '@env-cli/client';
import { afterAll, afterEach, beforeAll } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { GuardedCluster } from '../agent/guarded-cluster.ts';
import { Notifier } from './notifier.ts';

export const world = new GuardedCluster();
const notifiers: Notifier[] = [];
export let admin: Client;

/** Gives the suite a member, and closes the notifiers of each test. */
export function useNotifiedCluster(): void {
  beforeAll(async () => {
    await world.start();
    ({ admin } = world);
  });
  afterEach(async () => {
    // A later notifier can use the folder of an earlier one.
    for (const notifier of notifiers.splice(0).toReversed()) {
      await notifier.close();
      // All values, labels and descriptions of this suite contain this word, and so does the URL.
      assert.doesNotMatch(notifier.receiver.raw + notifier.log, /hush/);
    }
  });
  afterAll(() => world.close());
}

export function viewerGrant(service: string): GrantKey {
  return { subject: `service:default/${service}`, role: 'viewer', namespace: 'default', environments: 'payments/' };
}

/** A notifier whose service has only the role viewer for its scope. */
export async function viewer(service: string, { isChat = false } = {}): Promise<Notifier> {
  await admin.access.change([{ give: viewerGrant(service) }]);
  const { token } = await admin.identities.createToken(service);
  const env = { ENV_CLI_ENDPOINT: world.cluster.addresses, ENV_CLI_CA: join(world.folder, 'ca.pem'), ENV_CLI_TOKEN: token };
  notifiers.push(await Notifier.create(env, { isChat }));
  return notifiers.at(-1)!;
}

/** Runs the command line with the certificate of a user, and returns its output. */
export async function cli(user: string, ...args: readonly string[]): Promise<string> {
  const pem = (name: string): string => join(world.folder, `${name}.pem`);
  const env = {
    ENV_CLI_ENDPOINT: world.cluster.addresses,
    ENV_CLI_TIMEOUT: '60s',
    ENV_CLI_CA: pem('ca'),
    ENV_CLI_CERT: pem(`user-${user}`),
    ENV_CLI_KEY: pem(`user-${user}-key`),
  };
  const { exitCode, stdout, stderr } = await run(args, { env, now: () => new Date() });
  assert.equal(exitCode, 0, stderr);
  return stdout + stderr;
}

export async function write(environment: string): Promise<number> {
  return (await admin.environments.set(environment, { A: `hush ${Math.random()}` }, { createIfAbsent: true })).revision;
}

export async function denialsOf(service: string): Promise<number> {
  const { denials } = await admin.access.denials();
  return denials.filter(({ principal }) => principal.endsWith(service)).reduce((sum, { count }) => sum + count, 0);
}
