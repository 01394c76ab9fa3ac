import {
  type CopyStatus,
  EnvCliError,
  type FederationStatus,
  type Placement,
  type PlacementAnswer,
  type PlacementOptions,
} from '@env-cli/client';
import { formatDuration } from '@env-cli/support';

import { confirmDeletion, type ConfirmFlags } from '../../arguments/confirm.ts';
import { requireFilled } from '../../arguments/filled-argument.ts';
import { CliError, exitCodes, usageError } from '../../errors/cli-error.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { formatStoppedMirrors } from '../../mirrors/stuck-mirrors.ts';
import { failoverWarnings, withFailoverStatus } from './failover.ts';
import { changeOptions, placementWords, printChange } from './federation-change.ts';
import { recalledRegions } from './history-losses.ts';
import { waitForPlacement } from './placement-wait.ts';
import { copiesMessage, formatSilence } from './status-tables.ts';

export interface SetFlags extends ConfirmFlags {
  readonly home?: string;
  readonly copies?: readonly string[];
  readonly slots?: number;
  /** False: `--no-stay`. */
  readonly stay?: readonly string[] | false;
  readonly outside?: Placement['outside'];
  readonly failover?: NonNullable<PlacementOptions['failover']>;
  readonly shared?: true;
  readonly merge?: NonNullable<Placement['merge']>;
  readonly followAfter?: Readonly<Record<string, number>>;
  readonly force?: true;
  readonly wait: boolean;
}

export interface MoveFlags {
  readonly to: string;
  readonly force?: true;
  readonly reason?: string;
  readonly acceptIncomplete?: true;
  readonly abandon?: true;
  readonly lost?: readonly string[];
}

const columns: readonly Column[] = [
  { title: 'NAMESPACE' },
  { title: 'PLACEMENT' },
  { title: 'HOME' },
  { title: 'COPIES', wraps: true },
  { title: 'FAILOVER', optional: true },
  { title: 'SHARED', optional: true },
  { title: 'STAY', optional: true },
  { title: 'OUTSIDE', optional: true },
  { title: 'FOLLOW AFTER', optional: true, wraps: true },
];
const attempt = { checkCommand: 'env-cli region status', fields: { force_reason: '--reason' } } as const;

const forcedMoveWarning = [
  'Warning: if the old home still runs, it serves old values and accepts writes until it learns of the move. Cut it off from its clients, and keep its disks.',
  'Its last changes of schemas can be lost without a conflict, so apply your schemas again. Of its mirrors, only those with --follow-home continue.',
].join('\n');

/** `env-cli placement list`. */
export async function list(invocation: Invocation): Promise<void> {
  const response = await withClient(invocation, async ({ regions }) => {
    const { header, placements } = await regions.placements();
    return { header, placements: await withFailoverStatus(regions, placements) };
  });
  if (await printAsData(invocation, response)) return;
  const rows = response.placements.map(
    ({ namespace, prefix, home, copies, copiesToAll, stay, outside, merge, followAfterMs, spread, failoverStatus }) => {
      const delays = Object.entries(followAfterMs).map(([region, ms]) => `${region} ${formatDuration(ms / 1000)}`);
      const regions =
        spread === undefined
          ? copies.join(',') || 'none'
          : `${spread.copyCount ?? 'all'} of ${[home, ...copies].toSorted().join(',')}`;
      const holders = `${regions}${copiesToAll ? ' (all allowed)' : ''}`;
      return [
        namespace,
        prefix,
        spread?.hashedHome ? `hash (${home})` : home,
        holders,
        failoverStatus === undefined ? '' : `automatic (${failoverStatus.state})`,
        merge === null ? '' : `by ${merge}`,
        stay.join(','),
        stay.length === 0 ? '' : outside,
        delays.join(', '),
      ].map(cell);
    },
  );
  if (rows.length === 0)
    await printMessage(invocation.io, "There are no placements. To create one, run 'env-cli placement set PREFIX'.");
  else await printData(invocation.io, formatTable(columns, rows, invocation));
  for (const warning of failoverWarnings(response.placements)) await printMessage(invocation.io, warning);
}

/** `env-cli placement set PREFIX`. */
export async function set(invocation: Invocation, prefix: string, flags: SetFlags): Promise<void> {
  const options = { ...changeOptions(invocation), ...settingsOf(flags) };
  invocation.attempt = attempt;
  await withClient(invocation, async (client) => {
    const { regions } = client;
    const recalledNames = flags.stay ? await recalledRegions(invocation, client, prefix, flags.stay) : [];
    const loss = oneLine(
      `the whole history in ${recalledNames.join(', ')}, also that of environments outside of ${prefix}, with the writes that 'env-cli audit search' finds in it`,
    );
    if (recalledNames.length > 0)
      await confirmDeletion(invocation, flags, `${loss}. To keep a record, first run 'env-cli audit export' there`);
    const response = await regions.setPlacement(prefix, options);
    if (recalledNames.length > 0)
      await printMessage(invocation.io, `Warning: the recall deletes ${loss}. Earlier backups still have it.`);
    const { placement } = response;
    if (flags.wait)
      return printSettled(
        invocation,
        response,
        await waitForPlacement(invocation, regions, placement, { skipsBlocked: flags.force ?? false }),
      );
    const next = `Fills and recalls continue. To wait for them, run 'env-cli placement wait ${placementWords(placement)}'.`;
    return printChange(invocation, response, `${described(placement)}\n${next}`);
  });
}

/** `env-cli placement wait PREFIX`. */
export async function wait(invocation: Invocation, prefix: string): Promise<void> {
  await withClient(invocation, async ({ regions }) => {
    const { header, placements } = await regions.status({ prefix });
    const { placement } = placements[0]!;
    await printSettled(
      invocation,
      { header, placement },
      await waitForPlacement(invocation, regions, placement, { skipsBlocked: false }),
    );
  });
}

function printSettled(invocation: Invocation, response: PlacementAnswer, copies: readonly CopyStatus[]): Promise<void> {
  const lines = [described(response.placement), ...copies.flatMap((copy) => recalled(copy, invocation.io.now()))];
  return printChange(invocation, { ...response, copies }, lines.map(oneLine).join('\n'));
}

function settingsOf({
  home,
  copies: given = [],
  slots,
  stay,
  outside,
  failover,
  shared,
  merge,
  followAfter = {},
  force,
}: SetFlags): PlacementOptions {
  requireFilled('--home', home, 'Name a region, or omit the option');
  if (merge !== undefined && !shared) throw usageError('--merge needs --shared');
  const counts = given.filter((name) => /^\d{1,9}$/.test(name));
  const copies = counts.length === given.length ? undefined : given.filter((name) => !counts.includes(name));
  if (counts.length > 1) throw usageError('--copies accepts only one number');
  if (home === 'hash' && copies?.includes('none'))
    throw usageError('--copies none leaves one region for all homes. Use --copies 1');
  const word = copies?.find((name) => name === 'all' || name === 'none');
  if (word !== undefined && copies!.length > 1) throw usageError(`--copies ${word} cannot be combined with other names`);
  return {
    ...(home === 'hash' ? { hashedHome: true } : home !== undefined && { home }),
    ...(counts.length > 0 && { copyCount: Number(counts[0]) }),
    ...(slots !== undefined && { slotCount: slots }),
    ...(copies !== undefined && { copies: word === 'none' ? [] : (word ?? copies) }),
    ...(stay !== undefined && { stay: stay || [] }),
    ...(outside !== undefined && { outside }),
    ...(failover !== undefined && { failover }),
    ...(shared && { shared }),
    ...(merge !== undefined && { merge }),
    followAfterMs: followAfter,
    force: force ?? false,
  };
}

/** A backup contains the history, so the copy is in backups until its history is erased. That has happened by now, or not at all. */
function recalled({ region, held }: CopyStatus, now: Date): string[] {
  if (held === null) return [];
  const deleted = `${region} deleted its copy at ${formatTime(held.until)}`;
  if (!held.isErased) return [`${deleted}. Its history, and its backups since ${formatTime(held.from)}, still contain the data.`];
  return [
    `${deleted}, and has erased its history. Its backups from ${formatTime(held.from)} to ${formatTime(now)} can still contain the data.`,
    `The logs and free pages on the disks of ${region} can contain it too. To remove it, replace each member there with 'env-cli member replace', and erase the old disks.`,
  ];
}

function described({ prefix, home, copies, stay, merge, spread, failover }: Placement): string {
  const residency = stay.length === 0 ? '' : ` It must stay in the jurisdiction ${stay.join(' or ')}.`;
  const limit = `${residency}${failover === undefined ? '' : ' Its failover is set to automatic.'}`;
  if (merge !== null)
    return oneLine(
      `${prefix} accepts writes in ${[home, ...copies].toSorted().join(', ')}, and merges them by ${merge}. Its home ${home} manages the settings.${limit}`,
    );
  if (spread !== undefined) {
    const regions = [home, ...copies].toSorted();
    const homes = spread.hashedHome
      ? `The homes of ${prefix} are spread by hash, and ${home} manages its settings`
      : `The home of ${prefix} is ${home}`;
    return oneLine(
      `${homes}. Each environment belongs in ${Math.min(spread.copyCount ?? Infinity, regions.length)} of the regions ${regions.join(', ')}.${limit}`,
    );
  }
  return oneLine(
    `The home of ${prefix} is ${home}, ${copies.length === 0 ? 'without copies' : `with copies in ${copies.join(', ')}`}.${limit}`,
  );
}

/** `env-cli placement remove PREFIX`. */
export async function remove(invocation: Invocation, prefix: string): Promise<void> {
  invocation.attempt = attempt;
  const response = await withClient(invocation, (client) => client.regions.removePlacement(prefix, changeOptions(invocation)));
  await printChange(
    invocation,
    response,
    `The placement ${prefix} was removed. Its home keeps the environments, and the other regions delete their copies.`,
  );
}

/** `env-cli placement move PREFIX --to REGION`. */
export async function move(invocation: Invocation, prefix: string, flags: MoveFlags): Promise<void> {
  const { to, acceptIncomplete, lost = [] } = flags;
  requireFilled('--to', to, 'Name the new home');
  const force = forceReasonOf(flags);
  if (lost.length > 0 && force === undefined) throw usageError('--lost needs --force');
  if (acceptIncomplete && force === undefined) throw usageError('--accept-incomplete needs --force');
  invocation.attempt = attempt;
  await withClient(invocation, async ({ regions }) => {
    if (force === undefined) {
      const response = await regions
        .movePlacement(prefix, to, { ...changeOptions(invocation), abandon: flags.abandon ?? false })
        .catch(proposeForce);
      await printChange(invocation, response, described(response.placement));
      if (response.stoppedMirrors) await printMessage(invocation.io, formatStoppedMirrors(response.stoppedMirrors));
      return;
    }
    const before = await regions.status({ prefix }).catch(unlessDenied);
    if (before !== null) await printPositions(invocation, before);
    const response = await regions.movePlacement(prefix, to, {
      ...changeOptions(invocation),
      force,
      acceptIncomplete: acceptIncomplete ?? false,
      lostRegions: lost,
    });
    const next =
      response.placement.merge !== null
        ? 'If the old home returns, its writes are merged.'
        : `If the old home returns, 'env-cli conflicts list ${placementWords(response.placement)}' there shows the writes that did not leave it.`;
    await printChange(invocation, response, `${described(response.placement)}\n${next}`);
    if (response.placement.merge === null) await printMessage(invocation.io, forcedMoveWarning);
    for (const gap of response.gaps ?? []) await printMessage(invocation.io, `The copy was incomplete: ${oneLine(gap)}.`);
    for (const warning of failoverWarnings(await withFailoverStatus(regions, [response.placement])))
      await printMessage(invocation.io, warning);
  });
}

/** The refusal of the move itself names the right that is needed, and the audit log records the attempt. */
function unlessDenied(error: unknown): null {
  if (error instanceof EnvCliError && error.reason === 'ACCESS_DENIED') return null;
  throw error;
}

function proposeForce(error: unknown): never {
  if (!(error instanceof EnvCliError) || error.reason !== 'REGION_UNREACHED') throw error;
  const next = 'If the home is lost, add --force --reason TEXT (docs/regions/runbook.md).';
  throw new CliError(exitCodes.unavailable, `${oneLine(error.message).replace(/\.$/, '')}. ${next}`);
}

async function printPositions(invocation: Invocation, status: FederationStatus): Promise<void> {
  const { io } = invocation;
  await printMessage(io, `Before the move:\n${copiesMessage(status, invocation)}`);
  const home = status.regions.find(({ name }) => name === status.placements[0]!.placement.home);
  if (home === undefined || home.reached) return;
  const since = home.silentMs === null ? '' : `, since ${formatTime(new Date(io.now().getTime() - home.silentMs))} or earlier`;
  await printMessage(io, oneLine(`Seen from ${status.region}, the home ${home.name} has been ${formatSilence(home)}${since}.`));
}

/** `env-cli placement catch-up PREFIX`. */
export async function catchUp(invocation: Invocation, prefix: string): Promise<void> {
  invocation.attempt = attempt;
  const response = await withClient(invocation, (client) => client.regions.catchUp(prefix, changeOptions(invocation)));
  const delayed = oneLine(Object.keys(response.placement.followAfterMs).join(', '));
  const message =
    delayed === ''
      ? `No copy of ${prefix} has a delay.`
      : `All changes of ${prefix} up to now go to ${delayed}. Later changes are delayed again.`;
  await printChange(invocation, response, message);
}

/** `env-cli placement adopt PREFIX`. */
export async function adopt(invocation: Invocation, prefix: string): Promise<void> {
  invocation.attempt = attempt;
  await withClient(invocation, async ({ regions }) => {
    const response = await regions.adopt(prefix, changeOptions(invocation));
    await waitForPlacement(invocation, regions, response.placement, { skipsBlocked: true });
    const next = `'env-cli conflicts list ${placementWords(response.placement)}' shows the replaced environments.`;
    await printChange(invocation, response, `This region follows the home of ${prefix}. ${next}`);
  });
}

/** Undefined: the move is not forced. */
function forceReasonOf({ force, reason }: MoveFlags): string | undefined {
  const example = "such as --force --reason 'eu is lost'";
  if (force === undefined && reason !== undefined) throw usageError('--reason needs --force');
  if (force && reason === undefined) throw usageError(`--force needs a reason, ${example}`);
  requireFilled('--reason', reason, `State the reason for the audit log, ${example}`);
  return reason;
}
