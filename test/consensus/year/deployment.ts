import { appendFileSync, copyFileSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';

import * as presentSdk from '@env-cli/client';

import { unpackBuild } from '../../compat/packed-build.ts';
import type { Lab } from '../../operations/deploy/machines/lab.ts';
import { environments, variablesOf } from './load.ts';

const sites = ['eu', 'us', 'ap'];

/**
 * Installs the cluster `prod` on the first three machines, each in its own site, with the command line `program`.
 * `env` has the environment variables of the members.
 */
export async function installCluster(lab: Lab, program: string, env: Readonly<Record<string, string>>): Promise<void> {
  const unit = ['[Service]', ...Object.entries(env).map(([name, value]) => `Environment=${name}=${value}`), ''].join('\n');
  const folder = '/etc/systemd/system/env-cli-server.service.d';
  for (const machine of lab.machines) await machine.sh(`mkdir ${folder} && cat >${folder}/target.conf`, unit);
  await lab.sh(`${program} cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice`);
  for (const [at, site] of sites.entries())
    appendFileSync(lab.path(`prod/member-${at + 1}/member.toml`), `\n[location]\nregion = "${site}"\nzone = "${site}-1"\n`);
  await lab.sh('prod/install-all');
  const commands = [
    'cluster status --timeout 1m',
    'access grant service:default/shop/app developer shop/',
    'token create shop/app --for 90d >token',
    'mirror create keys --prefix shop/ --consul --target-prefix keys/',
    'mirror create blobs --prefix shop/ --consul --target-prefix blobs/ --layout blob',
  ];
  for (const command of commands) await lab.sh(`umask 077; ${program} ${command}`);
  handOutCa(lab);
}

/** Gives the running clients the CA file of the folder. */
export function handOutCa(lab: Lab): void {
  copyFileSync(lab.path('prod/certs/ca.pem'), lab.path('ca.new'));
  renameSync(lab.path('ca.new'), lab.path('ca.pem'));
}

/** For each site, connects a client of this version and one of 0.8.0, with default options. Creates their environments. */
export async function connectClients(lab: Lab): Promise<presentSdk.Client[]> {
  const released = dirname(unpackBuild('level-8-0442d89', lab.path('released')));
  const sdks = [presentSdk, (await import(join(released, 'sdk.js'))) as typeof presentSdk];
  const options = { tls: { caFile: lab.path('ca.pem') }, credentials: { kind: 'file', path: lab.path('token') } } as const;
  const addressesOf = (first: number) => sites.map((_, at) => `${lab.machine(((first + at) % sites.length) + 1).host}:7371`);
  const clients = await Promise.all(sdks.flatMap((sdk) => sites.map((_, at) => sdk.connect(addressesOf(at).join(), options))));
  for (const name of environments) await clients[0]!.environments.set(name, variablesOf('first'), { createIfAbsent: true });
  return clients;
}
