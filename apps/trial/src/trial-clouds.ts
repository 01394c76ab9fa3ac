import { rmSync } from 'node:fs';

import { cloudEnvironment, cloudPrefix, cloudScanMs, loadCloudExample } from './cloud-example.ts';
import { newCloudFolder } from './cloud-folders.ts';
import { CloudImitations } from './cloud-imitations.ts';
import { changedValue, type Cloud, cloudStores, type ImitationsAccess } from './cloud-messages.ts';
import { ownCommand } from './own-command.ts';
import { apiAddresses, cloudsDirectory, memberFlags, type TrialSettings } from './settings.ts';
import { serveControl } from './trial-control.ts';
import type { TrialPlan } from './trial-plan.ts';
import { addressLines, consoleLines, dataDirFlag, endpointLine } from './welcome.ts';

/** The only variables of the user that the members get. No list of the dangerous ones would stay complete. */
const harmlessVariables = ['LANG', 'TZ', 'TMPDIR', 'NODE_COMPILE_CACHE'];

/** A new cluster with a mirror to a local imitation of each cloud. Reasons: docs/decisions/0175-trial-imitations.md. */
export async function cloudsPlan(trial: TrialSettings, node: string, report: (message: string) => void): Promise<TrialPlan> {
  const directory = cloudsDirectory(trial.dataDir);
  const settings = { ...trial, dataDir: await newCloudFolder(trial.dataDir) };
  const imitations = new CloudImitations(node, settings.dataDir, report);
  const stopControl = await serveControl(directory, apiAddresses(settings), async (request) => {
    const [cloud, name] = request.split(' ');
    return name === undefined || imitations.change({ cloud: cloud as Cloud, name, value: changedValue });
  });
  const closed = new AbortController();
  const close = async (): Promise<void> => {
    closed.abort();
    stopControl();
    await imitations.stop();
    rmSync(settings.dataDir, { recursive: true, force: true });
  };
  const access = await imitations.ready.catch(async (error: unknown) => {
    await close();
    throw error;
  });
  const clouds = (Object.keys(cloudStores) as Cloud[]).filter((cloud) => cloud !== 'aws' || access.hasAws);
  const inherited = Object.entries(process.env).filter(([name]) => harmlessVariables.includes(name));
  const env = { ...Object.fromEntries(inherited), ...access.env };
  const flagsOf = (memberId: number) => [...memberFlags(memberId, settings), ...access.flags];
  return {
    clusters: [{ label: '', settings, env, flagsOf }],
    complete: async (pids) => {
      await loadCloudExample(apiAddresses(settings), clouds, closed.signal);
      return welcome(trial, pids.flat(), clouds, access);
    },
    close,
  };
}

function welcome(
  settings: TrialSettings,
  pids: readonly (number | undefined)[],
  clouds: readonly Cloud[],
  { adoptionFlags }: ImitationsAccess,
): string {
  const mirrors = Object.entries(cloudStores).map(
    ([name, { title }]) =>
      `  ${name.padEnd(9)}${title}${clouds.includes(name as Cloud) ? '' : ': left out, for the reason above'}`,
  );
  const commands = [
    `set ${cloudEnvironment} LOG_LEVEL=debug --wait mirrored`,
    `cloud get ${cloudEnvironment} --mirror azure --reveal`,
    `trial drift${dataDirFlag(settings)}`,
    'cloud list',
    'cloud cost',
    'cloud advise',
    `cloud adopt acme ${adoptionFlags} --into acme/ --yes`,
  ];
  const npxHint = ownCommand() === 'env-cli' ? '' : 'Also type npx before the commands that they propose.\n';
  return `
env-cli: a cluster of ${settings.memberCount} members is ready.
${addressLines(settings, pids)}

These mirrors deliver the environments below ${cloudPrefix}, and look for drift every ${cloudScanMs / 1000} s:
${mirrors.join('\n')}
The stores are local imitations. The trial ignores your cloud credentials, and reaches no real account.

${consoleLines(settings)}
Try, in a second terminal in this directory. The last command adopts a store that is already in use:
${endpointLine(settings)}${commands.map((command) => `  ${ownCommand()} ${command}\n`).join('')}${npxHint}
Ctrl-C stops the trial and deletes its data, because the stores are only in memory.
`;
}
