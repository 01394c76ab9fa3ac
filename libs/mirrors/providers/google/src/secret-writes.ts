import { isOwnFor, type ObservedKey } from '@env-cli/mirroring';
import { contentHash, type ProviderContext, type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import { changedMeanwhile, stampOfValue, type StepOf, tagsIn } from '@env-cli/provider-common';
import { LRUCache } from 'lru-cache';

import { creationRefused, notFound } from './failure.ts';
import type { GoogleTarget } from './google-target.ts';
import { destroysSurplus, hasAlias, keptVersionsOf, surplusOf } from './old-versions.ts';
import { removedValueOf } from './removed-value.ts';
import { isFinal, rehearseRemoval, type Removable, removeReversibly, undoRemoval } from './reversible-removal.ts';
import { isRecorded, withRecord } from './secret-removal.ts';
import {
  annotationOf,
  foreignMarksOf,
  labelsOf,
  type Marks,
  readAnnotation,
  stampAnnotation,
  withOldVersions,
} from './secret-stamp.ts';
import { type Secret, type Secrets, versionOf } from './secrets.ts';

type WriteStep = StepOf<'write'>;
type MarkStep = StepOf<'mark'>;

/** Maximum number of versions that an update destroys, so that it does not take long. */
const destroyedMax = 5;

/** Maximum number of old versions in a stamp. There are more only if the mirror may not destroy them. An annotation has at most 16 KiB. */
const oldVersionsMax = 500;

/** Maximum number of secrets with a stamp of 0.5.0 for which the mirror remembers that they have no surplus. */
const checkedMax = 10_000;

/** Executes the steps of a mirror to Secret Manager. Each method returns the new version of the key. */
export class SecretWrites {
  readonly #target: GoogleTarget;
  readonly #context: ProviderContext;
  readonly #secrets: Secrets;
  readonly #checked = new LRUCache<string, true>({ maxSize: checkedMax, sizeCalculation: () => 1 });
  /** Why Google has refused to destroy a surplus. Scans do not repeat the call. */
  #refusal: string | null = null;

  constructor(target: GoogleTarget, context: ProviderContext, secrets: Secrets) {
    this.#target = target;
    this.#context = context;
    this.#secrets = secrets;
  }

  async create(step: WriteStep, calls: WriteCalls): Promise<string> {
    const { key, bytes } = step;
    const parent = this.#secrets.parent;
    const labels = tagsIn(this.#target.optionValues['tags']!);
    const secret = {
      ...storageOf(this.#target),
      ...this.#stamped({ labels }, step, { before: null, oldVersions: [], adoptedVersion: 0, expectedVersion: 1, keptCount: 1 }),
    };
    const call = {
      method: 'createSecret',
      request: { parent, secretId: key, secret },
      routing: { parent },
      doing: `writing ${key}`,
      precondition: creationRefused,
    };
    const { response } = await calls.write((signal) => this.#secrets.connection.attempt<Secret>(call, signal), 'write');
    const version = await this.#secrets.versions.add(this.#secrets.nameOf(key), key, bytes, calls);
    this.#secrets.recent.set(key, '', { metadata: response!, version, destroyedVersion: 0 });
    return `${version} ${response?.etag ?? ''}`;
  }

  async update(step: WriteStep, found: ObservedKey, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes } = step;
    const name = this.#secrets.nameOf(key);
    const secret = await this.#unchanged(key, found, calls);
    const before = found.isDisabled ? (found.stamps.at(-1) ?? null) : stampOfValue(found);
    const oldVersions = await this.#ownVersions(step, secret, found, calls);
    const { adoptedVersion } = readAnnotation(secret);
    const marks = this.#stamped(secret, step, {
      before,
      oldVersions,
      adoptedVersion,
      expectedVersion: versionOf(found).number + 1,
      keptCount: oldVersions.length + 1 - surplusOf(oldVersions, this.#keepVersions).slice(0, destroyedMax).length,
    });
    // The etag claims the secret: a second writer fails here. Values have no etag, so nothing guards the next call.
    const claimed = await this.#annotate(key, secret, marks, calls);
    const newest = await this.#secrets.newest(key, calls);
    // An earlier attempt can have written the value, and its response was lost.
    const isWritten = newest.kind === 'value' && contentHash(this.#context.hash, newest.bytes, '') === stamp.valueHash;
    if (!isWritten && newest.number !== versionOf(found).number) throw changedMeanwhile(key);
    const version = isWritten ? newest.number : await this.#secrets.versions.add(name, key, bytes, calls);
    const write = { metadata: claimed, version, destroyedVersion: this.#secrets.recent.get(key)?.destroyedVersion ?? 0 };
    this.#secrets.recent.set(key, secret.etag ?? '', write);
    // The found version is the live one if it already had the value.
    const older = oldVersions.filter((old) => old < version);
    const destroyedVersion = await this.#destroyOld(key, claimed, older, calls);
    this.#secrets.recent.set(key, '', { ...write, destroyedVersion: Math.max(write.destroyedVersion, destroyedVersion) });
    return `${version} ${claimed.etag ?? ''}`;
  }

  async mark(step: MarkStep, calls: WriteCalls): Promise<string> {
    const { key, found } = step;
    const secret = await this.#unchanged(key, found, calls);
    if (step.isUpkeep) return this.#destroySurplus(secret, found, calls);
    const oldVersions = await this.#ownVersions(step, secret, found, calls);
    const { number } = versionOf(found);
    const adoptedVersion = oldVersions.includes(number) ? readAnnotation(secret).adoptedVersion : number;
    const { keptCount } = readAnnotation(secret);
    const marks = this.#stamped(secret, step, { before: null, oldVersions, adoptedVersion, expectedVersion: 0, keptCount });
    const marked = await this.#annotate(key, secret, marks, calls);
    const destroyedVersion = this.#secrets.recent.get(key)?.destroyedVersion ?? 0;
    this.#secrets.recent.set(key, secret.etag ?? '', { metadata: marked, version: number, destroyedVersion });
    return `${number} ${marked.etag ?? ''}`;
  }

  async release({ key, found }: StepOf<'release'>, calls: WriteCalls): Promise<string> {
    const secret = await this.#unchanged(key, found, calls);
    const metadata = await this.#annotate(key, secret, foreignMarksOf(secret), calls);
    this.#secrets.recent.set(key, secret.etag ?? '', { metadata, version: versionOf(found).number, destroyedVersion: 0 });
    return '';
  }

  /** Undoes a removal, and returns the new metadata. */
  async restore(found: ObservedKey, calls: WriteCalls, isUndo: boolean): Promise<Secret> {
    const removable = await this.#removable(found, calls);
    await (isUndo ? undoRemoval(removable) : removable.record([], 'owned'));
    return this.#secrets.recent.get(found.key)!.metadata!;
  }

  async delete(step: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    const { key, found } = step;
    const { number, etag } = versionOf(found);
    // The etag does not change with a new value, and a deletion is final.
    const newest = await this.#secrets.newest(key, calls);
    if (newest.kind !== 'none' && newest.number !== number) throw changedMeanwhile(key);
    if (!isFinal(step, this.#context.owner)) {
      await removeReversibly(await this.#removable(found, calls));
      return '';
    }
    await rehearseRemoval(found, () => this.#removable(found, calls));
    const name = this.#secrets.nameOf(key);
    const call = {
      method: 'deleteSecret',
      request: { name, etag },
      routing: { name },
      doing: `deleting ${key}`,
      expected: [notFound],
    };
    await calls.write((signal) => this.#secrets.connection.attempt(call, signal), 'write');
    this.#secrets.recent.set(key, etag, { metadata: null, version: 0, destroyedVersion: 0 });
    return '';
  }

  /** Whether a secret of the mirror has more old versions than it keeps, for example because the option was lowered. */
  async upkeepOf(
    key: string,
    secret: Secret,
    newest: number,
    calls: ReadCalls,
  ): Promise<Pick<ObservedKey, 'needsUpkeep' | 'surplusVersions' | 'note'>> {
    if (!destroysSurplus(this.#target)) return {};
    const surplus = surplusOf(keptVersionsOf(secret, newest), this.#keepVersions).filter((number) => !hasAlias(secret, number));
    if (surplus.length === 0 || this.#checked.get(key)) return {};
    if (this.#refusal !== null) return { note: `old versions of ${key} stay: ${this.#refusal}` };
    // A stamp of 0.5.0 starts with the versions that its write has destroyed.
    const isExact = readAnnotation(secret).keptCount !== null;
    for (const [at, number] of surplus.entries()) {
      if (isExact || (await this.#secrets.versions.exists(this.#secrets.nameOf(key), key, number, calls)))
        return { needsUpkeep: true, surplusVersions: surplus.length - at };
    }
    this.#checked.set(key, true);
    return {};
  }

  async #destroySurplus(secret: Secret, found: ObservedKey, calls: WriteCalls): Promise<string> {
    const { key } = found;
    const { number } = versionOf(found);
    // A version can have got an alias while the other secrets were served.
    if ((await this.#secrets.get(key, calls))?.etag !== secret.etag) throw changedMeanwhile(key);
    const kept = keptVersionsOf(secret, number);
    const surplus = surplusOf(kept, this.#keepVersions);
    try {
      for (const old of surplus)
        if (!hasAlias(secret, old)) await this.#secrets.versions.destroy(this.#secrets.nameOf(key), key, old, calls);
    } catch (error) {
      // The permission is optional, and the values are delivered.
      if (!(error instanceof TargetError) || error.class !== 'refused') throw error;
      this.#refusal = error.message;
      return found.version;
    }
    const rest = readAnnotation(secret).oldVersions.filter((old) => !surplus.includes(old));
    const annotations = withOldVersions(secret, rest, kept.length + 1 - surplus.length);
    const metadata = await this.#annotate(key, secret, { labels: secret.labels ?? {}, annotations }, calls);
    const destroyedVersion = this.#secrets.recent.get(key)?.destroyedVersion ?? 0;
    this.#secrets.recent.set(key, secret.etag ?? '', { metadata, version: number, destroyedVersion });
    return `${number} ${metadata.etag ?? ''}`;
  }

  async #removable(found: ObservedKey, calls: WriteCalls): Promise<Removable<number>> {
    const { key } = found;
    const value = removedValueOf(found, this.#context.hash);
    const { versions, recent } = this.#secrets;
    const name = this.#secrets.nameOf(key);
    const version = versionOf(found).number;
    let secret = await this.#unchanged(key, found, calls);
    const live = await versions.live(name, key, calls);
    // The list can be older than the latest write, or have a value that the mirror has not seen.
    if (found.valueHash !== null && live.at(-1)?.number !== version) throw changedMeanwhile(key);
    return {
      // Enabling a version would cancel its delayed destruction.
      versions: live
        .filter(({ scheduledDestroyTime }) => scheduledDestroyTime == null)
        .map(({ number, state }) => ({ id: number, isEnabled: state === 'ENABLED', isRecorded: isRecorded(secret, number) })),
      setEnabled: (number, isEnabled) => versions.setEnabled(name, key, number, isEnabled, calls),
      record: async (numbers, state) => {
        const { etag } = secret;
        secret = await this.#annotate(key, secret, withRecord(secret, value, numbers, state), calls);
        recent.set(key, etag ?? '', { destroyedVersion: 0, ...recent.get(key), metadata: secret, version });
      },
    };
  }

  get #keepVersions(): number {
    return Number(this.#target.optionValues['keep_versions']);
  }

  /** The metadata of a found key. Rejects as `conflict` if they changed. */
  async #unchanged(key: string, found: ObservedKey, calls: ReadCalls): Promise<Secret> {
    const secret = this.#secrets.metadata.get(found) ?? (await this.#secrets.get(key, calls));
    if (secret === null || secret.etag !== versionOf(found).etag) throw changedMeanwhile(key);
    return secret;
  }

  /** Replaces the labels and annotations. Fails as `conflict` if the secret changed. */
  async #annotate(key: string, { etag }: Secret, marks: Marks, calls: WriteCalls): Promise<Secret> {
    const name = this.#secrets.nameOf(key);
    const call = {
      method: 'updateSecret',
      request: {
        secret: { name, etag, ...marks },
        updateMask: { paths: ['labels', 'annotations'] },
      },
      routing: { 'secret.name': name },
      doing: `marking ${key}`,
    };
    const { response } = await calls.write((signal) => this.#secrets.connection.attempt<Secret>(call, signal), 'write');
    return response!;
  }

  /** Adds the stamp to the labels and annotations of a secret. */
  #stamped(marks: Marks, { stamp, variables }: WriteStep | MarkStep, more: StampDetails): Marks {
    const { labels, annotations } = foreignMarksOf(marks);
    const annotation = annotationOf({ stamp, variables: this.#target.layout === 'blob' ? [] : variables, ...more });
    return { labels: { ...labels, ...labelsOf(stamp) }, annotations: { ...annotations, [stampAnnotation]: annotation } };
  }

  /**
   * Versions that this mirror wrote. That of its latest write must have the expected number and value: another program can add the same value again,
   * or take the number after an interrupted write.
   */
  async #ownVersions(
    { key, stamp }: WriteStep | MarkStep,
    secret: Secret,
    found: ObservedKey,
    calls: ReadCalls,
  ): Promise<readonly number[]> {
    const { stamps, oldVersions, adoptedVersion, expectedVersion } = readAnnotation(secret);
    const latest = stamps.at(-1);
    if (!isOwnFor(latest, stamp, stamp.environment)) return [];
    const written = expectedVersion ?? versionOf(found).number;
    const isOwn = written > adoptedVersion && (await this.#hashOf(found, written, calls)) === latest.valueHash;
    const destroyedVersion = this.#secrets.recent.get(key)?.destroyedVersion ?? 0;
    return [...new Set(isOwn ? [...oldVersions, written] : oldVersions)]
      .filter((version) => version > destroyedVersion)
      .slice(-oldVersionsMax);
  }

  /** The hash of a version of a found secret; null if it has no value. */
  async #hashOf(found: ObservedKey, number: number, calls: ReadCalls): Promise<string | null> {
    if (number === versionOf(found).number) return found.valueHash;
    const version = await this.#secrets.versions.read(this.#secrets.nameOf(found.key), found.key, String(number), calls);
    return version.kind === 'value' ? this.#context.hash(version.bytes) : null;
  }

  /**
   * Destroys versions beyond those that the mirror keeps, and returns the last destroyed number. Failures do not matter, because the value
   * is written. The next update repeats the calls.
   */
  async #destroyOld(key: string, secret: Secret, oldVersions: readonly number[], calls: WriteCalls): Promise<number> {
    let destroyed = 0;
    for (const number of surplusOf(oldVersions, this.#keepVersions).slice(0, destroyedMax)) {
      try {
        if (!hasAlias(secret, number)) await this.#secrets.versions.destroy(this.#secrets.nameOf(key), key, number, calls);
        destroyed = number;
      } catch (error) {
        if (error instanceof TargetError) break;
        throw error;
      }
    }
    return destroyed;
  }
}

type StampDetails = Omit<Parameters<typeof annotationOf>[0], 'stamp' | 'variables'>;

/** Where a new secret is stored, and with which key. Google does not allow changes of the locations. */
function storageOf({ location, replicaLocations, kmsKey }: GoogleTarget): Secret {
  const encryption = kmsKey === '' ? {} : { customerManagedEncryption: { kmsKeyName: kmsKey } };
  if (location !== '') return encryption;
  if (replicaLocations.length === 0) return { replication: { automatic: encryption } };
  return { replication: { userManaged: { replicas: replicaLocations.map((each) => ({ location: each, ...encryption })) } } };
}
