import { exitCodes, refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatCount } from '../../output/text.ts';
import { makePlan } from './make-plan.ts';
import type { Manifest } from './manifest.ts';
import { labelPartRule } from './name-rules.ts';
import { PlanWriter, type WriteFlags } from './plan-writer.ts';
import { itemsOf, type PlanFlags, type PlanItem } from './plan.ts';
import { readManifests } from './read-manifests.ts';

export interface ManifestFlags extends PlanFlags {
  readonly file: readonly string[];
}

export interface ApplyFlags extends ManifestFlags, WriteFlags {
  readonly dryRun?: boolean;
}

const columns: readonly Column[] = [
  { title: 'KIND' },
  { title: 'NAME' },
  { title: 'KEY', optional: true, wraps: true },
  { title: 'ACTION' },
  { title: 'NOTE', optional: true, wraps: true },
];

const noDifference = 'The cluster already matches the files.';

/** `env-cli apply -f PATH`. */
export async function apply(invocation: Invocation, flags: ApplyFlags): Promise<void> {
  const { io } = invocation;
  const { dryRun = false } = flags;
  const manifests = await manifestsOf(invocation, flags);
  await withClient(invocation, async (client) => {
    const plan = await makePlan(client, manifests, flags, io.now());
    const items = itemsOf(plan);
    await printTable(invocation, items).catch(ignoreClosedPipe);
    const writer = new PlanWriter(client, flags, io.now);
    try {
      if (plan.brake !== null) throw refusedError(`${plan.brake}. Nothing was written.`);
      if (!dryRun) await writer.write(plan);
    } finally {
      await printAsData(invocation, { items, dryRun, revisions: writer.revisions, mirrors: writer.mirrors }).catch(
        ignoreClosedPipe,
      );
    }
    const isPending = dryRun && items.length > 0;
    const outcome = isPending ? `${countsOf(items)}. Nothing was written. To apply the plan, omit --dry-run.` : outcomeOf(writer);
    if (invocation.output === 'table') await printMessage(io, outcome);
    writer.wait.assertMirrored();
  });
}

/** `env-cli diff -f PATH`. Returns 0 only if the cluster is known to match the files. */
export async function diffManifests(invocation: Invocation, flags: ManifestFlags): Promise<number> {
  const { io } = invocation;
  const manifests = await manifestsOf(invocation, flags);
  const items = itemsOf(await withClient(invocation, (client) => makePlan(client, manifests, flags, io.now())));
  await printAsData(invocation, { items }).catch(ignoreClosedPipe);
  await printTable(invocation, items).catch(ignoreClosedPipe);
  if (invocation.output === 'table') await printMessage(io, items.length === 0 ? noDifference : `${countsOf(items)}.`);
  return items.length === 0 ? exitCodes.ok : exitCodes.refused;
}

async function manifestsOf(
  { io }: Invocation,
  { file, set, prune = false, deleteBrake }: ManifestFlags,
): Promise<readonly Manifest[]> {
  if (set !== undefined && !labelPartRule.pattern.test(set)) throw usageError(`--set must be ${labelPartRule.allowed}`);
  if (prune && set === undefined)
    throw usageError('--prune needs --set NAME, because it deletes only what was applied with that set');
  if (deleteBrake !== undefined && !prune) throw usageError('--delete-brake needs --prune');
  const manifests = await readManifests(io, file, { prune });
  if (!prune || manifests.some(({ kind }) => kind === 'Environment')) return manifests;
  throw refusedError(
    "--prune needs at least one Environment in the files. To delete the last one, run 'env-cli delete'. Nothing was written.",
  );
}

async function printTable(invocation: Invocation, items: readonly PlanItem[]): Promise<void> {
  if (invocation.output !== 'table' || items.length === 0) return;
  const rows = items.map(({ kind, name, key, action, note }) => [kind, cell(name), cell(key), action, cell(note)]);
  await printData(invocation.io, formatTable(columns, rows, invocation));
}

/** A closed pipe ends other verbs with the exit code 0. Here, that would report a success without a write. */
function ignoreClosedPipe(error: unknown): void {
  if ((error as NodeJS.ErrnoException).code !== 'EPIPE') throw error;
}

function countsOf(items: readonly PlanItem[]): string {
  const unknown = items.filter(({ action }) => action === 'unknown').length;
  const known = formatCount(items.length - unknown, 'difference');
  return unknown === 0 ? known : `${known}, and ${formatCount(unknown, 'secret')} that you have no right to compare`;
}

function outcomeOf({ revisions, mirrors }: PlanWriter): string {
  const parts: string[] = [];
  if (revisions.length === 1) parts.push(`the environments at revision ${revisions[0]}`);
  if (revisions.length > 1) parts.push(`the environments in ${revisions.length} writes, up to revision ${revisions.at(-1)}`);
  if (mirrors.length > 0) parts.push(formatCount(mirrors.length, 'mirror'));
  return parts.length === 0 ? noDifference : `Applied ${parts.join(', and ')}.`;
}
