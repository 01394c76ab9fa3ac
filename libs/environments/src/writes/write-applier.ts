import { decodeLabels, type EnvironmentDraft, type NetChange, type Revision, type StateTransaction } from '@env-cli/keyspace';
import type { OutboxChange, MirrorState } from '@env-cli/mirroring';

import type { Command, WriteBody } from '../commands/command.ts';
import { failedCondition } from './conditions.ts';
import { refusalAt, tooLarge } from '../validation/violation.ts';
import { undeclaredLevel } from '../commands/feature-levels.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import { applyOperation } from './apply-operation.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { CommandResult } from '../results/command-result.ts';
import { sealBytesMax } from '../validation/write-rules.ts';
import { rowsOfBytes, type WorkMeter } from '../limits/work-meter.ts';

interface Changed {
  readonly draft: EnvironmentDraft;
  readonly net: NetChange;
}

/** The cluster settings that apply to writes. */
export interface WriteRules {
  readonly limits: Limits;
  /** The cluster refuses secrets in plain text. */
  readonly seals: boolean;
  /** The key of the cluster for hashes in conditions. */
  readonly hashKey: Uint8Array;
  readonly featureLevel: number;
}

/** Applies writes. Each write is applied completely at one revision, or not at all. */
export class WriteApplier {
  readonly #transaction: StateTransaction;
  readonly #mirrors: MirrorState;
  /** Drafts of the environments in the present write, in the order of its operations. */
  readonly #drafts = new Map<string, EnvironmentDraft>();

  constructor(transaction: StateTransaction, mirrors: MirrorState) {
    this.#transaction = transaction;
    this.#mirrors = mirrors;
  }

  write(command: Command, body: WriteBody, rules: WriteRules, work: WorkMeter): CommandResult {
    const { progress } = this.#transaction;
    const earlyRefusal =
      failedCondition(this.#transaction, command.namespace, body.conditions, work, rules.hashKey) ??
      this.#applyOperations(command, body, rules, work);
    if (earlyRefusal !== null) return { kind: 'refused', refusal: earlyRefusal };
    const changed: Changed[] = [];
    for (const draft of this.#drafts.values()) {
      const net = draft.net();
      if (net !== null) changed.push({ draft, net });
    }
    if (changed.length === 0) return { kind: 'unchanged', revision: progress.revision };
    const outboxRows = this.#mirrors.isEmpty ? noOutboxRows : changed.flatMap(({ net }) => this.#outboxRowsOf(net));
    const refusal = refusalOfGrowth(body, changed, rules) ?? work.charge(rowsOf(changed) + outboxRows.length);
    if (refusal !== null) return { kind: 'refused', refusal };
    this.#transaction.commit(changed);
    this.#mirrors.enqueueAll(outboxRows, progress.revision);
    return { kind: 'applied', revision: progress.revision };
  }

  #applyOperations(command: Command, body: WriteBody, { limits, seals }: WriteRules, work: WorkMeter): Refusal | null {
    const { progress } = this.#transaction;
    const stamp = {
      revision: (progress.revision + 1) as Revision,
      timeMs: progress.peopleTimeMs,
      principal: command.principal,
      reason: command.reason,
    };
    this.#drafts.clear();
    this.#transaction.beginWrite();
    for (let index = 0; index < body.operations.length; index++) {
      const operation = body.operations[index]!;
      let draft = this.#drafts.get(operation.environment);
      if (draft === undefined) {
        draft = this.#transaction.draft(command.namespace, operation.environment, stamp);
        const limitRefusal = work.charge(rowsOfBytes(draft.row?.content?.length ?? 0));
        if (limitRefusal !== null) return limitRefusal;
        this.#drafts.set(operation.environment, draft);
      }
      const field = (): string => `operations[${index}]`;
      const refusal = applyOperation(draft, { transaction: this.#transaction, limits, seals, operation, work, field });
      if (refusal !== null) return refusal;
    }
    return null;
  }

  #outboxRowsOf({ parts }: NetChange): readonly OutboxChange[] {
    const { kind, namespace, name } = parts;
    return this.#mirrors.affected(
      namespace,
      name,
      () => (kind === 'created' ? null : decodeLabels(parts.labelsBefore)),
      () => (kind === 'deleted' ? null : decodeLabels(parts.labelsAfter)),
    );
  }
}

const noOutboxRows: readonly OutboxChange[] = [];

/** The cost of the changes of a write in rows: the record and the change row of each environment. Reads are counted separately. */
function rowsOf(changed: readonly Changed[]): number {
  let rows = 0;
  for (const { net } of changed) rows += rowsOfBytes(net.content?.length ?? 0);
  return rows;
}

/** Refuses a write that would leave an environment above its size limits. */
function refusalOfGrowth(body: WriteBody, changed: readonly Changed[], { limits, featureLevel }: WriteRules): Refusal | null {
  for (const { draft, net } of changed) {
    const { variableCount } = net;
    // Encryption must not reduce the capacity of an environment.
    const sealing = featureLevel >= undeclaredLevel ? sealBytesMax * variableCount : 0;
    const bytes = Math.max(0, (net.content?.length ?? 0) - sealing);
    if (bytes <= limits.environmentBytesMax && variableCount <= limits.variablesMax) continue;
    const field = `operations[${body.operations.findLastIndex(({ environment }) => environment === draft.name)}]`;
    return variableCount > limits.variablesMax
      ? refusalAt(field, tooLarge('variablesMax', limits, variableCount))
      : refusalAt(field, tooLarge('environmentBytesMax', limits, bytes));
  }
  return null;
}
