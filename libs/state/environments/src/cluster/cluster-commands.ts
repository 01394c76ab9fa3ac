import {
  correctionsLevel,
  encodeClusterIdentity,
  encodeLevelHold,
  encodeRoster,
  type MemberIdentity,
  readLevelHold,
  returnsLevel,
  type StateTransaction,
} from '@env-cli/keyspace';
import { assert, equalBytes, unreachable } from '@env-cli/support';

import type { CommandBody } from '../commands/command.ts';
import { featureLevelMax } from '../commands/feature-levels.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import { encodeLimitsRow } from '../limits/limits-codec.ts';
import { scheduleFrozenMarks } from '../links/link-index.ts';
import { UnsupportedVersion } from '../commands/unsupported-version.ts';
import { refusalOfRevision } from '../reads/state-position.ts';
import type { CommandResult } from '../results/command-result.ts';
import { requireScan } from '../secrets/keyring-commands.ts';
import type { StateCaches } from '../apply/state-caches.ts';

type Bodies = Extract<
  CommandBody,
  { readonly kind: 'compact' | 'raise-level' | 'hold-level' | 'set-limits' | 'set-quota' | 'bootstrap' | 'restore' }
>;

/** Applies commands that concern the whole cluster. */
export class ClusterCommands {
  readonly #transaction: StateTransaction;
  readonly #caches: StateCaches;

  constructor(transaction: StateTransaction, caches: StateCaches) {
    this.#transaction = transaction;
    this.#caches = caches;
  }

  apply(body: Bodies): CommandResult {
    const { progress } = this.#transaction;
    const { revision } = progress;
    switch (body.kind) {
      case 'compact': {
        if (body.revision <= progress.floor) return { kind: 'unchanged', revision };
        const refusal = refusalOfRevision(body.revision, progress);
        if (refusal !== null) return { kind: 'refused', refusal };
        progress.floor = body.revision;
        return { kind: 'applied', revision };
      }
      case 'raise-level':
        return this.#raiseLevel(body.featureLevel);
      case 'hold-level': {
        if (readLevelHold(this.#transaction.tables) === body.held) return { kind: 'unchanged', revision };
        this.#transaction.putMeta('levelHold', encodeLevelHold(body.held));
        return { kind: 'applied', revision };
      }
      case 'set-limits':
        return this.#setLimits(body.limits);
      case 'set-quota': {
        const { limits } = this.#caches;
        if (limits.quotaBytes === body.quotaBytes) return { kind: 'unchanged', revision };
        return this.#setLimits({ ...limits, quotaBytes: body.quotaBytes });
      }
      case 'bootstrap':
        return this.#bootstrap(body);
      case 'restore':
        return this.#restore(body);
      default:
        return unreachable(body);
    }
  }

  #setLimits(limits: Limits): CommandResult {
    this.#caches.limits = limits;
    this.#transaction.putMeta('limits', encodeLimitsRow(limits));
    return { kind: 'applied', revision: this.#transaction.progress.revision };
  }

  #raiseLevel(featureLevel: number): CommandResult {
    const { revision } = this.#transaction.progress;
    const { identity } = this.#caches;
    assert(identity !== null, 'the feature level is raised after the bootstrap');
    if (featureLevel <= identity.featureLevel) return { kind: 'unchanged', revision };
    if (featureLevel > featureLevelMax) throw new UnsupportedVersion('level', featureLevel, featureLevelMax);
    if (identity.featureLevel < correctionsLevel && featureLevel >= correctionsLevel) scheduleFrozenMarks(this.#transaction);
    // Below this level, values have returned unnoticed, and no scan has read requests and reverts.
    if (identity.featureLevel < returnsLevel && featureLevel >= returnsLevel) requireScan(this.#transaction, 0);
    this.#caches.identity = { ...identity, featureLevel };
    this.#transaction.putMeta('cluster', encodeClusterIdentity(this.#caches.identity));
    return { kind: 'applied', revision };
  }

  #bootstrap(body: Extract<Bodies, { readonly kind: 'bootstrap' }>): CommandResult {
    if (this.#caches.identity !== null) return { kind: 'refused', refusal: { code: 'already-bootstrapped' } };
    const { clusterId, members, hashKey, featureLevel, limits } = body;
    if (featureLevel > featureLevelMax) throw new UnsupportedVersion('level', featureLevel, featureLevelMax);
    // Copy the arrays: they are views of the entry, which is valid only during its transaction.
    this.#caches.identity = { clusterId: clusterId.slice(), epoch: 1, featureLevel, hashKey: hashKey.slice() };
    this.#caches.limits = limits;
    this.#transaction.putMeta('cluster', encodeClusterIdentity(this.#caches.identity));
    this.#transaction.putMeta('members', rosterOf(members));
    this.#transaction.putMeta('limits', encodeLimitsRow(limits));
    return { kind: 'applied', revision: this.#transaction.progress.revision };
  }

  /**
   * The members already have the rows of the backup (`restored-state.ts`). This command adds the cluster id, the epoch and the
   * members.
   */
  #restore({ clusterId, epoch, members }: Extract<Bodies, { readonly kind: 'restore' }>): CommandResult {
    const { identity } = this.#caches;
    const { progress } = this.#transaction;
    if (identity === null || progress.appliedIndex > 0) return { kind: 'refused', refusal: { code: 'already-bootstrapped' } };
    assert(equalBytes(identity.clusterId, clusterId), 'all members are restored from a backup of the same cluster');
    assert(epoch > identity.epoch, 'a restore raises the epoch');
    this.#caches.identity = { ...identity, epoch };
    this.#transaction.putMeta('cluster', encodeClusterIdentity(this.#caches.identity));
    this.#transaction.putMeta('members', rosterOf(members));
    return { kind: 'applied', revision: progress.revision };
  }
}

/** The row `members` of a new cluster. */
function rosterOf(members: readonly MemberIdentity[]): Uint8Array {
  return encodeRoster({ members, memberIdLast: Math.max(...members.map(({ memberId }) => memberId)), replacements: new Map() });
}
