import type { DriftPolicy, LeavePolicy } from './definition.ts';
import { blocked, changedByOthers, deletedByOthers, foreignReason, type Hold, managedBy, toBeImported } from './holds.ts';
import { hiddenDriftHold } from './kept-holds.ts';
import type { ObservedKey, ObservedTarget } from './observed.ts';
import { type Claim, originOf, type Ownership, ownershipOf } from './ownership.ts';
import { compareStamps, isOwn, isOwnFor, type Stamp } from './stamp.ts';
import type { Explanation } from './status.ts';
import type { Source, VariableRefusal, WantedKey } from './wanted.ts';

/**
 * How a delivery classifies a key:
 *
 * - `create`: the key does not exist, and is written.
 * - `update`: the mirror owns the key and its value is old. It is written.
 * - `unchanged`: the mirror owns the key and its value is current. No call is made.
 * - `adopt`: the value is current, but the stamp is missing or incomplete. Only the stamp is written.
 * - `foreign-changed`: the mirror owns the key, and another program changed or removed it. The drift policy decides.
 * - `foreign`: another program owns the key. It is not changed.
 * - `orphan`: the mirror owns the key, but no variable needs it. It is deleted, or kept if the policy says so.
 * - `release`: no variable needs the key, but the mirror must not delete it. Only the stamp is removed.
 */
export type PlanAction = 'create' | 'update' | 'unchanged' | 'adopt' | 'foreign-changed' | 'foreign' | 'orphan' | 'release';

/**
 * One change at the target. `found` is the content that the change replaces. The change fails if the target holds something else.
 */
export type Step =
  | {
      readonly kind: 'write';
      readonly key: string;
      readonly bytes: Uint8Array;
      /** As in the wanted content. */
      readonly attributes: string;
      /** The variables in the key, for a store that loses the spelling of their names. */
      readonly variables: readonly string[];
      readonly stamp: Stamp;
      /** Null: the key must not exist. */
      readonly found: ObservedKey | null;
    }
  | {
      readonly kind: 'mark';
      readonly key: string;
      readonly variables: readonly string[];
      readonly stamp: Stamp;
      readonly found: ObservedKey;
      /** Set if the key has this stamp already, and only {@link ObservedKey.needsUpkeep}. */
      readonly isUpkeep?: true;
    }
  /** `isUrgent`: the value has become a secret, which the target must not have. Neither the delete brake nor a failed write stops it. */
  | {
      readonly kind: 'delete';
      readonly key: string;
      readonly found: ObservedKey;
      readonly isUrgent?: true;
      /** Set if the stamp has no origin, and the store shows that the mirror created the key. */
      readonly isCreated?: true;
    }
  /** Removes the stamp, and changes nothing else. It does not depend on the value. */
  | { readonly kind: 'release'; readonly key: string; readonly found: ObservedKey };

/** What a delivery does with one key. Only the bytes of the step contain a value. */
export interface PlanItem {
  readonly key: string;
  readonly action: PlanAction;
  /** The variables in the key. Empty for an orphan. */
  readonly variables: readonly string[];
  /** Length of the wanted value. 0 for orphans and refused keys. */
  readonly valueBytes: number;
  /** The current content at the target. Null: the key does not exist. */
  readonly found: ObservedKey | null;
  /** Null: nothing is changed. */
  readonly step: Step | null;
  /** Null: the key has its wanted content after the step. A key with both a step and a hold is partly up to date. */
  readonly hold: Hold | null;
  /** Set if the step replaces the value of another program. */
  readonly isReplacing?: true;
  /** As in the wanted key. */
  readonly exposed?: readonly string[];
}

/** The result of planning: all keys in their order, or the reason why the delivery must not start. */
export type Plan =
  | { readonly kind: 'plan'; readonly items: readonly PlanItem[] }
  /** The wanted content is unknown. */
  | { readonly kind: 'source-failed'; readonly problem: string; readonly refusals: readonly VariableRefusal[] }
  /** A later epoch of this cluster, or a later home, wrote to the target. This mirror must stop. */
  | { readonly kind: 'higher-epoch'; readonly key: string; readonly epoch: number; readonly followsHome?: true }
  /** The target holds a newer revision than this delivery. The mirror worker must read the source again. */
  | { readonly kind: 'newer-revision'; readonly key: string; readonly revision: number };

/** The input of {@link plan}. */
export interface PlanRequest extends Claim {
  readonly source: Source;
  readonly observed: ObservedTarget;
  /**
   * What happens to keys that other programs changed. With `import` they are kept, because the import follows. Removed keys are
   * written again, except with `report`.
   */
  readonly drift: DriftPolicy;
  /** Variables that the mirror has delivered and that did not change since. Another program deleted their missing keys. Defaults to none. */
  readonly delivered?: ReadonlySet<string>;
  /** What happens to the keys of an environment that left the mirror. It does not apply to keys of removed variables. */
  readonly onLeave: LeavePolicy;
  /** Whether the mirror adopts and writes keys that another system manages. Defaults to false. */
  readonly adoptsManaged?: boolean;
  /** What happens to a key without an owner that has another value. Absent: it stays, and the target has no option for this. */
  readonly existing?: 'refuse' | 'replace';
  /** Whether keys are deleted although others are blocked. Defaults to false. */
  readonly hasIndependentKeys?: boolean;
  /** Whether hidden values are written even if their stamps are current. Defaults to false. */
  readonly rewritesHidden?: boolean;
  /** Whether the mirror has completed a delivery of this environment. Defaults to false. */
  readonly hasDelivered?: boolean;
  /** The keys of all selected variables that the environment has had since that delivery, or else since the creation of the mirror. */
  readonly recentKeys?: ReadonlySet<string>;
  /** The keys of existing variables that the mirror does not deliver, and whether those are the secrets. */
  readonly unselected?: { readonly keys: ReadonlySet<string>; readonly areSecrets: boolean };
  /** Keys of the mirror that keep their content under each drift policy. */
  readonly keptKeys?: ReadonlyMap<string, Hold>;
  /** Set if a protection forbids each change for this environment. It is the reason in the status. */
  readonly forbidden?: Explanation;
}

/** Compares the wanted content with the target, and decides every change of a delivery. Makes no calls. */
export function plan(request: PlanRequest): Plan {
  const { writer, source, observed, followsHome } = request;
  if (source.kind === 'failed') return { kind: 'source-failed', problem: source.problem, refusals: source.refusals };
  for (const { key, stamps } of observed.keys) {
    for (const stamp of stamps) {
      if (!isOwn(stamp, writer)) continue;
      if (stamp.epoch > writer.epoch)
        return { kind: 'higher-epoch', key, epoch: stamp.epoch, ...(followsHome && { followsHome }) };
      if (stamp.environment === writer.environment && compareStamps(stamp, writer) > 0) {
        return { kind: 'newer-revision', key, revision: stamp.revision };
      }
    }
  }

  const found = new Map(observed.keys.map((key) => [key.key, key]));
  const wanted = source.kind === 'wanted' ? withoutCollisions(source.keys) : [];
  const items = wanted.map((key) => withUpkeep(planWanted(request, key, found.get(key.key) ?? null), request));
  // Reported drift can last for weeks, and must not keep a removed secret at the target.
  const complete =
    request.hasIndependentKeys === true || items.every(({ hold }) => hold === null || hold.skipped || hold.state === 'UNSYNCED');
  const wantedKeys = new Set(wanted.map((key) => key.key));
  for (const key of observed.keys) {
    const isUnstamped = request.unstampedKeys?.has(key.key) === true;
    if (wantedKeys.has(key.key) || !(isUnstamped || isOwnFor(key.stamps.at(-1), writer, writer.environment))) continue;
    const orphan = planOrphan(request, key, complete);
    if (!isUnstamped || orphan.action !== 'release') items.push(orphan);
  }
  const { forbidden } = request;
  const allowed = forbidden === undefined ? items : items.map((item) => withoutStep(item, wantedKeys.has(item.key), forbidden));
  return { kind: 'plan', items: allowed.toSorted((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0)) };
}

/** The upkeep does not depend on the value, so only a kept key has none. */
function withUpkeep(item: PlanItem, { writer }: Claim): PlanItem {
  const { key, variables, found, action } = item;
  const stamp = found?.stamps.at(-1);
  if (item.step !== null || item.hold?.needsPerson || !found?.needsUpkeep || !isOwnFor(stamp, writer, writer.environment))
    return item;
  const step = { kind: 'mark', key, variables, stamp, found, isUpkeep: true } as const;
  return { ...item, action: action === 'unchanged' ? 'update' : action, step };
}

/** A wanted key is held even if it is current, so that the status warns before the next change. A release changes no value. */
function withoutStep(item: PlanItem, isWanted: boolean, why: Explanation): PlanItem {
  if (!isWanted && (item.step?.kind === 'release' || (item.step === null && item.hold === null))) return item;
  return { ...item, action: 'foreign', step: null, hold: { ...blocked(why.reason), ...why } };
}

/** Refuses variables that have the same name at the target. If both were written, one value would be lost. */
function withoutCollisions(keys: readonly WantedKey[]): WantedKey[] {
  const byKey = new Map<string, WantedKey[]>();
  for (const key of keys) byKey.set(key.key, [...(byKey.get(key.key) ?? []), key]);
  return [...byKey.values()].map((same) => {
    if (same.length === 1) return same[0]!;
    const variables = same.flatMap((key) => key.variables).toSorted();
    const reason = `${variables.join(' and ')} have the same name at the target: rename all but one`;
    return {
      key: same[0]!.key,
      variables,
      content: { kind: 'refused', reason, refusals: variables.map((variable) => ({ variable, reason })), skipped: false },
    };
  });
}

function planWanted(request: PlanRequest, wanted: WantedKey, found: ObservedKey | null): PlanItem {
  const { writer } = request;
  // A disabled key that is not kept gets a new value, which replaces nothing.
  const drift = found?.isDisabled ? 'overwrite' : request.drift;
  const { key, variables, content, exposed } = wanted;
  const item = {
    key,
    variables,
    found,
    valueBytes: content.kind === 'value' ? content.bytes.length : 0,
    ...(exposed && { exposed }),
  };
  const ownership = ownershipOf(found, request);
  const wantedHash = content.kind === 'value' ? content.hash : null;
  const equal = found !== null && wantedHash !== null && wantedHash === found.valueHash;
  const manager = request.adoptsManaged ? undefined : found?.manager;

  const kept = request.keptKeys?.get(key);
  if (kept !== undefined) return { ...item, action: 'foreign-changed', step: null, hold: kept };
  if (manager !== undefined && ownership === 'unmarked')
    return { ...item, action: 'foreign', step: null, hold: managedBy(manager) };
  const differsUnowned = ownership === 'unmarked' && !equal && content.kind === 'value';
  // A remark says why no option can make the key the mirror's.
  const isReplacing = differsUnowned && request.existing === 'replace' && found?.remark === undefined;
  if (found !== null && (ownership === 'others' || (differsUnowned && !isReplacing))) {
    return { ...item, action: 'foreign', step: null, hold: blocked(foreignReason(found, request)) };
  }
  const action = isReplacing ? 'update' : actionOf(ownership);
  if (content.kind === 'refused') {
    return {
      ...item,
      action,
      step: null,
      hold: { ...blocked(content.reason), refusals: content.refusals, skipped: content.skipped },
    };
  }
  const origin = originOf(found, request);
  const { missing, fieldTypes } = content;
  const stamp = { ...writer, valueHash: content.hash, ...(origin && { origin }), ...(fieldTypes && { fieldTypes }) };
  const hold: Hold | null =
    missing === undefined ? null : { ...blocked(missing.reason), refusals: missing.refusals, partial: true };
  const isRenewed = ownership === 'ours' && found?.needsRenewal === true && !manager?.writesValue;
  if (found !== null && equal && !isRenewed && !(found.isHidden && request.rewritesHidden)) {
    // A crash can leave a current value without the confirmation that the write is complete. Then the stamp is written again.
    if (ownership === 'ours' && found.landed && found.stamps.length > 0)
      return { ...item, action: 'unchanged', step: null, hold };
    return { ...item, action: 'adopt', step: { kind: 'mark', key, variables, stamp, found }, hold };
  }
  if (ownership === 'absent' && drift === 'report' && variables.some((name) => request.delivered?.has(name))) {
    return { ...item, action: 'foreign-changed', step: null, hold: deletedByOthers };
  }
  if (ownership === 'changed' && drift === 'report')
    return { ...item, action, step: null, hold: found?.isHidden ? hiddenDriftHold(writer) : changedByOthers };
  if (ownership === 'changed' && drift === 'import' && found?.valueHash != null) {
    return { ...item, action, step: null, hold: toBeImported };
  }
  // A write could replace a rotated password by one that no longer works.
  if (manager?.writesValue) return { ...item, action, step: null, hold: managedBy(manager) };
  return {
    ...item,
    action,
    step: { kind: 'write', key, bytes: content.bytes, attributes: content.attributes, variables, stamp, found },
    hold,
    ...(isReplacing && { isReplacing }),
  };
}

/** The action for a key that does not have its wanted content. */
function actionOf(ownership: Ownership): PlanAction {
  if (ownership === 'absent') return 'create';
  if (ownership === 'unmarked') return 'foreign';
  return ownership === 'changed' ? 'foreign-changed' : 'update';
}

function planOrphan(request: PlanRequest, found: ObservedKey, complete: boolean): PlanItem {
  const { key } = found;
  const item = { key, variables: [], found, valueBytes: 0 };
  const ownership = ownershipOf(found, request);
  // The mirror wrote a stamp next to the value of another program. It must not delete that value.
  if (ownership === 'unmarked') return { ...item, action: 'foreign', step: null, hold: null };
  const isUnselected = request.unselected?.keys.has(key) === true;
  const isSecret = isUnselected && request.unselected.areSecrets;
  // A client has changed whether the variable is a secret. Otherwise an update of the mirror has withdrawn the variable.
  const isMoved = isUnselected && request.recentKeys?.has(key) === true;
  const isWithdrawn = request.source.kind === 'left' || (isUnselected && !isMoved && !isSecret);
  if (isWithdrawn && request.onLeave === 'leave') return { ...item, action: 'orphan', step: null, hold: null };
  const kept = request.onLeave === 'release' ? undefined : request.keptKeys?.get(key);
  if (kept !== undefined) return { ...item, action: 'foreign-changed', step: null, hold: kept };
  if (!mayDelete(request, found)) return { ...item, action: 'release', step: { kind: 'release', key, found }, hold: null };
  // If the value no longer exists, the delivery only removes the stamp. The drift policy does not matter.
  const changed = ownership === 'changed' && found.valueHash !== null && !found.isDisabled;
  const action = changed ? 'foreign-changed' : 'orphan';
  if (changed && request.drift !== 'overwrite') return { ...item, action, step: null, hold: changedByOthers };
  if (!complete && !isSecret)
    return { ...item, action, step: null, hold: blocked('it is deleted after all other keys are written') };
  const step: Step = {
    kind: 'delete',
    key,
    found,
    ...(isSecret && isMoved && { isUrgent: true }),
    ...(request.createdKeys?.has(key) && { isCreated: true }),
  };
  return { ...item, action, step, hold: null };
}

/** A key that the mirror did not create is deleted only if a client has removed its variable or its environment, or has moved the variable. */
function mayDelete(request: PlanRequest, found: ObservedKey): boolean {
  const { source, writer, hasDelivered = false, recentKeys } = request;
  if (request.onLeave === 'release' || (found.manager?.writesValue && !request.adoptsManaged)) return false;
  if (originOf(found, request) === 'created') return true;
  if (source.kind === 'left' && !source.isDeleted) return false;
  // A missing variable is no proof of a removal: a restored cluster, a new home, or a new mirror with the same name may never have
  // had it. A complete delivery releases such keys, so that any other key of this epoch has had its variable.
  if (recentKeys?.has(found.key)) return true;
  return !request.unselected?.keys.has(found.key) && hasDelivered && found.stamps.at(-1)?.epoch === writer.epoch;
}
