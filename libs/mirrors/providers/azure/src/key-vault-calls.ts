import type { SecretClient, SecretProperties } from '@azure/keyvault-secrets';
import {
  isOwnFor,
  type ObservedKey,
  type ObservedTarget,
  type Stamp,
  type Step,
  type StepResult,
  type WantedKey,
} from '@env-cli/mirroring';
import {
  contentHash,
  type ImportedVariable,
  type ObjectsRequest,
  type ProviderContext,
  type ReadCalls,
  type StoredObject,
  TargetDenial,
  type WriteCalls,
} from '@env-cli/outbox';
import {
  changedMeanwhile,
  executeSteps,
  forEachConcurrently,
  formOf,
  ListedKeys,
  reclaimedStampOf,
  type StoreCalls,
  variablesOf,
} from '@env-cli/provider-common';
import { shellWord } from '@env-cli/support';

import type { KeyVaultTarget } from './key-vault-target.ts';
import type { RenewedClient } from './renewed-client.ts';
import { isAsWritten, managerOf, renewalMsOf, renewedValidityMsOf } from './secret-properties.ts';
import { marks, showsDeletion, stampOf, type Tags } from './stamp-tags.ts';
import { VaultObjects } from './vault-objects.ts';
import { createdMsOf, denialOf, disabled, updatedMsOf, VaultReader } from './vault-reader.ts';
import { VaultWriter } from './vault-writer.ts';

/** Stands for the hash of a secret that another program deleted. Its name is not free until Key Vault purges it. */
const deletedByOthers = 'deleted-by-others';

/** Stands for the hash of a secret that the identity may not read. */
const denied = 'denied';

const disabledValue = { landed: true, valueHash: disabled, isDisabled: true, remark: 'its newest version is disabled' } as const;

/** Maximum age of a listing that replaces reads of values, in milliseconds. A scan lists the vault and then compares all environments. */
const listingMsMax = 60_000;
/**
 * Age of a change from which on its time identifies it, in milliseconds. Key Vault knows the time only to the second, and its clock can differ
 * from the clock of this member.
 */
const settledMs = 300_000;

/** A secret in a listing, which contains neither the value nor the version. */
interface ListedSecret {
  readonly name: string;
  readonly tags: Tags;
  readonly updatedMs: number;
}

/** What the mirror needs to know about a value to recognise it again. */
interface KnownValue {
  readonly updatedMs: number;
  readonly renewalMs: number;
  readonly found: ObservedKey;
}

/** The secrets of one vault below a prefix. */
export class KeyVaultCalls implements StoreCalls {
  readonly #target: KeyVaultTarget;
  readonly #context: ProviderContext;
  readonly #writer: VaultWriter;
  readonly #vault: VaultReader;
  readonly #listed: ListedKeys<ListedSecret>;
  /** The time of the newest complete listing on the clock of `performance.now`. */
  #listedAtMs = Number.NEGATIVE_INFINITY;
  /** Values that were read after they had settled, by key. */
  readonly #known = new Map<string, KnownValue>();
  /** The last stamp in the versions before an unmarked one, by key. */
  readonly #lastStamps = new Map<string, { readonly updatedMs: number; readonly stamp: Stamp | null }>();

  constructor(target: KeyVaultTarget, context: ProviderContext, clients: RenewedClient<SecretClient>) {
    this.#target = target;
    this.#context = context;
    this.#writer = new VaultWriter(target, context, clients, {
      nameOf: async (key, calls) => (await this.#listed.group(target.names.environmentPart(key), calls)).get(key)?.name,
      changed: (key, newest) => {
        this.#listed.changed(key, newest === null ? null : listedOf(newest));
        this.#lastStamps.delete(key);
      },
    });
    this.#vault = new VaultReader(clients, target.host);
    this.#listed = new ListedKeys(
      (calls) => this.#pages(calls),
      (key) => target.names.environmentPart(key),
    );
  }

  async read(
    environment: string,
    keys: readonly string[],
    calls: ReadCalls,
    content?: readonly WantedKey[],
  ): Promise<ObservedTarget> {
    const { names } = this.#target;
    const asked = new Set(keys);
    const wanted = new Set(content?.map(({ key }) => key) ?? keys);
    const listed = await this.#listed.group(names.environmentPart(names.key(environment, 'x')), calls);
    const observed: ObservedKey[] = [];
    await forEachConcurrently([...new Set([...keys, ...listed.keys()])], async (key) => {
      const entry = listed.get(key) ?? null;
      if (!asked.has(key) && (entry === null || !(await this.#owns(key, environment, entry, calls)))) return;
      const found =
        this.#observeKnown(key, entry) ??
        (await this.#observe(key, environment, { asked: asked.has(key), wanted: wanted.has(key) }, calls).catch(denialOf));
      if (found instanceof TargetDenial) {
        // The secret of another program blocks only its own variable.
        if (entry === null || (await this.#owns(key, environment, entry, calls))) throw found;
        const remark = `it cannot be read without ${found.permission}`;
        observed.push({ key, stamps: [], landed: true, valueHash: denied, version: '', remark });
      } else if (found !== null) observed.push(found);
    });
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    // If a step fails because of another program, the next attempt must read the value.
    for (const { key } of steps) this.#known.delete(key);
    return executeSteps(steps, {
      write: (step) => this.#writer.write(step, calls),
      mark: (step) => this.#writer.mark(step, calls),
      delete: (step) => this.#writer.delete(step, calls),
      release: (step) => this.#writer.release(step, calls),
    });
  }

  /** The mirror created a secret if the first version was written with its stamp. An adoption adds the stamp later. */
  async wasCreated({ key, version }: ObservedKey, _sinceMs: number, calls: ReadCalls): Promise<boolean> {
    // The versions of a deleted secret cannot be listed.
    const versions = version === '' ? [] : await this.#vault.versions(key, calls).catch(denialOf);
    if (versions instanceof TargetDenial || versions.length === 0) return false;
    const first = versions.filter((each) => createdMsOf(each) === createdMsOf(versions.at(-1)!));
    return first.every((each) => marks(each.tags, this.#context.owner) && isAsWritten(each));
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const current = await this.#writer.current(key, calls);
    if (current === null || current.version !== found.version) throw changedMeanwhile(key);
    return current.value === null ? null : variablesOf(this.#target, variables, current.value);
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    return (await this.#owned(calls)).length;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    yield* new Set((await this.#owned(calls)).flatMap(([, { tags }]) => stampOf(tags)?.environment ?? []));
  }

  objects(request: ObjectsRequest, calls: ReadCalls): AsyncIterable<StoredObject> {
    const objects = new VaultObjects(this.#target, this.#context.owner.clusterId, this.#vault);
    return request.keys === undefined ? objects.listed(request, calls) : objects.named(request.keys, request.withValues, calls);
  }

  async close(): Promise<void> {}

  /** Lists the vault again, and returns the keys with the tags of this mirror. */
  async #owned(calls: ReadCalls): Promise<readonly (readonly [key: string, secret: ListedSecret])[]> {
    return (await this.#listed.refresh(calls)).filter(([, { tags }]) => marks(tags, this.#context.owner));
  }

  /** All secrets below the prefix. Deleted secrets are not included. */
  async *#pages(calls: ReadCalls): AsyncGenerator<(readonly [key: string, secret: ListedSecret])[]> {
    const begunMs = performance.now();
    for await (const secrets of this.#vault.secrets(calls)) {
      yield secrets
        .map((secret) => [secret.name.toLowerCase(), listedOf(secret)] as const)
        .filter(([key]) => key.startsWith(this.#target.prefix));
    }
    this.#listedAtMs = begunMs;
  }

  /** Whether a listed secret belongs to this mirror and environment. Another program can have written its newest version without tags. */
  async #owns(key: string, environment: string, { tags, updatedMs }: ListedSecret, calls: ReadCalls): Promise<boolean> {
    const stamp = stampOf(tags) ?? (await this.#lastStamp(key, updatedMs, calls).catch(denialOf));
    return !(stamp instanceof TargetDenial) && isOwnFor(stamp, this.#context.owner, environment);
  }

  /** A key whose value did not change since it was read; null if it must be read again. */
  #observeKnown(key: string, listed: ListedSecret | null): ObservedKey | null {
    const known = this.#known.get(key);
    const stamp = stampOf(listed?.tags);
    if (known === undefined || stamp === null || known.updatedMs !== listed?.updatedMs) return null;
    if (performance.now() - this.#listedAtMs > listingMsMax || Date.now() >= known.renewalMs) return null;
    return { ...known.found, stamps: [stamp] };
  }

  /** Reads a key. Null if it does not exist, or if no variable needs it and it does not belong to the environment. */
  async #observe(
    key: string,
    environment: string,
    { asked, wanted }: { readonly asked: boolean; readonly wanted: boolean },
    calls: ReadCalls,
  ): Promise<ObservedKey | null> {
    const { owner, hash } = this.#context;
    const current = await this.#writer.current(key, calls);
    // The deleted secret of a removed variable would be deleted again, and count for the delete brake each time.
    if (current === null) return wanted ? this.#observeDeleted(key, environment, calls) : null;
    const { version, value, properties } = current;
    const written = stampOf(properties.tags);
    const updatedMs = updatedMsOf(properties);
    const stamp = written ?? (await this.#lastStamp(key, updatedMs, calls));
    if (!isOwnFor(stamp, owner, environment) && !asked) return null;
    const manager = managerOf(properties);
    const secret = { key, stamps: stamp === null ? [] : [stamp], version, ...(manager && { manager }) };
    if (value === null) return { ...secret, ...disabledValue };
    const valueHash = contentHash(hash, value, '');
    const isMarked = written !== null && !showsDeletion(properties.tags);
    // Another program wrote the value of the mirror again without its tags, or a deletion did not happen. The mirror corrects the tags.
    const landed = isMarked || stamp?.valueHash !== valueHash;
    const renewedValidityMs = renewedValidityMsOf(this.#target, properties);
    const found = {
      ...secret,
      landed,
      valueHash,
      ...formOf(this.#target, hash, value),
      ...(renewedValidityMs !== null && { renewedValidityMs }),
    };
    const renewalMs = renewalMsOf(this.#target, properties);
    if (isMarked && Date.now() - updatedMs > settledMs && !this.#writer.hasOverwritten(key))
      this.#known.set(key, { updatedMs, renewalMs, found });
    return current.readMs >= renewalMs ? { ...found, needsRenewal: true } : found;
  }

  /** Reads a key that is wanted and has no value. Null: its name is free. */
  async #observeDeleted(key: string, environment: string, calls: ReadCalls): Promise<ObservedKey | null> {
    const found = await this.#vault.deleted(key, calls);
    if (found === null) return null;
    const { tags, enabled } = found.properties;
    const stamp = reclaimedStampOf(stampOf(tags), this.#context.owner, environment);
    if (stamp !== null && showsDeletion(tags)) {
      // A write recovers the secret.
      return { key, stamps: [stamp], version: '', ...(enabled === false ? disabledValue : { landed: false, valueHash: null }) };
    }
    const day = found.scheduledPurgeDate?.toISOString().slice(0, 10);
    const when = day === undefined ? 'when the vault purges it' : `on ${day}, or earlier if you purge or recover it`;
    const id = shellWord(`https://${this.#target.host}/deletedsecrets/${key}`);
    const next =
      stamp !== null ? `. To get it back with all its versions, run 'az keyvault secret recover --id ${shellWord(id)}'` : '';
    const remark = `it deleted the secret, and the name is free ${when}${next}`;
    return { key, stamps: [], landed: true, valueHash: deletedByOthers, version: '', remark };
  }

  /** The newest stamp in the earlier versions of a secret. They are listed again only after a change. */
  async #lastStamp(key: string, updatedMs: number, calls: ReadCalls): Promise<Stamp | null> {
    const known = this.#lastStamps.get(key);
    if (known !== undefined && known.updatedMs === updatedMs) return known.stamp;
    const stamp = await this.#vault.lastStamp(key, calls);
    this.#lastStamps.set(key, { updatedMs, stamp });
    return stamp;
  }
}

function listedOf(secret: SecretProperties): ListedSecret {
  return { name: secret.name, tags: secret.tags ?? {}, updatedMs: updatedMsOf(secret) };
}
