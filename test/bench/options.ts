import { parseArgs } from 'node:util';

import { accessWorkNames, type AccessWorkName } from './access-lines.ts';
import { type Build, otherBuild } from './build.ts';
import { type IsolationName, isolationNames } from './isolation-cases.ts';
import { type RegionLineName, regionLineNames, type RegionSizes } from './regions-line.ts';
import { workloadNames, type WorkloadName } from './workloads.ts';

export interface BenchOptions {
  /** The workloads to measure. */
  readonly only: ReadonlySet<WorkloadName | AccessWorkName | RegionLineName | IsolationName>;
  /** Another build that is measured in turn with this one; null otherwise. */
  readonly against: Build | null;
  /** The build of a second `--against`. Only the comparison with Vault and etcd measures it. */
  readonly third: Build | null;
  /** Number of rounds for each system. The results are medians. Defaults to 3. */
  readonly rounds: number;
  /** Duration of the load before each measurement, in milliseconds. Defaults to 3,000, and to 1,000 with `curve`. */
  readonly warmMs: number;
  /** Duration of each measurement, in milliseconds. Defaults to 8,000, to 10,000 with `access`, to 45,000 with `watches`, and to 2,000 with `curve`. */
  readonly measureMs: number;
  /** Number of environments that are due at the same time in M1. Defaults to 100,000. */
  readonly environments: number;
  /** Profile our members instead of measuring. */
  readonly profile: boolean;
  /** Draw throughput against latency instead of measuring the goals. */
  readonly curve: boolean;
  /** Measure the cost of access control instead of comparing with etcd. */
  readonly access: boolean;
  /** Measure a cluster over three regions instead of comparing with etcd. */
  readonly stretched: boolean;
  /** Measure the processor time and the memory of the leader instead of comparing with etcd. */
  readonly sizing: boolean;
  /** Measure a service beside faulty programs and disks instead of comparing with etcd. */
  readonly isolation: boolean;
  /** Measure the HTTP API instead of comparing with etcd. */
  readonly http: boolean;
  /** Measure the SDKs for Python and Go instead of comparing with etcd. */
  readonly sdks: boolean;
  /** Measure inheritance instead of comparing with etcd. */
  readonly links: boolean;
  /** Measure instances instead of comparing with etcd. */
  readonly instances: boolean;
  /** Measure deliveries of mirrors instead of comparing with etcd. */
  readonly deliveries: boolean;
  /** Measure 100,000 watches (C2) instead of comparing with etcd. */
  readonly watches: boolean;
  /** The writes of `watches`. */
  readonly changesPerSecond: number;
  /** The number of clients of C3, which replaces the comparison with etcd; or null. */
  readonly fleet: number | null;
  /** The heap limit of the members with `watches` and `fleet`; null for the default of Node.js. */
  readonly heapMib: number | null;
  /** Measure the console in Chromium instead of comparing with etcd. */
  readonly console: boolean;
  /** Count the instructions and allocations of the state machine instead of comparing with etcd. */
  readonly counters: boolean;
  /** Measure this number of environments instead of comparing with etcd; null otherwise. */
  readonly scale: number | null;
  /** Pause within the import of `scale`, in milliseconds. */
  readonly pauseMs: number;
  /** Whether `scale` also measures etcd. */
  readonly withEtcd: boolean;
  /** Measure backups and replacements of a member with this state instead of comparing with etcd; null otherwise. */
  readonly recovery: { readonly environments: number; readonly isEncrypted: boolean } | null;
  /** Measure a federation with these sizes instead of comparing with etcd; null otherwise. */
  readonly regions: RegionSizes | null;
  readonly help: boolean;
}

export const helpText = `npm run bench -- [options]

Measures env-cli, Vault (P1 to P5) and etcd on this machine in turn, with three members each. Prints the ratios of the results.
Saves bench.txt, bench.json and headline.svg in .results after each line. Needs Go, and micromamba for Vault.

  --only W1,W3   only these workloads: ${workloadNames.join(', ')}
  --against DIR  also measure the members and the SDK of the built clone in this directory; can be given twice
  --rounds 3     number of rounds for each system; the results are medians
  --seconds 8    duration of each measurement
  --due 100000   number of environments that M1 delivers at the same time
  --quick        one round with measurements of 4 s
  --profile      print the functions of our members that need the most time, instead of measuring (W1, W3 and R1, or --only),
                 and draw flame graphs of the leader in .results/profiles
  --curve        draw throughput against latency of unary writes (W2) and strong reads (R1) in .results/curve.svg instead; 2 s for each load
  --access       measure the cost of access control instead: ${accessWorkNames.join(', ')} with access control off, in a dry run and on
                 (three minutes; --only and --seconds apply)
  --stretched    measure latencies and the loss of regions in a cluster over three regions instead (six minutes)
  --sizing       measure the processor time and the memory of the leader beside Vault, and P4 beside a bare server instead
                 (eight minutes with --seconds 2; --rounds applies)
  --isolation    measure a service beside faulty programs and disks instead: N1 to N11 (ten minutes; --only, --seconds and --against apply)
  --http         measure the processor time of the HTTP API, and gRPC reads under its largest load instead (two minutes)
  --sdks         measure the time from a write or a killed member until the callback in Python and Go instead (one minute)
  --links        measure writes to a base with up to 100,000 dependents, and reads of inherited secrets instead (two minutes)
  --instances    measure the cost of remembered reads, and a list of 20,000 instances instead (one minute)
  --deliveries   measure M2 instead: the processor time of a delivery, and 10,000 deliveries to a slow target (two minutes)
  --watches      measure C2 instead: 100,000 watches on 1,000 connections in the production configuration, and the loss of their member
                 (three minutes; --seconds and --against apply)
  --changes 100  with --watches: writes per second, each of which causes 100 events
  --fleet 5000   measure C3 instead: this number of SDK clients start together, and lose their member together
                 (three minutes; --against applies)
  --heap 512     with --watches or --fleet: limit the heaps of the members to this number of MiB
  --console      measure the first screen, typing and live updates of the console instead (two minutes); needs Chromium
  --counters     count the instructions and allocations of the state machine for a write instead; needs Valgrind
  --scale 100000 measure import, calls, memory, disk, restart, backup, restore and compaction with this number of encrypted environments instead
  --pause 0      with --scale: seconds without load after each tenth of the import, for machines that others use
  --no-etcd      with --scale: measure only env-cli
  --recovery 700000  measure a backup and the replacement of a member with this number of environments instead (--against and --rounds apply)
  --encrypted    with --recovery: do not declare the values as not secret
  --regions      measure a federation instead: ${regionLineNames.join(', ')} (--only, --seconds and --against apply)
  --members 1    with --regions: members of each region
  --no-loss      with --regions: no chunk is late
  --moves 10     with --regions: number of planned moves
  --rate 5000    with --regions: writes per second of the backlog
  --fill 100000,1000000  with --regions: environments of each fill
`;

/** Reads the command-line arguments. Throws a TypeError that names an unknown or invalid argument. */
export function readBenchOptions(args: readonly string[]): BenchOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string' },
      against: { type: 'string', multiple: true, default: [] },
      rounds: { type: 'string' },
      seconds: { type: 'string' },
      due: { type: 'string' },
      'no-loss': { type: 'boolean', default: false },
      quick: { type: 'boolean', default: false },
      profile: { type: 'boolean', default: false },
      curve: { type: 'boolean', default: false },
      access: { type: 'boolean', default: false },
      stretched: { type: 'boolean', default: false },
      sizing: { type: 'boolean', default: false },
      http: { type: 'boolean', default: false },
      sdks: { type: 'boolean', default: false },
      links: { type: 'boolean', default: false },
      instances: { type: 'boolean', default: false },
      deliveries: { type: 'boolean', default: false },
      watches: { type: 'boolean', default: false },
      changes: { type: 'string', default: '100' },
      fleet: { type: 'string' },
      heap: { type: 'string' },
      isolation: { type: 'boolean', default: false },
      console: { type: 'boolean', default: false },
      counters: { type: 'boolean', default: false },
      scale: { type: 'string' },
      pause: { type: 'string' },
      'no-etcd': { type: 'boolean', default: false },
      recovery: { type: 'string' },
      encrypted: { type: 'boolean', default: false },
      regions: { type: 'boolean', default: false },
      members: { type: 'string', default: '1' },
      moves: { type: 'string', default: '10' },
      rate: { type: 'string', default: '5000' },
      fill: { type: 'string', default: '100000,1000000' },
      help: { type: 'boolean', default: false },
    },
  });
  const { quick, profile, curve, access, help } = values;
  const durationMs =
    values.seconds === undefined ? null : within('--seconds', Number(values.seconds), values.regions ? 3600 : 60) * 1000;
  const regionSizes: RegionSizes = {
    durationMs,
    hasLoss: !values['no-loss'],
    memberCount: within('--members', Number(values.members), 5),
    moves: within('--moves', Number(values.moves), 1000),
    rate: within('--rate', Number(values.rate), 100_000),
    fills: values.fill.split(',').map((count) => within('--fill', Number(count), 2_000_000)),
  };
  if (values.against.length > 2) throw new TypeError('--against can be given at most twice');
  const [against = null, third = null] = values.against.map(otherBuild);
  const compared = access ? accessWorkNames : curve ? curveWorkNames : workloadNames;
  const known = values.regions ? regionLineNames : values.isolation ? isolationNames : compared;
  return {
    only: new Set(values.only?.split(',').map((name) => workName(name, known)) ?? (profile ? profiledByDefault : known)),
    against,
    third,
    rounds: values.rounds === undefined ? (quick ? 1 : 3) : within('--rounds', Number(values.rounds), 20),
    warmMs: curve ? 1000 : quick ? 2000 : 3000,
    measureMs: durationMs ?? measureMsDefault(values),
    environments: values.due === undefined ? 100_000 : within('--due', Number(values.due), 1_000_000),
    profile,
    curve,
    access,
    stretched: values.stretched,
    sizing: values.sizing,
    isolation: values.isolation,
    http: values.http,
    sdks: values.sdks,
    links: values.links,
    instances: values.instances,
    deliveries: values.deliveries,
    watches: values.watches,
    changesPerSecond: within('--changes', Number(values.changes), 1000),
    fleet: values.fleet === undefined ? null : within('--fleet', Number(values.fleet), 10_000),
    heapMib: values.heap === undefined ? null : within('--heap', Number(values.heap), 65_536),
    console: values.console,
    counters: values.counters,
    scale: values.scale === undefined ? null : within('--scale', Number(values.scale), 20_000_000),
    pauseMs: values.pause === undefined ? 0 : within('--pause', Number(values.pause), 3600) * 1000,
    withEtcd: !values['no-etcd'],
    recovery:
      values.recovery === undefined
        ? null
        : { environments: within('--recovery', Number(values.recovery), 2_000_000), isEncrypted: values.encrypted },
    regions: values.regions ? regionSizes : null,
    help,
  };
}

/** The workloads whose calls `--curve` measures. */
const curveWorkNames: readonly WorkloadName[] = ['W2', 'R1'];
const profiledByDefault: readonly WorkloadName[] = ['W1', 'W3', 'R1'];

function measureMsDefault({
  quick,
  curve,
  access,
  watches,
}: Readonly<Record<'quick' | 'watches' | 'curve' | 'access', boolean>>): number {
  if (curve) return 2000;
  if (watches) return 45_000;
  if (quick) return 4000;
  return access ? 10_000 : 8000;
}

function workName<Name extends string>(text: string, names: readonly Name[]): Name {
  const name = names.find((known) => known === text.trim());
  if (name === undefined) throw new TypeError(`--only: unknown workload ${text}. The workloads are ${names.join(', ')}`);
  return name;
}

function within(option: string, value: number, max: number): number {
  if (!Number.isInteger(value) || value < 1 || value > max) throw new TypeError(`${option} must be an integer from 1 to ${max}`);
  return value;
}
