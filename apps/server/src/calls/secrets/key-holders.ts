import { type KeyObject, randomBytes } from 'node:crypto';

import { keyBytes, masterKeyOf, MasterKeyProblem, type OpenMasterKey } from '@env-cli/encryption';
import type { KeyHolder, KeyringRow } from '@env-cli/environments';
import type { KeyService } from '@env-cli/provider-common';
import { TargetError } from '@env-cli/outbox';
import { equalBytes, hexOf } from '@env-cli/support';

import { Refused } from '../errors/refusal.ts';
import { isWrappedFor, recoveryPublicKeyOf, unwrapWithRecovery, wrapForRecovery } from './recovery-key.ts';

/** The keyring in the state, and the holders of its master key. */
export interface HeldKeyring extends KeyringRow {
  /** Empty if the master key is in a file or a command. */
  readonly holders: readonly KeyHolder[];
}

/** A holder for a new wrapped master key. */
export interface RequestedHolder {
  readonly name: string;
  /** The public key of a recovery key (32 bytes). Empty for a key service. */
  readonly recoveryPublicKey: Uint8Array;
}

/** None of its holders returns the master key at the moment. A later attempt can succeed. */
export class KeyHoldersAway extends MasterKeyProblem {
  /** Milliseconds until the next attempt makes sense. */
  readonly retryAfterMs: number;

  constructor(message: string, retryAfterMs: number) {
    super(message);
    this.retryAfterMs = retryAfterMs;
  }
}

export interface KeyHolderOptions {
  /** The key services that this member can use (`security.master_key_kms`). */
  readonly names: readonly string[];
  readonly openService: (name: string) => Promise<KeyService>;
  /** The private key of a recovery key. Null if this member has none. */
  readonly recoveryKey: KeyObject | null;
  /** In hexadecimal digits. Key services bind the master key to it. */
  readonly clusterId: string;
  /** The first and the longest delay between attempts. Defaults to {@link retryMsMin} and {@link retryMsMax}. */
  readonly retryMs?: { readonly min: number; readonly max: number };
}

/** Delays between attempts in milliseconds. They double after each failure. */
const retryMsMin = 1_000;
const retryMsMax = 60_000;

/** Time limit for a call to a key service. */
const callMsMax = 10_000;

const recoveryKind = 'recovery:';

export function isRecoveryKey(name: string): boolean {
  return name.startsWith(recoveryKind);
}

/** Calls the holders of the master key, and keeps the key in memory. */
export class KeyHolders {
  readonly names: readonly string[];
  readonly #options: KeyHolderOptions;
  readonly #services = new Map<string, Promise<KeyService>>();
  #open: OpenMasterKey | null = null;
  #opening: Promise<OpenMasterKey | null> | null = null;
  /** The last failure. It stands for further attempts until `retryAtMs`. */
  #failure: {
    readonly masterKey: Uint8Array;
    readonly problem: string;
    readonly retryAtMs: number;
    readonly delayMs: number;
  } | null = null;

  constructor(options: KeyHolderOptions) {
    this.names = options.names;
    this.#options = options;
  }

  /**
   * The master key of the keyring, from the first holder that returns it. Null if it has no holders, or if they have another key.
   * Rejects with {@link KeyHoldersAway}.
   */
  open(row: HeldKeyring): Promise<OpenMasterKey | null> {
    if (row.holders.length === 0) return Promise.resolve(null);
    if (this.#open !== null && equalBytes(this.#open.name, row.masterKey)) return Promise.resolve(this.#open);
    this.#opening ??= this.#openNow(row).finally(() => (this.#opening = null));
    return this.#opening;
  }

  /** Lets each key service of this member decrypt the master key. Returns the problems by the name of the holder; null: none. */
  async check({ masterKey, holders }: HeldKeyring): Promise<ReadonlyMap<string, string | null>> {
    const services = holders.filter(({ name }) => this.names.includes(name));
    const results = services.map(async (holder): Promise<readonly [string, string | null]> => {
      const problem = await this.#unwrapped(holder, masterKey).then(
        () => null,
        (error: Error) => error.message,
      );
      return [holder.name, problem];
    });
    return new Map(await Promise.all(results));
  }

  /** Creates a master key. */
  create(): OpenMasterKey {
    return masterKeyOf(randomBytes(keyBytes));
  }

  /**
   * Creates the first master key of a cluster, and wraps it for all key services of this member. Rejects with {@link
   * KeyHoldersAway}.
   */
  async createFirst(): Promise<{ readonly master: OpenMasterKey; readonly holders: readonly KeyHolder[] }> {
    const master = this.create();
    try {
      const holders = await this.wrap(
        master,
        this.names.map((name) => ({ name, recoveryPublicKey: new Uint8Array() })),
      );
      return { master, holders };
    } catch (error) {
      if (!(error instanceof MasterKeyProblem)) throw error;
      throw this.#failed(new Uint8Array(), `the first master key needs all of its key services: ${error.message}`);
    }
  }

  /** Wraps a master key for holders. Rejects with {@link Refused} or {@link MasterKeyProblem} if one of them fails. */
  wrap(master: OpenMasterKey, holders: readonly RequestedHolder[]): Promise<KeyHolder[]> {
    return Promise.all(holders.map(async (holder) => ({ name: holder.name, wrapped: await this.#wrapped(master, holder) })));
  }

  async close(): Promise<void> {
    for (const service of this.#services.values()) (await service.catch(() => null))?.close();
  }

  async #wrapped(master: OpenMasterKey, { name, recoveryPublicKey }: RequestedHolder): Promise<Uint8Array> {
    const { clusterId } = this.#options;
    const bytes = master.key.export();
    try {
      if (isRecoveryKey(name)) {
        const wrapped = wrapForRecovery(recoveryPublicKey, bytes, clusterId);
        if (wrapped === null) throw new Refused({ code: 'key-holder-refused', problem: `${name} needs a valid public key` });
        return wrapped;
      }
      if (!this.names.includes(name)) {
        const problem = `security.master_key_kms of this member does not contain ${name}`;
        throw new Refused({ code: 'key-holder-refused', problem });
      }
      return await (await this.#service(name)).wrap(bytes, clusterId, AbortSignal.timeout(callMsMax));
    } catch (error) {
      throw error instanceof Refused ? error : new MasterKeyProblem(problemOf(name, error));
    } finally {
      bytes.fill(0);
    }
  }

  async #openNow(row: HeldKeyring): Promise<OpenMasterKey | null> {
    const { masterKey, holders } = row;
    this.#throwWhileWaiting(masterKey);
    const usable = holders.filter((holder) => this.#canUse(holder));
    try {
      this.#open = await Promise.any(usable.map((holder) => this.#unwrapped(holder, masterKey)));
      this.#failure = null;
      return this.#open;
    } catch (error) {
      const problems = ((error as AggregateError).errors as Error[]).filter((each) => !(each instanceof OtherKey));
      if (usable.length > 0 && problems.length === 0) return null;
      const why = usable.length > 0 ? problems.map(({ message }) => message).join('; ') : unusable(holders);
      throw this.#failed(masterKey, `the master key ${hexOf(masterKey)} is not available: ${why}`);
    }
  }

  /** Rejects with the last problem until the next attempt is due. */
  #throwWhileWaiting(masterKey: Uint8Array): void {
    if (this.#failure === null || !equalBytes(this.#failure.masterKey, masterKey)) return;
    const waitMs = this.#failure.retryAtMs - performance.now();
    if (waitMs > 0) throw new KeyHoldersAway(this.#failure.problem, waitMs);
  }

  #failed(masterKey: Uint8Array, problem: string): KeyHoldersAway {
    const { min, max } = this.#options.retryMs ?? { min: retryMsMin, max: retryMsMax };
    const isRepeated = this.#failure !== null && equalBytes(this.#failure.masterKey, masterKey);
    const delayMs = isRepeated ? Math.min(2 * this.#failure!.delayMs, max) : min;
    this.#failure = { masterKey: masterKey.slice(), problem, retryAtMs: performance.now() + delayMs, delayMs };
    return new KeyHoldersAway(problem, delayMs);
  }

  #canUse({ name, wrapped }: KeyHolder): boolean {
    const { recoveryKey } = this.#options;
    return isRecoveryKey(name) ? recoveryKey !== null && isWrappedFor(recoveryKey, wrapped) : this.names.includes(name);
  }

  /** Rejects with {@link OtherKey} if the holder has another key, and with the problem if it has none at the moment. */
  async #unwrapped({ name, wrapped }: KeyHolder, masterKey: Uint8Array): Promise<OpenMasterKey> {
    const bytes = await this.#unwrappedBytes(name, wrapped).catch((error: unknown) => {
      throw new Error(problemOf(name, error));
    });
    if (bytes?.length !== keyBytes) throw new OtherKey(name);
    const opened = masterKeyOf(bytes);
    if (!equalBytes(opened.name, masterKey)) throw new OtherKey(name);
    return opened;
  }

  async #unwrappedBytes(name: string, wrapped: Uint8Array): Promise<Uint8Array | null> {
    const { recoveryKey, clusterId } = this.#options;
    if (isRecoveryKey(name)) return unwrapWithRecovery(recoveryKey!, wrapped, clusterId);
    return (await this.#service(name)).unwrap(wrapped, clusterId, AbortSignal.timeout(callMsMax));
  }

  #service(name: string): Promise<KeyService> {
    const known = this.#services.get(name);
    if (known !== undefined) return known;
    const opening = this.#options.openService(name);
    this.#services.set(name, opening);
    return opening;
  }
}

/** The holder returned a key that is not the master key. */
class OtherKey extends Error {
  constructor(name: string) {
    super(`${name}: returned a key that is not the master key`);
  }
}

/** The holders as a request for the next master key. */
export function requestOf(holders: readonly KeyHolder[]): RequestedHolder[] {
  return holders.map(({ name, wrapped }) => ({
    name,
    recoveryPublicKey: isRecoveryKey(name) ? recoveryPublicKeyOf(wrapped) : new Uint8Array(),
  }));
}

function problemOf(name: string, error: unknown): string {
  // Other errors come from an SDK and can quote a request.
  const isOwn = error instanceof TargetError || error instanceof MasterKeyProblem;
  return `${name}: ${isOwn ? error.message : 'the call failed'}`;
}

function unusable(holders: readonly KeyHolder[]): string {
  const names = holders.map(({ name }) => name).join(', ');
  return `it is held by ${names}. This member has neither one of them in security.master_key_kms nor the recovery key`;
}
