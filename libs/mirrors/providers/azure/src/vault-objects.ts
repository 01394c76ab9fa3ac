import type { SecretProperties } from '@azure/keyvault-secrets';
import { type ObjectsRequest, type ReadCalls, type StoredObject, TargetDenial } from '@env-cli/outbox';
import { batchesOf, forEachConcurrently, reusableTagsOf, storedValueOf } from '@env-cli/provider-common';

import type { KeyVaultTarget } from './key-vault-target.ts';
import { managerOf } from './secret-properties.ts';
import { secretTagsProblem, stampOf, taggedVariableOf } from './stamp-tags.ts';
import { tagRules } from './target-options.ts';
import { type Current, denialOf, updatedMsOf, type VaultReader } from './vault-reader.ts';

/** Number of secrets that are read by name before the first is yielded. A page of a list has as many. */
const batchMax = 25;

/** The secrets of all programs below the prefix of a mirror. */
export class VaultObjects {
  readonly #target: KeyVaultTarget;
  readonly #clusterId: string;
  readonly #vault: VaultReader;

  constructor(target: KeyVaultTarget, clusterId: string, vault: VaultReader) {
    this.#target = target;
    this.#clusterId = clusterId;
    this.#vault = vault;
  }

  async *listed({ environment, withValues, billing }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names, prefix } = this.#target;
    const part = environment === null ? null : names.environmentPart(names.key(environment, 'x'));
    let denial: TargetDenial | null = null;
    let hasReadOne = false;
    for await (const secrets of this.#vault.secrets(calls)) {
      const selected = new Map<string, SecretProperties>();
      for (const secret of secrets) {
        const key = secret.name.toLowerCase();
        if (!key.startsWith(prefix)) billing?.onOutside();
        if (!key.startsWith(prefix) || (part !== null && names.environmentPart(key) !== part)) continue;
        if (part !== '' || (stampOf(secret.tags)?.environment ?? environment) === environment) selected.set(key, secret);
      }
      const values = await this.#read(withValues ? [...selected.keys()] : [], calls);
      for (const [key, secret] of selected) {
        const current = values.get(key);
        if (current instanceof TargetDenial) {
          denial = current;
          yield { ...this.#objectOf(secret, null, calls), problem: problemOf(current) };
        } else {
          hasReadOne = true;
          yield this.#objectOf(secret, current?.value ?? null, calls);
        }
      }
    }
    // The cause is then the role of the identity, and not a single secret.
    if (denial !== null && !hasReadOne) throw denial;
  }

  async *named(keys: readonly string[], withValues: boolean, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const selected = keys.map((key) => key.toLowerCase()).filter((key) => key.startsWith(this.#target.prefix));
    for (const batch of batchesOf(selected, batchMax))
      for (const [key, current] of await this.#read(batch, calls)) {
        if (current instanceof TargetDenial) {
          const environment = this.#target.names.environmentOf(key);
          yield {
            key,
            environment,
            changedMs: null,
            secret: true,
            variables: null,
            problem: problemOf(current),
            stamps: async () => [],
          };
        } else if (current !== null) yield this.#objectOf(current.properties, withValues ? current.value : null, calls);
      }
  }

  /** Reads several secrets at a time. The result has the order of the keys. */
  async #read(keys: readonly string[], calls: ReadCalls): Promise<ReadonlyMap<string, Current | TargetDenial | null>> {
    const found = new Map<string, Current | TargetDenial | null>(keys.map((key) => [key, null]));
    await forEachConcurrently(keys, async (key) => void found.set(key, await this.#vault.current(key, calls).catch(denialOf)));
    return found;
  }

  #objectOf(secret: SecretProperties, value: Uint8Array | null, calls: ReadCalls): StoredObject {
    const key = secret.name.toLowerCase();
    const stamp = stampOf(secret.tags);
    const variable = taggedVariableOf(secret.tags);
    // People can edit a tag, or copy it to another secret.
    const fits = stamp !== null && variable !== null && this.#target.names.key(stamp.environment, variable) === key;
    return {
      key,
      environment: stamp?.environment ?? this.#target.names.environmentOf(key),
      changedMs: updatedMsOf(secret),
      secret: true,
      ...storedValueOf(this.#target, key, value, fits ? variable : null),
      ...(secret.enabled === false && { problem: 'is disabled', isDisabled: true as const }),
      stamps: async () => (stamp === null ? [] : [stamp]),
      settings: async () => ({ tags: reusableTagsOf(secret.tags, tagRules), kmsKeyId: '' }),
      obstacle: () => this.#obstacleOf(key, secret, calls),
    };
  }

  async #obstacleOf(key: string, secret: SecretProperties, calls: ReadCalls): ReturnType<Required<StoredObject>['obstacle']> {
    const manager = managerOf(secret);
    if (secret.managed === true) return { problem: `is managed by ${manager!.name}, and cannot be written` };
    const problem = secretTagsProblem(secret.tags);
    if (problem !== null) return { problem };
    const earlier = stampOf(secret.tags) === null ? await this.#vault.lastStamp(key, calls).catch(denialOf) : null;
    if (earlier instanceof TargetDenial) return { problem: problemOf(earlier) };
    if (earlier !== null && earlier.clusterId !== this.#clusterId) {
      return { problem: `has an earlier version from the mirror ${earlier.mirror} of the cluster ${earlier.clusterId}` };
    }
    return manager === undefined ? null : { manager };
  }
}

function problemOf({ permission }: TargetDenial): string {
  return `cannot be read without ${permission}`;
}
