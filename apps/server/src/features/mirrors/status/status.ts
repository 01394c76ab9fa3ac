import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { deliveryFactsOf, validateMirrorName } from '@env-cli/environments';
import {
  decodeStatus,
  type DeliveryFacts,
  type DeliveryRow,
  type DeliveryState as LibraryState,
  type DeliveryStatus,
  type DeliveryVerdict,
  deliveryVerdict,
  type DueEnvironment,
  type MirrorRow,
  mirrorVerdict,
  namelessVariable,
  type Explanation,
  isError,
  isKeptCause,
  publicSummaryOf,
  readDeliveries,
  readMirror,
  readOutbox,
  statusOfAll,
  synced,
} from '@env-cli/mirroring';
import { type LiveStatus, pendingAfter } from '@env-cli/outbox';
import type { KeptCause } from '@env-cli/support';
import {
  DeliveryState,
  type EnvironmentDeliverySchema,
  type MirrorsStatusRequest,
  MirrorsStatusResponseSchema,
  KeptReason,
} from '@env-cli/wire';

import { decodePageToken, type PageScope, encodePageToken } from '../../../calls/cursors/page-token.ts';
import type { TokenIssuer } from '../../../calls/cursors/token-format.ts';
import { invalid, Refused } from '../../../calls/errors/refusal.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { pageSize } from '../../../calls/requests/integers.ts';
import { environmentName, namespaceOf } from '../../../calls/requests/requested-names.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import type { CallerRights } from '../../../calls/rights/caller-rights.ts';
import { forAll } from '../../../calls/rights/demand.ts';
import { wireMirrorOf } from '../definitions/definition.ts';
import { statusNotesOf } from '../targets/list-targets.ts';
import { canSee, seesTarget } from '../rights/mirror-rights.ts';
import { obstacleMessage } from './obstacle-messages.ts';
import type { OutboxView } from './outbox-view.ts';

const statusSize = { default: 100, max: 1_000 } as const;
/** Replaces an error for callers without the right `mirror`. */
const concealedError = 'to see the reason, you need the right "mirror" for all environments of the mirror';
/** Maximum number of outbox rows that are read to calculate the delivered revision. */
const waitingScanMax = 5_000;
/** Maximum number of environments that a filtered page reads, so that a rare state does not block the thread. */
const filterScanMax = 5_000;
/** Size of the variables' states after which a page ends, in bytes. */
const pageBytesMax = 2 * 1024 * 1024;

const wireStates: Readonly<Record<LibraryState, DeliveryState>> = {
  PENDING: DeliveryState.PENDING,
  SYNCED: DeliveryState.SYNCED,
  UNSYNCED: DeliveryState.UNSYNCED,
  BLOCKED_BY_POLICY: DeliveryState.BLOCKED_BY_POLICY,
  SOURCE_ERROR: DeliveryState.SOURCE_ERROR,
  TARGET_ERROR: DeliveryState.TARGET_ERROR,
  INTERNAL_ERROR: DeliveryState.INTERNAL_ERROR,
};

export function wireStateOf(state: LibraryState): DeliveryState {
  return wireStates[state];
}

interface NamedMirror {
  readonly namespace: string;
  readonly name: string;
}

/** The mirror of a request. Throws `mirror-not-found`, also if the caller cannot see the mirror. */
export function mirrorOf(snapshot: Snapshot, request: NamedMirror): MirrorRow {
  const row = storedMirrorOf(snapshot, request);
  if (!canSee(snapshot.rights, row)) throw new Refused({ code: 'mirror-not-found', mirror: request.name });
  return row;
}

/** The mirror of a request, whether or not the caller can see it. Throws `mirror-not-found`. */
export function storedMirrorOf({ tables }: Snapshot, request: NamedMirror): MirrorRow {
  // An invalid name cannot exist.
  const row = validateMirrorName(request.name) === null ? readMirror(tables, namespaceOf(request), request.name) : null;
  if (row === null) throw new Refused({ code: 'mirror-not-found', mirror: request.name });
  return row;
}

/** Creates the response of `Mirrors.Status` from the replicated state and the status of the outbox worker. */
export function statusResponse(
  snapshot: Snapshot,
  request: MirrorsStatusRequest,
  worker: OutboxView,
  issuer: TokenIssuer,
): Encoded {
  const mirror = mirrorOf(snapshot, request);
  const size = pageSize(request.pageSize, statusSize.default, statusSize.max);
  const filter = filterOf(request);
  const scope: PageScope = { method: 'Mirrors.Status', request: [namespaceOf(request), request.name, ...(filter?.scope ?? [])] };
  const after = request.pageToken === '' ? '' : decodePageToken(issuer, scope, request.pageToken).after;
  const { namespace } = mirror;
  const { rights } = snapshot;
  const facts = deliveryFactsOf(snapshot.tables);
  const isFiltered = filter !== null || rights.isLimited;
  const scanMax = isFiltered ? filterScanMax : size;
  const showsErrors = seesTarget(rights, mirror);
  const page: MessageInitShape<typeof EnvironmentDeliverySchema>[] = [];
  let bytes = 0;
  let next = '';
  const only = request.environment === '' ? null : environmentName(request.environment, 'environment');
  const rows =
    only === null
      ? environmentRowsOf(snapshot, mirror, after, scanMax + 1)
      : environmentRowsOf(snapshot, mirror, justBefore(only), 1).filter(({ environment }) => environment === only);
  for (const [at, { environment, due, row }] of rows.entries()) {
    const isVisible = rights.allows('read', { namespace, name: environment });
    if (at === scanMax || (isVisible && (page.length === size || bytes > pageBytesMax))) {
      const first = isVisible ? environment : nextVisibleName(rights, namespace, environment);
      if (first !== null)
        next = encodePageToken(issuer, scope, { revision: snapshot.progress.revision, after: justBefore(first) });
      break;
    }
    if (!isVisible) continue;
    const live = worker.status(mirror.id, environment, due?.kind ?? null) ?? storedErrorOf(mirror, due, row);
    const verdict = deliveryVerdict(facts, mirror, environment, Infinity);
    if (verdict === 'unselected') continue;
    const stored = deliveryOf({ environment, due, row }, live, showsErrors);
    const delivery = { ...stored, ...correctionOf(verdict, stored.state, mirror) };
    const isDeadLetter = due === null && row?.failed != null;
    if (filter !== null && !filter.states.includes(delivery.state) && !(filter.deadLetters && isDeadLetter)) continue;
    bytes += delivery.variables.reduce((sum, { name, error }) => sum + name.length + error.length + 16, 0);
    const drift = worker.drift(mirror.id, environment).map(({ key, variables, deleted, repaired, timeMs }) => ({
      key: showsErrors ? key : '',
      variables: [...variables],
      deleted,
      repaired,
      time: timestampFromMs(timeMs),
    }));
    bytes += drift.reduce((sum, { key, variables }) => sum + key.length + variables.join().length + 32, 0);
    page.push({ ...delivery, drift });
  }
  // The cost tells the size of all environments of the mirror.
  const monthlyCostUsd = showsErrors ? worker.monthlyCostUsd(mirror.id) : null;
  const { repairingCount = 0, retryingCount = 0, failure = null } = worker.scanStatus(mirror.id) ?? {};
  return responseOf(MirrorsStatusResponseSchema, snapshot.header, {
    mirror: wireMirrorOf(snapshot, mirror, facts),
    environments: page,
    nextPageToken: next,
    pendingCount: BigInt(mirror.pendingCount),
    deliveredRevision: BigInt(repairingCount > 0 ? 0 : deliveredUpTo(snapshot, facts, mirror)),
    repairingCount: BigInt(repairingCount),
    retryingCount: BigInt(retryingCount),
    notes: mirror.deleting ? [] : statusNotesOf(mirror.definition),
    ...(failure && { scanError: showsErrors ? failure.reason : concealedError, scanErrorTime: timestampIn(-failure.agoMs) }),
    ...(monthlyCostUsd !== null && { monthlyCostUsd }),
    ...driftTimesOf(rights, mirror, worker),
  });
}

function driftTimesOf(rights: CallerRights, mirror: MirrorRow, worker: OutboxView) {
  if (!rights.allowsAll(() => [forAll('read', mirror.namespace, mirror.definition.prefix)])) return null;
  const lastMs = worker.lastDriftMs(mirror.id);
  if (lastMs !== null) return { lastDriftTime: timestampFromMs(lastMs) };
  // A failed comparison cannot find drift.
  const observedMs = mirror.failedCount > 0 ? null : (worker.scanStatus(mirror.id)?.observedMs ?? null);
  return observedMs === null ? null : { noDriftSinceTime: timestampIn(-observedMs) };
}

/**
 * The first names after a hidden environment that the caller can read. Null if there are none. The page token would show the name of
 * the hidden environment.
 */
function nextVisibleName(rights: CallerRights, namespace: string, hidden: string): string | null {
  return rights.rangesOf('read', { namespace, name: '' }).find(({ names }) => names > hidden)?.names ?? null;
}

/** A string between a name and all names before it, because names contain only characters below 0x7f. */
function justBefore(name: string): string {
  return `${name.slice(0, -1)}${String.fromCharCode(name.charCodeAt(name.length - 1) - 1)}\x7f`;
}

/** The environments that a request selects. */
interface StatusFilter {
  readonly states: readonly DeliveryState[];
  readonly deadLetters: boolean;
  /** The filter in the page token. */
  readonly scope: readonly string[];
}

/** Null: all environments. */
function filterOf({ states, deadLetters }: MirrorsStatusRequest): StatusFilter | null {
  if (states.length === 0 && !deadLetters) return null;
  const known = new Set(Object.values(wireStates));
  const unknown = states.findIndex((state) => !known.has(state));
  if (unknown !== -1) throw invalid(`states[${unknown}]`, 'must be a state that this version knows');
  return { states, deadLetters, scope: [...states.map(String), String(deadLetters)] };
}

interface EnvironmentRows {
  readonly environment: string;
  readonly due: DueEnvironment | null;
  readonly row: DeliveryRow | null;
}

/** Outbox and delivery rows of a mirror by environment, sorted by name. */
function environmentRowsOf({ tables }: Snapshot, { id }: MirrorRow, after: string, limit: number): EnvironmentRows[] {
  const byName = new Map<string, { due: DueEnvironment | null; row: DeliveryRow | null }>();
  for (const due of readOutbox(tables, id, after, limit)) byName.set(due.environment, { due, row: null });
  for (const row of readDeliveries(tables, id, after, limit)) {
    byName.set(row.environment, { due: byName.get(row.environment)?.due ?? null, row });
  }
  return [...byName]
    .map(([environment, rows]) => ({ environment, ...rows }))
    .toSorted((a, b) => (a.environment < b.environment ? -1 : 1))
    .slice(0, limit);
}

/** Errors and notes can name the account at the target, so that not every caller sees them. */
function deliveryOf({ environment, due, row }: EnvironmentRows, live: LiveStatus | null, showsErrors: boolean) {
  const status = live?.status ?? storedStatus(due, row);
  const full = live?.hangsForMs === undefined ? status.reason : `${status.reason} (since ${isoTimeOf(-live.hangsForMs)})`;
  const text =
    showsErrors || full === '' ? full : status.state === 'SYNCED' ? '' : (publicSummaryOf(status.cause) ?? concealedError);
  return {
    environment,
    state: wireStates[status.state],
    deliveredRevision: BigInt(row?.delivered?.revision ?? 0),
    pendingRevision: BigInt(due?.revision ?? row?.failed?.revision ?? 0),
    ...(status.state === 'SYNCED' ? { note: text } : { error: text }),
    kept: wireKeptOf(status, status.state === 'SYNCED' ? '' : text),
    attempts: live?.attempts ?? 0,
    ...(live === null || live.nextAttemptInMs === null ? {} : { nextAttemptTime: timestampIn(live.nextAttemptInMs) }),
    variables: status.variables
      .filter(({ variable }) => variable !== namelessVariable)
      .map((each) => {
        const error = showsErrors ? each.reason : '';
        return { name: each.variable, state: wireStates[each.state], error, kept: wireKeptOf(each, error) };
      }),
  };
}

const wireKept: Readonly<Record<KeptCause, KeptReason>> = {
  disabled: KeptReason.DISABLED,
  newer: KeptReason.NEWER,
  removed: KeptReason.REMOVED,
  derived: KeptReason.DERIVED,
  hidden: KeptReason.HIDDEN,
  'hidden-drift': KeptReason.HIDDEN_DRIFT,
};

/** The field says no more than the error that the caller sees. */
export function wireKeptOf({ cause }: Explanation, error: string): KeptReason {
  if (error === '') return KeptReason.UNSPECIFIED;
  return isKeptCause(cause) ? wireKept[cause] : KeptReason.NONE;
}

/** The error of a dead letter that is pending again, if an earlier leader has reported it. */
function storedErrorOf({ definition }: MirrorRow, due: DueEnvironment | null, row: DeliveryRow | null): LiveStatus | null {
  const failure = due !== null && row?.failed ? decodeStatus(row.failed.detail) : null;
  return failure !== null && isError(failure) ? pendingAfter(failure, 0, definition) : null;
}

/** The status of an environment in the replicated state. */
function storedStatus(due: DueEnvironment | null, row: DeliveryRow | null): DeliveryStatus {
  if (due !== null) return statusOfAll('PENDING', due.kind === 'deliver' ? '' : 'the withdrawal is pending');
  if (row?.failed) return decodeStatus(row.failed.detail);
  const detail = row?.delivered?.detail;
  return detail === undefined || detail.length === 0 ? synced : decodeStatus(detail);
}

/** The fields that a verdict overrides, because the last report about an environment does not show them. */
function correctionOf(
  verdict: DeliveryVerdict,
  reported: DeliveryState,
  { definition }: MirrorRow,
): { readonly state: DeliveryState; readonly error?: string; readonly kept?: KeptReason } | null {
  if (verdict === 'abandoned' || verdict === 'fenced')
    return { state: DeliveryState.BLOCKED_BY_POLICY, error: obstacleMessage(verdict, definition), kept: KeptReason.NONE };
  if (verdict === 'delivered' || reported !== DeliveryState.SYNCED) return null;
  return verdict === 'frozen'
    ? { state: DeliveryState.SOURCE_ERROR, error: obstacleMessage(verdict, definition), kept: KeptReason.NONE }
    : { state: DeliveryState.PENDING };
}

/** The revision up to which everything is delivered; 0 if it is unknown. */
function deliveredUpTo({ tables, progress }: Snapshot, facts: DeliveryFacts, mirror: MirrorRow): number {
  if (mirror.pendingCount > waitingScanMax) return 0;
  const waiting = readOutbox(tables, mirror.id, '', waitingScanMax);
  const revision = Math.min(progress.revision, ...waiting.map(({ firstRevision }) => firstRevision - 1));
  return mirrorVerdict(facts, mirror, revision, waitingScanMax) === 'delivered' ? revision : 0;
}

function isoTimeOf(delayMs: number): string {
  return new Date(Date.now() + delayMs).toISOString();
}

function timestampIn(delayMs: number): { seconds: bigint; nanos: number } {
  const atMs = Math.round(Date.now() + delayMs);
  return { seconds: BigInt(Math.floor(atMs / 1_000)), nanos: (atMs % 1_000) * 1_000_000 };
}
