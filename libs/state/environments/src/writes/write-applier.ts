import {
  type EnvironmentDraft,
  type NetChange,
  type PropertySection,
  type Revision,
  type StateTransaction,
  type WriteStamp,
} from '@env-cli/keyspace';

import { applies, isUnderPolicy } from '../changes/change-rules.ts';
import type { ChangeGate } from '../changes/commit-changes.ts';
import { refusalOfMoves } from '../changes/moves.ts';
import type { Command, ResolveBody, WriteBody } from '../commands/command.ts';
import { raiseAlarm } from '../integrity/integrity.ts';
import { LinkIndex } from '../links/link-index.ts';
import { hasLinkGrants, hasLinks } from '../links/link-properties.ts';
import { subjectOfList } from '../links/link-rows.ts';
import type { LinkedCommand } from '../links/linked-changes.ts';
import { markOverrides } from '../links/override-marks.ts';
import { Propagation } from '../links/propagation.ts';
import type { ValueCheck } from '../policies/value-check.ts';
import { refusalOfProtected } from '../protections/protected-writes.ts';
import { SharedWrites } from '../regions/shared/shared-writes.ts';
import { failedCondition } from './conditions.ts';
import { refusalAt, tooLarge } from '../validation/violation.ts';
import { applyOperation } from './apply-operation.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { CommandResult, MarkedVariable } from '../results/command-result.ts';
import { rowsOfBytes, type WorkMeter } from '../limits/work-meter.ts';
import { excessOfChange, ownChangeOf } from './own-change.ts';
import { refusalOfPublicTemplates } from './public-templates.ts';
import type { Write } from './write.ts';
import type { WriteSettings } from './write-settings.ts';

/** Applies writes. Each write is applied completely at one revision, or not at all. */
export class WriteApplier {
  readonly #transaction: StateTransaction;
  readonly #gate: ChangeGate;

  constructor(transaction: StateTransaction, gate: ChangeGate) {
    this.#transaction = transaction;
    this.#gate = gate;
  }

  write(write: Write): CommandResult {
    const { cause, settings } = write;
    // A preview shows the changes that a request would make.
    const isChecked = applies('protection', cause) && settings.missingChecks === null;
    const refusal = isChecked || cause === 'emergency' ? refusalOfProtected(this.#transaction.tables, write) : null;
    if (isChecked && refusal !== null) return { kind: 'refused', refusal };
    const marked: MarkedVariable[] = [];
    const result = this.#writeDrafts(write, marked);
    // An emergency that changes nothing has still tested a guess.
    if (refusal !== null && result.kind !== 'refused') raiseAlarm(this.#transaction, 'emergency-write');
    return result.kind === 'applied' && marked.length > 0 ? { ...result, marked } : result;
  }

  #writeDrafts(write: Write, marked: MarkedVariable[]): CommandResult {
    const { author, body, settings, work } = write;
    const drafts: EnvironmentDraft[] = [];
    const earlyRefusal =
      failedCondition(this.#transaction, author.namespace, body.conditions, work, settings.hashKey) ??
      this.#applyOperations(drafts, marked, write);
    if (earlyRefusal !== null) return { kind: 'refused', refusal: earlyRefusal };
    for (const draft of drafts) if (needsPropagation(draft, settings)) return this.#writeLinked(drafts, write);
    const changed: NetChange[] = [];
    for (const draft of drafts) {
      const net = ownChangeOf(draft);
      if (net !== null) changed.push(net);
    }
    return this.#commitWrite(changed, write);
  }

  #writeLinked(drafts: readonly EnvironmentDraft[], write: Write): CommandResult {
    const { cause, author, body, settings, work } = write;
    const read = (name: string): EnvironmentDraft => this.#transaction.draft(author.namespace, name, this.#stampOf(author));
    const limitRefusal = markOverrides(drafts, body.operations, { read, work });
    if (limitRefusal !== null) return { kind: 'refused', refusal: limitRefusal };
    const propagation = new Propagation(this.#linkedCommand(author, body.options?.checks ?? [], settings, work), drafts);
    const refusal =
      propagation.prepareWrite(body, cause, work) ??
      work.refusalOf(propagation.rows) ??
      refusalOfPublicTemplates(body, propagation.changes) ??
      refusalOfMoves(this.#transaction.tables, propagation.changes, write);
    work.spendRest(propagation.rows);
    if (refusal !== null) return { kind: 'refused', refusal };
    const result = this.#commitWrite(propagation.changes, write);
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
    if (changes.length > 0) this.#gate.commitChecked(changes);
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
      rowsOf: (net) => rowsOfBytes(net.contentBytes) + this.#gate.outboxRowsOf([net]).length,
    };
  }

  #stampOf({ principal, reason }: Pick<Command, 'principal' | 'reason'>): WriteStamp {
    const { revision, peopleTimeMs: timeMs } = this.#transaction.progress;
    return { revision: (revision + 1) as Revision, timeMs, principal, reason };
  }

  #commitWrite(changed: readonly NetChange[], write: Write): CommandResult {
    const { cause, author, body, settings, work } = write;
    const { progress } = this.#transaction;
    const { federation, hashKey, featureLevel } = settings;
    const shared = federation && new SharedWrites({ transaction: this.#transaction, federation, hashKey, featureLevel });
    const outboxRows = this.#gate.outboxRowsOf(changed);
    const refusal =
      (applies('size', cause) ? refusalOfGrowth(body, changed, settings) : null) ??
      shared?.prepare(author, body, changed) ??
      work.charge(rowsOf(changed) + outboxRows.length + (shared?.rows ?? 0));
    if (refusal !== null) return { kind: 'refused', refusal };
    if (changed.length > 0) this.#gate.commitChecked(changed, outboxRows, write);
    shared?.store();
    return { kind: changed.length > 0 ? 'applied' : 'unchanged', revision: progress.revision };
  }

  /** Adds a draft for each environment to `drafts`, in the order of the operations. */
  #applyOperations(
    drafts: EnvironmentDraft[],
    marked: MarkedVariable[],
    { author, body: { operations }, settings: { limits, seals, featureLevel }, work }: Write,
  ): Refusal | null {
    const transaction = this.#transaction;
    const stamp = this.#stampOf(author);
    // Most writes have one operation, and a map costs more than their other objects.
    const byName = operations.length === 1 ? null : new Map<string, EnvironmentDraft>();
    transaction.beginWrite();
    for (let index = 0; index < operations.length; index++) {
      const operation = operations[index]!;
      let draft = byName?.get(operation.environment);
      if (draft === undefined) {
        draft = transaction.draft(author.namespace, operation.environment, stamp);
        const limitRefusal = work.charge(rowsOfBytes(draft.row?.live?.lengthBytes ?? 0));
        if (limitRefusal !== null) return limitRefusal;
        drafts.push(draft);
        byName?.set(operation.environment, draft);
      }
      const refusal = applyOperation(draft, { transaction, limits, seals, featureLevel, marked, operation, index, work });
      if (refusal !== null) return refusal;
    }
    return null;
  }
}

/** Whether a draft has links, can have dependents, or is under a policy. */
function needsPropagation({ namespace, name, row, properties }: EnvironmentDraft, { policies }: WriteSettings): boolean {
  return (
    hasLinksOrGrants(properties) || (row !== null && hasLinksOrGrants(row.properties)) || isUnderPolicy(policies, namespace, name)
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
