import type { Client } from '@env-cli/client';

import { confirmChange } from '../../arguments/confirm.ts';
import { CliError, exitCodes, refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import type { Manifest } from '../../manifest-format/manifest.ts';
import { labelPartRule } from '../../manifest-format/name-rules.ts';
import { formatForecast, readForecast } from '../../mirrors/forecast.ts';
import { definitionWarnings, replacesValues } from '../../mirrors/mirror-warnings.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatDependents } from '../../output/link-text.ts';
import { proposedCommand } from '../../output/proposed-commands.ts';
import { cell, type Column, formatTable } from '../../output/table.ts';
import { formatCount } from '../../output/text.ts';
import { printWarnings } from '../../output/warnings.ts';
import { skippedField } from '../../writing/kept-values.ts';
import { keepCommand } from '../../writing/return-notes.ts';
import { emptyScopeWarnings } from '../../writing/scope-warnings.ts';
import { printRequests, submits } from '../../writing/submission.ts';
import { printPreviewWarnings } from '../../writing/write-warnings.ts';
import { withNothingWritten } from './located-error.ts';
import { makePlan } from './make-plan.ts';
import { noPreview, previewPlan } from './plan-preview.ts';
import { PlanWriter } from './plan-writer.ts';
import { type Effect, itemsOf, type Plan, type PlanFlags, type PlanItem, type WriteFlags } from './plan.ts';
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

const secretAdvice =
  "Add 'secret: true' in the manifest for each secret. Unless the file is encrypted, also seal the value with 'env-cli seal'.";
const noDifference = 'The cluster already matches the files.';

/** `env-cli apply -f PATH`. */
export async function apply(invocation: Invocation, flags: ApplyFlags): Promise<void> {
  const { io } = invocation;
  const { dryRun = false } = flags;
  const manifests = await manifestsOf(invocation, flags);
  await withClient(invocation, async (client) => {
    const plan = await planAndWarn(invocation, client, manifests, flags);
    const items = itemsOf(plan);
    // The plan is printed also if its preview is refused.
    const preview = dryRun && plan.brake === null ? previewPlan(client, plan, flags, io.now()) : Promise.resolve(noPreview);
    const { previewed, tried, notes, effects: inherited } = await preview.catch(() => noPreview);
    const effects = [...plan.schemas.flatMap((step) => step.effects), ...inherited];
    await printTable(invocation, [...items, ...effects]).catch(ignoreClosedPipe);
    const operations = plan.environments.flatMap((step) => step.operations);
    const foreseen = await printPreviewWarnings(invocation, tried, operations, flags);
    const writer = new PlanWriter(invocation, client, flags);
    try {
      if (plan.brake !== null) throw refusedError(`${plan.brake}. Nothing was written.`);
      if (submits(flags) && plan.schemas.length + plan.mirrors.length > 0)
        throw refusedError(
          'a request can contain only environments. Apply the schemas and mirrors first, from their own files. Nothing was written.',
        );
      await preview.catch((error: unknown) => {
        throw error instanceof CliError ? withNothingWritten(error) : error;
      });
      if (plan.mirrors.some((step) => step.preview.warnings?.some(({ needsConfirmation }) => needsConfirmation)))
        await confirmChange(invocation, flags);
      if (!dryRun) await writer.write(plan);
    } finally {
      const { revisions, mirrors, schemas } = writer;
      const { dependents, requests } = writer.wait;
      await printAsData(invocation, {
        items,
        dryRun,
        revisions,
        mirrors,
        ...skippedField(plan.keptCount),
        ...(requests.length > 0 && { requests }),
        ...(previewed && { previewed }),
        ...(effects.length > 0 && { effects }),
        ...(schemas.length > 0 && { schemas }),
        ...(Object.values(dependents).some(Boolean) && { dependents }),
      }).catch(ignoreClosedPipe);
    }
    await writer.wait.printReturns(invocation);
    await printDoubts(invocation, plan);
    if (submits(flags)) return invocation.output === 'table' ? await printRequests(invocation, writer.wait.requests) : undefined;
    const isPending = dryRun && items.some(({ action }) => action !== 'temporary');
    const outcome = isPending
      ? `${countsOf(items)}. Nothing was written. To apply the plan, omit --dry-run.`
      : outcomeOf(writer, plan, invocation.settings.namespace);
    if (invocation.output === 'table') await printMessage(io, [...notes, outcome].join('\n'));
    if ((foreseen ?? writer.warnings).some(({ code }) => code === 'LOOKS_LIKE_SECRET')) await printMessage(io, secretAdvice);
    if (flags.wait === 'mirrored' && writer.mirrors.length > 0) {
      const command = proposedCommand(invocation.settings.namespace, 'mirror', 'wait', ...writer.mirrors);
      await printMessage(
        io,
        `Warning: --wait mirrored does not cover the mirrors that this run has created or changed. To wait for them, run ${command}.`,
      );
    }
    writer.wait.assertMirrored(invocation.settings.namespace);
    await writer.wait.warn(invocation.io);
  });
}

/** `env-cli diff -f PATH`. Returns 0 only if the cluster is known to match the files at present. */
export async function diffManifests(invocation: Invocation, flags: ManifestFlags): Promise<number> {
  const { io } = invocation;
  const manifests = await manifestsOf(invocation, flags);
  const plan = await withClient(invocation, (client) =>
    planAndWarn(invocation, client, manifests, { ...flags, allowEmpty: true }),
  );
  const items = itemsOf(plan);
  const effects = plan.schemas.flatMap((step) => step.effects);
  await printAsData(invocation, { items, ...(effects.length > 0 && { effects }) }).catch(ignoreClosedPipe);
  await printTable(invocation, [...items, ...effects]).catch(ignoreClosedPipe);
  await printDoubts(invocation, plan).catch(ignoreClosedPipe);
  const equal =
    plan.doubts.length === 0
      ? noDifference
      : `No difference at present, but ${formatCount(plan.doubts.length, 'variable')} may not keep the declared value.`;
  if (invocation.output === 'table') await printMessage(io, items.length === 0 ? equal : `${countsOf(items)}.`);
  return items.length === 0 ? exitCodes.ok : exitCodes.refused;
}

async function planAndWarn(
  invocation: Invocation,
  client: Client,
  manifests: readonly Manifest[],
  flags: PlanFlags,
): Promise<Plan> {
  const { io } = invocation;
  const plan = await makePlan(client, manifests, flags, io.now());
  const schemas = manifests.filter((each) => each.kind === 'Schema').map(({ schema }) => schema);
  const declared = plan.environments.flatMap(({ manifest }) => manifest?.name ?? []);
  for (const warning of [...plan.warnings, ...(await emptyScopeWarnings(client, schemas, declared))])
    await printMessage(io, warning).catch(ignoreClosedPipe);
  for (const { manifest, current, preview } of plan.mirrors) {
    const { definition } = manifest;
    const warnings = definitionWarnings(preview);
    if (replacesValues(definition)) {
      const kind = current === null ? 'create' : 'update';
      const { forecast } = await readForecast(invocation, client, { kind, definition }, 'question');
      // A forecast knows only the variables that the cluster already has.
      const gap = plan.environments.some(({ operations }) => operations.length > 0) ? ', without the changes of this plan' : '';
      warnings.push(`Mirror ${definition.name}${gap}:\n${formatForecast(forecast)}`);
    }
    await printWarnings(io, warnings).catch(ignoreClosedPipe);
  }
  return plan;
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

async function printTable(invocation: Invocation, items: readonly (PlanItem | Effect)[]): Promise<void> {
  if (invocation.output !== 'table' || items.length === 0) return;
  const rows = items.map(({ kind, name, key, action, note }) => [kind, cell(name), cell(key), action, cell(note)]);
  await printData(invocation.io, formatTable(columns, rows, invocation));
}

async function printDoubts({ io, settings }: Invocation, { doubts }: Plan): Promise<void> {
  for (const { name, key, note } of doubts.map(({ item }) => item))
    await printMessage(
      io,
      `${key} in ${name} ${note}. To make it permanent, run ${keepCommand(settings.namespace, name, [key])}.`,
    );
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

function outcomeOf(
  { schemas, revisions, mirrors, wait: { dependents } }: PlanWriter,
  { doubts, keptCount }: Plan,
  namespace: string,
): string {
  const parts: string[] = [];
  if (schemas.length > 0) parts.push(formatCount(schemas.length, 'schema'));
  if (revisions.length === 1) parts.push(`the environments at revision ${revisions[0]}`);
  if (revisions.length > 1) parts.push(`the environments in ${revisions.length} writes, up to revision ${revisions.at(-1)}`);
  if (mirrors.length > 0) parts.push(formatCount(mirrors.length, 'mirror'));
  const kept = `${formatCount(keptCount, 'secret')} may differ from the files.`;
  if (parts.length === 0 && keptCount > 0) return `Nothing was written, but ${kept}`;
  if (parts.length === 0)
    return doubts.length === 0
      ? noDifference
      : `Nothing was written, but ${formatCount(doubts.length, 'variable')} may not keep the declared value.`;
  const sentences = [`Applied ${parts.join(', and ')}.`];
  if (keptCount > 0) sentences.push(kept);
  if (dependents.changed > 0) sentences.push(`${formatCount(dependents.changed, 'dependent')} changed too.`);
  if (dependents.pending) sentences.push('Further dependents follow in later revisions.');
  if (dependents.frozen > 0)
    sentences.push(formatDependents({ changed: 0, frozen: dependents.frozen, pending: false }, namespace));
  return sentences.join(' ');
}
