import type { Revision, StateTransaction, VariableDraft } from '@env-cli/keyspace';
import type { MirrorState, OutboxChange } from '@env-cli/mirroring';
import { hasMovedSince } from '@env-cli/regions';
import { decodeName } from '@env-cli/support';

import type { StateCaches } from '../apply/state-caches.ts';
import { isUnderPolicy } from '../changes/change-rules.ts';
import { type ChangeGate, noOutboxRows } from '../changes/commit-changes.ts';
import { guessesLevel } from '../commands/feature-levels.ts';
import type { SingleSet } from '../commands/single-set.ts';
import { rowsOfBytes, type WorkMeter } from '../limits/work-meter.ts';
import type { CommandResult } from '../results/command-result.ts';
import { storedResultOf } from '../results/result-codec.ts';
import { fingerprintOfSingleSet } from '../sessions/write-fingerprint.ts';
import { isValidSingleSet } from '../validation/single-set-rules.ts';
import { problemOfInput, variableAfter, withGuessedMark } from './variable-rules.ts';
import { isPlainWrite } from '../regions/region-rules.ts';

/**
 * Applies a {@link SingleSet} directly, if it changes an existing environment (docs/decisions/0072-direct-writes.md).
 *
 * `CommandApplier` is the reference: results and rows must be equal. It also takes all other cases, so this class refuses nothing,
 * and its checks can be stricter than the rules. It takes only what `direct-path-scope.ts` lists.
 */
export class SingleSetApplier {
  readonly #transaction: StateTransaction;
  readonly #mirrors: MirrorState;
  readonly #gate: ChangeGate;
  readonly #caches: StateCaches;

  constructor(transaction: StateTransaction, mirrors: MirrorState, gate: ChangeGate, caches: StateCaches) {
    this.#transaction = transaction;
    this.#mirrors = mirrors;
    this.#gate = gate;
    this.#caches = caches;
  }

  /** Returns null if `CommandApplier` must apply the command. */
  apply(set: SingleSet, work: WorkMeter): CommandResult | null {
    const draft = this.#isAdmitted(set) ? this.#draftOf(set) : null;
    if (draft === null) return null;
    const outboxRows = this.#mirrors.isEmpty ? noOutboxRows : this.#outboxRowsOf(set, draft);
    const { session } = set;
    const rows =
      (session === null ? 0 : 1) + rowsOfBytes(draft.contentBytesBefore) + rowsOfBytes(draft.contentBytes) + outboxRows.length;
    work.begin();
    if (work.refusalOf(rows) !== null) return null;
    // This is the last check, because it changes the session. A second use gives the same verdict, and changes nothing more.
    const verdict =
      session === null
        ? null
        : this.#transaction.sessions.use(session, set.principal, this.#caches.limits, fingerprintOfSingleSet(set, this.#caches));
    if (verdict !== null && (verdict.kind !== 'fresh' || this.#isFromBeforeMove(set))) return null;
    work.spend(rows);
    const revision = this.#gate.commitVariable(draft, outboxRows);
    const result = { kind: 'applied', revision } as const;
    verdict?.record(storedResultOf(result, revision));
    return result;
  }

  #isFromBeforeMove(set: SingleSet): boolean {
    const { federation } = this.#caches;
    if (federation === null) return false;
    const version = this.#transaction.sessions.federationVersionOf(set.session!.session);
    return hasMovedSince(federation, version, set.namespace, decodeName(set.bytes, set.nameStart, set.nameEnd));
  }

  #isAdmitted(set: SingleSet): boolean {
    const { identity, limits, federation, policies } = this.#caches;
    const { accessFloor, stateBytes } = this.#transaction.progress;
    if (identity === null || set.level > identity.featureLevel) return false;
    const { guess, facts, references, expireMs } = set.input;
    if (facts?.isKept || references !== undefined || expireMs !== undefined) return false;
    if (guess !== undefined && set.level < guessesLevel) return false;
    if (set.authorisationRevision < accessFloor || stateBytes >= limits.quotaBytes || !isValidSingleSet(set, limits))
      return false;
    if (!policies.isEmpty && isUnderPolicy(policies, set.namespace, decodeName(set.bytes, set.nameStart, set.nameEnd)))
      return false;
    const { requests } = this.#gate.outdating;
    if (!requests.isEmpty && requests.on(set.namespace, decodeName(set.bytes, set.nameStart, set.nameEnd))) return false;
    return federation === null || isPlainWrite(federation, set.namespace, decodeName(set.bytes, set.nameStart, set.nameEnd));
  }

  /** Null unless the environment exists, has no properties, changes, gets no guessed mark, and stays within its limits. */
  #draftOf({ namespace, bytes, nameStart, nameEnd, input, principal }: SingleSet): VariableDraft | null {
    const { limits, seals } = this.#caches;
    const { revision, peopleTimeMs } = this.#transaction.progress;
    const draft = this.#transaction.draftOfVariable(namespace, bytes, nameStart, nameEnd, input.name);
    if (draft === null || draft.before?.hasDetails || problemOfInput(input, draft.before, seals) !== null) return null;
    if (withGuessedMark(input, draft.before) !== input) return null;
    if (!draft.set(variableAfter(input, draft.before, (revision + 1) as Revision), peopleTimeMs, principal)) return null;
    return draft.contentBytes <= limits.environmentBytesMax && draft.variableCount <= limits.variablesMax ? draft : null;
  }

  #outboxRowsOf({ namespace, bytes, nameStart, nameEnd }: SingleSet, draft: VariableDraft): readonly OutboxChange[] {
    const labels = draft.labels.bind(draft);
    return this.#mirrors.affected(namespace, decodeName(bytes, nameStart, nameEnd), labels, labels);
  }
}
