import type { CopyStatus, FederationStatus, PlacementStatus, RegionStatus } from '@env-cli/client';
import { formatDuration } from '@env-cli/support';

import type { Invocation } from '../../invocation.ts';
import { styleFor } from '../../output/style.ts';
import { cell, type Column, formatTable, type TableOutput } from '../../output/table.ts';
import { oneLine } from '../../output/text.ts';

const regionColumns: readonly Column[] = [
  { title: 'REGION' },
  { title: 'STATE' },
  { title: 'LAG', align: 'right' },
  { title: 'REVISION', align: 'right' },
  { title: 'LEVEL', align: 'right' },
  { title: 'HOMES', align: 'right' },
  { title: 'SUSPICION', align: 'right', optional: true },
];
const copyColumns: readonly Column[] = [
  { title: 'NAMESPACE', optional: true },
  { title: 'PLACEMENT' },
  { title: 'REGION' },
  { title: 'STATE' },
  { title: 'POSITION' },
  { title: 'NOTE', optional: true, wraps: true },
];

const verdicts = { healthy: '', 'connection-broken': ', connection broken', lost: ', lost', unreachable: '' } as const;

/** The regions, the copies and the alarms. */
export function formatStatus(status: FederationStatus, output: TableOutput): string {
  const rows = status.regions.map((region) => [
    cell(region.name),
    region.name === status.region
      ? 'this region'
      : region.reached
        ? output.style.green('responds')
        : output.style.red(formatSilence(region) + verdicts[region.health ?? 'healthy']),
    region.lagMs === null ? '' : formatLag(region.lagMs),
    region.reached ? String(region.revision) : '',
    region.reached ? String(region.featureLevel) : '',
    String(
      status.placements.filter(
        ({ placement, copies }) =>
          placement.home === region.name || copies.some((copy) => copy.region === region.name && (copy.slots?.homes ?? 0) > 0),
      ).length,
    ),
    region.phi < 1 ? '' : region.phi.toFixed(0),
  ]);
  const alarms = status.alarms.map(
    ({ kind, problem, next }) => `${output.style.red(oneLine(kind))}: ${oneLine(problem)}.\n  ${oneLine(next)}.\n`,
  );
  return [formatTable(regionColumns, rows, output), formatCopies(status, output), alarms.join('')]
    .filter((part) => part !== '')
    .join('\n');
}

/** The copies as a message, which precedes a change. */
export function copiesMessage(status: FederationStatus, { io, settings }: Invocation): string {
  return formatCopies(status, { io, style: styleFor(io.stderr, io, settings.color) }).trimEnd();
}

export function formatSilence({ silentMs }: RegionStatus): string {
  return silentMs === null ? 'silent' : `silent for ${formatDuration(silentMs / 1000)}`;
}

function formatLag(ms: number): string {
  return ms < 10_000 ? `${(ms / 1000).toFixed(1)} s` : formatDuration(ms / 1000);
}

function formatCopies({ region: own, placements, alarms }: FederationStatus, output: TableOutput): string {
  const hasNamespaces = placements.some(({ placement }) => placement.namespace !== 'default');
  const isRestored = alarms.some(({ kind, region }) => kind === 'restored' && region === own);
  const rows = placements.flatMap(({ placement, copies }) =>
    copies
      .filter((copy) => concerns(placement, copy))
      .map((copy) =>
        [
          hasNamespaces ? placement.namespace : '',
          placement.prefix,
          copy.region,
          isRestored && copy.region === own ? 'backup' : copy.state,
          copy.position === null ? '' : `${copy.position.source}:${copy.position.revision}`,
          noteOf(placement, copy),
        ].map(cell),
      ),
  );
  return rows.length === 0 ? '' : formatTable(copyColumns, rows, output);
}

function concerns({ home, copies }: PlacementStatus['placement'], { region, state, pending }: CopyStatus): boolean {
  return region === home || copies.includes(region) || pending === 'recall' || (state !== 'none' && state !== 'unknown');
}

function noteOf(
  { home, followAfterMs }: PlacementStatus['placement'],
  { region, state, fill, problem, pending, hasConflicts, slots }: CopyStatus,
): string {
  const notes = [
    slots === undefined ? region === home && state !== 'home' && 'the home' : `slots: ${slots.held} held, ${slots.homes} as home`,
    slots !== undefined && slots.pending > 0 && `${slots.pending} pending`,
    fill !== null && `${fill.takenCount} of ${fill.totalCount ?? '?'} environments`,
    Object.hasOwn(followAfterMs, region) && `follows after ${formatDuration(followAfterMs[region]! / 1000)}`,
    problem !== null && `stopped: ${problem}`,
    pending === 'recall' && 'recall pending',
    hasConflicts && 'conflicts',
  ];
  return notes.filter(Boolean).join(', ');
}
