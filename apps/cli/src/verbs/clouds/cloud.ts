import type { CloudDifference, CloudEnvironment, CloudPlace, CloudVariableDifference, SkippedObject } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { type ConfirmFlags, isConfirmed } from '../../arguments/confirm.ts';
import { usageError } from '../../errors/cli-error.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { PagedData } from '../../output/paged-data.ts';
import type { Style } from '../../output/style.ts';
import { cell, formatTable, TableWriter, type Column } from '../../output/table.ts';
import { formatAge, formatCount, formatTime, formatValue, oneLine } from '../../output/text.ts';
import { hasTarget } from '../../mirrors/target-options.ts';
import { targetOf } from '../../mirrors/target.ts';
import { listMirrors } from './cloud-overview.ts';
import { emptyPlaceText, type PlaceFlags, placeOf, withStoreClient } from './place.ts';

export interface ReadFlags extends PlaceFlags {
  /** In milliseconds. */
  readonly maxAge?: number;
}

export interface ListFlags extends ReadFlags {
  readonly all?: boolean;
}

export interface ImportFlags extends PlaceFlags, ConfirmFlags {
  readonly overwrite?: boolean;
  readonly allowEmpty?: boolean;
  readonly skipUnfit?: boolean;
  readonly reason?: string;
}

const listColumns: readonly Column[] = [
  { title: 'ENVIRONMENT', wraps: true },
  { title: 'OBJECTS', align: 'right' },
  { title: 'CHANGED', optional: true },
  { title: 'OWNER' },
];

const variableColumns: readonly Column[] = [{ title: 'NAME' }, { title: 'VALUE' }, { title: 'KEY', wraps: true }];

const differenceColumns: readonly Column[] = [{ title: 'NAME' }, { title: 'STATE' }, { title: 'SECRET', optional: true }];

/** `env-cli cloud list`: the environments at a place, or all mirrors. */
export async function list(invocation: Invocation, flags: ListFlags): Promise<void> {
  const concernsStore = flags.mirror !== undefined || flags.maxAge !== undefined || hasTarget(flags);
  if (concernsStore && flags.all === true)
    throw usageError('--all lists all mirrors, and reads no store. Remove it, or the place and --max-age');
  if (concernsStore) return await listStore(invocation, await placeOf(invocation, flags), flags);
  const { provider, cloudsImitated } = await withClient(invocation, (client) => client.cluster.defaults());
  if (provider === null || flags.all === true) return await listMirrors(invocation, { cloudsImitated });
  try {
    await listStore(invocation, { target: targetOf(flags, provider) }, flags);
  } finally {
    if (invocation.output === 'table')
      await printMessage(invocation.io, `The place is the default provider, ${cell(provider)}. To list all mirrors, add --all.`);
  }
}

async function listStore(invocation: Invocation, place: CloudPlace, flags: ReadFlags): Promise<void> {
  const table = new TableWriter(listColumns, invocation);
  const data = PagedData.of(invocation.output, 'environments', 'line-per-field');
  let count = 0;
  let otherObjectCount = 0;
  let otherObjects: readonly SkippedObject[] = [];
  let oldestMs = 0;
  await withStoreClient(invocation, async (client) => {
    for await (const page of client.clouds.list(place, maxAgeOf(flags)).pages()) {
      count += page.items.length;
      ({ otherObjectCount, otherObjects = [] } = page);
      oldestMs = Math.max(oldestMs, page.ageMs);
      const rows = page.items.map((environment) => [
        cell(environment.name),
        String(environment.objectCount),
        formatTime(environment.changeTime),
        formatOwner(environment),
      ]);
      const text =
        (await data?.formatPage(
          { otherObjectCount, ...(page.otherObjects && { otherObjects }), ageMs: page.ageMs },
          page.items,
        )) ?? (rows.length === 0 ? '' : table.formatRows(rows));
      await printData(invocation.io, text);
    }
  });
  if (data !== null) return await printData(invocation.io, await data.formatEnd());
  await reportAge(invocation, oldestMs);
  if (count + otherObjectCount === 0 && 'target' in place) await printMessage(invocation.io, `The ${emptyPlaceText}`);
  else if (count === 0) await printMessage(invocation.io, 'The store has no environment at this place.');
  if (otherObjectCount > 0) {
    const objects = formatCount(otherObjectCount, 'object');
    const cause = otherObjectCount === 1 ? 'is not listed, because its name does' : 'are not listed, because their names do';
    await printMessage(invocation.io, `${objects} at this place ${cause} not match the name template.`);
    for (const { key, reason } of otherObjects) await printMessage(invocation.io, `  ${cell(key)} ${cell(reason)}`);
  }
}

/** `env-cli cloud get ENVIRONMENT`. */
export async function get(invocation: Invocation, name: string, flags: PlaceFlags): Promise<void> {
  const place = await placeOf(invocation, flags);
  invocation.attempt = { environment: name };
  const view = invocation.settings.reveal ? 'full' : 'masked';
  const response = await withStoreClient(invocation, (client) => client.clouds.get(place, name, { view }));
  if (await printAsData(invocation, response)) return;
  const rows = response.variables.map((variable) => [
    cell(variable.name),
    formatValue(variable, invocation.style),
    cell(variable.key),
  ]);
  if (rows.length > 0) await printData(invocation.io, formatTable(variableColumns, rows, invocation));
  await reportUnreadable(invocation, response.unreadableKeys);
}

/** `env-cli cloud compare ENVIRONMENT [CLUSTER-ENVIRONMENT]`. */
export async function compare(
  invocation: Invocation,
  name: string,
  environment: string | undefined,
  flags: ReadFlags,
): Promise<void> {
  const place = await placeOf(invocation, flags);
  invocation.attempt = { environment: environment ?? name };
  const options = { ...maxAgeOf(flags), ...(environment === undefined ? {} : { environment }) };
  const response = await withStoreClient(invocation, (client) => client.clouds.compare(place, name, options));
  if (await printAsData(invocation, response)) return;
  await printDifferences(invocation, response.variables);
  await reportUnreadable(invocation, response.unreadableKeys);
  await reportAge(invocation, response.ageMs);
  const different = response.variables.filter(({ difference }) => difference !== 'equal').length;
  const all = formatCount(response.variables.length, 'variable');
  await printMessage(
    invocation.io,
    different === 0 ? `All values are equal (${all}).` : `${different} of ${all} ${different === 1 ? 'is' : 'are'} different.`,
  );
}

/** `env-cli cloud import ENVIRONMENT [CLUSTER-ENVIRONMENT]`. Writes only with `--yes`. */
export async function importEnvironment(
  invocation: Invocation,
  name: string,
  environment: string | undefined,
  flags: ImportFlags,
): Promise<void> {
  const apply = isConfirmed(flags);
  const { overwrite = false, allowEmpty = false, skipUnfit = false, reason } = flags;
  const place = await placeOf(invocation, flags);
  const to = environment ?? name;
  invocation.attempt = { environment: to, checkCommand: `env-cli history ${shellWord(to)}` };
  const options = { apply, overwrite, allowEmpty, skipUnfit, environment: to, ...(reason === undefined ? {} : { reason }) };
  const response = await withStoreClient(invocation, (client) => client.clouds.import(place, name, options));
  // A store without folders spells `a/b` as `a-b`.
  if (to !== name && to.replaceAll('/', '-') !== name) {
    const next = "To keep the existing ones current, use 'env-cli cloud adopt'.";
    await printMessage(
      invocation.io,
      `A mirror to this store would write ${to} under its new name, and would not update the objects of ${name}. ${next}`,
    );
  }
  if (await printAsData(invocation, response)) return;
  await printDifferences(invocation, response.variables);
  for (const unfit of response.unfitObjects ?? [])
    await printMessage(invocation.io, `Skipped: ${cell(unfit.key)} ${cell(unfit.reason)}.`);
  for (const note of response.notes ?? []) await printMessage(invocation.io, `${oneLine(note)}.`);
  if (response.skippedKeys.length > 0) {
    const keys = response.skippedKeys.map(cell).join(', ');
    await printMessage(
      invocation.io,
      `References to secrets are not imported: ${keys}. Import the secrets from their own store.`,
    );
  }
  const count = (difference: CloudDifference) => response.variables.filter((each) => each.difference === difference).length;
  const changed = count('changed');
  const sum = `${formatCount(count('only-in-store'), 'new variable')}, ${changed} with another value`;
  if (response.written) return await printMessage(invocation.io, `Imported ${name} into ${to}: ${sum}.`);
  if (apply) return await printMessage(invocation.io, `${to} already has all values. Nothing was written.`);
  const flag = changed > 0 ? '--yes --overwrite' : '--yes';
  await printMessage(
    invocation.io,
    `An import into ${to} would write ${sum}. Nothing was written. To write, add ${flag}${flags.dryRun === true ? ' and omit --dry-run' : ''}.`,
  );
}

async function printDifferences(invocation: Invocation, variables: readonly CloudVariableDifference[]): Promise<void> {
  if (variables.length === 0) return;
  const rows = variables.map(({ name, difference, secret }) => [
    cell(name),
    formatDifference(difference, invocation.style),
    secret ? 'secret' : '',
  ]);
  await printData(invocation.io, formatTable(differenceColumns, rows, invocation));
}

function maxAgeOf({ maxAge }: ReadFlags): { readonly maxAgeMs?: number } {
  return maxAge === undefined ? {} : { maxAgeMs: maxAge };
}

/** A result that was read for this call needs no remark. */
async function reportAge({ io }: Invocation, ageMs: number): Promise<void> {
  if (ageMs === 0) return;
  const now = new Date();
  await printMessage(
    io,
    `The leader read the store ${formatAge(new Date(now.getTime() - ageMs), now)}. To read it now, omit --max-age.`,
  );
}

async function reportUnreadable(invocation: Invocation, keys: readonly string[]): Promise<void> {
  if (keys.length > 0) await printMessage(invocation.io, `These objects do not contain variables: ${keys.map(cell).join(', ')}.`);
}

function formatOwner({ owner, mirror }: CloudEnvironment): string {
  if (owner === 'none') return '-';
  if (owner === 'unknown-mirror') return 'a mirror';
  return owner === 'mirror' ? `mirror ${cell(mirror)}` : `mirror ${cell(mirror)} of another cluster`;
}

function formatDifference(difference: CloudDifference, style: Style): string {
  return difference === 'equal' ? difference : style.yellow(difference);
}
