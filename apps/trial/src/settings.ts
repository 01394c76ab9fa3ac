import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { regionNamePattern } from '@env-cli/regions';
import { fileContentProblem, isFileContent, parseDurationMs } from '@env-cli/support';

/** Number of members of a trial cluster: the smallest cluster that survives the loss of one member. */
const clusterMemberCount = 3;

export const defaultDataDir = '.data';
/** The first API port of the endpoints that `env-cli` uses by default. */
export const defaultApiPort = 7371;
/** The default distance from the API port to the HTTP port. */
const httpPortOffset = 20;

const regionsMax = 8;
/** Each region has the ports of the previous one plus this number. */
const portsPerRegion = 100;
const delayMsMax = 500;

/**
 * Sizes of the files that a member of a trial cluster allocates in advance. The defaults of a member suit a machine of its own:
 * they take 145 MB for each member. A trial cluster rarely fills one log file of 4 MiB.
 * Production keeps the defaults: a sync of a preallocated file takes a third less time, and the reserve allows a graceful shutdown on a
 * full disk.
 */
const storageFlags = ['--log-segment-size=4MiB', '--reserve-size=1MiB'] as const;

export const usage = `Starts a trial cluster of ${clusterMemberCount} members on this machine. Ctrl-C stops it and keeps its data.

  --data-dir DIR       Directory for the data of the members and the files of the mirror. Default: .data
  --api-port PORT      API port of the first member; the other members use the next ports. Default: 7371
  --peer-port PORT     The same for traffic between members. Default: 7381
  --metrics-port PORT  The same for /metrics, /livez and /readyz. Default: 9090
  --http-port PORT     The same for the console and the HTTP API. Default: the first free ports from the API port plus ${httpPortOffset}
  --example            Load example environments once. Existing ones stay as they are
  --clouds             Add local imitations of AWS, Azure and Google Cloud, with a mirror to each. Needs a clone, and keeps no data
  --log-level LEVEL    Default: warn
  --regions NAMES      Start a federation instead, such as eu,us,ap. Each region has the ports of the previous one plus ${portsPerRegion}
  --delay DURATION     With --regions: the time from one region to another, up to ${delayMsMax}ms. Default: 0ms
  --members NUMBER     With --regions: members of each region, 1 or 3. Default: 1
  --region-port PORT   With --regions: the first port for traffic between regions. Default: 7361
  --help               Show this text

If a member is killed, it is restarted. If it ends by itself, it is not restarted, and the command shows the reason.

Exit code:
  0  You stopped the cluster, and all members stopped gracefully.
  2  A flag is invalid.
  If too few members for a majority remain, the command returns the exit code of the member that ended last.
  In all other cases, the exit code is 1.
`;

export interface TrialSettings {
  readonly dataDir: string;
  readonly apiPort: number;
  readonly peerPort: number;
  readonly metricsPort: number;
  readonly httpPort: number;
  /** Whether the user chose the port. */
  readonly isHttpPortFixed: boolean;
  readonly hasExample: boolean;
  readonly hasClouds: boolean;
  readonly logLevel: string;
  /** Members of each cluster. */
  readonly memberCount: number;
  /** Empty for a single cluster. */
  readonly regions: readonly string[];
  readonly regionPort: number;
  readonly delayMs: number;
}

/** The flags are wrong. The message says which and why. */
export class UsageError extends Error {}

/** Reads the flags. Null: the help was requested. */
export function trialSettings(args: readonly string[]): TrialSettings | null {
  const values = valuesOf(args);
  if (values.help) return null;
  if (isFileContent(values['data-dir'])) throw new UsageError(fileContentProblem('--data-dir'));
  const regions = values.regions === undefined ? [] : regionsOf(values.regions);
  const unused = (['delay', 'members', 'region-port'] as const).find((flag) => regions.length === 0 && flag in values);
  if (unused !== undefined) throw new UsageError(`--${unused} needs --regions`);
  if (values.clouds && regions.length > 0) throw new UsageError('--clouds cannot be combined with --regions. Use one of them');
  const { members = '1', delay = '0ms', 'region-port': regionPort = '7361' } = values;
  if (members !== '1' && members !== '3') throw new UsageError(`--members is '${members}', not 1 or 3`);
  const memberCount = regions.length === 0 ? clusterMemberCount : Number(members);
  const portMax = 65_535 - memberCount + 1 - Math.max(0, regions.length - 1) * portsPerRegion;
  const apiPort = portOf('--api-port', values['api-port'], portMax);
  const httpPort = (apiPort + httpPortOffset > portMax ? defaultApiPort : apiPort) + httpPortOffset;
  return {
    dataDir: resolve(values['data-dir']),
    apiPort,
    httpPort: portOf('--http-port', values['http-port'] ?? String(httpPort), portMax),
    isHttpPortFixed: values['http-port'] !== undefined,
    hasExample: values.example,
    hasClouds: values.clouds,
    peerPort: portOf('--peer-port', values['peer-port'], portMax),
    metricsPort: portOf('--metrics-port', values['metrics-port'], portMax),
    logLevel: values['log-level'],
    memberCount,
    regions,
    regionPort: portOf('--region-port', regionPort, portMax),
    delayMs: delayMsOf(delay),
  };
}

function regionsOf(text: string): readonly string[] {
  const names = text.split(',');
  const areValid = names.every((name, at) => regionNamePattern.test(name) && names.indexOf(name) === at);
  if (areValid && names.length >= 2 && names.length <= regionsMax) return names;
  throw new UsageError(`--regions is '${text}', not 2 to ${regionsMax} different names of a-z, 0-9 and -, such as eu,us,ap`);
}

function delayMsOf(text: string): number {
  const delayMs = parseDurationMs(text);
  if (delayMs !== null && delayMs <= delayMsMax) return delayMs;
  throw new UsageError(`--delay is '${text}', not a duration from 0ms to ${delayMsMax}ms`);
}

function valuesOf(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      options: {
        'data-dir': { type: 'string', default: defaultDataDir },
        'api-port': { type: 'string', default: String(defaultApiPort) },
        'peer-port': { type: 'string', default: '7381' },
        'metrics-port': { type: 'string', default: '9090' },
        'http-port': { type: 'string' },
        example: { type: 'boolean', default: false },
        clouds: { type: 'boolean', default: false },
        'log-level': { type: 'string', default: 'warn' },
        regions: { type: 'string' },
        delay: { type: 'string' },
        members: { type: 'string' },
        'region-port': { type: 'string' },
        help: { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function portOf(flag: string, text: string, portMax: number): number {
  const port = /^\d+$/.test(text) ? Number(text) : 0;
  if (port < 1 || port > portMax) throw new UsageError(`${flag} is '${text}', not a port number from 1 to ${portMax}`);
  return port;
}

export function masterKeyFile({ dataDir }: TrialSettings): string {
  return join(dataDir, 'master.key');
}

export function mirrorDirectory({ dataDir }: TrialSettings): string {
  return join(dataDir, 'mirror');
}

/** API addresses of all members. */
export function apiAddresses({ apiPort, memberCount }: TrialSettings): readonly string[] {
  return addressesFrom(apiPort, memberCount);
}

export function httpAddresses({ httpPort, memberCount }: TrialSettings): readonly string[] {
  return addressesFrom(httpPort, memberCount);
}

export function consoleUrl(settings: TrialSettings): string {
  return `http://${httpAddresses(settings)[0]}/ui/`;
}

/** A line of the welcome text. Empty without the example. */
export function exampleHint(settings: TrialSettings): string {
  return settings.hasExample ? `Review a change of a protected environment: ${consoleUrl(settings)}requests\n` : '';
}

export function metricsAddresses({ metricsPort, memberCount }: TrialSettings): readonly string[] {
  return addressesFrom(metricsPort, memberCount);
}

export function regionAddresses({ regionPort, memberCount }: TrialSettings): readonly string[] {
  return addressesFrom(regionPort, memberCount);
}

export function regionsDirectory(dataDir: string): string {
  return join(dataDir, 'regions');
}

export function cloudsDirectory(dataDir: string): string {
  return join(dataDir, 'clouds');
}

/** The file that marks the data of a trial with clouds. */
export function cloudsMark(dataDir: string): string {
  return join(dataDir, 'imitated-clouds.txt');
}

/** The directory and the ports of one region. */
export function settingsOfRegion(settings: TrialSettings, name: string): TrialSettings {
  const offset = settings.regions.indexOf(name) * portsPerRegion;
  return {
    ...settings,
    dataDir: join(regionsDirectory(settings.dataDir), name),
    apiPort: settings.apiPort + offset,
    peerPort: settings.peerPort + offset,
    metricsPort: settings.metricsPort + offset,
    httpPort: settings.httpPort + offset,
    regionPort: settings.regionPort + offset,
  };
}

function addressesFrom(port: number, memberCount: number): readonly string[] {
  return Array.from({ length: memberCount }, (_, index) => `127.0.0.1:${port + index}`);
}

/** The flags of one member. Member ids start at 1. */
export function memberFlags(memberId: number, settings: TrialSettings): readonly string[] {
  const members = addressesFrom(settings.peerPort, settings.memberCount).map((address, index) => `${index + 1}=${address}`);
  return [
    `--member-id=${memberId}`,
    `--data-dir=${join(settings.dataDir, `member-${memberId}`)}`,
    `--listen=127.0.0.1:${settings.apiPort + memberId - 1}`,
    `--peer-listen=127.0.0.1:${settings.peerPort + memberId - 1}`,
    `--http-listen=127.0.0.1:${settings.httpPort + memberId - 1}`,
    `--metrics-port=${settings.metricsPort + memberId - 1}`,
    '--bootstrap',
    '--insecure',
    '--http-local-only',
    // The SDKs reconnect within 2 s, and local clients have no slow network.
    '--reconnect-time=5s',
    `--members=${members.join(',')}`,
    ...(settings.hasClouds ? [] : [`--default-mirror=${mirrorDirectory(settings)}`]),
    `--master-key-file=${masterKeyFile(settings)}`,
    ...storageFlags,
    `--log-level=${settings.logLevel}`,
    '--log-format=text',
  ];
}
