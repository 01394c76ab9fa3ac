import { parseArgs } from 'node:util';

export interface FaultsOptions {
  readonly minutes: number;
  readonly seed: number;
  /** Null uses all networks that are available, in turn. */
  readonly network: 'namespaces' | 'proxies' | null;
  readonly members: number;
  /** Number of leader kills to measure instead of running trials. 0 runs trials. */
  readonly leaderKills: number;
  /** Number of complete member replacements to measure instead of running trials. 0 runs trials. */
  readonly swaps: number;
  readonly help: boolean;
}

export const helpText = `npm run test:faults -- [options]

Runs real members under load, with random faults of processes, disks and the network. Checks the histories of all clients.

  --minutes 5           duration in minutes
  --seed N              seed of the first trial; each further trial adds 1
  --network proxies     namespaces or proxies; by default, trials alternate between them
  --members 3           number of members: 3 or 5
  --leader-kills 20     instead of trials: kills the leader N times and measures the time without acknowledged writes
  --swaps 3             instead of trials: replaces all five members, first one and then two at a time; repeats this N times.
                        Fails if strong reads fail for longer than one election timeout
`;

/** Reads the command-line arguments. Throws a TypeError that names an unknown or invalid argument. */
export function readFaultsOptions(args: readonly string[], anySeed: number): FaultsOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: 'string', default: '5' },
      seed: { type: 'string', default: String(anySeed) },
      network: { type: 'string' },
      members: { type: 'string', default: '3' },
      'leader-kills': { type: 'string', default: '0' },
      swaps: { type: 'string', default: '0' },
      help: { type: 'boolean', default: false },
    },
  });
  const { network } = values;
  if (network !== undefined && network !== 'namespaces' && network !== 'proxies')
    throw new TypeError(`--network must be namespaces or proxies, not ${network}`);
  const members = within('--members', values.members, 3, 5);
  if (members === 4) throw new TypeError('--members must be 3 or 5');
  return {
    minutes: within('--minutes', values.minutes, 1, 24 * 60),
    seed: within('--seed', values.seed, 0, 2 ** 32 - 1),
    network: network ?? null,
    members,
    leaderKills: within('--leader-kills', values['leader-kills'], 0, 1000),
    swaps: within('--swaps', values.swaps, 0, 1000),
    help: values.help,
  };
}

function within(option: string, text: string, min: number, max: number): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < min || value > max)
    throw new TypeError(`${option} must be an integer from ${min} to ${max}`);
  return value;
}
