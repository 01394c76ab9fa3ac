import type { Credentials } from '@env-cli/client';
import { connectionVariableOf } from '@env-cli/connections';
import { parseDurationMs } from '@env-cli/support';

import type { CodeVariableRule } from '../../consuming/code-variables.ts';
import { usageError } from '../../errors/cli-error.ts';
import type { Io } from '../../output/io.ts';
import { addressDefault, parseAddress, type Address } from '../../serving/address.ts';
import { readSettings, type Settings } from '../../settings/settings.ts';

export interface ExtensionOptions {
  readonly environments: readonly string[];
  readonly settings: Settings;
  readonly credentials: Credentials;
  readonly address: Address;
  readonly password: string;
  readonly ttlMs: number;
  /** The prefix of a mirror in Parameter Store, with its last slash. */
  readonly fallbackPrefix: string | null;
  readonly codeVariables: CodeVariableRule;
}

/** Lambda allows 10 s for a cold start, which may ask the cluster and then the mirror. */
const timeoutDefault = '3s';
const ttlDefault = '1m';

/** Reads the options from the variables of the function. An empty variable counts as not set. */
export function extensionOptionsOf(env: Io['env']): ExtensionOptions {
  const optional = (name: string): string | undefined => (env[name] === '' ? undefined : env[name]);
  const required = (name: string, next: string): string => {
    const value = optional(name);
    if (value === undefined) throw usageError(`${name} is not set. ${next}`);
    return value;
  };
  if (connectionVariableOf(env) === undefined)
    required('ENV_CLI_ENDPOINT', 'Set it to the addresses of the members, separated by commas, or set ENV_CLI_CONNECTION');
  const names = required('ENV_CLI_ENVIRONMENTS', 'Set it to names of environments, separated by commas');
  const ttlMs = parseDurationMs(optional('ENV_CLI_TTL') ?? ttlDefault);
  if (ttlMs === null) throw usageError('ENV_CLI_TTL: write a number with its unit: 0s, 30s, 5m');
  const audience = optional('ENV_CLI_AWS_AUDIENCE');
  const refuses = optional('ENV_CLI_REFUSE_CODE_VARIABLES') ?? 'false';
  if (refuses !== 'true' && refuses !== 'false') throw usageError('ENV_CLI_REFUSE_CODE_VARIABLES: write true or false');
  const settings = readSettings({}, { ...env, ENV_CLI_TIMEOUT: optional('ENV_CLI_TIMEOUT') ?? timeoutDefault });
  const token = settings.connection?.token;
  return {
    environments: namesIn(names),
    settings,
    credentials: audience !== undefined ? { kind: 'aws', audience } : token ? () => Promise.resolve(token) : 'auto',
    address: parseAddress(
      `${addressDefault.host}:${optional('ENV_CLI_AGENT_PORT') ?? addressDefault.port}`,
      'ENV_CLI_AGENT_PORT',
    ),
    password: required('AWS_SESSION_TOKEN', 'Turn off SnapStart, whose snapshot would contain the secrets'),
    ttlMs,
    fallbackPrefix: optional('ENV_CLI_FALLBACK_PREFIX')?.replace(/\/?$/, '/') ?? null,
    codeVariables: {
      allowCodeVariables: namesIn(optional('ENV_CLI_ALLOW_CODE_VARIABLES') ?? ''),
      refuseCodeVariables: refuses === 'true',
      setBy: 'variables',
    },
  };
}

function namesIn(list: string): readonly string[] {
  return list.split(/[, ]/).filter((name) => name !== '');
}
