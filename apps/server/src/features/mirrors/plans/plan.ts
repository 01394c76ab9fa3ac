import type { MessageInitShape } from '@bufbuild/protobuf';
import { list } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import {
  coveredNamesOf,
  isResponsible,
  isStandby,
  type MirrorRow,
  type NameRange,
  type PlanAction as LibraryAction,
  readDeliveries,
} from '@env-cli/mirroring';
import { DeliveryAborted, NotDelivering, type PlannedEnvironment, TargetError } from '@env-cli/outbox';
import { FederationReader } from '@env-cli/regions';
import { type MirrorsPlanRequest, PlanAction, type PlanItemSchema } from '@env-cli/wire';

import { Refused } from '../../../calls/errors/refusal.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { environmentName } from '../../../calls/requests/requested-names.ts';
import { requireControl } from '../rights/mirror-rights.ts';
import { mirrorOf } from '../status/status.ts';

/** Maximum number of environments in a plan. */
const environmentsMax = 100;
/** Maximum number of records that are read to find these environments. */
const scanMax = 5_000;
const scanBytesMax = 16 * 1024 * 1024;

const actions: Readonly<Record<LibraryAction, PlanAction>> = {
  create: PlanAction.CREATE,
  update: PlanAction.UPDATE,
  unchanged: PlanAction.UNCHANGED,
  adopt: PlanAction.ADOPT,
  'foreign-changed': PlanAction.FOREIGN_CHANGED,
  foreign: PlanAction.FOREIGN,
  orphan: PlanAction.ORPHAN,
  release: PlanAction.RELEASE,
};

/** The environments of a plan. */
export interface PlanScope {
  readonly mirror: MirrorRow;
  readonly environments: readonly string[];
  readonly truncated: boolean;
  /** The mirror follows a home in another region, and has no worker here. */
  readonly isStandby: boolean;
}

/** Selects the environments of the mirror, and those that its target still holds. */
export function planScopeOf(
  snapshot: Snapshot,
  request: Pick<MirrorsPlanRequest, 'namespace' | 'name' | 'environment'>,
): PlanScope {
  const mirror = mirrorOf(snapshot, request);
  requireControl(snapshot.rights, mirror);
  const federation = new FederationReader().read(snapshot.tables);
  if (isStandby(mirror, federation)) return { mirror, environments: [], truncated: false, isStandby: true };
  if (request.environment !== '') {
    return { mirror, environments: [environmentName(request.environment, 'environment')], truncated: false, isStandby: false };
  }
  const { tables } = snapshot;
  const names = new Set(readDeliveries(tables, mirror.id, '', environmentsMax + 1).map(({ environment }) => environment));
  const selected = selectedPage(tables, mirror, null, environmentsMax + 1);
  for (const name of selected.names) names.add(name);
  const sorted = [...names].toSorted();
  return {
    mirror,
    environments: sorted.slice(0, environmentsMax),
    truncated: selected.next !== null || sorted.length > environmentsMax,
    isStandby: false,
  };
}

export interface NamePage {
  readonly names: readonly string[];
  /** The name after which the next page starts; null on the last page. */
  readonly next: string | null;
}

/** A page of the environments that a mirror selects in this region. */
export function selectedPage(
  tables: ReadTables,
  mirror: MirrorRow,
  after: string | null,
  rowsMax: number,
  range: NameRange = coveredNamesOf(mirror.definition),
): NamePage {
  if (mirror.deleting) return { names: [], next: null };
  const selected = list(tables, {
    namespace: mirror.namespace,
    ranges: [range],
    labels: mirror.definition.labels,
    after,
    revision: null,
    rowsMax,
    bytesMax: scanBytesMax,
    scanMax,
  });
  if (selected.kind === 'refused') throw new Refused(selected.refusal);
  const federation = new FederationReader().read(tables);
  const names = selected.environments.map(({ name }) => name).filter((name) => isResponsible(mirror, federation, name));
  return { names, next: selected.next };
}

export function planItemsOf(planned: readonly PlannedEnvironment[]): MessageInitShape<typeof PlanItemSchema>[] {
  return planned.flatMap(({ environment, items, refusedBecause }) =>
    refusedBecause === null
      ? items.map(({ key, action, valueBytes, note }) => ({
          environment,
          key,
          action: actions[action],
          valueBytes: BigInt(valueBytes),
          note,
        }))
      : [{ environment, note: refusedBecause }],
  );
}

/** Converts an error to a refusal. */
export function planRefusal(error: unknown, mirror: string): unknown {
  if (error instanceof TargetError) return new Refused({ code: 'mirror-target-unreadable', mirror, problem: error.message });
  if (
    error instanceof NotDelivering ||
    error instanceof DeliveryAborted ||
    (error instanceof Error && error.name === 'SourceUnavailable')
  ) {
    return new Refused({ code: 'mirror-worker-away', mirror });
  }
  return error;
}
