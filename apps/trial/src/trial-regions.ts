import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { createAuthority, issue } from '@env-cli/certificates';
import { connect } from '@env-cli/client';

import { ownCommand } from './own-command.ts';
import { RegionLinks } from './region-links.ts';
import {
  apiAddresses,
  consoleUrl,
  exampleHint,
  memberFlags,
  metricsAddresses,
  regionAddresses,
  regionsDirectory,
  settingsOfRegion,
  type TrialSettings,
} from './settings.ts';
import { serveControl } from './trial-control.ts';
import { NoTrial, type PlannedCluster, type TrialPlan } from './trial-plan.ts';
import { dataDirFlag, endpointLine, openAccess } from './welcome.ts';

const certificateDays = 3_650;
const joinMsMax = 120_000;
const joinPollMs = 50;

/** A federation on this machine. Each region has its name as its jurisdiction, and accepts all principals of the others. */
export async function regionsPlan(settings: TrialSettings): Promise<TrialPlan> {
  const { dataDir, regions, delayMs } = settings;
  await prepareDirectory(settings).catch((error: unknown) => {
    const { code } = error as NodeJS.ErrnoException;
    throw code === undefined
      ? error
      : new NoTrial(`${dataDir} cannot be used (${code}). Choose another directory with --data-dir`);
  });
  const links = new RegionLinks(() => delayMs);
  const closed = new AbortController();
  let stopControl: (() => void) | undefined;
  return {
    clusters: await Promise.all(regions.map((name) => clusterOf(settings, name, links))),
    complete: async (pids) => {
      await federate(settings, closed.signal);
      stopControl = await serveControl(regionsDirectory(dataDir), regions, async (region) => {
        if (region === '') links.heal();
        else if (regions.includes(region)) links.cut(region);
        else return false;
        return true;
      });
      return welcome(settings, pids);
    },
    close: () => {
      closed.abort();
      stopControl?.();
      links.close();
    },
  };
}

/** Creates the certificates at the first start. Later starts must have the same regions, because their order decides the ports. */
async function prepareDirectory(settings: TrialSettings): Promise<void> {
  const { dataDir, regions, memberCount } = settings;
  const path = join(regionsDirectory(dataDir), 'flags.txt');
  const flags = `--regions ${regions.join()} --members ${memberCount}`;
  if (existsSync(path)) {
    const earlier = readFileSync(path, 'utf8');
    if (earlier === flags) return;
    throw new NoTrial(`the trial in ${dataDir} was created with ${earlier}. Use these flags, or another --data-dir`);
  }
  const authority = await createAuthority();
  for (const region of regions) {
    const folder = settingsOfRegion(settings, region).dataDir;
    const { certificate: cert, key } = await issue(authority, { region, jurisdictions: [region] }, certificateDays);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const [part, pem] of Object.entries({ ca: authority.certificate, cert, key }))
      writeFileSync(join(folder, `region-${part}.pem`), pem, { mode: 0o600 });
  }
  writeFileSync(path, flags);
}

async function clusterOf(trial: TrialSettings, name: string, links: RegionLinks): Promise<PlannedCluster> {
  const settings = settingsOfRegion(trial, name);
  const others = trial.regions.filter((other) => other !== name);
  const routes: string[] = [];
  for (const to of others) {
    const { regionPort, memberCount } = settingsOfRegion(trial, to);
    for (let port = regionPort; port < regionPort + memberCount; port++)
      routes.push(`${to}=${await links.open({ from: name, to, port })}`);
  }
  const flagsOf = (memberId: number): readonly string[] => [
    ...memberFlags(memberId, settings),
    `--region=${name}`,
    `--region-listen=${regionAddresses(settings)[memberId - 1]}`,
    `--region-advertise=${regionAddresses(settings).join()}`,
    `--regions=${routes.join()}`,
    `--region-principals=${others.map((other) => `${other}=*`).join()}`,
    ...['ca', 'cert', 'key'].map((part) => `--region-${part}=${join(settings.dataDir, `region-${part}.pem`)}`),
  ];
  return { label: `${name} `, settings, flagsOf };
}

/** Runs until it has succeeded once, so that a region that the user removes stays removed. */
async function federate(settings: TrialSettings, closed: AbortSignal): Promise<void> {
  const { dataDir, regions } = settings;
  const mark = join(regionsDirectory(dataDir), 'federated.txt');
  if (existsSync(mark)) return;
  const clients = await Promise.all(
    regions.map((name) => connect(apiAddresses(settingsOfRegion(settings, name)), { lazy: true })),
  );
  const deadlineMs = performance.now() + joinMsMax;
  try {
    for (const name of regions.slice(1))
      await clients[0]!.regions.add(name, regionAddresses(settingsOfRegion(settings, name)), { signal: closed });
    for (const client of clients) {
      while ((await client.regions.list({ signal: closed })).regions.length < regions.length) {
        if (performance.now() > deadlineMs)
          throw new Error(`the regions did not learn of each other within ${joinMsMax / 1000} s`);
        await pause(joinPollMs);
      }
    }
    writeFileSync(mark, '');
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

function welcome(settings: TrialSettings, pids: Parameters<TrialPlan['complete']>[0]): string {
  const { dataDir, regions, delayMs } = settings;
  const [first, second, last] = [regions[0]!, regions[1]!, regions.at(-1)!];
  const endpointOf = (name: string): string => apiAddresses(settingsOfRegion(settings, name)).join();
  const width = Math.max(...regions.map(({ length }) => length));
  const rows = regions.map(
    (name, at) =>
      `  ${name.padEnd(width)}  API ${endpointOf(name)}  metrics ${metricsAddresses(settingsOfRegion(settings, name)).join()}  process ${pids[at]!.join()}`,
  );
  const directory = dataDirFlag(settings);
  return `
env-cli: a federation of ${regions.length} regions is ready. They are ${delayMs} ms apart in each direction.
${rows.join('\n')}
  Each region has its data, keys and mirror in ${regionsDirectory(dataDir)}
  Without TLS, ${openAccess}

Open the console of a region:
${regions.map((name) => `  ${name.padEnd(width)}  ${consoleUrl(settingsOfRegion(settings, name))}`).join('\n')}
${exampleHint(settingsOfRegion(settings, first))}
Try, in a second terminal in this directory:
${endpointLine(settings)}  ${ownCommand()} placement set payments/ --home ${first} --copies all
  ${ownCommand()} -e ${endpointOf(second)} set payments/prod LOG_LEVEL=debug --create
  ${ownCommand()} -e ${endpointOf(last)} get payments/prod
  ${ownCommand()} region status
  ${ownCommand()} trial cut ${last}${directory}
  ${ownCommand()} -e ${endpointOf(last)} get payments/prod --consistency eventual
  ${ownCommand()} trial heal${directory}

Ctrl-C stops the regions and keeps their data.
`;
}
