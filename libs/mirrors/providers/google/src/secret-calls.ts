import { isOwnFor, type ObservedKey, type ObservedTarget, type Step, type StepResult, type WantedKey } from '@env-cli/mirroring';
import {
  contentHash,
  type ImportedVariable,
  type ObjectsRequest,
  type ProviderContext,
  type ReadCalls,
  type StoredObject,
  TargetError,
  type WriteCalls,
} from '@env-cli/outbox';
import {
  changedMeanwhile,
  executeSteps,
  forEachConcurrently,
  formOf,
  needsWriteAfterRestore,
  reclaimedStampOf,
  type StepOf,
  type StoreCalls,
  variablesOf,
} from '@env-cli/provider-common';

import type { GoogleSettings } from './google-settings.ts';
import type { GoogleTarget } from './google-target.ts';
import { problemOf } from './obstacles.ts';
import { isUndo, withRemovedTypes } from './removed-value.ts';
import { managerOf, storedSecrets } from './secret-objects.ts';
import { beforeRemoval, fingerprintOf, hasRemoval, isRecorded, isRemoved } from './secret-removal.ts';
import { readAnnotation } from './secret-stamp.ts';
import { SecretWrites } from './secret-writes.ts';
import { keyOf, type Secret, Secrets, stampsOf, versionOf } from './secrets.ts';

/** Stand for the hash of a value that cannot be read. No real hash is equal to them. */
const unreadable = {
  none: { valueHash: 'no-value', remark: 'a secret without a value' },
  destroyed: { valueHash: 'no-value', remark: 'a secret whose newest version is destroyed' },
  disabled: { valueHash: 'disabled', remark: 'a secret whose newest version is disabled', isDisabled: true },
} as const;

/** Time between two checks whether Google lists a new secret, in milliseconds. */
const listDelayMs = 30_000;

/** The secrets of one project and location below a prefix. */
export class SecretCalls implements StoreCalls {
  readonly #target: GoogleTarget;
  readonly #context: ProviderContext;
  readonly #secrets: Secrets;
  readonly #writes: SecretWrites;

  constructor(target: GoogleTarget, context: ProviderContext, settings: GoogleSettings) {
    this.#target = target;
    this.#context = context;
    this.#secrets = new Secrets(target, context, settings);
    this.#writes = new SecretWrites(target, context, this.#secrets);
  }

  async read(
    environment: string,
    keys: readonly string[],
    calls: ReadCalls,
    wanted?: readonly WantedKey[],
  ): Promise<ObservedTarget> {
    const wantedKeys = new Set(wanted?.map(({ key }) => key) ?? keys);
    const listed = new Map<string, Secret>();
    for await (const secret of this.#secrets.owned(calls, environment)) listed.set(keyOf(secret), secret);
    const observed: ObservedKey[] = [];
    await forEachConcurrently(
      [...new Set([...keys, ...listed.keys(), ...this.#secrets.recentKeys(environment)])],
      async (key) => {
        const secret = listed.get(key) ?? (await this.#secrets.get(key, calls));
        if (secret === null) return wantedKeys.has(key) ? undefined : this.#checkDeleted(key, calls);
        const found = await this.#observe(key, secret, environment, wantedKeys.has(key), calls);
        if (found !== null) observed.push(found);
      },
    );
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return executeSteps(steps, {
      write: (step) => this.#write(step, calls),
      mark: async (step) => this.#writes.mark({ ...step, found: await this.#restored(step.found, calls) }, calls),
      delete: (step) => this.#writes.delete(step, calls),
      release: (step) => this.#writes.release(step, calls),
    });
  }

  /** The mirror created a secret if it wrote the first version. Its stamp forgets that version after destroying it, and then only the time is left. */
  async wasCreated(found: ObservedKey, sinceMs: number, calls: ReadCalls): Promise<boolean> {
    const { key } = found;
    const secret = this.#secrets.metadata.get(found) ?? (await this.#secrets.get(key, calls));
    if (secret === null) return false;
    const { stamps, oldVersions, adoptedVersion } = readAnnotation(secret);
    if (oldVersions.includes(1)) return true;
    if (adoptedVersion > 0) return false;
    const first = await this.#secrets.versions.read(this.#secrets.nameOf(key), key, '1', calls).catch(problemOf);
    if ('problem' in first) return false;
    if (first.kind === 'value') return versionOf(found).number === 1 && stamps.at(-1)?.valueHash === found.valueHash;
    return first.kind === 'none' || Number(secret.createTime?.seconds ?? 0) * 1_000 >= sinceMs;
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const newest = await this.#secrets.newest(key, calls);
    if (newest.number !== versionOf(found).number) throw changedMeanwhile(key);
    return newest.kind === 'value' ? variablesOf(this.#target, variables, newest.bytes) : null;
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const secret of this.#secrets.owned(calls, null)) count += secret.name === '' ? 0 : 1;
    return count;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const found = new Set(
      [...this.#secrets.recent.existing()].flatMap(([, secret]) => stampsOf(secret).at(-1)?.environment ?? []),
    );
    for await (const secret of this.#secrets.owned(calls, null)) found.add(stampsOf(secret).at(-1)!.environment);
    yield* found;
  }

  objects(request: ObjectsRequest, calls: ReadCalls): AsyncIterable<StoredObject> {
    return storedSecrets(this.#secrets, this.#target, request, calls);
  }

  async close(): Promise<void> {
    await this.#secrets.connection.close();
  }

  async #write(step: StepOf<'write'>, calls: WriteCalls): Promise<string> {
    if (step.found === null) return this.#writes.create(step, calls);
    const enables = isUndo(step, fingerprintOf(this.#secrets.metadata.get(step.found) ?? {}));
    const found = await this.#restored(step.found, calls, enables);
    if (found === step.found) return this.#writes.update(step, found, calls);
    if (!enables) return this.#writes.update(withRemovedTypes(step, this.#context.hash), found, calls);
    return needsWriteAfterRestore(this.#target, step, found.isDisabled ? null : found.valueHash)
      ? this.#writes.update(step, found, calls)
      : this.#writes.mark({ ...step, kind: 'mark', found }, calls);
  }

  /** Undoes the removal of a secret and reads it again. Returns `found` if there is nothing to undo. */
  async #restored(found: ObservedKey, calls: WriteCalls, enables = true): Promise<ObservedKey> {
    const stamp = found.stamps.at(-1);
    if (stamp === undefined || !hasRemoval(this.#secrets.metadata.get(found) ?? {})) return found;
    const restored = await this.#observe(
      found.key,
      await this.#writes.restore(found, calls, enables),
      stamp.environment,
      true,
      calls,
    );
    if (restored === null || versionOf(restored).number !== versionOf(found).number) throw changedMeanwhile(found.key);
    return restored;
  }

  /** A secret whose newest version a removal has left unreadable. Null if it has a value again, or if this mirror may not restore it. */
  async #observeRemoved(key: string, secret: Secret, environment: string, calls: ReadCalls): Promise<ObservedKey | null> {
    const stamp = reclaimedStampOf(stampsOf(beforeRemoval(secret)).at(-1), this.#context.owner, environment);
    if (stamp === null) return null;
    const { number } = await this.#secrets.newest(key, calls);
    // Google can return the state of `latest` from before the removal.
    const { kind } = await this.#secrets.versions.read(this.#secrets.nameOf(key), key, String(number || 'latest'), calls);
    if (kind === 'value') return null;
    const content =
      kind === 'disabled' && !isRecorded(secret, number)
        ? { landed: true, ...unreadable.disabled }
        : { landed: false, valueHash: null };
    const found = { key, stamps: [stamp], version: `${number} ${secret.etag ?? ''}`, ...content };
    this.#secrets.metadata.set(found, secret);
    return found;
  }

  /** Rejects if a secret of an earlier revision exists, although Google reports that it does not. A withdrawal would miss it. */
  async #checkDeleted(key: string, calls: ReadCalls): Promise<void> {
    const first = await this.#secrets.versions.newest(this.#secrets.nameOf(key), key, 1, calls);
    if (first.kind !== 'none') throw new TargetError('in-progress', `Google does not list ${key} yet`, listDelayMs);
  }

  async #observe(
    key: string,
    secret: Secret,
    environment: string,
    wanted: boolean,
    calls: ReadCalls,
  ): Promise<ObservedKey | null> {
    if (isRemoved(secret)) {
      if (!wanted) return null;
      const removed = await this.#observeRemoved(key, secret, environment, calls);
      if (removed !== null) return removed;
    }
    const stamps = stampsOf(secret);
    const owner = stamps.at(-1);
    const ours = isOwnFor(owner, this.#context.owner, environment);
    // The secret of a removed variable can have lost its stamp.
    if (!ours && !wanted && owner !== undefined) return null;
    const reading = this.#secrets.newest(key, calls);
    // An unreadable secret of another program blocks only its own variable, and a release needs no value.
    const newest = await (ours && (wanted || owner.origin !== 'adopted') ? reading : reading.catch(problemOf));
    const manager = managerOf(secret);
    const version = `${'problem' in newest ? 0 : newest.number} ${secret.etag ?? ''}`;
    const observed = (rest: Omit<ObservedKey, 'key' | 'stamps' | 'version'> & Partial<ObservedKey>): ObservedKey => {
      const found = { key, stamps, version, ...(manager && { manager }), ...rest };
      this.#secrets.metadata.set(found, secret);
      return found;
    };
    if ('problem' in newest)
      return observed({ landed: true, valueHash: 'unreadable', remark: `a secret that ${newest.problem}` });
    if (newest.kind === 'value') {
      const form = formOf(this.#target, this.#context.hash, newest.bytes);
      const valueHash = contentHash(this.#context.hash, newest.bytes, '');
      if (!ours) return observed({ landed: true, valueHash, ...form });
      if (stamps.some((stamp) => stamp.valueHash === valueHash))
        return observed({
          landed: !hasRemoval(secret),
          valueHash,
          ...form,
          ...(await this.#writes.upkeepOf(key, secret, newest.number, calls)),
        });
      // A writer changes the metadata first, so they can be older than the value.
      if ((await this.#secrets.get(key, calls))?.etag !== secret.etag) throw changedMeanwhile(key);
      // The mirror created the secret and wrote no value. The first value is of another program.
      return observed({ landed: newest.number > 1 || stamps.length > 1, valueHash, ...form });
    }
    if (!ours) return observed({ landed: true, ...unreadable[newest.kind] });
    if (newest.kind === 'disabled' && !isRecorded(secret, newest.number)) {
      // After an interrupted write, the earlier stamp describes the disabled value.
      const isInterrupted = (readAnnotation(secret).expectedVersion ?? 0) > newest.number;
      return observed({ landed: true, ...unreadable.disabled, ...(isInterrupted && { stamps: stamps.slice(0, 1) }) });
    }
    if (newest.kind === 'none' && (await this.#secrets.get(key, calls)) === null) return null;
    return observed({ landed: newest.kind === 'destroyed', valueHash: null });
  }
}
