import type { SecretClient, SecretProperties } from '@azure/keyvault-secrets';
import {
  isOwn,
  isOwnFor,
  type ObservedKey,
  type ObservedTarget,
  type Stamp,
  type Step,
  type StepResult,
} from '@env-cli/mirroring';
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
  ListedKeys,
  type StepOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';
import { decodeUtf8, encodeUtf8, shellWord } from '@env-cli/support';

import type { KeyVaultTarget } from './key-vault-target.ts';
import { finished } from './poll.ts';
import type { RenewedClient } from './renewed-client.ts';
import { writeCall } from './sdk-call.ts';
import { deletionTag, marks, stampOf, type Tags, tagsOf } from './stamp-tags.ts';
import { createdMsOf, disabled, VaultReader } from './vault-reader.ts';

/** Stands for the hash of a secret that another program deleted. Its name is not free until Key Vault purges it. */
const deletedByOthers = 'deleted-by-others';

/** Maximum number of tags of a secret. */
const tagsMax = 15;

/** Maximum age of a listing that replaces reads of values, in milliseconds. A scan lists the vault and then compares all environments. */
const listingMsMax = 60_000;
/**
 * Age of a change from which on its time identifies it, in milliseconds. Key Vault knows the time only to the second, and its clock can differ
 * from the clock of this member.
 */
const settledMs = 300_000;

type WriteStep = StepOf<'write'>;

/** A secret in a listing, which contains neither the value nor the version. */
interface ListedSecret {
  readonly tags: Tags;
  readonly updatedMs: number;
}

/** What the mirror needs to know about a value to recognise it again. */
interface KnownValue {
  readonly updatedMs: number;
  readonly version: string;
  readonly valueHash: string;
}

/** The newest version of a secret. `value` is null if the version is disabled. */
interface Current {
  readonly version: string;
  readonly value: Uint8Array | null;
  readonly properties: SecretProperties;
}

/** The secrets of one vault below a prefix. */
export class KeyVaultCalls implements StoreCalls {
  readonly #target: KeyVaultTarget;
  readonly #context: ProviderContext;
  readonly #clients: RenewedClient<SecretClient>;
  readonly #vault: VaultReader;
  readonly #listed: ListedKeys<ListedSecret>;
  /** The time of the newest complete listing on the clock of `performance.now`. */
  #listedAtMs = Number.NEGATIVE_INFINITY;
  /** Values that were read after they had settled, by key. */
  readonly #known = new Map<string, KnownValue>();
  /** The last stamp in the versions before an unmarked one, by key. */
  readonly #lastStamps = new Map<string, { readonly updatedMs: number; readonly stamp: Stamp | null }>();
  /** Versions of other programs that the mirror replaced without having seen them, by key. The drift policy decides about them. */
  readonly #overwritten = new Map<string, { readonly by: string; readonly version: string }>();

  constructor(target: KeyVaultTarget, context: ProviderContext, clients: RenewedClient<SecretClient>) {
    this.#target = target;
    this.#context = context;
    this.#clients = clients;
    this.#vault = new VaultReader(clients, target.host);
    this.#listed = new ListedKeys(
      (calls) => this.#pages(calls),
      (key) => target.names.environmentPart(key),
    );
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const { names } = this.#target;
    const wanted = new Set(keys);
    const listed = await this.#listed.group(names.environmentPart(names.key(environment, 'x')), calls);
    const observed: ObservedKey[] = [];
    await forEachConcurrently([...new Set([...keys, ...listed.keys()])], async (key) => {
      const entry = listed.get(key) ?? null;
      if (!wanted.has(key) && (entry === null || !(await this.#owns(key, environment, entry, calls)))) return;
      const found = this.#observeKnown(key, entry) ?? (await this.#observe(key, environment, wanted.has(key), calls));
      if (found !== null) observed.push(found);
    });
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    // If a step fails because of another program, the next attempt must read the value.
    for (const { key } of steps) this.#known.delete(key);
    return executeSteps(steps, {
      write: (step) => this.#write(step, calls),
      mark: (step) => this.#mark(step, calls),
      delete: (step) => this.#delete(step, calls),
    });
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const current = await this.#current(key, calls);
    if (current === null || current.version !== found.version) throw changedMeanwhile(key);
    return current.value === null ? null : variablesOf(this.#target, variables, current.value);
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    // Each deletion asks for this number. The listing contains the changes of the mirror since then.
    const isFresh = performance.now() - this.#listedAtMs <= listingMsMax;
    return (isFresh ? this.#ownedIn(this.#listed.known) : await this.#owned(calls)).length;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    yield* new Set((await this.#owned(calls)).flatMap(([, { tags }]) => stampOf(tags)?.environment ?? []));
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names, prefix } = this.#target;
    const part = environment === null ? null : names.environmentPart(names.key(environment, 'x'));
    for await (const secrets of this.#vault.secrets(calls)) {
      for (const secret of secrets) {
        const key = secret.name.toLowerCase();
        if (!key.startsWith(prefix) || (part !== null && names.environmentPart(key) !== part)) continue;
        const stamp = stampOf(secret.tags);
        if (part === '' && (stamp?.environment ?? environment) !== environment) continue;
        const value = withValues ? ((await this.#current(key, calls))?.value ?? null) : null;
        yield {
          key,
          environment: stamp?.environment ?? names.environmentOf(key),
          changedMs: updatedMsOf(secret),
          secret: true,
          ...storedValueOf(this.#target, key, value),
          stamps: async () => (stamp === null ? [] : [stamp]),
        };
      }
    }
  }

  async close(): Promise<void> {}

  /** Lists the vault again, and returns the keys with the tags of this mirror. */
  async #owned(calls: ReadCalls): Promise<readonly (readonly [key: string, secret: ListedSecret])[]> {
    return this.#ownedIn(await this.#listed.refresh(calls));
  }

  #ownedIn(
    secrets: readonly (readonly [key: string, secret: ListedSecret])[],
  ): readonly (readonly [key: string, secret: ListedSecret])[] {
    return secrets.filter(([, { tags }]) => marks(tags, this.#context.owner));
  }

  /** All secrets below the prefix. Deleted secrets are not included. */
  async *#pages(calls: ReadCalls): AsyncGenerator<(readonly [key: string, secret: ListedSecret])[]> {
    const begunMs = performance.now();
    for await (const secrets of this.#vault.secrets(calls)) {
      yield secrets
        .map((secret) => [secret.name.toLowerCase(), { tags: secret.tags ?? {}, updatedMs: updatedMsOf(secret) }] as const)
        .filter(([key]) => key.startsWith(this.#target.prefix));
    }
    this.#listedAtMs = begunMs;
  }

  /** Whether a listed secret belongs to this mirror and environment. Another program can have written its newest version without tags. */
  async #owns(key: string, environment: string, { tags, updatedMs }: ListedSecret, calls: ReadCalls): Promise<boolean> {
    const stamp = stampOf(tags) ?? (await this.#lastStamp(key, updatedMs, calls));
    return isOwnFor(stamp, this.#context.owner, environment);
  }

  /** A key whose value did not change since it was read; null if it must be read again. */
  #observeKnown(key: string, listed: ListedSecret | null): ObservedKey | null {
    const known = this.#known.get(key);
    const stamp = stampOf(listed?.tags);
    if (known === undefined || stamp === null || known.updatedMs !== listed?.updatedMs) return null;
    if (performance.now() - this.#listedAtMs > listingMsMax) return null;
    return { key, stamps: [stamp], landed: true, valueHash: known.valueHash, version: known.version };
  }

  /** Reads a key. Null if it does not exist, or if no variable needs it and it does not belong to the environment. */
  async #observe(key: string, environment: string, wanted: boolean, calls: ReadCalls): Promise<ObservedKey | null> {
    const { owner, hash } = this.#context;
    const isOurs = (stamp: Stamp | null) => isOwnFor(stamp, owner, environment);
    const current = await this.#current(key, calls);
    if (current === null) return wanted ? this.#observeDeleted(key, isOurs, calls) : null;
    const { version, value, properties } = current;
    const written = stampOf(properties.tags);
    const updatedMs = updatedMsOf(properties);
    const stamp = written ?? (await this.#lastStamp(key, updatedMs, calls));
    if (!isOurs(stamp) && !wanted) return null;
    const stamps = stamp === null ? [] : [stamp];
    if (value === null)
      return { key, stamps, landed: true, valueHash: disabled, version, remark: 'its newest version is disabled' };
    const valueHash = contentHash(hash, value, '');
    const isMarked = written !== null && properties.tags?.[deletionTag] === undefined;
    if (isMarked && Date.now() - updatedMs > settledMs && !this.#overwritten.has(key))
      this.#known.set(key, { updatedMs, version, valueHash });
    // Another program wrote the value of the mirror again without its tags, or a deletion did not happen. The mirror corrects the tags.
    const landed = isMarked || stamp?.valueHash !== valueHash;
    return { key, stamps, landed, valueHash, version };
  }

  /** Reads a key that is wanted and has no value. Null: its name is free. */
  async #observeDeleted(key: string, isOurs: (stamp: Stamp | null) => boolean, calls: ReadCalls): Promise<ObservedKey | null> {
    const found = await this.#vault.deleted(key, calls);
    if (found === null) return null;
    const stamp = stampOf(found.properties.tags);
    const isOfCluster = stamp?.clusterId === this.#context.owner.clusterId;
    if (isOfCluster && found.properties.tags?.[deletionTag] !== undefined) {
      // The mirror recovers the secret. Another mirror of this cluster can have deleted it.
      return { key, stamps: isOurs(stamp) ? [stamp] : [], landed: false, valueHash: null, version: '' };
    }
    const day = found.scheduledPurgeDate?.toISOString().slice(0, 10);
    const when = day === undefined ? 'when the vault purges it' : `on ${day}, or earlier if you purge or recover it`;
    const id = shellWord(`https://${this.#target.host}/deletedsecrets/${key}`);
    const next = isOfCluster
      ? `. To get it back with all its versions, run 'az keyvault secret recover --id ${shellWord(id)}'`
      : '';
    const remark = `it deleted the secret, and the name is free ${when}${next}`;
    return { key, stamps: [], landed: true, valueHash: deletedByOthers, version: '', remark };
  }

  /** The newest version of a secret; null if there is no such secret. */
  async #current(key: string, calls: ReadCalls): Promise<Current | null> {
    const secret = await this.#vault.get(key, '', calls);
    if (secret === null) return null;
    if (secret === disabled) {
      const [newest] = await this.#vault.versions(key, calls);
      if (newest === undefined) throw changedMeanwhile(key);
      return { version: newest.version ?? '', value: null, properties: newest };
    }
    const version = secret.properties.version ?? '';
    const lost = this.#overwritten.get(key);
    if (lost?.by !== version) return { version, value: encodeUtf8(secret.value ?? ''), properties: secret.properties };
    // The mirror replaced the change of another program. The drift policy decides as if the change were still there.
    const changed = await this.#vault.get(key, lost.version, calls);
    const value = changed === null || changed === disabled ? null : encodeUtf8(changed.value ?? '');
    return { version, value, properties: secret.properties };
  }

  /** The newest stamp in the earlier versions of a secret. Another program that writes a new version does not copy the tags. */
  async #lastStamp(key: string, updatedMs: number, calls: ReadCalls): Promise<Stamp | null> {
    const known = this.#lastStamps.get(key);
    if (known !== undefined && known.updatedMs === updatedMs) return known.stamp;
    const stamps = (await this.#vault.versions(key, calls)).flatMap(({ tags }) => stampOf(tags) ?? []);
    const stamp = stamps.toSorted((a, b) => b.epoch - a.epoch || b.revision - a.revision)[0] ?? null;
    this.#lastStamps.set(key, { updatedMs, stamp });
    return stamp;
  }

  async #write(step: WriteStep, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes, variables, found } = step;
    if (found !== null && found.valueHash === null) await this.#recover(key, calls);
    const current = await this.#current(key, calls);
    const expected = found === null ? null : found.version;
    if (expected !== '' && (current?.version ?? null) !== expected) throw changedMeanwhile(key);
    const tags = checkedTags(key, tagsOf(stamp, variables, current?.properties.tags));
    const contentType = this.#target.layout === 'blob' ? 'application/json' : current?.properties.contentType;
    const options = { tags, ...(contentType === undefined ? {} : { contentType }) };
    const written = await writeCall(
      calls,
      `writing ${key}`,
      (abortSignal) => this.#clients.current.setSecret(key, decodeUtf8(bytes), { ...options, abortSignal }),
      'write',
    );
    const version = written.properties.version ?? '';
    this.#changed(key, { tags, updatedMs: updatedMsOf(written.properties) });
    this.#overwritten.delete(key);
    await this.#checkReplaced(key, written.properties, current, calls);
    return version;
  }

  /**
   * Key Vault has no conditional writes. If another program wrote a version between the check and the write, that version is no longer the newest
   * one, but it still exists. The error names it, and the next read treats it as a change by another program.
   */
  async #checkReplaced(key: string, written: SecretProperties, expected: Current | null, calls: ReadCalls): Promise<void> {
    const lost = await this.#replacedVersion(key, written, expected, calls);
    if (lost === null) return;
    this.#overwritten.set(key, { by: written.version ?? '', version: lost });
    const problem = `another program wrote version ${lost} of ${key} at the same time. The mirror replaced it, and the vault still has it`;
    throw new TargetError('conflict', problem);
  }

  /**
   * The version that a write replaced, if it is not the expected one. Azure names the previous version only for secrets of certificates,
   * so this needs the list of all versions: one call for 25.
   */
  async #replacedVersion(
    key: string,
    { version }: SecretProperties,
    expected: Current | null,
    calls: ReadCalls,
  ): Promise<string | null> {
    const expectedMs = expected === null ? Number.NEGATIVE_INFINITY : createdMsOf(expected.properties);
    const lost = (await this.#vault.versions(key, calls)).find((each) => {
      if (each.version === version || each.version === expected?.version) return false;
      const stamp = stampOf(each.tags);
      // A late write of the previous leader is no change by another program.
      if (stamp !== null && isOwn(stamp, this.#context.owner)) return false;
      return createdMsOf(each) > expectedMs;
    });
    return lost?.version ?? null;
  }

  async #recover(key: string, calls: WriteCalls): Promise<void> {
    const doing = `recovering ${key}`;
    const poller = await writeCall(calls, doing, (abortSignal) =>
      this.#clients.current.beginRecoverDeletedSecret(key, { abortSignal }),
    );
    await finished(poller, calls, doing);
  }

  async #mark(step: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const { key, found, stamp, variables } = step;
    const current = await this.#current(key, calls);
    if (current?.version !== found.version) throw changedMeanwhile(key);
    // The wanted value is in the version of another program that the mirror replaced.
    if (current.value !== null && this.#overwritten.get(key)?.by === current.version) {
      return this.#write({ ...step, kind: 'write', bytes: current.value, attributes: '' }, calls);
    }
    await this.#tag(key, found.version, tagsOf(stamp, variables, current.properties.tags), calls);
    return found.version;
  }

  async #tag(key: string, version: string, written: Record<string, string>, calls: WriteCalls): Promise<void> {
    const tags = checkedTags(key, written);
    const properties = await writeCall(calls, `marking ${key}`, (abortSignal) =>
      this.#clients.current.updateSecretProperties(key, version, { abortSignal, tags }),
    );
    this.#changed(key, { tags, updatedMs: updatedMsOf(properties) });
  }

  /** Records a change that the mirror made. Null: the secret was deleted. */
  #changed(key: string, secret: ListedSecret | null): void {
    this.#listed.changed(key, secret);
    this.#lastStamps.delete(key);
  }

  async #delete(step: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    const { key, found } = step;
    const current = await this.#current(key, calls);
    if (current !== null) {
      if (current.version !== found.version) throw changedMeanwhile(key);
      const stamp = found.stamps.at(-1);
      // Only the tags of the newest version show later that the mirror can recover the secret.
      const tags = stamp === undefined ? null : { ...tagsOf(stamp, [], current.properties.tags), [deletionTag]: 'true' };
      // Without space for the tag, the secret counts as deleted by another program.
      if (tags !== null && Object.keys(tags).length <= tagsMax) await this.#tag(key, found.version, tags, calls);
      const doing = `deleting ${key}`;
      const poller = await writeCall(calls, doing, (abortSignal) =>
        this.#clients.current.beginDeleteSecret(key, { abortSignal }),
      );
      await finished(poller, calls, doing);
    }
    this.#changed(key, null);
    this.#overwritten.delete(key);
    return '';
  }
}

function updatedMsOf({ updatedOn }: SecretProperties): number {
  return updatedOn?.getTime() ?? 0;
}

function checkedTags(key: string, tags: Record<string, string>): Record<string, string> {
  const count = Object.keys(tags).length;
  if (count <= tagsMax) return tags;
  const problem = `${key} would have ${count} tags, and Key Vault accepts at most ${tagsMax}: remove tags of other programs`;
  throw new TargetError('refused', problem);
}
