/** The parts of the instructions that several kinds of trials print. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

import { connectionVariableOf } from '@env-cli/connections';
import { shellWord } from '@env-cli/support';
import { assignmentCommand, contextsPath } from '@env-cli/system';

import { ownCommand } from './own-command.ts';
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

const trialContext = 'env-cli-trial';

/**
 * The lines that make the next commands reach the trial. Without them, a saved connection would send the examples to production.
 * With clouds, the endpoint is always set, because the commands could otherwise reach real stores.
 */
export function endpointLine(settings: TrialSettings, env: NodeJS.ProcessEnv = process.env): string {
  const addresses = apiAddresses(settings).join();
  const isDefault = settings.apiPort === defaultApiPort && !settings.hasClouds && !env['ENV_CLI_ENDPOINT'];
  const endpoint = isDefault ? '' : `  ${assignmentCommand('ENV_CLI_ENDPOINT', addresses)}\n`;
  const warning =
    'Warning: you have a saved connection, so your commands can go to another cluster. The first lines select this trial instead.';
  const variable = connectionVariableOf(env);
  const cleared = variable === undefined ? '' : `  ${assignmentCommand(variable, '')}\n`;
  if (!env['ENV_CLI_CONTEXT'] && !hasDefaultContext(env)) return cleared === '' ? endpoint : `${warning}\n${cleared}${endpoint}`;
  // An endpoint alone would keep the certificates of the other context.
  return `${warning}
${cleared}  ${ownCommand()} context set ${trialContext} --endpoint ${shellWord(addresses)}
  ${assignmentCommand('ENV_CLI_CONTEXT', trialContext)}
${endpoint}`;
}

function hasDefaultContext(env: NodeJS.ProcessEnv): boolean {
  const path = contextsPath(env);
  try {
    return path !== null && typeof (JSON.parse(readFileSync(path, 'utf8')) as { current?: unknown }).current === 'string';
  } catch {
    // The file is missing, or the command line refuses it too.
    return false;
  }
}

/** The end of a command of `env-cli trial`. */
export function dataDirFlag({ dataDir }: TrialSettings): string {
  return dataDir === resolve(defaultDataDir) ? '' : ` --data-dir ${shellWord(dataDir)}`;
}
