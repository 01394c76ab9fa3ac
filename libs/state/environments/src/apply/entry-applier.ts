import { passTime, type StateTransaction } from '@env-cli/keyspace';
import { MirrorState } from '@env-cli/mirroring';
import { MalformedBytes } from '@env-cli/support';

import { AccessCommands } from '../access/access-commands.ts';
import { sweepBackground } from './background-work.ts';
import { ChangeGate } from '../changes/commit-changes.ts';
import { decodeCommand, requestIdOf } from '../commands/command-codec.ts';
import type { Command } from '../commands/command.ts';
import { CommandApplier } from './command-applier.ts';
import type { CommittedEntry, EntryOutcome } from '../commands/log-entry.ts';
import { decodeEntryData } from '../commands/entry-data.ts';
import type { CommandOutcome } from '../results/command-result.ts';
import type { StateCaches } from './state-caches.ts';
import { QuotaMonitor } from '../limits/state-quota.ts';
import { WorkMeter } from '../limits/work-meter.ts';
import { LateWrites } from '../secrets/late-writes.ts';

/** Applies log entries in order. Each entry advances the time, applies its commands, and does a part of the background work. */
export class EntryApplier {
  readonly #transaction: StateTransaction;
  readonly #caches: StateCaches;
  readonly #mirrors: MirrorState;
  readonly #commands: CommandApplier;
  readonly #space: QuotaMonitor;
  readonly #lateWrites: LateWrites;
  readonly #access: AccessCommands;

  constructor(transaction: StateTransaction, caches: StateCaches) {
    this.#transaction = transaction;
    this.#caches = caches;
    this.#mirrors = new MirrorState(transaction, caches);
    this.#access = new AccessCommands(transaction, caches);
    const gate = new ChangeGate(transaction, this.#mirrors, caches);
    this.#commands = new CommandApplier(transaction, this.#mirrors, gate, caches, this.#access);
    this.#space = new QuotaMonitor(transaction, caches);
    this.#lateWrites = new LateWrites(transaction, caches);
  }

  apply(entry: CommittedEntry): EntryOutcome {
    const outcomes: CommandOutcome[] = [];
    let marked = false;
    this.#mirrors.beginEntry(entry.index);
    if (entry.kind === 'configuration') this.#transaction.putMeta('membership', entry.data);
    if (entry.kind === 'command') {
      const { stampMs, deltaMs, commands } = decodeEntryData(entry.data);
      passTime(this.#transaction.progress, stampMs, deltaMs);
      this.#transaction.entryStampMs = stampMs;
      this.#access.removeEnded();
      const work = new WorkMeter();
      for (const bytes of commands) {
        const command = decoded(bytes);
        if (command === null) {
          outcomes.push(malformed(bytes));
          continue;
        }
        marked ||= command.body.kind === 'mark-hashes';
        const result = this.#commands.apply(command, bytes.length, entry.term, work);
        if (result.kind === 'applied') this.#lateWrites.noteCommand(command.body);
        outcomes.push({ requestId: command.requestId, result });
      }
    }
    sweepBackground(this.#transaction, this.#mirrors, this.#caches.limits);
    this.#lateWrites.endEntry();
    this.#space.endEntry();
    this.#transaction.endEntry(entry.index, entry.term);
    if (!marked) return { outcomes, hashes: null };
    this.flush();
    return { outcomes, hashes: { index: entry.index, bytes: this.#transaction.hashes() } };
  }

  get backgroundDue(): boolean {
    const { sweptRevision, floor } = this.#transaction.progress;
    return sweptRevision < floor || this.#mirrors.hasPhaseWork;
  }

  flush(): void {
    this.#mirrors.flush();
  }
}

/** The decoded command. Null for invalid bytes in a known format, which every member skips. */
function decoded(bytes: Uint8Array): Command | null {
  try {
    return decodeCommand(bytes);
  } catch (error) {
    if (error instanceof MalformedBytes) return null;
    throw error;
  }
}

/** Invalid bytes show a fault of the member that proposed them. Its request gets a refusal, and the cluster continues. */
function malformed(bytes: Uint8Array): CommandOutcome {
  const requestId = requestIdOf(bytes) ?? { member: 0, startNonce: 0, counter: 0 };
  const refusal = { code: 'invalid', field: 'command', problem: 'its bytes are not a complete command' } as const;
  return { requestId, result: { kind: 'refused', refusal } };
}
