import { originOf } from '@env-cli/encryption';
import { type ResealedValue, sealIdOf } from '@env-cli/environments';
import {
  type EnvironmentReader,
  keyAfter,
  nameOfKey,
  namespaceOfKey,
  partsOf,
  readLive,
  type ReadTables,
  type VariableContent,
} from '@env-cli/keyspace';

import type { Log } from '../../base/observability/log.ts';
import { type Member, MemberUnavailable } from '../../member/member.ts';
import { Refused } from '../errors/refusal.ts';
import { keyedHash } from './keyed-hash.ts';
import type { Keyring } from './keyring.ts';
import { localReadNeed, proposeKeyringCommand } from './keyring-proposals.ts';
import type { SecretPlace } from './secrets.ts';

/** Number of values and environments in one command. They fit into a log entry regardless of their size. */
const valuesAtOnce = 100;
const environmentsAtOnce = 10;
/** A command ends after the environment with which it reaches this many bytes of encrypted values. */
const valueBytesAtOnce = 256 * 1024;
/** Number and size of the rows that one step reads. */
const rowsAtOnce = 32;
const rowBytesAtOnce = 1024 * 1024;
/** The pause after a step, as a multiple of the time for its rows. The work is not urgent, so it gets at most a fifth of the API thread. */
const pauseFactor = 4;
const pauseMsMax = 200;

/**
 * Encrypts secrets again that use an older data key or were stored in plain text. The leader scans all environments in small
 * steps, and proposes the values under the newest key. It records a complete scan without findings, so that the next leader does
 * not start again.
 *
 * Values in the history keep their encryption until they are compacted.
 */
export class Resealer {
  readonly #member: Member;
  readonly #keyring: Keyring;
  readonly #log: Pick<Log, 'info' | 'warn'>;
  #from: Uint8Array | undefined;
  #found = 0;
  #resealed = 0;
  #scanMs = 0;
  #timer: NodeJS.Timeout;
  #stopped = false;
  #loggedCode = '';

  constructor(
    member: Member,
    keyring: Keyring,
    options: { readonly log: Pick<Log, 'info' | 'warn'>; readonly intervalMs?: number },
  ) {
    this.#member = member;
    this.#keyring = keyring;
    this.#log = options.log;
    const intervalMs = options.intervalMs ?? 1_000;
    const next = (): NodeJS.Timeout =>
      setTimeout(() => {
        void this.#run().finally(() => {
          if (!this.#stopped) this.#timer = next();
        });
      }, intervalMs);
    this.#timer = next();
  }

  /** Number of values that this member has encrypted again since its start. */
  get resealed(): number {
    return this.#resealed;
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
  }

  async #run(): Promise<void> {
    try {
      while (this.#shouldRun()) {
        await this.#step();
        await new Promise((resolve) => setTimeout(resolve, Math.min(pauseMsMax, Math.ceil(pauseFactor * this.#scanMs))));
      }
    } catch (error) {
      // There is no leader, or a key is not available yet. The next run continues.
      if (error instanceof MemberUnavailable) return;
      if (!(error instanceof Refused)) throw error;
      const { code } = error.refusal;
      if (code !== 'entry-full' && code !== this.#loggedCode)
        this.#log.warn({ why: code }, 'cannot encrypt secrets again at the moment');
      this.#loggedCode = code;
    }
  }

  /** Only the leader does this work, and only after the members have changed to the newest key. */
  #shouldRun(): boolean {
    const { sealingId, newestId, resealedId } = this.#keyring;
    return !this.#stopped && this.#member.view().role === 'leader' && resealedId < newestId && sealingId === newestId;
  }

  async #step(): Promise<void> {
    const { sealingId } = this.#keyring;
    await this.#keyring.ensureSeals(valuesAtOnce);
    const { namespace, values, next } = await this.#member.read(localReadNeed(), (tables) => {
      const beganMs = performance.now();
      const scanned = this.#scan(tables, sealingId);
      this.#scanMs = performance.now() - beganMs;
      return scanned;
    });
    if (values.length > 0) {
      const { result } = await proposeKeyringCommand(this.#member, { kind: 'reseal', values }, namespace);
      // For example, the log entry was full. The next step reads the same rows again.
      if (result.kind === 'refused') throw new Refused(result.refusal);
      this.#found += values.length;
      this.#resealed += values.length;
    }
    this.#from = next;
    if (next !== undefined) return;
    if (this.#found > 0)
      this.#log.info({ values: this.#found, dataKey: sealingId }, 'encrypted existing secrets with the newest data key');
    const clean = this.#found === 0;
    this.#found = 0;
    // Other members may have written values with the older key during the scan. Scan again until nothing is found.
    if (!clean) return;
    await proposeKeyringCommand(this.#member, { kind: 'mark-resealed', id: sealingId });
    await this.#keyring.refresh();
  }

  /**
   * Encrypts the values of the next rows again. All of them belong to one namespace. `next` is the key to continue from, or
   * undefined at the end.
   */
  #scan(tables: ReadTables, keyId: number): { namespace: string; values: ResealedValue[]; next: Uint8Array | undefined } {
    const rows = tables.range('environments', { ...(this.#from && { from: this.#from }), limit: rowsAtOnce });
    const values: ResealedValue[] = [];
    let namespace = '';
    let environments = 0;
    let readBytes = 0;
    let valueBytes = 0;
    for (const { key, value } of rows) {
      const name = nameOfKey(key);
      const rowNamespace = namespaceOfKey(key);
      const isFull = environments >= environmentsAtOnce || valueBytes >= valueBytesAtOnce || readBytes >= rowBytesAtOnce;
      if (isFull || (values.length > 0 && rowNamespace !== namespace)) return { namespace, values, next: key };
      const live = readLive(rowNamespace, name, value);
      readBytes += value.length;
      if (live === null) continue;
      const before = values.length;
      for (const [variable, part] of oldValuesOf(live, keyId)) {
        // The next step continues in this environment and skips the values that are already encrypted again.
        if (values.length >= valuesAtOnce) return { namespace, values, next: key };
        const sealed = this.#reseal({ namespace: rowNamespace, environment: name, variable }, part);
        if (sealed === null) continue;
        values.push(sealed);
        namespace = rowNamespace;
        valueBytes += sealed.value.bytes.length;
      }
      if (values.length > before) environments++;
    }
    return { namespace, values, next: rows.length < rowsAtOnce ? undefined : keyAfter(rows.at(-1)!.key) };
  }

  #reseal(holder: SecretPlace, part: VariableContent): ResealedValue | null {
    const { environment, variable } = holder;
    const place = originOf(holder, part);
    let text: Uint8Array;
    try {
      text = this.#keyring.open(place, part);
    } catch (error) {
      // The value is damaged. Reads of it return the same error.
      if (error instanceof Refused && error.refusal.code === 'secret-broken') return null;
      throw error;
    }
    const value = this.#keyring.seal(place, text);
    if (value.kind !== 'sealed') return null;
    const hash = keyedHash(this.#keyring.hashKeyIn(), text);
    return {
      environment,
      variable,
      ...sealIdOf(part)!,
      hash,
      value,
    };
  }
}

/** The values and the parts of templates that use an older key or none, each with the name of its variable. */
function* oldValuesOf(environment: EnvironmentReader, keyId: number): Iterable<readonly [string, VariableContent]> {
  for (const cursor = environment.variables(); cursor.next();) {
    if (cursor.hash === null) continue;
    for (const part of partsOf(cursor.variable()))
      if (part.hash !== null && (part.value.kind === 'plain' || part.value.keyId < keyId)) yield [cursor.name, part];
  }
}
