import type { SecretClient, SecretProperties } from '@azure/keyvault-secrets';
import { isOwn, isOwnFor, type Stamp, type StampOwner } from '@env-cli/mirroring';
import { type KeyedHash, type ProviderContext, type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import { changedMeanwhile, needsWriteAfterRestore, type StepOf } from '@env-cli/provider-common';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { KeyVaultTarget } from './key-vault-target.ts';
import { finished } from './poll.ts';
import type { RenewedClient } from './renewed-client.ts';
import { writeCall } from './sdk-call.ts';
import { keptTimesOf, mayBeRenewed, nextPropertiesOf } from './secret-properties.ts';
import { deletionTagsOf, foreignTagsOf, secretTagsMax, secretTagsProblem, stampOf, type Tags, tagsOf } from './stamp-tags.ts';
import { createdMsOf, type Current, disabled, VaultReader } from './vault-reader.ts';

/** The listing of the vault that a mirror keeps. */
interface Listing {
  /** The name of a secret in its own case. Undefined if it is not listed. */
  nameOf(key: string, calls: ReadCalls): Promise<string | undefined>;
  /** Records the newest version after a change. Null: the secret was deleted. */
  changed(key: string, newest: SecretProperties | null): void;
}

/** Executes the steps of a mirror in a vault. Each returns the new version of its secret. */
export class VaultWriter {
  readonly #target: KeyVaultTarget;
  readonly #owner: StampOwner;
  readonly #hash: KeyedHash;
  readonly #clients: RenewedClient<SecretClient>;
  readonly #vault: VaultReader;
  readonly #listing: Listing;
  /** Versions of other programs that the mirror replaced without having seen them, by key. The drift policy decides about them. */
  readonly #overwritten = new Map<string, { readonly by: string; readonly version: string }>();

  constructor(target: KeyVaultTarget, { owner, hash }: ProviderContext, clients: RenewedClient<SecretClient>, listing: Listing) {
    this.#target = target;
    this.#owner = owner;
    this.#hash = hash;
    this.#clients = clients;
    this.#vault = new VaultReader(clients, target.host);
    this.#listing = listing;
  }

  /** Whether the last write replaced a version that the mirror had not seen. */
  hasOverwritten(key: string): boolean {
    return this.#overwritten.has(key);
  }

  /** The newest version of a secret. If it replaced the change of another program, it has that value, so that the drift policy decides. */
  async current(key: string, calls: ReadCalls): Promise<Current | null> {
    const current = await this.#vault.current(key, calls);
    const lost = this.#overwritten.get(key);
    if (current === null || current.value === null || lost?.by !== current.version) return current;
    const changed = await this.#vault.get(key, lost.version, calls);
    return { ...current, value: changed === null || changed === disabled ? null : encodeUtf8(changed.value ?? '') };
  }

  async write(step: StepOf<'write'>, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes, found } = step;
    const isDeleted = found?.version === '';
    const current = await (isDeleted ? this.#recover(key, found.stamps.at(-1), calls) : this.current(key, calls));
    if (!isDeleted && current?.version !== found?.version) throw changedMeanwhile(key);
    const keepsTimes = current !== null && !mayBeRenewed(this.#target, current.properties);
    if (isDeleted && current?.value && !needsWriteAfterRestore(this.#target, step, this.#hash(current.value)) && keepsTimes)
      return this.mark({ ...step, kind: 'mark', found: { ...found, version: current.version } }, calls);
    const isSameValue = found?.stamps.at(-1)?.valueHash === stamp.valueHash && found.isDisabled;
    const tags = checkedTagsOf(step, current?.properties ?? this.#target);
    const options = {
      tags,
      ...nextPropertiesOf(this.#target, stamp.origin, current?.properties, current?.readMs ?? Date.now()),
      ...(keepsTimes && isSameValue && keptTimesOf(current.properties)),
    };
    // Programs that list the vault can depend on the case of a name.
    const name = current === null ? key : ((await this.#listing.nameOf(key, calls)) ?? current.properties.name);
    const written = await writeCall(
      calls,
      `writing ${key}`,
      (abortSignal) => this.#clients.current.setSecret(name, decodeUtf8(bytes), { ...options, abortSignal }),
      'write',
    );
    const version = written.properties.version ?? '';
    this.#listing.changed(key, written.properties);
    this.#overwritten.delete(key);
    await this.#checkReplaced(key, written.properties, current, calls);
    return version;
  }

  async mark(step: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const { key, found } = step;
    const current = await this.current(key, calls);
    if (current?.version !== found.version) throw changedMeanwhile(key);
    // The wanted value is in the version of another program that the mirror replaced.
    if (current.value !== null && this.#overwritten.get(key)?.by === current.version) {
      return this.write({ ...step, kind: 'write', bytes: current.value, attributes: '' }, calls);
    }
    await this.#tag(key, current, checkedTagsOf(step, current.properties), calls);
    return found.version;
  }

  async delete(step: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    const { key, found } = step;
    const current = await this.current(key, calls);
    if (current !== null) {
      if (current.version !== found.version) throw changedMeanwhile(key);
      const stamp = found.stamps.at(-1);
      // Only the tags of the newest version show later that the mirror can recover the secret.
      const tags = stamp === undefined ? null : deletionTagsOf(stamp, current.properties.tags);
      // Without space for a stamp, the secret counts as deleted by another program.
      if (tags !== null && Object.keys(tags).length <= secretTagsMax) await this.#tag(key, current, tags, calls);
      const doing = `deleting ${key}`;
      const poller = await writeCall(calls, doing, (abortSignal) =>
        this.#clients.current.beginDeleteSecret(key, { abortSignal }),
      );
      await finished(poller, calls, doing);
    }
    this.#listing.changed(key, null);
    this.#overwritten.delete(key);
    return '';
  }

  /** Removes the stamps of all versions, also those of earlier mirrors of the cluster, which would otherwise own the secret again. */
  async release({ key, found }: StepOf<'release'>, calls: WriteCalls): Promise<string> {
    const current = await this.#vault.current(key, calls);
    if (current === null) return '';
    const isOurs = ({ tags }: SecretProperties) => isOwnFor(stampOf(tags), this.#owner, found.stamps.at(-1)?.environment ?? '');
    const { version, properties } = current;
    if (stampOf(properties.tags) !== null && !isOurs(properties)) throw changedMeanwhile(key);
    const earlier = (await this.#vault.versions(key, calls)).filter(
      (each) => each.version !== version && stampOf(each.tags)?.clusterId === this.#owner.clusterId,
    );
    // The newest stamp of this mirror is removed last, so that a new leader finds the secret and continues.
    for (const each of earlier.toReversed().toSorted((a, b) => Number(isOurs(a)) - Number(isOurs(b)))) {
      await this.#update(each, foreignTagsOf(each.tags), calls);
    }
    const tags = foreignTagsOf(properties.tags);
    if (Object.keys(properties.tags ?? {}).length > Object.keys(tags).length) await this.#tag(key, current, tags, calls);
    else this.#listing.changed(key, properties);
    this.#overwritten.delete(key);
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
      if (stamp !== null && isOwn(stamp, this.#owner)) return false;
      return createdMsOf(each) > expectedMs;
    });
    return lost?.version ?? null;
  }

  /** Recovers a deleted secret, and returns its newest version. */
  async #recover(key: string, stamp: Stamp | undefined, calls: WriteCalls): Promise<Current> {
    const doing = `recovering ${key}`;
    const poller = await writeCall(calls, doing, (abortSignal) =>
      this.#clients.current.beginRecoverDeletedSecret(key, { abortSignal }),
    );
    await finished(poller, calls, doing);
    const current = await this.current(key, calls);
    if (current === null) throw changedMeanwhile(key);
    if (stamp !== undefined) await this.#tag(key, current, tagsOf(stamp, [], current.properties.tags, secretTagsMax), calls);
    return current;
  }

  async #tag(key: string, { properties }: Current, tags: Tags, calls: WriteCalls): Promise<void> {
    const name = (await this.#listing.nameOf(key, calls)) ?? properties.name;
    this.#listing.changed(key, await this.#update({ ...properties, name }, tags, calls));
  }

  #update({ name, version = '' }: SecretProperties, tags: Tags, calls: WriteCalls): Promise<SecretProperties> {
    return writeCall(calls, `changing the tags of ${name}`, (abortSignal) =>
      this.#clients.current.updateSecretProperties(name, version, { abortSignal, tags }),
    );
  }
}

function checkedTagsOf({ key, stamp, variables }: StepOf<'write' | 'mark'>, { tags }: Pick<SecretProperties, 'tags'>): Tags {
  const problem = secretTagsProblem(tags);
  if (problem !== null) throw new TargetError('refused', `${key} ${problem}`);
  return tagsOf(stamp, variables, tags, secretTagsMax);
}
