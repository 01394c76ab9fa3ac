import { join } from 'node:path';

import type { Client } from '@env-cli/client';
import { afterAll, beforeAll } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { GuardedCluster } from '../agent/guarded-cluster.ts';
import { Rotation } from './rotation.ts';

export const world = new GuardedCluster();
export let admin: Client;

/** Gives the suite a member with access control. */
export function useRotationCluster(): void {
  beforeAll(async () => {
    await world.start({ ENV_CLI_MIRRORS_SCAN_INTERVAL: '2s' });
    ({ admin } = world);
  });
  afterAll(() => world.close());
}

export function envOf(user: string): Record<string, string> {
  const pem = (name: string): string => join(world.folder, `${name}.pem`);
  const identity = { ENV_CLI_CERT: pem(`user-${user}`), ENV_CLI_KEY: pem(`user-${user}-key`) };
  return { ENV_CLI_ENDPOINT: world.cluster.addresses, ENV_CLI_CA: pem('ca'), ...identity };
}

export async function cli(line: string, stdin = ''): Promise<void> {
  const { exitCode, stderr } = await run(line.split(' '), { env: envOf('admin'), stdin, now: () => new Date() });
  if (exitCode !== 0) throw new Error(`${line}: ${stderr}`);
}

export async function serviceEnv(service: string, role: string, scope: string): Promise<Record<string, string>> {
  await cli(`access grant service:default/${service} ${role} ${scope}`);
  const { ENV_CLI_CERT: _cert, ENV_CLI_KEY: _key, ...env } = envOf('');
  return { ...env, ENV_CLI_TOKEN: (await admin.identities.createToken(service)).token };
}

/** The rotation of `NAME/db`. Its rotator is a developer of that folder. */
export async function create(name: string): Promise<Rotation> {
  await admin.environments.create(`${name}/db`);
  return new Rotation(world.folder, `${name}/db`, await serviceEnv(name, 'developer', `${name}/`));
}

/** A rotation that has published the user `a`. */
export async function started(name: string): Promise<Rotation> {
  const rotation = await create(name);
  await rotation.step();
  return rotation;
}

export async function revision(): Promise<number> {
  return (await admin.access.whoAmI()).header.revision;
}
