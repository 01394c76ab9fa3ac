import { deliveryFactsOf, getEnvironment } from '@env-cli/environments';
import {
  bytesOfBinaryString,
  environmentKey,
  type EnvironmentReader,
  EnvironmentRow,
  readClusterIdentity,
  readProgress,
  type ReadTables,
  toRevision,
} from '@env-cli/keyspace';
import {
  bindingLevel,
  canAbandon,
  type ChangedVariable,
  custodyOf,
  deliveryVerdict,
  deliveredVariablesOf,
  followedHome,
  isResponsible,
  isStandby,
  mayExistElsewhere,
  type MirrorRow,
  type NameRange,
  type ProtectedScope,
  readDeliveries,
  readDelivery,
  readMirrors,
  readOutbox,
  newSecretsOf,
  readOutboxRow,
  reportedContentOf,
  scopesOver,
  selects,
  selectsVariable,
  type Stamp,
  trackedNames,
} from '@env-cli/mirroring';
import type {
  DeliverySnapshot,
  DueRow,
  EnvironmentContent,
  HeldRow,
  MirrorRecord,
  OtherDelivery,
  OutboxSource,
  PlainVariable,
  ReportedContent,
} from '@env-cli/outbox';
import { type Federation, FederationReader } from '@env-cli/regions';

import { secretOriginsIn } from '../../../calls/audit/secret-origins.ts';
import { Refused } from '../../../calls/errors/refusal.ts';
import { type Secrets, plaintextOf } from '../../../calls/secrets/secrets.ts';
import type { Member } from '../../../member/member.ts';
import type { ForecastMirror } from '../status/outbox-view.ts';
import { OwnerRights } from '../rights/owner-rights.ts';
import { type NamePage, selectedPage } from '../plans/plan.ts';
import { protectedScopesOf } from '../rights/protected-mirrors.ts';
import { isDeletedByClient, recentNamesOf, revisionsBefore, unbrokenSince, wasEverPlaced } from './removals.ts';
import { restoreFactsOf } from './restores.ts';
import { type Claimant, reachesEnvironment, withheldStampsOf } from '../rights/stamp-authority.ts';

/** Time limit for reads of the outbox worker, in milliseconds. The worker repeats them. */
const readTimeoutMs = 5_000;

/** Time in milliseconds after which a read of environments ends, so that requests of clients do not wait for it. */
const snapshotsMsMax = 2;

/** Names of environments in one read. */
const namesPageRows = 500;

/** A right of the owner was removed after the worker read the mirror. */
class OwnerLacksRight extends Error {
  override readonly name = 'OwnerLacksRight';
}

/** Both mirrors deliver the same content of a frozen environment. */
const otherDeliveries = {
  delivered: 'delivered',
  frozen: 'delivered',
  unselected: 'absent',
  abandoned: 'absent',
  pending: 'pending',
  paused: 'pending',
  fenced: 'pending',
  'dead-letter': 'failed',
} as const;

type StoredDelivery = NonNullable<ReturnType<typeof readDelivery>>;

/** The replicated state for the outbox worker. It uses strong reads, which share one round of messages. */
export class MemberOutboxSource implements OutboxSource {
  readonly #member: Member;
  readonly #secrets: Secrets;
  readonly #owners = new OwnerRights();
  readonly #federation = new FederationReader();
  readonly #proposed: ForecastMirror | null;

  /** With `proposed`, the state looks as if it had this row. The caller has checked the rights for it. */
  constructor(member: Member, secrets: Secrets, proposed: ForecastMirror | null = null) {
    this.#proposed = proposed;
    this.#member = member;
    this.#secrets = secrets;
  }

  async mirrors(expected?: 'none'): Promise<readonly MirrorRecord[]> {
    if (expected === 'none' && !(await this.#hasPublishedMirror())) return [];
    return await this.#read((tables) => {
      const { accessVersion, revision, gaps } = readProgress(tables);
      const federation = this.#federation.read(tables);
      const active = this.#rows(tables).filter((mirror) => !isStandby(mirror, federation));
      return active.map((mirror) => {
        const { id, namespace, definition, deleting, sinceMs } = mirror;
        const missingRight = this.#owners.missingRight(tables, accessVersion, mirror);
        const followed = followedHome(mirror, federation);
        const home = followed && { clusterId: federation!.id, epoch: followed.tenure.epoch };
        const { takenEpoch } = custodyOf(mirror);
        return {
          id,
          namespace,
          definition,
          deleting,
          sinceMs,
          ...(takenEpoch > 0 && { takenEpoch }),
          ...(gaps.at(-1)?.above === revision && { isRestored: true as const }),
          ...(home && { home }),
          ...(missingRight === '' ? {} : { missingRight }),
        };
      });
    });
  }

  due(mirror: number, after: string | null, limit: number): Promise<readonly DueRow[]> {
    return this.#read((tables) => readOutbox(tables, mirror, after ?? '', limit));
  }

  held(mirror: number, after: string | null, limit: number): Promise<readonly HeldRow[]> {
    return this.#read((tables) =>
      readDeliveries(tables, mirror, after ?? '', limit).map((row) => heldRowOf(row.environment, row)),
    );
  }

  snapshots(mirror: number, environments: readonly string[]): Promise<readonly DeliverySnapshot[]> {
    return this.#read((tables) => {
      const untilMs = performance.now() + snapshotsMsMax;
      const row = this.#rows(tables).find(({ id }) => id === mirror) ?? null;
      const { revision, accessVersion, gaps } = readProgress(tables);
      // The worker repeats the read until it has learnt from `mirrors` that the mirror cannot deliver.
      if (row !== null && row !== this.#proposed && this.#owners.missingRight(tables, accessVersion, row) !== '')
        throw new OwnerLacksRight();
      const federation = this.#federation.read(tables);
      const homeSinceMs = (row && followedHome(row, federation))?.tenure.start?.timeMs;
      const protections = protectedScopesOf(tables);
      const claimant = row && this.#claimantOf(tables, row, accessVersion);
      const canBind = readClusterIdentity(tables)!.featureLevel >= bindingLevel;
      const snapshots: DeliverySnapshot[] = [];
      for (const environment of environments) {
        const due = readOutboxRow(tables, mirror, environment);
        const stored = readDelivery(tables, mirror, environment);
        const delivery = stored?.isAbandoned ? null : stored;
        // A restored report says nothing about the target: the mirror itself can have deleted keys after the backup.
        // The same holds for a report from before another cluster had the target.
        const isRestored =
          due !== null &&
          (due.firstRevision <= (gaps.at(-1)?.below ?? -1) || (delivery?.delivered?.timeMs ?? 0) < (row?.custody?.takenMs ?? 0));
        const isUnrecorded =
          row !== null &&
          stored === null &&
          !custodyOf(row).hasForgotten &&
          canAbandon(row, environment) &&
          !isResponsible(row, federation, environment);
        const mayChange =
          claimant !== null &&
          reachesEnvironment(tables, claimant, environment) &&
          mayChangeKeys(tables, federation, row, { environment, isTracked: due !== null || delivery !== null });
        const content = mayChange
          ? contentOf(tables, row, environment, { delivery: isRestored ? null : delivery, protections }, this.#secrets)
          : null;
        const isInherited = homeSinceMs !== undefined && (delivery?.delivered?.timeMs ?? -1) < homeSinceMs;
        const needsHistory = isInherited && content?.kind === 'present' && row?.definition.onDrift === 'report';
        const restore =
          row && gaps.length > 0 && restoreFactsOf({ tables, secrets: this.#secrets }, federation, row, environment);
        snapshots.push({
          revision,
          due: due === null ? null : { environment, ...due },
          held: delivery === null ? null : heldRowOf(environment, delivery),
          hasDelivered: row !== null && delivery?.delivered != null && !wasEverPlaced(federation, row, environment),
          content: needsHistory
            ? { ...content, earlierRevisions: revisionsBefore(tables, row, environment, content.modifyRevision) }
            : content,
          ...(row && { definition: row.definition }),
          ...(canBind && { binding: row?.custody?.binding ?? null }),
          ...(protections.length > 0 && { protections }),
          ...(restore && { restore }),
          ...(isUnrecorded && { isUnrecorded }),
          ...(homeSinceMs !== undefined && { isInherited }),
        });
        if (performance.now() > untilMs) break;
      }
      return snapshots;
    });
  }

  withheld(mirror: number, stamps: readonly Stamp[]): Promise<readonly Stamp[]> {
    return this.#read((tables) => {
      const row = this.#rows(tables).find(({ id }) => id === mirror);
      if (row === undefined) return stamps;
      return withheldStampsOf(tables, this.#claimantOf(tables, row, readProgress(tables).accessVersion), stamps);
    });
  }

  earlier(mirror: number, environment: string, revision: number): Promise<readonly PlainVariable[] | null> {
    return this.#read((tables) => {
      const row = this.#rows(tables).find(({ id }) => id === mirror);
      return row === undefined ? null : this.#variablesAt(tables, row, environment, revision);
    });
  }

  reported(mirror: number, environment: string): Promise<readonly ReportedContent[]> {
    return this.#read((tables) => {
      const row = this.#rows(tables).find(({ id }) => id === mirror);
      if (row === undefined) return [];
      return reportedContentOf(readDelivery(tables, mirror, environment), (revision) =>
        this.#variablesAt(tables, row, environment, revision),
      );
    });
  }

  recentNames(mirror: number, environment: string, leadingTo?: number): Promise<readonly string[] | null> {
    return this.#read((tables) => {
      const row = this.#rows(tables).find(({ id }) => id === mirror);
      if (row === undefined) return null;
      if (leadingTo === undefined) return recentNamesOf(tables, row, environment);
      const first = unbrokenSince(tables, this.#federation.read(tables), row, environment);
      return recentNamesOf(tables, row, environment, { first, last: leadingTo - 1 });
    });
  }

  deliveredMs(mirror: number, environment: string): Promise<number | null> {
    return this.#read((tables) => readDelivery(tables, mirror, environment)?.delivered?.timeMs ?? null);
  }

  deliveryOf(mirror: number, otherName: string, environment: string): Promise<OtherDelivery> {
    return this.#read((tables) => {
      const mirrors = this.#rows(tables);
      const namespace = mirrors.find(({ id }) => id === mirror)?.namespace;
      const other = mirrors.find((each) => each.namespace === namespace && each.definition.name === otherName) ?? null;
      if (other === null || selectedEnvironment(tables, other, environment) === null) return 'absent';
      return otherDeliveries[
        deliveryVerdict(deliveryFactsOf(tables, this.#federation.read(tables)), other, environment, Infinity)
      ];
    });
  }

  async namesIn(mirror: number, range: NameRange, limit: number): ReturnType<OutboxSource['namesIn']> {
    const names = new Set<string>();
    let after: string | null = null;
    // The rows are read last, so they contain each environment that has left the selection meanwhile.
    for (let pages = 0; pages === 0 || after !== null; pages++) {
      if (pages * namesPageRows >= limit) return { names: [...names], isComplete: false };
      const page: NamePage = await this.#read((tables) => {
        const row = this.#rows(tables).find(({ id }) => id === mirror);
        return row === undefined ? { names: [], next: null } : selectedPage(tables, row, after, namesPageRows, range);
      });
      for (const name of page.names) names.add(name);
      after = page.next;
    }
    const tracked = await this.#read((tables) => trackedNames(tables, mirror, range, limit));
    return { names: [...new Set([...names, ...tracked])], isComplete: tracked.length < limit };
  }

  #variablesAt(tables: ReadTables, row: MirrorRow, environment: string, revision: number): readonly PlainVariable[] | null {
    const { floor, gaps } = readProgress(tables);
    if (gaps.some(({ below, above }) => revision > below && revision < above)) return null;
    // The delivered revision of an environment that rarely changes is often compacted. Its content is then still at the floor.
    const request = { namespace: row.namespace, name: environment, revision: toRevision(Math.max(revision, floor)) };
    const result = getEnvironment(tables, request);
    if (result.kind !== 'found' || result.environment.modifyRevision > revision) return null;
    const content = presentOf(row, result.environment, this.#secrets);
    return content.kind === 'present' ? content.variables : null;
  }

  #claimantOf(tables: ReadTables, row: MirrorRow, accessVersion: number): Claimant {
    return this.#owners.claimantOf(tables, accessVersion, row, row === this.#proposed ? this.#proposed.author : null);
  }

  #rows(tables: ReadTables): readonly MirrorRow[] {
    const [rows, proposed] = [readMirrors(tables, null), this.#proposed];
    return proposed === null ? rows : [...rows.filter(({ id }) => id !== proposed.id), proposed];
  }

  #hasPublishedMirror(): Promise<boolean> {
    const need = {
      freshness: { kind: 'any' },
      appliedIndex: 0,
      deadline: performance.now() + readTimeoutMs,
      skipsStaged: true,
    } as const;
    return this.#member.read(need, (tables) => this.#rows(tables).length > 0);
  }

  #read<T>(work: (tables: ReadTables) => T): Promise<T> {
    return this.#member.read(
      { freshness: { kind: 'strong' }, appliedIndex: 0, deadline: performance.now() + readTimeoutMs },
      work,
    );
  }
}

/** `isTracked` says whether the mirror has an outbox row or a delivery row for the environment. */
function mayChangeKeys(
  tables: ReadTables,
  federation: Federation | null,
  mirror: MirrorRow | null,
  { environment, isTracked }: { readonly environment: string; readonly isTracked: boolean },
): boolean {
  // A scan can still run after its mirror was abandoned, and would take all keys for leftovers.
  if (mirror === null || (!isTracked && mirror.phases.includes('drop-delivered'))) return false;
  if (federation === null) return true;
  if (!isResponsible(mirror, federation, environment)) return false;
  if (isTracked) return true;
  const row = tables.get('environments', bytesOfBinaryString(environmentKey(mirror.namespace, environment)));
  const revision = row === undefined ? 0 : new EnvironmentRow(mirror.namespace, environment, row).newestChange.revision;
  return !mayExistElsewhere(mirror, federation, environment, revision);
}

function heldRowOf(environment: string, { delivered, failed }: StoredDelivery): HeldRow {
  return { environment, revision: failed?.revision ?? delivered?.revision ?? toRevision(0), failed: failed !== null };
}

function contentOf(
  tables: ReadTables,
  mirror: MirrorRow | null,
  name: string,
  { delivery, protections }: { readonly delivery: StoredDelivery | null; readonly protections: readonly ProtectedScope[] },
  secrets: Secrets,
): EnvironmentContent {
  if (mirror === null) return { kind: 'absent', isDeleted: false };
  const environment = selectedEnvironment(tables, mirror, name);
  if (environment === null) {
    const { namespace } = mirror;
    const isProtected =
      scopesOver(protections, namespace, name).length > 0 &&
      getEnvironment(tables, { namespace, name, revision: null }).kind === 'found';
    return { kind: 'absent', isDeleted: isDeletedByClient(tables, mirror, name), ...(isProtected && { isProtected }) };
  }
  const content = presentOf(mirror, environment, secrets);
  if (content.kind !== 'present') return content;
  const changed: ChangedVariable[] = [];
  const cursor = environment.variables();
  while (cursor.next()) changed.push({ name: cursor.name, secret: cursor.secret, changedRevision: cursor.changedRevision });
  const newSecrets = mirror.definition.variables === 'plain' ? newSecretsOf(delivery, changed) : [];
  return {
    ...content,
    delivered: deliveredVariablesOf(delivery, changed),
    ...(newSecrets.length > 0 && { newSecrets }),
  };
}

/** Null: the environment does not exist, or the mirror does not select it. */
function selectedEnvironment(tables: ReadTables, mirror: MirrorRow, name: string): EnvironmentReader | null {
  const result = getEnvironment(tables, { namespace: mirror.namespace, name, revision: null });
  return result.kind === 'found' && selects(mirror, name, result.environment.labels()) ? result.environment : null;
}

/** All values reach a provider through this function. It does not decrypt those that the mirror does not deliver. */
function presentOf({ definition }: MirrorRow, environment: EnvironmentReader, secrets: Secrets): EnvironmentContent {
  const variables: PlainVariable[] = [];
  const unselected: string[] = [];
  const cursor = environment.variables();
  while (cursor.next()) {
    const { name, secret } = cursor;
    if (!selectsVariable(definition, cursor)) {
      unselected.push(name);
      continue;
    }
    const place = { namespace: environment.namespace, environment: environment.name };
    // If the keys are not available yet, the worker reads again. If a value cannot be decrypted at all, the status of the mirror
    // says so.
    try {
      variables.push({ name, value: plaintextOf(secrets, place, cursor), secret });
    } catch (error) {
      if (!(error instanceof Refused) || error.refusal.code !== 'secret-broken') throw error;
      return { kind: 'failed', problem: `the value of ${name} cannot be decrypted: set it again`, refusals: [] };
    }
  }
  return {
    kind: 'present',
    variables,
    ...(unselected.length > 0 && { unselected }),
    modifyRevision: environment.modifyRevision,
    secretOrigins: secretOriginsIn(environment),
  };
}
