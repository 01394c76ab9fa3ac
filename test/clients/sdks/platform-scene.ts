import { readFileSync } from 'node:fs';

import { afterEach } from '@jest/globals';

import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { User } from '../../kit/user.ts';
import type { Env } from './driver.ts';
import { FakePlatforms, type Platform, platformClaims } from './fake-platforms.ts';

interface PlatformScene extends Cluster {
  readonly platforms: FakePlatforms;
  readonly envOf: (platform: Platform, host?: string) => Env;
}

/** Starts a member that trusts the four platforms, by the table of docs/security/identities.md. */
export async function platformScene(): Promise<PlatformScene> {
  const cluster = await useCluster({ access: true, http: true });
  const { admin, folder } = cluster;
  const platforms = closedAtEnd(new FakePlatforms());
  await platforms.start(folder);
  await admin.run('create payments/prod LOG_LEVEL=info');
  // With its own keys, the member calls no issuer.
  const keys = writeIn(folder, 'keys.json', JSON.stringify(platforms.issuer.keySet));
  const rows = readFileSync('docs/security/identities.md', 'utf8').matchAll(/`((\w+) --preset .*?)` +\| `(.*?)` +\| `(.*?)`/g);
  const variables = new Map<string, Env>();
  for (const [, issuer, platform, principal, assignments] of rows) {
    await admin.run(`issuer create ${issuer!.replace('ISSUER_URL', platformClaims.aws.iss)} --keys ${keys}`);
    await admin.run(`access grant ${principal} consumer payments/prod`);
    variables.set(platform!, Object.fromEntries(new URLSearchParams(assignments!.replaceAll(' ', '&'))));
  }
  const { stdout: connection } = await admin.run('invite -o connection');
  afterEach(() => {
    platforms.isRefusing = false;
    platforms.claims = {};
    platforms.requestsToIgnore = 0;
  });
  return {
    ...cluster,
    platforms,
    envOf: (platform, host = '') => ({ ...platforms.env(host), ...variables.get(platform), ENV_CLI_CONNECTION: connection }),
  };
}

/** Runs a program with only these variables. Returns the exit code, a colon and both outputs. */
export async function resultOf(command: readonly string[], env: Env): Promise<string> {
  const { exitCode, output } = await new User({ env }).start(command).result();
  return `${exitCode}: ${output}`;
}
