import { environmentKeyBytes, readLive, type ReadTables } from '@env-cli/keyspace';
import { unreachable } from '@env-cli/support';

import type { Adoption, MirrorDefinition } from './definition.ts';
import { readDelivery } from './delivery-rows.ts';
import type { MirrorRow } from './mirror-row.ts';
import { isFolderScope, selectablePart, trackedNames } from './protected-scopes.ts';
import { coveredNamesOf, selects } from './selection.ts';
import { StoredNames } from './stored-names.ts';

/** A change of a mirror that can change what its target has of an environment. The others only deliver what is committed. */
export type MirrorChange =
  | { readonly kind: 'update'; readonly definition: MirrorDefinition }
  | { readonly kind: 'delete' | 'pause' | 'take-back' | 'forget' | 'bind' };

/** Protected environments that are examined for one change. With more, the change counts as affecting one. */
const examinedMax = 1_000;

/**
 * Options that only say with which identity and at which rate a mirror calls its target. Each other option can change what programs get.
 * Apply uses this list, so another entry needs a new feature level.
 */
const callOptions: ReadonlySet<string> = new Set([
  'role_arn',
  'external_id',
  'session_name',
  'service_account',
  'credential',
  'tenant_id',
  'client_id',
  'throughput',
  'calls_per_second',
]);

/**
 * The first protected environment whose values a change can remove from the target, alter there, or hold back. Null if there is none. If the
 * environments are unknown or too many, it is their scope. `scopes` are those of the protections in the namespace of the mirror.
 */
export function protectedAffectedBy(
  tables: ReadTables,
  mirror: MirrorRow,
  scopes: readonly string[],
  change: MirrorChange,
): string | null {
  const affects = affectedBy(tables, mirror, change);
  if (affects === 'none') return null;
  const { regions } = mirror.definition;
  let rest = examinedMax;
  for (const scope of scopes) {
    // Such a mirror has no rows on standby, but takes over the whole target after a move.
    if (regions === 'follow-home' && selectablePart(scope, coveredNamesOf(mirror.definition)) !== null) return scope;
    const names = trackedNames(
      tables,
      mirror.id,
      { names: scope, isPrefix: isFolderScope(scope) },
      affects === 'all' ? 1 : rest + 1,
    );
    const affected = affects === 'all' ? names[0] : names.slice(0, rest).find(affects);
    if (affected !== undefined) return affected;
    rest -= names.length;
    if (rest < 0) return scope;
  }
  return null;
}

type Affected = 'all' | 'none' | ((environment: string) => boolean);

function affectedBy(tables: ReadTables, mirror: MirrorRow, change: MirrorChange): Affected {
  switch (change.kind) {
    case 'update':
      return affectedByUpdate(tables, mirror, change.definition);
    case 'pause':
      return mirror.definition.paused ? 'none' : 'all';
    case 'forget':
      return (environment) => readDelivery(tables, mirror.id, environment)?.isAbandoned === true;
    case 'delete':
    case 'take-back':
    case 'bind':
      return 'all';
    default:
      return unreachable(change);
  }
}

function affectedByUpdate(tables: ReadTables, mirror: MirrorRow, after: MirrorDefinition): Affected {
  const before = mirror.definition;
  const differs = (partOf: (definition: MirrorDefinition) => unknown): boolean =>
    JSON.stringify(partOf(before)) !== JSON.stringify(partOf(after));
  if (
    differs(({ layout, options, onLeave }) => [layout, options.filter(({ key }) => !callOptions.has(key)), onLeave]) ||
    after.variables !== before.variables ||
    mayScanLess(before, after) ||
    differs(({ adoption = noAdoption }) => [adoption.managed, adoption.encrypt]) ||
    (after.onDrift !== before.onDrift && after.onDrift !== 'overwrite') ||
    (after.regions !== before.regions && after.regions !== 'copies') ||
    after.deleteShareMaxPercent > before.deleteShareMaxPercent
  )
    return 'all';
  if (!differs(({ prefix, isExact, labels, adoption }) => [prefix, isExact, labels, adoption])) return 'none';
  const [namesBefore, namesAfter] = [before, after].map(({ adoption = noAdoption }) => new StoredNames(adoption));
  return (environment) => {
    const row = tables.get('environments', environmentKeyBytes(mirror.namespace, environment));
    const labels = (row && readLive(mirror.namespace, environment, row)?.labels()) ?? null;
    if (!selects(mirror, environment, labels)) return false;
    const isKept = selects({ ...mirror, definition: after }, environment, labels);
    return !isKept || namesBefore!.inStore(environment) !== namesAfter!.inStore(environment);
  };
}

/** Drift lasts until the next scan. Members can have different defaults, so apply cannot compare an interval with the default. */
function mayScanLess({ scanIntervalMs: before }: MirrorDefinition, { scanIntervalMs: after }: MirrorDefinition): boolean {
  return after !== before && (after ?? Infinity) > (before ?? 0);
}

const noAdoption: Adoption = { managed: false, encrypt: false, omittedPrefix: '', spellings: [] };
