import { type PersonEdit, readPerson } from '@env-cli/access';
import type { CommandBody } from '@env-cli/environments';
import { readProgress, type ReadTables } from '@env-cli/keyspace';
import type { MemberId } from '@env-cli/raft';

import type { Administrators } from './administrators.ts';
import { Violation } from './checks.ts';
import type { Random } from './random.ts';
import type { SimulatedMember } from './simulated-member.ts';

type Propose = (member: SimulatedMember, body: CommandBody) => void;

const name = 'colleague';

/** Administrators that invite and remove one person, and two devices that use each of its login links at once. */
export class PeopleAdministrators {
  readonly #administrators: Administrators;
  readonly #random: Random;
  readonly #propose: Propose;
  /** The login that each login link has given, at any member. */
  readonly #logins = new Map<string, string>();
  #lastId = 0;

  constructor(administrators: Administrators, random: Random, propose: Propose) {
    this.#administrators = administrators;
    this.#random = random;
    this.#propose = propose;
  }

  /** Runs until `isOver` returns true. */
  run(isOver: () => boolean): void {
    this.#administrators.run(isOver, (tables) => {
      for (const edit of this.#editsFor(tables))
        this.#administrators.later((member) => this.#propose(member, { kind: 'change-access', version: null, edits: [edit] }));
    });
  }

  check(who: MemberId, tables: ReadTables): void {
    if (!this.#administrators.isActive) return;
    for (const { kind, id, parent } of readPerson(tables, name)?.credentials ?? []) {
      if (kind !== 'login' || !parent.startsWith('link')) continue;
      const first = this.#logins.get(parent) ?? id;
      this.#logins.set(parent, first);
      if (first !== id)
        throw new Violation('a login link gives one login', `member ${who} has ${id} from ${parent}, after ${first}`);
    }
  }

  #editsFor(tables: ReadTables): PersonEdit[] {
    const random = this.#random;
    const valid = readPerson(tables, name)?.credentials.filter(({ state }) => state === 'valid') ?? [];
    if (valid.length === 0 || random.chance(0.2)) {
      const flags = { startsTerm: true, allowsCertificate: false, resets: random.chance(0.2) };
      const hashes = { secretHash: random.bytes(32), loginHash: new Uint8Array() };
      return [{ kind: 'invite', name, id: this.#newId('link'), parent: '', ...hashes, ...flags }];
    }
    if (random.chance(0.05)) return [{ kind: 'remove-identity', name, tokenIds: [], tokensUntilMs: 0 }];
    const { kind, id: parent } = random.pick(valid);
    if (random.chance(0.2)) return [{ kind: 'end-credential', name, id: parent, revokes: random.chance(0.5) }];
    if (kind === 'login') {
      const id = this.#newId('passkey');
      return [
        { kind: 'add-passkey', name, id, parent, label: '', publicKey: random.bytes(8), credentialId: id, host: 'localhost' },
      ];
    }
    const challengeVersion = kind === 'passkey' ? readProgress(tables).accessVersion : 0;
    return (['browser', 'command-line'] as const).map((client) => {
      const login = { id: this.#newId('login'), secretHash: random.bytes(32), client, label: '' };
      return { kind: 'log-in', name, parent, challengeVersion, ...login };
    });
  }

  #newId(kind: string): string {
    return `${kind}${++this.#lastId}`;
  }
}
