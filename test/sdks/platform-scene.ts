import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { GuardedCluster } from '../agent/guarded-cluster.ts';
import type { Env } from './driver.ts';
import { FakePlatforms, type Platform, platformClaims } from './fake-platforms.ts';

interface PlatformScene {
  readonly world: GuardedCluster;
  readonly platforms: FakePlatforms;
  /** Runs the command line as an administrator, and returns its output. */
  readonly administer: (words: string) => Promise<string>;
  readonly administrator: () => Env;
  readonly envOf: (platform: Platform, host?: string) => Env;
  /** The exit code, a colon and both outputs. */
  readonly resultOf: (command: readonly string[], env: Env) => Promise<string>;
}

/** Registers hooks for a member that trusts the four platforms, by the table of docs/identities.md. */
export function platformScene(): PlatformScene {
  const [world, platforms] = [new GuardedCluster(), new FakePlatforms()];
  const file = (name: string): string => join(world.folder, name);
  const rows = readFileSync('docs/identities.md', 'utf8').matchAll(/`((\w+) --preset .*?)` +\| `(.*?)` +\| `(.*?)`/g);
  const variables = new Map<string, Env>();
  let connection = '';

  const administrator = (): Env => ({
    ENV_CLI_ENDPOINT: world.cluster.addresses,
    ENV_CLI_CA: file('ca.pem'),
    ENV_CLI_CERT: file('user-admin.pem'),
    ENV_CLI_KEY: file('user-admin-key.pem'),
  });

  async function administer(words: string): Promise<string> {
    const { exitCode, stdout, stderr } = await run(words.split(' '), { env: administrator(), now: () => new Date() });
    expect(exitCode === 0 ? '' : stderr).toBe('');
    return stdout;
  }

  beforeAll(async () => {
    const [port] = await freePorts(1);
    await world.start({}, { memberFlags: () => [`--http-listen=127.0.0.1:${port}`] });
    await platforms.start(world.folder);
    await administer('create payments/prod LOG_LEVEL=info');
    // With its own keys, the member calls no issuer.
    writeFileSync(file('keys.json'), JSON.stringify(platforms.issuer.keySet));
    for (const [, issuer, platform, principal, assignments] of rows) {
      await administer(`issuer create ${issuer!.replace('ISSUER_URL', platformClaims.aws.iss)} --keys ${file('keys.json')}`);
      await administer(`access grant ${principal} consumer payments/prod`);
      variables.set(platform!, Object.fromEntries(new URLSearchParams(assignments!.replaceAll(' ', '&'))));
    }
    connection = await administer('invite -o connection');
  });
  afterEach(async () => {
    platforms.isRefusing = false;
    platforms.claims = {};
    platforms.requestsToIgnore = 0;
    await world.killClients();
  });
  afterAll(async () => {
    platforms.close();
    await world.close();
  });

  return {
    world,
    platforms,
    administer,
    administrator,
    envOf: (platform, host = '') => ({ ...platforms.env(host), ...variables.get(platform), ENV_CLI_CONNECTION: connection }),
    resultOf: async (command, env) => {
      const { exited, output } = world.spawn(command, env);
      return `${await exited}: ${output()}`;
    },
  };
}
