import { correctionsLevel, type StateTransaction, type VariableContent } from '@env-cli/keyspace';
import type { MirrorState } from '@env-cli/mirroring';
import {
  afterRestore,
  applyEvent,
  type ConflictId,
  conflictKey,
  type Federation,
  placedAt,
  writeFederation,
} from '@env-cli/regions';
import { unreachable } from '@env-cli/support';

import type { StateCaches } from '../apply/state-caches.ts';
import type { Command, SetPolicyBody, SetProtectionsBody } from '../commands/command.ts';
import { setPolicy } from '../policies/set-policy.ts';
import { setProtections } from '../protections/set-protections.ts';
import type { CommandResult } from '../results/command-result.ts';
import type { ChangeGate } from '../changes/commit-changes.ts';
import { keyOrderAt } from './key-order.ts';
import { resolveAfterMoves } from './placed-links.ts';
import { PlacedPolicies } from './placed-policies.ts';
import type { MergeSharedBody, RegionBody, TakeChangesBody } from './region-bodies.ts';
import { refusalOfHome } from './region-rules.ts';
import type { SharedContext } from './shared/shared-placement.ts';
import { applySharedStep } from './shared/shared-steps.ts';
import { dismissShared } from './shared/shared-writes.ts';
import { takeChanges } from './take-changes.ts';

/** Applies the commands of a federation. */
export class RegionCommands {
  readonly #transaction: StateTransaction;
  readonly #caches: StateCaches;
  readonly #gate: ChangeGate;
  readonly #mirrors: MirrorState;
  readonly #policies: PlacedPolicies;

  constructor(transaction: StateTransaction, caches: StateCaches, gate: ChangeGate, mirrors: MirrorState) {
    this.#transaction = transaction;
    this.#caches = caches;
    this.#gate = gate;
    this.#mirrors = mirrors;
    this.#policies = new PlacedPolicies(transaction, caches);
  }

  apply(command: Command, body: RegionBody): CommandResult {
    const { revision, peopleTimeMs: timeMs } = this.#transaction.progress;
    switch (body.kind) {
      case 'change-regions':
        return this.#store(applyEvent(this.#caches.federation, body.event, { revision, timeMs }, this.#isCorrected));
      case 'take-changes':
        return this.#take(body);
      case 'take-policies':
        return this.#store(this.#caches.federation && this.#policies.take(this.#caches.federation, body));
      case 'merge-shared':
        return this.#merge(body);
      case 'dismiss-conflicts':
        return this.#dismiss(command, body.conflicts);
      default:
        return unreachable(body);
    }
  }

  /** Applies `set-policy`. The policies of a placement change only at its home. */
  setPolicy(command: Command, body: SetPolicyBody): CommandResult {
    const { federation, policies } = this.#caches;
    const present = policies.find(command.namespace, body.name, body.policy?.scope, body.scopeBefore);
    const refusal = federation && this.#policies.refusalOf(federation, command.namespace, body, present);
    if (refusal !== null) return { kind: 'refused', refusal };
    const result = setPolicy(this.#transaction, this.#caches, command, body);
    if (federation !== null && result.kind === 'applied')
      this.#store(this.#policies.announce(federation, command.namespace, (body.policy ?? present!).scope));
    return result;
  }

  /** Applies `set-protections`, like `set-policy`. */
  setProtections(command: Command, body: SetProtectionsBody): CommandResult {
    const { federation } = this.#caches;
    const refusal = federation && this.#policies.refusalOfProtections(federation, command.namespace, body);
    if (refusal !== null) return { kind: 'refused', refusal };
    const result = setProtections(this.#transaction, this.#caches, command, body);
    if (federation !== null && result.kind === 'applied')
      for (const scope of [...body.put.map((each) => each.scope), ...body.remove])
        this.#store(this.#policies.announce(this.#caches.federation!, command.namespace, scope));
    return result;
  }

  /** Call it after the command `restore`. The region is the home of no placement until it has asked the others. */
  markRestored(): void {
    const { federation } = this.#caches;
    if (federation !== null) this.#store(afterRestore(federation, this.#transaction.progress.gaps.at(-1)!.below));
  }

  get #isCorrected(): boolean {
    return (this.#caches.identity?.featureLevel ?? 0) >= correctionsLevel;
  }

  #take(body: TakeChangesBody): CommandResult {
    const { federation, seals } = this.#caches;
    for (const { name: environment, variables } of seals ? body.changes : []) {
      const plain = variables.find(hasPlainSecret);
      if (plain !== undefined)
        return { kind: 'refused', refusal: { code: 'secret-not-sealed', environment, variable: plain.name } };
    }
    const context = { transaction: this.#transaction, gate: this.#gate, isCorrected: this.#isCorrected };
    return this.#store(federation && takeChanges({ ...context, federation }, body));
  }

  #merge(body: MergeSharedBody): CommandResult {
    for (const { name: environment, state } of this.#caches.seals ? body.states : []) {
      const plain = state.writes
        .flatMap(({ registers }) => [...registers.values()])
        .find((value) => value?.secret && !value.sealed);
      if (plain) return { kind: 'refused', refusal: { code: 'secret-not-sealed', environment, variable: plain.name } };
    }
    const context = this.#sharedContext();
    return this.#store(context && applySharedStep(context, this.#gate, body));
  }

  #dismiss(command: Command, ids: readonly ConflictId[]): CommandResult {
    const { conflicts, progress } = this.#transaction;
    const { namespace } = command;
    const context = this.#sharedContext();
    const shared = ids.filter((id) => conflicts.get(conflictKey(namespace, id)) === undefined);
    for (const { name } of context === null ? [] : shared) {
      // A dismissal is a write to a shared environment.
      const isShared = placedAt(context!.federation, namespace, name)?.holding.kind === 'shared';
      const refusal = isShared ? refusalOfHome(context!.federation, namespace, name) : null;
      if (refusal !== null) return { kind: 'refused', refusal };
    }
    for (const id of ids) conflicts.remove(conflictKey(namespace, id));
    const unknown = shared.filter((id) => context === null || !dismissShared(context, command, id));
    return { kind: unknown.length === ids.length ? 'unchanged' : 'applied', revision: progress.revision };
  }

  #sharedContext(): SharedContext | null {
    const { federation, identity } = this.#caches;
    return (
      federation && {
        transaction: this.#transaction,
        federation,
        hashKey: identity!.hashKey,
        featureLevel: identity!.featureLevel,
      }
    );
  }

  #store(changed: Federation | null): CommandResult {
    if (changed === null) return { kind: 'refused', refusal: { code: 'regions-changed' } };
    const { revision } = this.#transaction.progress;
    const before = this.#caches.federation;
    if (changed === before) return { kind: 'unchanged', revision };
    const isNewVersion = before !== null && before.version !== changed.version;
    const after = isNewVersion ? this.#policies.follow(before, changed) : changed;
    if (isNewVersion) resolveAfterMoves(this.#transaction, before, after);
    writeFederation(this.#transaction, after, before, keyOrderAt(this.#caches.identity!.featureLevel));
    if (before !== null) this.#mirrors.federationChanged(before, after);
    this.#caches.federation = after;
    return { kind: 'applied', revision };
  }
}

function hasPlainSecret({ secret, value, details }: VariableContent): boolean {
  return (secret && value.kind === 'plain') || details?.template?.parts.some(hasPlainSecret) === true;
}
