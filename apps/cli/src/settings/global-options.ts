import { parseDurationMs } from '@env-cli/support';

import type { Color } from '../output/style.ts';

/** An option that every verb accepts. Precedence: flag, environment variable, context, default. */
export interface GlobalOption {
  /** Declaration for commander. */
  readonly flags: string;
  readonly variable: string;
  /** Whether a context can contain the option. */
  readonly inContext: boolean;
  readonly default: string;
  readonly text: string;
  /** Returns the problem with a value, or null. */
  readonly problem: (value: string) => string | null;
}

export const colorChoices = ['auto', 'always', 'never'] as const satisfies readonly Color[];

const isColor = (text: string): text is Color => (colorChoices as readonly string[]).includes(text);

/** The cluster checks the value itself. */
const nonEmptyProblem = (value: string): string | null => (value === '' ? 'the value is empty' : null);

/** The options of every verb. The help and docs/reference/cli.md are generated from this table. */
export const globalOptions = {
  endpoint: {
    flags: '-e, --endpoint <addresses>',
    variable: 'ENV_CLI_ENDPOINT',
    inContext: true,
    // The API ports of the trial cluster.
    default: '127.0.0.1:7371,127.0.0.1:7372,127.0.0.1:7373',
    text: 'addresses of members, separated by commas: host:port or https://host',
    problem: nonEmptyProblem,
  },
  ca: {
    flags: '--ca <file>',
    variable: 'ENV_CLI_CA',
    inContext: true,
    default: 'none',
    text: 'CA certificate (PEM) that verifies the members; turns on TLS',
    problem: nonEmptyProblem,
  },
  cert: {
    flags: '--cert <file>',
    variable: 'ENV_CLI_CERT',
    inContext: true,
    default: 'none',
    text: 'your client certificate (PEM), which contains your user name',
    problem: nonEmptyProblem,
  },
  key: {
    flags: '--key <file>',
    variable: 'ENV_CLI_KEY',
    inContext: true,
    default: 'none',
    text: 'private key (PEM) of your client certificate',
    problem: nonEmptyProblem,
  },
  tokenFile: {
    flags: '--token-file <file>',
    variable: 'ENV_CLI_TOKEN_FILE',
    inContext: true,
    default: 'none',
    text: 'file with your access token',
    problem: nonEmptyProblem,
  },
  regionContexts: {
    flags: '--region-contexts <names>',
    variable: 'ENV_CLI_REGION_CONTEXTS',
    inContext: true,
    default: 'none',
    text: 'one context for each region; the nearest healthy one is used',
    problem: (value) =>
      /^[\w.-]+(,[\w.-]+){0,15}$/.test(value) ? null : 'write at most 16 names of contexts, separated by commas',
  },
  namespace: {
    flags: '-n, --namespace <name>',
    variable: 'ENV_CLI_NAMESPACE',
    inContext: true,
    default: 'default',
    text: 'namespace of environments and mirrors',
    problem: nonEmptyProblem,
  },
  timeout: {
    flags: '--timeout <duration>',
    variable: 'ENV_CLI_TIMEOUT',
    inContext: true,
    default: '10s',
    text: 'time limit of a call',
    problem: (value) => ((parseDurationMs(value) ?? 0) > 0 ? null : 'write a number with its unit: 500ms, 1.5s, 2m, 1h'),
  },
  color: {
    flags: '--color <when>',
    variable: 'ENV_CLI_COLOR',
    inContext: true,
    default: 'auto',
    text: 'colours: always, never, or auto (on a terminal, unless NO_COLOR is set)',
    problem: (value) => (isColor(value) ? null : `allowed values are ${colorChoices.join(', ')}`),
  },
  pager: {
    flags: '--no-pager',
    variable: 'ENV_CLI_PAGER',
    inContext: true,
    default: '$PAGER, or less',
    text: 'do not show long output in a pager',
    problem: () => null,
  },
  context: {
    flags: '--context <name>',
    variable: 'ENV_CLI_CONTEXT',
    inContext: false,
    default: "selected by 'context use'",
    text: 'context (saved options) to use',
    problem: nonEmptyProblem,
  },
} as const satisfies Readonly<Record<string, GlobalOption>>;

export type OptionName = keyof typeof globalOptions;

export const optionNames = Object.keys(globalOptions) as readonly OptionName[];

/** The options whose values are paths. */
export const fileOptionNames: readonly OptionName[] = ['ca', 'cert', 'key', 'tokenFile'];

/** The options that a context can contain. */
export const contextOptionNames = optionNames.filter((name) => globalOptions[name].inContext);

/** Such as `--token-file`. */
export function longFlagOf(option: OptionName): string {
  return /--[\w-]+/.exec(globalOptions[option].flags)![0];
}
