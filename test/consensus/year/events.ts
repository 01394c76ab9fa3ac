import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

import type { Lab } from '../../operations/deploy/machines/lab.ts';
import type { Machine } from '../../operations/deploy/machines/machine.ts';
import { handOutCa } from './deployment.ts';

export type Event = readonly [title: string, run: () => Promise<unknown>];
type Role = 'leader' | 'follower';

interface MemberRow {
  readonly role: string;
  readonly connected: boolean;
  readonly apiAddress: string;
}

/** Longer than the default timeout of a call, so that no call succeeds by waiting for the site. */
const siteLossMs = 30_000;
const healthChecksMax = 120;

/** Waits until all members are connected, and returns the machine of one with this role. */
async function healthyMachine(lab: Lab, wanted: Role): Promise<Machine> {
  for (let check = 0; check < healthChecksMax; check++) {
    const { exitCode, stdout } = await lab.run('env-cli member list -o json');
    const members = exitCode === 0 ? (JSON.parse(stdout) as { members: MemberRow[] }).members : [];
    const address = members.find(({ role }) => role === wanted)?.apiAddress;
    const machine = lab.machines.find(({ host }) => address === `${host}:7371`);
    if (machine !== undefined && members.every(({ connected }) => connected)) return machine;
    await pause(1000);
  }
  throw new Error('the cluster did not become healthy');
}

/** systemd starts the member again. */
async function killMember(lab: Lab, role: Role): Promise<void> {
  await (await healthyMachine(lab, role)).sh('systemctl kill --signal=KILL env-cli-server');
  await healthyMachine(lab, 'leader');
}

async function loseSite(lab: Lab, role: Role, cause: 'network' | 'power'): Promise<void> {
  const machine = await healthyMachine(lab, role);
  await machine.cutOff(true);
  if (cause === 'power') await machine.powerOff();
  await pause(siteLossMs);
  await machine.cutOff(false);
  if (cause === 'power') await machine.powerOn();
  await healthyMachine(lab, 'leader');
}

/** Edits the folder, so that a backup goes to this URL every two minutes, and applies it. */
export async function sendBackups(lab: Lab, url: string, env: Readonly<Record<string, string>>): Promise<void> {
  for (const id of [1, 2, 3]) {
    const path = lab.path(`prod/member-${id}/member`);
    writeFileSync(
      `${path}.toml`,
      readFileSync(`${path}.toml`, 'utf8').replace('[backup]', `$&\nurl = "${url}"\ninterval = "2m"`),
    );
    const lines = Object.entries(env).map(([name, value]) => `${name}=${value}\n`);
    writeFileSync(`${path}.env`, lines.join(''), { mode: 0o600 });
  }
  await lab.sh('env-cli cluster apply prod');
}

/** The jobs of a year, with 12 killed members and 4 lost sites between them. Three of four faults hit the leader. */
export function eventsOf(lab: Lab, changeConfiguration: () => Promise<void>): Event[] {
  const job = (words: string): Event => [words, () => lab.sh(`env-cli ${words}`)];
  const kill = (role: Role): Event => [`kill -9 of the ${role}`, () => killMember(lab, role)];
  const loss = (role: Role, cause: 'network' | 'power'): Event => [
    `the ${role}'s site loses its ${cause}`,
    () => loseSite(lab, role, cause),
  ];
  const jobs: Event[] = [
    job('cluster upgrade prod'),
    ['cluster apply prod', changeConfiguration],
    job('cluster renew prod'),
    job('cluster rotate-master-key prod'),
    job('cluster replace prod 3 10.0.0.4'),
    ['cluster renew prod --new-ca', () => lab.sh('env-cli cluster renew prod --new-ca').then(() => handOutCa(lab))],
    job('cluster renew prod --retire-old-ca'),
    job('backup drill prod'),
  ];
  const losses = [loss('leader', 'network'), loss('leader', 'power'), loss('follower', 'network'), loss('leader', 'power')];
  const faults = losses.flatMap((site, at) => [kill('leader'), site, kill(at === 0 ? 'leader' : 'follower'), kill('leader')]);
  return [
    ...jobs.flatMap((each, at) => [each, ...faults.slice(2 * at, 2 * at + 2)]),
    job('mirror test keys'),
    job('cluster level --raise'),
    job('doctor'),
  ];
}
