import { returnsLevel, type Revision, type StateTransaction, type VariableCursor, VariableFinder } from '@env-cli/keyspace';
import { encodeUtf8 } from '@env-cli/support';

import { numberIn, requestKeys } from '../change-requests/request-keys.ts';
import { requestLimits } from '../change-requests/request-limits.ts';
import { obstacle, obstacleIn } from '../change-requests/request-status.ts';
import type { RevertBody } from '../commands/command.ts';
import type { Operation, VariableInput } from '../commands/operation.ts';
import { rowsOfBytes, type WorkMeter } from '../limits/work-meter.ts';
import { isInherited } from '../links/definition.ts';
import { refusalOfHome, unsteadyPlacementOf } from '../regions/region-rules.ts';
import { asksForAnotherAttempt, type Refusal } from '../results/command-refusal.ts';
import type { CommandResult } from '../results/command-result.ts';
import { aboveRequestLimit, refusalAt, type Violation, violation } from '../validation/violation.ts';
import { withGuessedMark } from '../writes/variable-rules.ts';
import type { WriteApplier } from '../writes/write-applier.ts';
import type { Write } from '../writes/write.ts';
import type { WriteSettings } from '../writes/write-settings.ts';
import { encodeReverts, type Revert, revertsOf, storeReverts } from './revert-rows.ts';

type SetOperation = Extract<Operation, { readonly kind: 'set' | 'replace' }>;

export const revertReason = 'the end of a temporary value';
const reason = encodeUtf8(revertReason);

const refused = (found: Violation | null): Refusal | null => found && refusalAt('temporary_seconds', found);

/** Starts and ends temporary values. Both are ordinary writes. */
export class TemporaryValues {
  readonly #transaction: StateTransaction;
  readonly #writer: WriteApplier;

  constructor(transaction: StateTransaction, writer: WriteApplier) {
    this.#transaction = transaction;
    this.#writer = writer;
  }

  /** Applies a write whose values end after a time. All its operations are `set`. */
  start(write: Write, temporaryMs: number): CommandResult {
    const { requests: table, entryStampMs } = this.#transaction;
    const endMs = entryStampMs + temporaryMs;
    const operations = (write.body.operations as readonly SetOperation[]).map((operation) => ({
      ...operation,
      variables: operation.variables.map((input) => ({ ...input, expireMs: endMs })),
    }));
    const byEnvironment = new Map<string, readonly Revert[]>();
    const refusal = this.#prepare(byEnvironment, write, operations, endMs);
    if (refusal !== null) return { kind: 'refused', refusal };
    const result = this.#writer.write({ ...write, body: { ...write.body, operations } });
    if (result.kind === 'refused') return result;
    const { namespace } = write.author;
    for (const [environment, reverts] of byEnvironment) storeReverts(table, { namespace, environment }, reverts);
    return result;
  }

  /** Applies a write that also cancels the reverts of the variables to which it gives their present values. */
  makePermanent(write: Write): CommandResult {
    const { namespace } = write.author;
    const temporary = new Map<string, ReadonlySet<string>>();
    const operations = write.body.operations.map((operation) => {
      if (operation.kind !== 'set' && operation.kind !== 'replace') return operation;
      const { environment, variables } = operation;
      if (!temporary.has(environment))
        temporary.set(
          environment,
          new Set(revertsOf(this.#transaction.requests, { namespace, environment }).map(({ variable }) => variable)),
        );
      const names = temporary.get(environment)!;
      return { ...operation, variables: variables.map((input) => (names.has(input.name) ? { expireMs: 0, ...input } : input)) };
    });
    return this.#writer.write({ ...write, body: { ...write.body, operations } });
  }

  /** Adds all reverts that the environments have after the write to `byEnvironment`. */
  #prepare(
    byEnvironment: Map<string, readonly Revert[]>,
    { author: { namespace, principal }, settings: { federation }, work }: Write,
    operations: readonly SetOperation[],
    endMs: number,
  ): Refusal | null {
    const { requests: table, environments } = this.#transaction;
    const names = operations.map(({ environment }) => environment);
    const unsteady = federation && unsteadyPlacementOf(federation, namespace, names);
    if (unsteady !== null) return refused(unsteady);
    let count = numberIn(table.get(requestKeys.revertCount));
    for (const { environment, variables } of operations) {
      const live = environments.get(namespace, environment)?.live ?? null;
      const before = byEnvironment.get(environment) ?? revertsOf(table, { namespace, environment });
      const [reverts, finder] = [new Map(before.map((each) => [each.variable, each])), live && new VariableFinder(live)];
      for (const input of variables) {
        const { name: variable } = input;
        const [earlier, present] = [reverts.get(variable), finder?.find(variable) ?? null];
        // A second temporary value keeps the definition from before the first one. It must not remove a secret mark from that.
        const kept = earlier && present ? withPresentMark(earlier, present) : { previous: definitionOf(present, environment) };
        if (kept === null)
          return refused(violation(`is not possible, because ${variable} has become a secret. Give it a permanent value first`));
        const { previous } = kept;
        if (withGuessedMark(input, present).secret === true && previous !== null && !canBeSecret(previous))
          return refused(violation(`cannot make ${variable} a secret for a while. Mark it as a secret first`));
        reverts.set(variable, { variable, endMs, dueMs: endMs, principal, previous });
      }
      byEnvironment.set(environment, [...reverts.values()]);
      count += reverts.size - before.length;
      const { length } = encodeReverts([...reverts.values()]);
      const refusal =
        refused(aboveRequestLimit('temporaryValuesMax', count) ?? aboveRequestLimit('revertBytesMax', length)) ??
        work.charge(rowsOfBytes(live?.lengthBytes ?? 0) + rowsOfBytes(length));
      if (refusal !== null) return refusal;
    }
    return null;
  }

  /** Ends the values of one write that are due. After a refusal, the leader repeats this later. The command has reserved a whole entry. */
  end(namespace: string, { environment, checks }: RevertBody, settings: WriteSettings, work: WorkMeter): CommandResult {
    const { requests: table, environments, entryStampMs: nowMs, progress } = this.#transaction;
    const place = { namespace, environment };
    const all = revertsOf(table, place);
    const { federation } = settings;
    const isAtHome = federation === null || refusalOfHome(federation, namespace, environment) === null;
    // A restored region does not know yet whether it is still the home.
    if (all.length > 0 && !isAtHome && federation.restoredRevision === null) {
      storeReverts(table, place, []);
      return { kind: 'applied', revision: progress.revision };
    }
    const first = all.find(({ dueMs }) => dueMs <= nowMs);
    if (first === undefined) return { kind: 'unchanged', revision: progress.revision };
    const due = all.filter(
      ({ dueMs, endMs, principal }) => dueMs <= nowMs && endMs === first.endMs && principal === first.principal,
    );
    const finder = new VariableFinder(environments.get(namespace, environment)!.live!);
    const possible = isAtHome ? due.flatMap((each) => withPresentMark(each, finder.find(each.variable)!) ?? []) : [];
    const operations: Operation[] = [
      { kind: 'set', environment, createIfAbsent: false, variables: possible.flatMap(({ previous }) => previous ?? []) },
      {
        kind: 'unset',
        environment,
        variables: possible.filter(({ previous }) => previous === null).map(({ variable }) => variable),
      },
    ];
    const body = { kind: 'write', conditions: [], operations, options: { isAtomic: false, freezes: true, checks } } as const;
    const author = { namespace, principal: first.principal, reason };
    const result = possible.length === 0 ? null : this.#writer.write({ cause: 'revert', author, body, settings, work });
    if (result?.kind === 'refused' && asksForAnotherAttempt(result.refusal)) return result;
    const ended = new Set(result?.kind === 'refused' ? [] : possible.map(({ variable }) => variable));
    const postponed = new Set(due);
    // A preview stores nothing, so it needs no level.
    const hasObstacles = isAtHome && (settings.featureLevel >= returnsLevel || settings.missingChecks !== null);
    const postpone = (revert: Revert): Revert => {
      const later = { ...revert, dueMs: nowMs + requestLimits.revertRetryMs };
      if (!hasObstacles) return later;
      if (result?.kind !== 'refused' || !possible.some(({ variable }) => variable === revert.variable))
        return { ...later, obstacle: obstacle('became-secret', environment, revert.variable) };
      // Each reader of the environment sees the obstacle, so it must not name another one.
      const found = obstacleIn(result.refusal);
      return { ...later, obstacle: found.environment === environment ? found : obstacle(found.code) };
    };
    const rest = all.filter(({ variable }) => !ended.has(variable)).map((each) => (postponed.has(each) ? postpone(each) : each));
    storeReverts(table, place, rest);
    return { kind: 'applied', revision: progress.revision };
  }
}

/** The input that restores an own variable. */
function definitionOf(cursor: VariableCursor | null, environment: string): VariableInput | null {
  if (cursor === null || isInherited(cursor, environment)) return null;
  const { name, value, secret, hash, type, comment, details } = cursor.variable();
  const common = { name, value, hash, comment, expireMs: details?.expireMs ?? 0 };
  const template = details?.template;
  return template
    ? { ...common, secret: template.secret, type: null, facts: null, references: template.references }
    : { ...common, secret, type: type ?? 'none', facts: { types: 0, unchangedSince: 0 as Revision } };
}

/** Apply cannot hash or seal a value. */
function canBeSecret({ hash }: VariableInput): boolean {
  return hash !== null;
}

/** A variable that has become a secret stays one. Null if its earlier value cannot be a secret. */
function withPresentMark(revert: Revert, present: VariableCursor): Revert | null {
  const { previous } = revert;
  if (previous === null || !(present.details?.template ?? present).secret) return revert;
  return canBeSecret(previous) ? { ...revert, previous: { ...previous, secret: true } } : null;
}
