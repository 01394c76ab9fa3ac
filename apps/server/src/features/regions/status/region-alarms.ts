import { scopeWords, silentAfterMs } from '@env-cli/federation';
import {
  type CopyProblem,
  type Federation,
  isInside,
  isSlot,
  mayHold,
  placedById,
  type Placement,
  regionNumbered,
  standingOf,
} from '@env-cli/regions';

import { awaitsRejoin } from '../../../calls/regions/placed-names.ts';
import { listedRecords } from './placement-messages.ts';
import { awaitsAcceptance, pendingOf } from './copy-status.ts';
import { failoverStatusOf } from './failover-status.ts';
import type { FederationView, RegionView } from './federation-view.ts';

export const regionAlarmKinds = [
  'region-silent',
  'no-home',
  'copy-stopped',
  'names-blocked',
  'overlap',
  'recall-pending',
  'conflicts',
  'restored',
  'removed',
  'home-outside',
  'not-accepted',
  'connection-broken',
  'clock-skew',
  'failover-ended',
] as const;

/** Alarms are derived from the state, so they end with their causes. */
interface RegionAlarm {
  readonly kind: (typeof regionAlarmKinds)[number];
  readonly region: string;
  readonly problem: string;
  readonly next: string;
}

const clockOffsetMsMax = 5_000;

type Finding = Omit<RegionAlarm, 'region'>;

/** The alarms of all regions, and then those of these placements. */
export function alarmsOf({ federation, regions }: FederationView, placements: readonly Placement[]): RegionAlarm[] {
  const alarms = new Map<string, RegionAlarm>();
  const add = (region: string, findings: Iterable<Finding>): void => {
    for (const finding of findings) alarms.set(`${finding.problem} ${finding.next}`, { ...finding, region });
  };
  const listed = new Set<Placement>(standingOf(federation) === 'active' ? listedRecords(federation) : []);
  const live = placements.filter((placement) => listed.has(placement));
  add(federation.name, ofStanding(federation));
  if (standingOf(federation) !== 'removed')
    for (const view of regions) add(view.region.name, [...ofSilence(view, live), ...ofClock(view)]);
  for (const placement of live) {
    add(placement.tenure.homeName, ofHome(federation, placement));
    add(placement.tenure.homeName, ofFailover({ federation, regions }, placement));
    // The residency of a slot is that of its head, also before its home has applied it.
    const { stay } = placedById(federation, placement.slot?.head ?? placement.id)?.placement.settings ?? placement.settings;
    const wanted = { ...placement, settings: { ...placement.settings, stay } };
    if (isSlot(placement)) add(placement.tenure.homeName, ofOutsideSlot(federation, wanted));
    for (const view of regions) add(view.region.name, ofCopy(wanted, view));
  }
  // Conflicts outlast their placement.
  for (const placement of placements) for (const view of regions) add(view.region.name, ofConflicts(placement, view));
  return [...alarms.values()];
}

function* ofStanding(federation: Federation): Generator<Finding> {
  const { name } = federation;
  const kind = standingOf(federation);
  if (kind === 'restored')
    yield {
      kind,
      problem: `${name} was restored from a backup, and accepts no writes for its placements`,
      next: `Run \`env-cli region rejoin\` in ${name}`,
    };
  if (kind === 'removed')
    yield {
      kind,
      problem: `${name} was removed from its federation`,
      next: `To add it again, run \`env-cli region add ${name} HOST:PORT\` in another region`,
    };
}

function* ofSilence(
  { region: { name }, error, silentMs, health }: RegionView,
  placements: readonly Placement[],
): Generator<Finding> {
  if (error?.code === 'not-ready') {
    yield { kind: 'restored', problem: `${name} was restored from a backup`, next: `Run \`env-cli region rejoin\` in ${name}` };
    return;
  }
  if (error === null && (silentMs ?? 0) < silentAfterMs) return;
  if (health?.state === 'connection-broken') {
    yield {
      kind: 'connection-broken',
      problem: `other regions hear ${name}, but this one does not${error === null ? '' : `: ${error.message}`}`,
      next: 'Check the network between the two. Do not force a move, because the region still accepts writes',
    };
    return;
  }
  // A shared placement accepts writes without its home.
  const homed = placements.filter(({ tenure, settings }) => tenure.homeName === name && settings.merge === null);
  const doubt =
    health?.state === 'unreachable' ? 'This region hears no other one, so first check whether it is cut off itself. ' : '';
  const command = `env-cli placement move ${new Set(homed.map(scopeWords)).size === 1 ? scopeWords(homed[0]!) : 'PREFIX'} --to REGION --force --reason '${name} is lost'`;
  const ifLost =
    homed.length === 0
      ? `never returns, run \`env-cli region remove ${name}\``
      : `is lost, move each of its homes with \`${command}\``;
  const since = silentMs === null ? 'is silent' : `has been silent for ${Math.round(silentMs / 1000)} s`;
  yield {
    kind: 'region-silent',
    problem: `${name} ${since}${error === null ? '' : `: ${error.message}`}`,
    next: `${doubt}Check the members of ${name} and the network. If it ${ifLost} (docs/regions/runbook.md)`,
  };
}

function* ofClock({ region: { name }, health }: RegionView): Generator<Finding> {
  const offsetMs = health?.state === 'healthy' ? health.clockOffsetMs : 0;
  if (Math.abs(offsetMs) > clockOffsetMsMax)
    yield {
      kind: 'clock-skew',
      problem: `the clock of ${name} is ${Math.round(Math.abs(offsetMs) / 1000)} s ${offsetMs > 0 ? 'ahead of' : 'behind'} that of this region`,
      next: 'Synchronize the clocks of both. Until then, the clock that is ahead wins concurrent writes to shared environments',
    };
}

function* ofHome(federation: Federation, placement: Placement): Generator<Finding> {
  const { prefix, settings, tenure } = placement;
  const { homeName } = tenure;
  const home = regionNumbered(federation, tenure.home);
  const move = `env-cli placement move ${scopeWords(placement)} --to REGION`;
  if (home === null || tenure.start === null) {
    const isRestored = home === null && awaitsRejoin(federation, placement);
    const cause =
      home === null ? `${homeName} was ${isRestored ? 'restored' : 'removed'}` : `its move to ${homeName} has not ended`;
    yield {
      kind: 'no-home',
      problem: `${prefix} accepts no ${settings.merge === null ? 'writes' : 'new settings'}, because ${cause}`,
      next: isRestored
        ? `If this lasts, run \`env-cli region rejoin\` in the region ${homeName}`
        : `If this lasts, run \`${move} --force --reason TEXT\``,
    };
  } else if (!mayHold(settings, home)) {
    const keep = isInside(settings, home) ? `, or keep it with \`env-cli placement set ${scopeWords(placement)}\`` : '';
    yield {
      kind: 'home-outside',
      problem: `the settings of ${prefix} exclude its home ${homeName}`,
      next: `Move the home with \`${move}\`${keep}`,
    };
  }
}

function* ofFailover(view: FederationView, placement: Placement): Generator<Finding> {
  const status = failoverStatusOf(view, placement);
  if (status?.state === 'ended')
    yield {
      kind: 'failover-ended',
      problem: `the automatic failover of ${placement.prefix} has ended, because ${status.problem}`,
      next:
        `Check \`env-cli cluster status\` in ${placement.tenure.homeName}, and start or replace the missing voters. ` +
        `Otherwise, move the home, or run \`env-cli placement set ${scopeWords(placement)} --failover manual\``,
    };
}

function* ofOutsideSlot(federation: Federation, slot: Placement): Generator<Finding> {
  const home = regionNumbered(federation, slot.tenure.home);
  if (home !== null && !isInside(slot.settings, home))
    yield {
      kind: 'recall-pending',
      problem: `${home.name} is still a home of ${slot.prefix}`,
      next: `Wait for its slots with \`env-cli placement wait ${scopeWords(slot)}\``,
    };
}

const stops: Readonly<Record<CopyProblem, (region: string) => readonly [cause: string, next: string]>> = {
  compacted: () => [
    'its source has compacted the next changes, or the home has moved several times',
    'A fill begins when the home responds. Check it with `env-cli region status`',
  ],
  excluded: (region) => [
    'its source must not send it there',
    `Compare \`env-cli placement list\` at the home with the jurisdictions of ${region} in \`env-cli region list\``,
  ],
  'no-master-key': (region) => [
    'it cannot encrypt values',
    `Start the members of ${region} with --master-key-file (docs/security/encryption.md), and check \`env-cli cluster keys\` there`,
  ],
  level: (region) => [
    'the next change needs a higher feature level',
    `Upgrade ${region}, and check \`env-cli cluster level\` there`,
  ],
  'no-space': (region) => ['its quota is used up', `Run \`env-cli cluster quota SIZE\` in ${region}`],
};

function* ofCopy(placement: Placement, view: RegionView): Generator<Finding> {
  const { id, prefix, settings, tenure } = placement;
  const { region, reports } = view;
  const { name } = region;
  const words = scopeWords(placement);
  const report = reports.get(id);
  if (report?.problem) {
    const [cause, next] = stops[report.problem](name);
    yield { kind: 'copy-stopped', problem: `${name} takes no changes of ${prefix}, because ${cause}`, next };
  }
  if (report?.state === 'names-exist') {
    const adopt = mayHold(settings, region) ? `, or replace them with \`env-cli placement adopt ${words}\`` : '';
    yield {
      kind: 'names-blocked',
      problem: `${name} has environments of its own under ${prefix}, or a schema for such names`,
      next: `In ${name}, list them with \`env-cli list ${words}\`. Delete them${adopt}`,
    };
  }
  if (report?.state === 'overlap')
    yield {
      kind: 'overlap',
      problem: `${prefix} with the home ${tenure.homeName} overlaps another placement in ${name}`,
      next: `Remove one of them, for example with \`env-cli placement remove ${words}\` in ${tenure.homeName}`,
    };
  if (awaitsAcceptance(placement, region))
    yield {
      kind: 'not-accepted',
      problem: `${tenure.homeName} has not accepted ${name} for its placements with copies in all regions`,
      next: `Run \`env-cli region add ${name}\` in ${tenure.homeName}`,
    };
  // Slots leave the regions of their jurisdiction without an operator.
  else if (
    !(isSlot(placement) && isInside(settings, region)) &&
    (view.state !== null || view.error !== null) &&
    pendingOf(placement, view) === 'recall'
  ) {
    const next = report?.hasConflicts
      ? `Take or dismiss each line of \`env-cli conflicts list ${words}\` in ${name}`
      : `Wait for it with \`env-cli placement wait ${words}\``;
    yield { kind: 'recall-pending', problem: `${name} has not proved that it has nothing of ${prefix}`, next };
  }
}

function* ofConflicts(placement: Placement, { region: { name }, reports }: RegionView): Generator<Finding> {
  // The text names no region, so the reports of all regions give one alarm.
  if (reports.get(placement.id)?.hasSharedConflicts)
    yield {
      kind: 'conflicts',
      problem: `concurrent writes under ${placement.prefix} have lost`,
      next: `Run \`env-cli conflicts list ${scopeWords(placement)}\``,
    };
  if (reports.get(placement.id)?.hasConflicts)
    yield {
      kind: 'conflicts',
      problem: `${name} has lost writes under ${placement.prefix}`,
      next: `Run \`env-cli conflicts list ${scopeWords(placement)}\` in ${name}`,
    };
}
