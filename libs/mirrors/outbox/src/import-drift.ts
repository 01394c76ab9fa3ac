import { type DeliveryStatus, type PlanItem, statusOfAll } from '@env-cli/mirroring';
import { unreachable } from '@env-cli/support';

import type { ImportSink, MirrorRecord } from './ports.ts';
import type { CloudProvider, ImportedVariable, ReadCalls } from './provider.ts';

/** Delay between an import and the next comparison, in milliseconds. The import is applied within this time. */
const afterImportMs = 100;

/**
 * The result of an import.
 *
 * - `again`: the environment was written. The delivery must compare again.
 * - `overwrite`: the values are equal and only their format differs. The mirror writes its own format.
 * - `go-on`: the delivery continues with these items. Items that could not be imported have a hold.
 */
export type ImportOutcome =
  | { readonly kind: 'again'; readonly afterMs: number; readonly status: DeliveryStatus }
  | { readonly kind: 'overwrite' }
  | { readonly kind: 'go-on'; readonly items: readonly PlanItem[] };

/** Writes the changes that other programs made at the target to the cluster. Rejects if a call to the target fails. */
export async function importDrift(
  {
    mirror,
    provider,
    imports,
  }: { readonly mirror: MirrorRecord; readonly provider: CloudProvider; readonly imports: ImportSink },
  delivery: {
    readonly environment: string;
    readonly modifyRevision: number;
    readonly items: readonly PlanItem[];
    /** Variables that the target does not accept. The target can hold old values of them, which must not be imported. */
    readonly missing: ReadonlySet<string>;
    readonly calls: ReadCalls;
  },
): Promise<ImportOutcome> {
  const { environment, modifyRevision, items, missing, calls } = delivery;
  const changed = items.filter(
    (item) => item.action === 'foreign-changed' && item.hold !== null && !item.hold.needsPerson && item.variables.length > 0,
  );
  if (changed.length === 0) return { kind: 'go-on', items };
  if (provider.imported === undefined) return held(items, changed, 'the provider does not support imports');
  const variables: ImportedVariable[] = [];
  for (const item of changed) {
    const found = await provider.imported(item.key, item.found!, item.variables, calls);
    if (found === null) return held(items, [item], 'the value does not consist of variables');
    variables.push(...found.filter(({ name }) => !missing.has(name)));
  }
  const result = await imports.import({ mirror: mirror.id, environment, modifyRevision, variables });
  switch (result.kind) {
    case 'written':
    case 'conflict': {
      const status = statusOfAll('PENDING', 'the mirror imports a change that another program made at the target');
      return { kind: 'again', afterMs: afterImportMs, status };
    }
    case 'unchanged':
      return { kind: 'overwrite' };
    case 'refused':
      return held(items, changed, `the import failed: ${result.reason}`);
    default:
      return unreachable(result);
  }
}

function held(items: readonly PlanItem[], which: readonly PlanItem[], reason: string): ImportOutcome {
  const hold = {
    state: 'UNSYNCED',
    reason: `another program changed it at the target: ${reason}`,
    refusals: [],
    skipped: false,
  } as const;
  return { kind: 'go-on', items: items.map((item) => (which.includes(item) ? { ...item, hold } : item)) };
}
