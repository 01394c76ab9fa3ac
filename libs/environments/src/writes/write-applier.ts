import {
  decodeLabels,
  type EnvironmentDraft,
  type NetChange,
  type PropertySection,
  type Revision,
  type StateTransaction,
  type WriteStamp,
} from '@env-cli/keyspace';
import type { OutboxChange, MirrorState } from '@env-cli/mirroring';

import type { Command, ResolveBody, WriteBody } from '../commands/command.ts';
import { LinkIndex } from '../links/link-index.ts';
import { hasLinkGrants, hasLinks } from '../links/link-properties.ts';
import { subjectOfList } from '../links/link-rows.ts';
import type { LinkedCommand } from '../links/linked-changes.ts';
import { markOverrides } from '../links/override-marks.ts';
import { Propagation } from '../links/propagation.ts';
import type { ValueCheck } from '../policies/value-check.ts';
import { SharedWrites } from '../regions/shared/shared-writes.ts';
import { failedCondition } from './conditions.ts';
import { refusalAt, tooLarge } from '../validation/violation.ts';
import { applyOperation } from './apply-operation.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { CommandResult } from '../results/command-result.ts';
import { rowsOfBytes, type WorkMeter } from '../limits/work-meter.ts';
import { excessOfChange, ownChangeOf } from './own-change.ts';
import type { WriteSettings } from './write-settings.ts';

/** Applies writes. Each write is applied completely at one revision, or not at all. */
export class WriteApplier {
  readonly #transaction: StateTransaction;
  readonly #mirrors: MirrorState;

  constructor(transaction: StateTransaction, mirrors: MirrorState) {
    this.#transaction = transaction;
    this.#mirrors = mirrors;
  }

  write(command: Command, body: WriteBody, settings: WriteSettings, work: WorkMeter): CommandResult {
    const drafts: EnvironmentDraft[] = [];
    const earlyRefusal =
      failedCondition(this.#transaction, command.namespace, body.conditions, work, settings.hashKey) ??
      this.#applyOperations(drafts, command, body, settings, work);
    if (earlyRefusal !== null) return { kind: 'refused', refusal: earlyRefusal };
    for (const draft of drafts)
      if (needsPropagation(draft, settings)) return this.#writeLinked(drafts, command, body, settings, work);
    const changed: NetChange[] = [];
    for (const draft of drafts) {
      const net = ownChangeOf(draft);
      if (net !== null) changed.push(net);
    }
    return this.#commitWrite(changed, command, body, settings, work);
  }

  #writeLinked(
    drafts: readonly EnvironmentDraft[],
    command: Command,
    body: WriteBody,
    settings: WriteSettings,
    work: WorkMeter,
  ): CommandResult {
    const read = (name: string): EnvironmentDraft => this.#transaction.draft(command.namespace, name, this.#stampOf(command));
    const limitRefusal = markOverrides(drafts, body.operations, { read, work });
    if (limitRefusal !== null) return { kind: 'refused', refusal: limitRefusal };
    const propagation = new Propagation(this.#linkedCommand(command, body.options?.checks ?? [], settings, work), drafts);
    const refusal = propagation.prepareWrite(body, work) ?? work.refusalOf(propagation.rows);
    work.spendRest(propagation.rows);
    if (refusal !== null) return { kind: 'refused', refusal };
    const result = this.#commitWrite(propagation.changes, command, body, settings, work);
    if (result.kind !== 'refused') propagation.store();
    const { dependents } = propagation;
    return result.kind === 'applied' && dependents !== undefined ? { ...result, dependents } : result;
  }

  /** Continues a propagation. The command has reserved a whole entry. */
  resolve({ list, after, checks }: ResolveBody, settings: WriteSettings, work: WorkMeter): CommandResult {
    const { progress } = this.#transaction;
    const { namespace } = subjectOfList(list);
    const due = new LinkIndex(this.#transaction, namespace).due(list);
    if (due === null || due.after !== after) return { kind: 'unchanged', revision: progress.revision };
    this.#transaction.beginWrite();
    const propagation = new Propagation(this.#linkedCommand({ ...due, namespace }, checks, settings, work));
    const refusal = propagation.prepareDue(list, { ...due, after });
    work.spend(work.rowsLeftAlone);
    if (refusal !== null) return { kind: 'refused', refusal };
    const { changes, dependents } = propagation;
    if (changes.length > 0) this.commit(changes);
    propagation.store();
    return { kind: 'applied', revision: progress.revision, ...(dependents && { dependents }) };
  }

  #linkedCommand(
    author: Pick<Command, 'namespace' | 'principal' | 'reason'>,
    checks: readonly ValueCheck[],
    settings: WriteSettings,
    work: WorkMeter,
  ): LinkedCommand {
    return {
      transaction: this.#transaction,
      namespace: author.namespace,
      stamp: this.#stampOf(author),
      settings,
      checks,
      rows: work.rowsLeftAlone,
      rowsOf: (net) => rowsOfBytes(net.contentBytes) + (this.#mirrors.isEmpty ? 0 : this.#outboxRowsOf(net).length),
    };
  }

  #stampOf({ principal, reason }: Pick<Command, 'principal' | 'reason'>): WriteStamp {
    const { revision, peopleTimeMs: timeMs } = this.#transaction.progress;
    return { revision: (revision + 1) as Revision, timeMs, principal, reason };
  }

  #commitWrite(
    changed: readonly NetChange[],
    command: Command,
    body: WriteBody,
    settings: WriteSettings,
    work: WorkMeter,
  ): CommandResult {
    const { progress } = this.#transaction;
    const { federation, hashKey, featureLevel } = settings;
    const shared = federation && new SharedWrites({ transaction: this.#transaction, federation, hashKey, featureLevel });
    const outboxRows = this.#mirrors.isEmpty ? noOutboxRows : changed.flatMap((net) => this.#outboxRowsOf(net));
    const refusal =
      refusalOfGrowth(body, changed, settings) ??
      shared?.prepare(command, body, changed) ??
      work.charge(rowsOf(changed) + outboxRows.length + (shared?.rows ?? 0));
    if (refusal !== null) return { kind: 'refused', refusal };
    if (changed.length > 0) {
      this.#transaction.commit(changed);
      this.#mirrors.enqueueAll(outboxRows, progress.revision);
    }
    shared?.store();
    return { kind: changed.length > 0 ? 'applied' : 'unchanged', revision: progress.revision };
  }

  /** Gives the next revision to changes that cannot be refused: those of a propagation, or from another region. */
  commit(changed: readonly NetChange[]): void {
    const outboxRows = this.#mirrors.isEmpty ? noOutboxRows : changed.flatMap((net) => this.#outboxRowsOf(net));
    this.#transaction.commit(changed);
    this.#mirrors.enqueueAll(outboxRows, this.#transaction.progress.revision);
  }

  /** Adds a draft for each environment to `drafts`, in the order of the operations. */
  #applyOperations(
    drafts: EnvironmentDraft[],
    command: Command,
    { operations }: WriteBody,
    { limits, seals }: WriteSettings,
    work: WorkMeter,
  ): Refusal | null {
    const transaction = this.#transaction;
    const stamp = this.#stampOf(command);
    // Most writes have one operation, and a map costs more than their other objects.
    const byName = operations.length === 1 ? null : new Map<string, EnvironmentDraft>();
    transaction.beginWrite();
    for (let index = 0; index < operations.length; index++) {
      const operation = operations[index]!;
      let draft = byName?.get(operation.environment);
      if (draft === undefined) {
        draft = transaction.draft(command.namespace, operation.environment, stamp);
        const limitRefusal = work.charge(rowsOfBytes(draft.row?.live?.lengthBytes ?? 0));
        if (limitRefusal !== null) return limitRefusal;
        drafts.push(draft);
        byName?.set(operation.environment, draft);
      }
      const refusal = applyOperation(draft, { transaction, limits, seals, operation, index, work });
      if (refusal !== null) return refusal;
    }
    return null;
  }

  #outboxRowsOf({ kind, namespace, name, before, after }: NetChange): readonly OutboxChange[] {
    return this.#mirrors.affected(
      namespace,
      name,
      () => before?.labels() ?? null,
      () => (kind === 'deleted' ? null : decodeLabels(after.labels)),
    );
  }
}

const noOutboxRows: readonly OutboxChange[] = [];

/** Whether a draft has links, can have dependents, or is under a policy. */
function needsPropagation({ namespace, name, row, properties }: EnvironmentDraft, { policies }: WriteSettings): boolean {
  return (
    hasLinksOrGrants(properties) ||
    (row !== null && hasLinksOrGrants(row.properties)) ||
    (!policies.isEmpty && policies.covering(namespace, name).length > 0)
  );
}

function hasLinksOrGrants(properties: PropertySection): boolean {
  return hasLinks(properties) || hasLinkGrants(properties);
}

/** The cost of the changes of a write in rows: the record and the change row of each environment. Reads are counted separately. */
function rowsOf(changed: readonly NetChange[]): number {
  let rows = 0;
  for (const { contentBytes } of changed) rows += rowsOfBytes(contentBytes);
  return rows;
}

/** Refuses a write that would leave an environment above its size limits. */
function refusalOfGrowth(body: WriteBody, changed: readonly NetChange[], settings: WriteSettings): Refusal | null {
  for (const change of changed) {
    const excess = excessOfChange(change, settings);
    if (excess === null) continue;
    const field = `operations[${body.operations.findLastIndex(({ environment }) => environment === change.name)}]`;
    return refusalAt(field, tooLarge(excess.limit, settings.limits, excess.actual));
  }
  return null;
}
