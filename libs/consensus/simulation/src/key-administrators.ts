import { type CommandBody, readKeyHolders, readKeyring, type WrappedKey } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';

import { Violation } from './checks.ts';
import type { Administrators } from './administrators.ts';
import type { SimulatedMember } from './simulated-member.ts';
import type { Random } from './random.ts';

type Propose = (member: SimulatedMember, body: CommandBody) => void;

const masterKeyNameBytes = 8;
const checkBytes = 16;

/**
 * Administrators that add data keys and replace the master key at the same time.
 *
 * In the simulator, a wrapped key is the name of its master key, and a holder has the name of the master key.
 */
export class KeyAdministrators {
  readonly #administrators: Administrators;
  readonly #random: Random;
  readonly #propose: Propose;

  constructor(administrators: Administrators, random: Random, propose: Propose) {
    this.#administrators = administrators;
    this.#random = random;
    this.#propose = propose;
  }

  /** Runs until `isOver` returns true. */
  run(isOver: () => boolean): void {
    this.#administrators.run(isOver, (tables) => {
      const body = this.#bodyFrom(tables);
      this.#administrators.later((member) => this.#propose(member, body));
    });
  }

  /** Checks that the current master key decrypts all keys. An administrator deletes the previous master key. */
  check(who: number, tables: ReadTables): void {
    if (!this.#administrators.isActive) return;
    const keyring = readKeyring(tables);
    if (keyring === null) return;
    const { masterKey, hashKey, dataKeys } = keyring;
    const holders = readKeyHolders(tables);
    if ([hashKey, ...dataKeys, ...holders].every(({ wrapped }) => equalBytes(wrapped, masterKey))) return;
    throw new Violation(
      'the current master key decrypts every key',
      `member ${who} has a key that an earlier master key encrypts, or a holder that has an earlier master key`,
    );
  }

  #bodyFrom(tables: ReadTables): CommandBody {
    const keyring = readKeyring(tables);
    const masterKey = this.#random.bytes(masterKeyNameBytes);
    if (keyring === null) {
      return { kind: 'found-keyring', masterKey, hashKey: wrappedBy(masterKey), dataKey: wrappedBy(masterKey) };
    }
    const { version, dataKeys } = keyring;
    if (this.#random.chance(0.5)) return { kind: 'extend-keyring', version, key: wrappedBy(keyring.masterKey) };
    const keys = { version, masterKey, hashKey: wrappedBy(masterKey), dataKeys: dataKeys.map(() => wrappedBy(masterKey)) };
    if (this.#random.chance(0.5)) return { kind: 'rewrap-keys', ...keys };
    return { kind: 'hold-master-key', ...keys, holders: [{ name: 'recovery:safe', wrapped: masterKey }] };
  }
}

function wrappedBy(masterKey: Uint8Array): WrappedKey {
  return { wrapped: masterKey, check: new Uint8Array(checkBytes) };
}
