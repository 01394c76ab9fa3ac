import type { protos } from '@google-cloud/secret-manager';
// The index of the package also loads the beta API and 1.2 MB of message classes that this client does not use.
import { SecretManagerServiceClient } from '@google-cloud/secret-manager/build/src/v1/index.js';
import {
  isOwn,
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
  TargetError,
  type WriteCalls,
} from '@env-cli/outbox';
import {
  changedMeanwhile,
  executeSteps,
  forEachConcurrently,
  stampOfValue,
  type StepOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';

import { Connection } from './connection.ts';
import { creationRefused, notFound } from './failure.ts';
import type { GoogleSettings } from './google-settings.ts';
import type { GoogleTarget } from './google-target.ts';
import { RecentWrites } from './recent-writes.ts';
import { annotationOf, filterOf, labelsOf, readAnnotation, stampAnnotation } from './secret-stamp.ts';
import { type NewestVersion, SecretVersions } from './secret-versions.ts';

type Secret = protos.google.cloud.secretmanager.v1.ISecret;
type SecretPage = protos.google.cloud.secretmanager.v1.IListSecretsResponse;
type WriteStep = StepOf<'write'>;
type MarkStep = StepOf<'mark'>;

/** Maximum number of secrets in a page (ListSecretsRequest.page_size in service.proto). */
const pageMax = 25_000;
/** Maximum number of versions that an update destroys, so that it does not take long. */
const destroyedMax = 5;

/** Maximum number of old versions in a stamp. There are more only if the mirror may not destroy them. An annotation has at most 16 KiB. */
const oldVersionsMax = 500;

/** Stand for the hash of a value that cannot be read. No real hash is equal to them. */
const unreadable = {
  none: { valueHash: 'no-value', remark: 'a secret without a value' },
  destroyed: { valueHash: 'no-value', remark: 'a secret whose newest version is destroyed' },
  disabled: { valueHash: 'disabled', remark: 'a secret whose newest version is disabled' },
} as const;

/** Time between two checks whether Google lists a new secret, in milliseconds. */
const listDelayMs = 30_000;

/** The secrets of one project and location below a prefix. */
export class SecretCalls implements StoreCalls {
  readonly #target: GoogleTarget;
  readonly #context: ProviderContext;
  readonly #connection: Connection;
  readonly #versions: SecretVersions;
  readonly #recent = new RecentWrites<Secret>();
  /** The metadata behind the keys of the latest reads. An update then needs no further read of the scarce quota. */
  readonly #metadata = new WeakMap<ObservedKey, Secret>();

  constructor(target: GoogleTarget, context: ProviderContext, settings: GoogleSettings) {
    this.#target = target;
    this.#context = context;
    this.#connection = new Connection({ service: 'secretmanager', place: target, settings, client: SecretManagerServiceClient });
    this.#versions = new SecretVersions(this.#connection);
  }

  async read(
    environment: string,
    keys: readonly string[],
    calls: ReadCalls,
    wanted: readonly WantedKey[] = [],
  ): Promise<ObservedTarget> {
    const wantedKeys = new Set(wanted.map(({ key }) => key));
    const listed = new Map<string, Secret>();
    for await (const secret of this.#owned(calls, environment)) listed.set(keyOf(secret), secret);
    const observed: ObservedKey[] = [];
    await forEachConcurrently([...new Set([...keys, ...listed.keys(), ...this.#recentKeys(environment)])], async (key) => {
      const secret = listed.get(key) ?? (await this.#secret(key, calls));
      if (secret === null) return wantedKeys.has(key) ? undefined : this.#checkDeleted(key, calls);
      const found = await this.#observe(key, secret, environment, keys.includes(key), calls);
      if (found !== null) observed.push(found);
    });
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return executeSteps(steps, {
      write: (step) => (step.found === null ? this.#create(step, calls) : this.#update(step, step.found, calls)),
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
    const newest = await this.#newest(key, calls);
    if (newest.number !== versionOf(found).number) throw changedMeanwhile(key);
    return newest.kind === 'value' ? variablesOf(this.#target, variables, newest.bytes) : null;
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const secret of this.#owned(calls, null)) count += secret.name === '' ? 0 : 1;
    return count;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const found = new Set([...this.#recent.existing()].flatMap(([, secret]) => stampsOf(secret).at(-1)?.environment ?? []));
    for await (const secret of this.#owned(calls, null)) found.add(stampsOf(secret).at(-1)!.environment);
    yield* found;
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names } = this.#target;
    const part = environment === null ? null : names.environmentPart(names.key(environment, 'x'));
    for await (const secret of this.#listed(calls, '')) {
      const key = keyOf(secret);
      if (part !== null && names.environmentPart(key) !== part) continue;
      const { stamps, variable } = readAnnotation(secret.annotations?.[stampAnnotation]);
      if (part === '' && (stamps.at(-1)?.environment ?? environment) !== environment) continue;
      const newest = withValues ? await this.#newest(key, calls) : null;
      yield {
        key,
        environment: stamps.at(-1)?.environment ?? names.environmentOf(key),
        changedMs: null,
        secret: true,
        ...storedValueOf(this.#target, key, newest?.kind === 'value' ? newest.bytes : null, variable),
        stamps: async () => stamps,
      };
    }
  }

  async close(): Promise<void> {
    await this.#connection.close();
  }

  /** The names of secrets that this process wrote for an environment. A list can be older than they are. */
  #recentKeys(environment: string): readonly string[] {
    const labels = Object.entries(labelsOf({ ...this.#context.owner, environment }));
    return [...this.#recent.existing()].flatMap(([key, secret]) =>
      labels.every(([name, value]) => secret.labels?.[name] === value) ? [key] : [],
    );
  }

  /** Secrets with this mirror's stamp, of one environment or of all. */
  async *#owned(calls: ReadCalls, environment: string | null): AsyncGenerator<Secret> {
    const { owner } = this.#context;
    for await (const secret of this.#listed(calls, filterOf(owner, environment))) {
      const newest = stampsOf(secret).at(-1);
      if (newest === undefined || !isOwn(newest, owner)) continue;
      if (environment === null || newest.environment === environment) yield secret;
    }
  }

  /** Secrets below the prefix that match a filter. An empty filter matches all. */
  async *#listed(calls: ReadCalls, filter: string): AsyncGenerator<Secret> {
    const parent = this.#parent;
    const request = { parent, filter, pageSize: pageMax };
    let pageToken = '';
    do {
      const call = {
        method: 'listSecrets',
        request: { ...request, pageToken },
        routing: { parent },
        doing: `listing the secrets of ${parent}`,
        isPage: true,
      } as const;
      const page = await calls.read((signal) => this.#connection.attempt<SecretPage>(call, signal), 'read');
      for (const listed of page.response?.secrets ?? []) {
        const secret = this.#recent.current(keyOf(listed), listed);
        if (secret !== null && keyOf(secret).startsWith(this.#prefix)) yield secret;
      }
      pageToken = page.response?.nextPageToken ?? '';
    } while (pageToken !== '');
  }

  /** The metadata of a secret; null if it does not exist. */
  async #secret(key: string, calls: ReadCalls): Promise<Secret | null> {
    const name = this.#nameOf(key);
    const call = { method: 'getSecret', request: { name }, routing: { name }, doing: `reading ${key}`, expected: [notFound] };
    const { response } = await calls.read((signal) => this.#connection.attempt<Secret>(call, signal), 'read');
    if (response !== null) return this.#recent.current(key, response);
    const recent = this.#recent.get(key)?.metadata ?? null;
    // Google can report for some minutes that a new secret does not exist. Its version, read by its number, shows whether it does.
    return recent === null || (await this.#newest(key, calls)).kind === 'none' ? null : recent;
  }

  /** Rejects if a secret of an earlier revision exists, although Google reports that it does not. A withdrawal would miss it. */
  async #checkDeleted(key: string, calls: ReadCalls): Promise<void> {
    const first = await this.#versions.newest(this.#nameOf(key), key, 1, calls);
    if (first.kind !== 'none') throw new TargetError('in-progress', `Google does not list ${key} yet`, listDelayMs);
  }

  #newest(key: string, calls: ReadCalls): Promise<NewestVersion> {
    return this.#versions.newest(this.#nameOf(key), key, this.#recent.get(key)?.version ?? 0, calls);
  }

  async #observe(
    key: string,
    secret: Secret,
    environment: string,
    wanted: boolean,
    calls: ReadCalls,
  ): Promise<ObservedKey | null> {
    const stamps = stampsOf(secret);
    const owner = stamps.at(-1);
    const ours = isOwnFor(owner, this.#context.owner, environment);
    if (!ours && !wanted) return null;
    const newest = await this.#newest(key, calls);
    const version = `${newest.number} ${secret.etag ?? ''}`;
    const observed = (rest: Omit<ObservedKey, 'key' | 'stamps' | 'version'>): ObservedKey => {
      const found = { key, stamps, version, ...rest };
      this.#metadata.set(found, secret);
      return found;
    };
    if (newest.kind === 'value') {
      const valueHash = contentHash(this.#context.hash, newest.bytes, '');
      if (!ours || stamps.some((stamp) => stamp.valueHash === valueHash)) return observed({ landed: true, valueHash });
      // A writer changes the metadata first, so they can be older than the value.
      if ((await this.#secret(key, calls))?.etag !== secret.etag) throw changedMeanwhile(key);
      // The mirror created the secret and wrote no value. The first value is of another program.
      return observed({ landed: newest.number > 1 || stamps.length > 1, valueHash });
    }
    if (!ours || newest.kind === 'disabled') return observed({ landed: true, ...unreadable[newest.kind] });
    if (newest.kind === 'none' && (await this.#secret(key, calls)) === null) return null;
    return observed({ landed: newest.kind === 'destroyed', valueHash: null });
  }

  async #create(step: WriteStep, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes } = step;
    const parent = this.#parent;
    const secret = {
      ...storageOf(this.#target),
      labels: labelsOf(stamp),
      annotations: { [stampAnnotation]: this.#annotation(step, { before: null, oldVersions: [], adoptedVersion: 0 }) },
    };
    const call = {
      method: 'createSecret',
      request: { parent, secretId: key, secret },
      routing: { parent },
      doing: `writing ${key}`,
      precondition: creationRefused,
    };
    const { response } = await calls.write((signal) => this.#connection.attempt<Secret>(call, signal), 'write');
    const version = await this.#versions.add(this.#nameOf(key), key, bytes, calls);
    this.#recent.set(key, '', { metadata: response!, version, destroyedVersion: 0 });
    return `${version} ${response?.etag ?? ''}`;
  }

  async #update(step: WriteStep, found: ObservedKey, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes } = step;
    const name = this.#nameOf(key);
    const secret = await this.#unchanged(key, found, calls);
    const before = stampOfValue(found);
    const oldVersions = this.#ownVersions(key, secret, found);
    // The etag claims the secret: a second writer fails here. Values have no etag, so nothing guards the next call.
    const claimed = await this.#annotate(secret, step, { before, oldVersions, adoptedVersion: 0 }, calls);
    const newest = await this.#newest(key, calls);
    // An earlier attempt can have written the value, and its response was lost.
    const isWritten = newest.kind === 'value' && contentHash(this.#context.hash, newest.bytes, '') === stamp.valueHash;
    if (!isWritten && newest.number !== versionOf(found).number) throw changedMeanwhile(key);
    const version = isWritten ? newest.number : await this.#versions.add(name, key, bytes, calls);
    const write = { metadata: claimed, version, destroyedVersion: this.#recent.get(key)?.destroyedVersion ?? 0 };
    this.#recent.set(key, secret.etag ?? '', write);
    // The found version is the live one if it already had the value.
    const older = oldVersions.filter((old) => old < version);
    const destroyedVersion = await this.#destroyOld(name, key, older, calls);
    this.#recent.set(key, '', { ...write, destroyedVersion: Math.max(write.destroyedVersion, destroyedVersion) });
    return `${version} ${claimed.etag ?? ''}`;
  }

  async #mark(step: MarkStep, calls: WriteCalls): Promise<string> {
    const { key, found } = step;
    const secret = await this.#unchanged(key, found, calls);
    const { oldVersions, adoptedVersion } = readAnnotation(secret.annotations?.[stampAnnotation]);
    const { number } = versionOf(found);
    const isOwnValue = stampOfValue(found) !== null;
    const marked = await this.#annotate(
      secret,
      step,
      { before: null, oldVersions, adoptedVersion: isOwnValue ? adoptedVersion : number },
      calls,
    );
    const destroyedVersion = this.#recent.get(key)?.destroyedVersion ?? 0;
    this.#recent.set(key, secret.etag ?? '', { metadata: marked, version: number, destroyedVersion });
    return `${number} ${marked.etag ?? ''}`;
  }

  async #delete({ key, found }: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    const { number, etag } = versionOf(found);
    // The etag does not change with a new value, and a deletion is final.
    const newest = await this.#newest(key, calls);
    if (newest.kind !== 'none' && newest.number !== number) throw changedMeanwhile(key);
    const name = this.#nameOf(key);
    const call = {
      method: 'deleteSecret',
      request: { name, etag },
      routing: { name },
      doing: `deleting ${key}`,
      expected: [notFound],
    };
    await calls.write((signal) => this.#connection.attempt(call, signal), 'write');
    this.#recent.set(key, etag, { metadata: null, version: 0, destroyedVersion: 0 });
    return '';
  }

  /** The metadata of a found key. Rejects as `conflict` if they changed. */
  async #unchanged(key: string, found: ObservedKey, calls: ReadCalls): Promise<Secret> {
    const secret = this.#metadata.get(found) ?? (await this.#secret(key, calls));
    if (secret === null || secret.etag !== versionOf(found).etag) throw changedMeanwhile(key);
    return secret;
  }

  /** Writes the stamp and keeps the labels and annotations of other programs. Fails as `conflict` if the secret changed. */
  async #annotate(secret: Secret, step: WriteStep | MarkStep, more: StampDetails, calls: WriteCalls): Promise<Secret> {
    const { key, stamp } = step;
    const name = this.#nameOf(key);
    const call = {
      method: 'updateSecret',
      request: {
        secret: {
          name,
          etag: secret.etag,
          labels: { ...secret.labels, ...labelsOf(stamp) },
          annotations: { ...secret.annotations, [stampAnnotation]: this.#annotation(step, more) },
        },
        updateMask: { paths: ['labels', 'annotations'] },
      },
      routing: { 'secret.name': name },
      doing: `marking ${key}`,
    };
    const { response } = await calls.write((signal) => this.#connection.attempt<Secret>(call, signal), 'write');
    return response!;
  }

  #annotation({ stamp, variables }: WriteStep | MarkStep, more: StampDetails): string {
    return annotationOf({ stamp, variables: this.#target.layout === 'blob' ? [] : variables, ...more });
  }

  /** Versions that this mirror wrote, including the found one. Another program can have written a newer one since. */
  #ownVersions(key: string, secret: Secret, found: ObservedKey): readonly number[] {
    const { oldVersions, adoptedVersion } = readAnnotation(secret.annotations?.[stampAnnotation]);
    const recent = this.#recent.get(key);
    const newest = stampOfValue(found) === null ? (recent?.version ?? 0) : versionOf(found).number;
    const own = newest === 0 || newest === adoptedVersion ? oldVersions : [...oldVersions, newest];
    return [...new Set(own)].filter((version) => version > (recent?.destroyedVersion ?? 0)).slice(-oldVersionsMax);
  }

  /**
   * Destroys versions beyond those that the mirror keeps, and returns the last destroyed number. Failures do not matter, because the value
   * is written. The next update repeats the calls.
   */
  async #destroyOld(name: string, key: string, oldVersions: readonly number[], calls: WriteCalls): Promise<number> {
    const kept = Number(this.#target.optionValues['keep_versions']) - 1;
    let destroyed = 0;
    for (const number of oldVersions.slice(0, Math.max(0, oldVersions.length - kept)).slice(0, destroyedMax)) {
      try {
        await this.#versions.destroy(name, key, number, calls);
        destroyed = number;
      } catch (error) {
        if (error instanceof TargetError) break;
        throw error;
      }
    }
    return destroyed;
  }

  get #prefix(): string {
    return this.#target.optionValues['prefix']!;
  }

  get #parent(): string {
    const { project, location } = this.#target;
    return location === '' ? `projects/${project}` : `projects/${project}/locations/${location}`;
  }

  #nameOf(key: string): string {
    return `${this.#parent}/secrets/${key}`;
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

/** The name of a secret below its project. Google replaces the ID of the project with its number. */
function keyOf({ name }: Secret): string {
  return (name ?? '').slice((name ?? '').lastIndexOf('/') + 1);
}

function stampsOf({ annotations }: Secret): readonly Stamp[] {
  return readAnnotation(annotations?.[stampAnnotation]).stamps;
}

/** The number of the newest version, and the etag of the secret. */
function versionOf({ version }: ObservedKey): { readonly number: number; readonly etag: string } {
  const end = version.indexOf(' ');
  return { number: Number(version.slice(0, end)), etag: version.slice(end + 1) };
}
