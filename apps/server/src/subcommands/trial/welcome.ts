/** The parts of the instructions that several kinds of trials print. */
import { resolve } from 'node:path';

import { shellWord } from '@env-cli/support';
import { assignmentCommand } from '@env-cli/system';

import {
  apiAddresses,
  consoleUrl,
  defaultApiPort,
  defaultDataDir,
  exampleHint,
  httpAddresses,
  metricsAddresses,
  type TrialSettings,
} from './settings.ts';

export const openAccess = 'every user of this machine can read and change everything, so store no real secrets';

export function addressLines(settings: TrialSettings, pids: readonly (number | undefined)[]): string {
  return `  API      ${apiAddresses(settings).join(', ')}
  HTTP     ${httpAddresses(settings).join(', ')}
  metrics  ${metricsAddresses(settings).join(', ')}
  process  ${pids.join(', ')}
  access   ${openAccess}`;
}

export function consoleLines(settings: TrialSettings): string {
  return `Open the console: ${consoleUrl(settings)}${settings.hasClouds ? 'mirrors' : ''}\n${exampleHint(settings)}`;
}

/** Empty with the default ports, except with clouds: by a context of the user, the commands could reach real stores. */
export function endpointLine(settings: TrialSettings): string {
  const isDefault = settings.apiPort === defaultApiPort && !settings.hasClouds;
  return isDefault ? '' : `  ${assignmentCommand('ENV_CLI_ENDPOINT', apiAddresses(settings).join())}\n`;
}

/** The end of a command of `env-cli trial`. */
export function dataDirFlag({ dataDir }: TrialSettings): string {
  return dataDir === resolve(defaultDataDir) ? '' : ` --data-dir ${shellWord(dataDir)}`;
}
