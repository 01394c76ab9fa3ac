import type { CloudPlace, CloudSyncItem, CloudSyncOutcome, CloudSyncStrategy } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { type ConfirmFlags, isConfirmed } from '../../arguments/confirm.ts';
import { CliError, exitCodes, usageError } from '../../errors/cli-error.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { RateProgress } from '../../output/progress.ts';
import type { Style } from '../../output/style.ts';
import { cell, formatTable, type Column } from '../../output/table.ts';
import { formatCount, oneLine } from '../../output/text.ts';
import { hasTarget, type TargetFlags } from '../../mirrors/target-options.ts';
import { targetWithDefault } from '../mirrors/default-provider.ts';
import { emptyPlaceText, withStoreClient } from './place.ts';
import { removalNotesOf } from './lost-removals.ts';

export interface SyncFlags extends TargetFlags, ConfirmFlags {
  readonly mirrors?: readonly string[];
  readonly overwrite?: boolean;
  readonly allowEmpty?: boolean;
  readonly skipUnfit?: boolean;
  readonly lost?: boolean;
  readonly reason?: string;
}

const columns: readonly Column[] = [
  { title: 'STORE' },
  { title: 'ENVIRONMENT', wraps: true },
  { title: 'OUTCOME' },
  { title: 'NOTE', optional: true, wraps: true },
];

/** `env-cli cloud sync push|pull|check [ENVIRONMENT…]`. The exit code tells scripts whether everything is equal. */
export async function sync(
  invocation: Invocation,
  strategy: CloudSyncStrategy,
  environments: readonly string[],
  flags: SyncFlags,
): Promise<void> {
  const apply = isConfirmed(flags);
  const { yes = false, overwrite = false, allowEmpty = false, skipUnfit = false, lost = false, reason } = flags;
  if (strategy !== 'pull' && (yes || reason !== undefined)) {
    throw usageError(`--yes and --reason cannot be used with ${strategy}`);
  }
  if (strategy !== 'pull' && skipUnfit) throw usageError(`--skip-unfit cannot be used with ${strategy}`);
  if (lost && (strategy !== 'pull' || hasTarget(flags))) throw usageError('--lost works only with pull and --mirrors');
  if (strategy !== 'pull' && allowEmpty) throw usageError(`--allow-empty cannot be used with ${strategy}`);
  if (strategy === 'check' && overwrite) throw usageError('--overwrite cannot be used with check');
  if (strategy === 'push' && flags.dryRun === true)
    throw usageError("push has no dry run. To see the differences, run 'env-cli cloud sync check'");
  const places = await placesOf(invocation, strategy, flags);
  const progress = new RateProgress(invocation.io, 'environment', null);
  const compared = new Map<string, number>();
  const onProgress = (mirror: string, count: number): void => {
    const total = [...compared.set(mirror, count).values()].reduce((sum, each) => sum + each);
    progress.reached(total, 0);
  };
  const notes: string[] = [];
  // The timeout of a push already starts again with each progress.
  const withSyncClient = strategy === 'push' ? withClient : withStoreClient;
  const { items } = await withSyncClient(invocation, (client) =>
    client.clouds.sync(strategy, {
      ...(places.length === 0 ? {} : { places }),
      ...(environments.length === 0 ? {} : { environments }),
      ...(strategy === 'pull' ? { apply, overwrite, allowEmpty, skipUnfit, ...(reason === undefined ? {} : { reason }) } : {}),
      ...(lost && { onlyLost: true }),
      ...(strategy === 'push' && { overwrite, onProgress }),
      onOtherObjects: (objects, count) => {
        const keys = objects.map(({ key }) => `\n  ${cell(key)}`).join('');
        notes.push(`Left out ${formatCount(count, 'object')} without an environment${keys === '' ? '.' : `:${keys}`}`);
      },
    }),
  ).finally(() => progress.end());
  const shown = items.map(({ kept: _kept, skipped: _skipped, ...item }) => item);
  const isData = await printAsData(invocation, { strategy, items: shown });
  if (!isData && items.length > 0) {
    const rows = items.map((item) => [
      cell(formatPlace(item.place)),
      cell(item.environment === '' ? '-' : item.environment),
      formatOutcome(item.outcome, invocation.style),
      cell(noteOf(item)),
    ]);
    await printData(invocation.io, formatTable(columns, rows, invocation));
  }
  if (items.some((item) => item.reason === 'STORED_ENVIRONMENT_UNFIT'))
    notes.push('To import the other objects of these environments, add --skip-unfit.');
  for (const { reason: refusal, place, environment } of items)
    if (refusal === 'PROTECTED' && place !== null && 'mirror' in place)
      notes.push(
        `To request this import, read the values with 'env-cli cloud get ${shellWord(environment)} --mirror ${shellWord(place.mirror)} --reveal', and write them with 'env-cli set --request'.`,
      );
  if (!isData && items.length + notes.length === 0 && hasTarget(flags)) notes.push(`The ${emptyPlaceText}`);
  for (const item of items) notes.push(...(item.notes ?? []).map((note) => `${oneLine(note)}.`));
  if (strategy === 'pull' && flags.mirrors !== undefined)
    notes.push(
      ...(await withClient(invocation, (client) =>
        removalNotesOf(invocation, client, { mirrors: flags.mirrors!, environments, waits: lost }),
      )),
    );
  for (const note of notes) await printMessage(invocation.io, note);
  const failure = failureOf(strategy, items);
  if (failure !== null) throw failure;
  if (!isData) await printMessage(invocation.io, summaryOf(items, flags, strategy));
}

async function placesOf(invocation: Invocation, strategy: CloudSyncStrategy, flags: SyncFlags): Promise<readonly CloudPlace[]> {
  const mirrors = (flags.mirrors ?? []).map((mirror): CloudPlace => ({ mirror }));
  if (!hasTarget(flags)) {
    if (strategy === 'pull' && mirrors.length === 0)
      throw usageError('pull needs the stores. Use --mirrors, or the flags of a target such as --aws-ssm');
    return mirrors;
  }
  if (strategy === 'push') throw usageError('push writes only through mirrors. Use --mirrors instead of the flags of a target');
  return [...mirrors, { target: await targetWithDefault(invocation, flags) }];
}

/** The error for the worst outcome. It names each environment with that outcome. */
function failureOf(strategy: CloudSyncStrategy, items: readonly CloudSyncItem[]): CliError | null {
  const failed = items.filter(({ outcome }) => outcome === 'failed');
  if (failed.length > 0) {
    // A comparison that failed says nothing about the values. Scripts must not take it for a difference.
    const exitCode = strategy === 'check' ? exitCodes.unavailable : exitCodes.refused;
    const hasKept = failed.some(({ kept }) => kept !== undefined);
    const keepsDrift = strategy === 'push' && !hasKept && failed.some(({ variables }) => variables.length > 0);
    const next = keepsDrift ? ' The drift policy keeps changes of other programs. To replace them, add --overwrite.' : '';
    return new CliError(exitCode, `${countOf(failed, items)} failed: ${namesOf(failed)}.${next}`);
  }
  const pending = items.filter(({ outcome }) => outcome === 'pending');
  if (pending.length > 0) {
    return new CliError(
      exitCodes.unavailable,
      `the mirrors did not deliver ${countOf(pending, items)} in time: ${namesOf(pending)}.`,
    );
  }
  const different = strategy === 'check' ? items.filter(({ outcome }) => outcome === 'different') : [];
  if (different.length === 0) return null;
  return new CliError(exitCodes.refused, `found differences in ${countOf(different, items)}: ${namesOf(different)}.`);
}

function summaryOf(items: readonly CloudSyncItem[], flags: SyncFlags, strategy: CloudSyncStrategy): string {
  const all = formatCount(items.length, 'environment');
  if (items.length === 0 && flags.lost) return 'There is no lost value to import.';
  if (items.length === 0) return 'There is no environment to synchronise.';
  if (strategy === 'check') return `All environments are equal (${all}).`;
  if (strategy === 'push') return `The mirrors have delivered all environments (${all}). ${formatRepairs(items)}`;
  const imported = items.filter(({ outcome }) => outcome === 'imported').length;
  const rest = items.some(({ skipped }) => skipped !== undefined) ? ', except for the skipped ones' : '';
  if (isConfirmed(flags) && flags.lost && imported === 0)
    return 'Nothing was imported. The notes above name the skipped objects.';
  if (isConfirmed(flags) && flags.lost)
    return `Brought lost values back in ${formatCount(imported, 'import')}${rest === '' ? '' : ', and skipped some objects'}.`;
  if (isConfirmed(flags)) return `Imported ${imported} of ${all}. The others already have all values${rest}.`;
  const different = items.filter(({ outcome }) => outcome === 'different');
  const isOverwritten = different.some(({ variables }) => variables.some(({ difference }) => difference === 'changed'));
  if (different.length === 0) return `The cluster already has all values (${all}).`;
  const flag = isOverwritten ? '--yes --overwrite' : '--yes';
  return `An import would change ${different.length} of ${all}. Nothing was written. To write, add ${flag}${flags.dryRun === true ? ' and omit --dry-run' : ''}.`;
}

function formatRepairs(items: readonly CloudSyncItem[]): string {
  const count = items.flatMap(({ repaired = [] }) => repaired).length;
  const deletedCount = items.flatMap(({ deleted = [] }) => deleted).length;
  const done = [`repaired ${formatCount(count, 'variable')}`, `deleted ${formatCount(deletedCount, 'object')}`];
  const repairs = `They ${(deletedCount === 0 ? done.slice(0, 1) : count === 0 ? done.slice(1) : done).join(' and ')}`;
  if (items.some(({ error }) => error !== '')) return `${repairs}, but could not compare everything.`;
  return count + deletedCount === 0 ? 'Nothing needed a repair.' : `${repairs}.`;
}

function countOf(some: readonly CloudSyncItem[], all: readonly CloudSyncItem[]): string {
  return `${some.length} of ${formatCount(all.length, 'environment')}`;
}

function namesOf(items: readonly CloudSyncItem[]): string {
  return items
    .map(({ environment, place }) => {
      const store = place === null ? '' : ` (${formatPlace(place)})`;
      return environment === '' ? `all of ${formatPlace(place)}` : `${environment}${store}`;
    })
    .map(cell)
    .join(', ');
}

function formatPlace(place: CloudPlace | null): string {
  if (place === null) return '-';
  if ('mirror' in place) return place.mirror;
  return place.target.provider === 'generic' ? place.target.kind : place.target.provider;
}

function noteOf({ error, variables, repaired, deleted }: CloudSyncItem): string {
  const differences = variables.map(({ name, difference }) => `${name} ${difference}`).join(', ');
  const changes = [repaired ? `repaired ${repaired.join(', ')}` : '', deleted ? `deleted ${deleted.join(', ')}` : ''];
  return [...changes, differences, error].filter((part) => part !== '').join('; ');
}

function formatOutcome(outcome: CloudSyncOutcome, style: Style): string {
  if (outcome === 'failed') return style.red(outcome);
  return outcome === 'different' || outcome === 'pending' ? style.yellow(outcome) : outcome;
}
