import { setImmediate } from 'node:timers/promises';

import type { MessageInitShape } from '@bufbuild/protobuf';
import type { ReadTables } from '@env-cli/keyspace';
import { custodyOf, type MirrorRow, readDeliveries, readMirror, readOutbox } from '@env-cli/mirroring';
import type { Forecast, RunProgress } from '@env-cli/outbox';
import type { ProviderSettings } from '@env-cli/provider-registry';
import { type Mirror, type MirrorRunSchema, type MirrorsForecastRequest, MirrorsForecastResponseSchema } from '@env-cli/wire';

import { invalid, Refused } from '../../../calls/errors/refusal.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { namespaceOf } from '../../../calls/requests/requested-names.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import type { Member } from '../../../member/member.ts';
import { bindingAfterUpdate } from './binding.ts';
import { forecastNotesOf } from '../targets/list-targets.ts';
import { requireControl } from '../rights/mirror-rights.ts';
import { type NamePage, selectedPage } from './plan.ts';
import { checkedMirrorOf, requireMirrorName } from './preview.ts';
import { demandsOfChange } from '../rights/protected-mirrors.ts';
import { requireReleasable } from '../targets/release.ts';
import { otherMirrorsOf, requireNoOverlap } from '../definitions/proposed-mirror.ts';
import { mirrorOf } from '../status/status.ts';

/** Number of environments after which a forecast looks for no more. It keeps their names in memory. */
const environmentsMax = 100_000;
const pageRows = 500;
const readTimeoutMs = 5_000;

/** The row of a mirror after a change. Throws the refusals of the change itself. */
export function proposedMirrorOf(snapshot: Snapshot, { change }: MirrorsForecastRequest, settings: ProviderSettings): MirrorRow {
  if (change.case === undefined) throw invalid('change', 'must be given');
  if (change.case === 'delete') {
    const current = mirrorOf(snapshot, change.value);
    requireControl(snapshot.rights, current);
    snapshot.rights.require(() => demandsOfChange(snapshot, current, { kind: 'delete' }));
    if (!change.value.release) return { ...current, deleting: true };
    requireReleasable(change.value, current.definition);
    return { ...current, deleting: true, definition: { ...current.definition, onLeave: 'release' } };
  }
  const { mirror } = change.value;
  if (mirror === undefined) throw invalid('mirror', 'must be given');
  if (change.case === 'create') return newMirrorOf(snapshot, mirror, settings);
  const current = mirrorOf(snapshot, mirror);
  const { definition } = checkedMirrorOf(snapshot, mirror, current, settings);
  const chosen = bindingAfterUpdate(snapshot.tables, current, definition);
  const binding = chosen && { ...chosen, revision: snapshot.progress.revision };
  return { ...current, definition, ...(binding && { custody: { ...custodyOf(current), binding } }) };
}

function newMirrorOf(snapshot: Snapshot, mirror: Mirror, settings: ProviderSettings): MirrorRow {
  const { tables, progress } = snapshot;
  requireMirrorName(mirror);
  const row = checkedMirrorOf(snapshot, mirror, null, settings);
  const known = readMirror(tables, namespaceOf(mirror), mirror.name);
  if (known !== null) throw new Refused({ code: 'mirror-exists', mirror: mirror.name, deleting: known.deleting });
  requireNoOverlap(otherMirrorsOf(snapshot, { namespace: row.namespace, current: null }), row.definition);
  return { ...row, createRevision: progress.revision, modifyRevision: progress.revision, sinceMs: Date.now() };
}

/** The environments that a mirror has rows for, and those that it selects. */
export async function environmentsOf(member: Member, mirror: MirrorRow, progress: RunProgress): Promise<ReadonlySet<string>> {
  const readers: ((tables: ReadTables, after: string | null) => NamePage)[] = [
    (tables, after) => selectedPage(tables, mirror, after, pageRows),
    (tables, after) => pageOf(readOutbox(tables, mirror.id, after ?? '', pageRows)),
    (tables, after) => pageOf(readDeliveries(tables, mirror.id, after ?? '', pageRows)),
  ];
  const names = new Set<string>();
  // In this order, an environment is found even if its delivery ends between two reads.
  for (const read of readers) {
    let next: string | null = null;
    do {
      const after: string | null = next;
      const need = { freshness: { kind: 'any' }, appliedIndex: 0, deadline: performance.now() + readTimeoutMs } as const;
      const page: NamePage = await member.read(need, (tables) => read(tables, after));
      for (const name of page.names) names.add(name);
      ({ next } = page);
      progress.advanced();
      await setImmediate();
    } while (next !== null && names.size < environmentsMax && !progress.stopSignal.stopped);
    if (next !== null) progress.skipped(`the mirror has more than ${environmentsMax} environments`);
  }
  return names;
}

function pageOf(rows: readonly { readonly environment: string }[]): NamePage {
  const names = rows.map(({ environment }) => environment);
  return { names, next: names[pageRows - 1] ?? null };
}

export function forecastResponse(
  header: Snapshot['header'],
  run: MessageInitShape<typeof MirrorRunSchema>,
  forecast: Forecast,
  { definition, deleting }: MirrorRow,
): Encoded {
  const { environments, objects, destroyedVersions, blockReasons, braked } = forecast;
  return responseOf(MirrorsForecastResponseSchema, header, {
    run,
    environmentCount: BigInt(environments),
    createCount: BigInt(objects.create),
    changeCount: BigInt(objects.change),
    adoptCount: BigInt(objects.adopt),
    blockCount: BigInt(objects.block),
    releaseCount: BigInt(objects.release),
    deleteCount: BigInt(objects.delete),
    destroyVersionCount: BigInt(destroyedVersions),
    blockReasons,
    braked,
    notes: forecastNotesOf(definition, deleting, forecast),
  });
}
