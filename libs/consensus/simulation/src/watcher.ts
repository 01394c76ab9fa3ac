import { readChangesAfter, readProgress, type Revision } from '@env-cli/keyspace';
import { decodeUtf8 } from '@env-cli/support';

import { Violation } from './checks.ts';
import type { History } from './history.ts';
import type { SimulatedMember } from './simulated-member.ts';
import type { Random } from './random.ts';

/** Watches all environments on one member. Continues on another member after a crash, from its last revision. */
export class Watcher {
  readonly #history: History;
  readonly #random: Random;
  readonly #members: readonly SimulatedMember[];
  #member: SimulatedMember;
  #incarnation = 0;
  /** The watcher has received all changes up to this revision. */
  #revision = 0;
  #seen = 0;
  moves = 0;

  constructor(history: History, random: Random, members: readonly SimulatedMember[]) {
    this.#history = history;
    this.#random = random;
    this.#members = members;
    this.#member = random.pick(members);
  }

  get seen(): number {
    return this.#seen;
  }

  /** Called after a state has changed or a member has crashed. */
  poll(): void {
    if (!this.#member.running || this.#member.incarnationNumber !== this.#incarnation) {
      this.#member = this.#random.pick(this.#members);
      this.#incarnation = this.#member.incarnationNumber;
      this.moves++;
    }
    const { tables } = this.#member;
    if (tables === null) return;
    const { revision: newest } = readProgress(tables);
    // A member that lags has no new changes yet.
    while (this.#revision < newest) {
      const limit = { rowsMax: 3, bytesMax: 1024 };
      const { changes, upTo } = readChangesAfter(tables, this.#revision as Revision, newest, limit);
      for (const change of changes) {
        for (const { after } of change.variableChanges())
          if (after !== null) this.#onChange(change.revision, change.name, decodeUtf8(after.valueBytes));
      }
      this.#revision = upTo;
    }
  }

  /** Checks that the watcher has received all changes. */
  checkWhole(): void {
    const missing = this.#history.changes[this.#seen];
    if (missing !== undefined)
      throw new Violation('a watch has no gap', `revision ${missing.revision} of ${missing.environment} is missing`);
  }

  #onChange(revision: number, environment: string, value: string): void {
    const wanted = this.#history.changes[this.#seen++];
    if (wanted?.revision === revision && wanted.environment === environment && wanted.value === value) return;
    const what = wanted === undefined ? 'nothing' : `revision ${wanted.revision} of ${wanted.environment}`;
    throw new Violation(
      'a watch has no gap',
      `member ${this.#member.id} sends revision ${revision} of ${environment}, but the next change is ${what}`,
    );
  }
}
