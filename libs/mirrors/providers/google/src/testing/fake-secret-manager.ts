/**
 * Our own fake of Google Secret Manager, for tests without access to Google Cloud. It is a gRPC server with the service definition of the
 * vendor's package. Nothing in it was copied from Google. Sources of its rules:
 *
 * - [proto] comments in google/cloud/secretmanager/v1/service.proto and resources.proto of @google-cloud/secret-manager;
 * - [etags] cloud.google.com/secret-manager/docs/etags;
 * - [consistency] cloud.google.com/secret-manager/docs/reference/consistency;
 * - [filtering] cloud.google.com/secret-manager/docs/filtering;
 * - [quotas] cloud.google.com/secret-manager/quotas;
 * - [policy] the response in firebase/firebase-tools#6454.
 */
import * as grpc from '@grpc/grpc-js';

import { crc32c } from '../crc32c.ts';
import { checkLabels, FakeGoogle, matches, type Methods, pageOf, Refused, type Request } from './fake-google.ts';

type State = 'ENABLED' | 'DISABLED' | 'DESTROYED';
interface Version {
  readonly name: string;
  readonly data: Buffer;
  state: State;
  etag: string;
}
interface Secret {
  readonly name: string;
  readonly replication: Request;
  readonly createdAt: number;
  labels: Record<string, string>;
  annotations: Record<string, string>;
  etag: string;
  readonly versions: Version[];
}
export class FakeSecretManager extends FakeGoogle {
  /** The locations that a policy of the organization allows. Null: all. */
  allowedLocations: readonly string[] | null = null;
  /** Whether Secret Manager can use the KMS keys of the secrets. */
  areKeysUsable = true;
  /** Google allows 25,000 [proto]. */
  pageSizeMax = 5;
  /** Lists omit the secrets that are created after this count [consistency]. */
  #listedMax = Infinity;
  readonly #secrets = new Map<string, Secret>();
  #counter = 0;
  /** What readers see while the fake is stale; null: the current state. */
  #old: ReadonlyMap<string, Secret> | null = null;

  /** Starts a fake on a free port of this machine. */
  static async start(credentials = grpc.ServerCredentials.createInsecure()): Promise<FakeSecretManager> {
    const definition = '@google-cloud/secret-manager/build/protos/protos.json';
    return new FakeSecretManager().listen(definition, 'google.cloud.secretmanager.v1.SecretManagerService', credentials);
  }

  /** From now on readers see the present state for ever [consistency]. Only a version that is read by its number is current. */
  becomeStale(): void {
    this.#old = structuredClone(this.#secrets);
  }

  /** From now on, only lists are stale. */
  delayLists(): void {
    this.#listedMax = this.#counter;
  }

  /** Lets a test see all secrets. */
  withCompleteLists<T>(read: () => Promise<T>): Promise<T> {
    const listedMax = this.#listedMax;
    this.#listedMax = Infinity;
    return read().finally(() => (this.#listedMax = listedMax));
  }

  becomeCurrent(): void {
    this.#listedMax = Infinity;
    this.#old = null;
  }

  /** The states of all versions of a secret. */
  states(secretId: string): readonly State[] {
    return this.#versionsOf(secretId).map(({ state }) => state);
  }

  /** The newest value of a secret; null if there is none. */
  value(secretId: string): string | null {
    return this.#versionsOf(secretId).at(-1)?.data.toString() ?? null;
  }

  /** Adds a version to a secret, as another program does. */
  put(name: string, value: string): void {
    this.#add({ parent: name, payload: { data: value } });
  }

  protected override get methods(): Methods {
    return {
      listSecrets: (request) => this.#list(request),
      createSecret: (request) => this.#create(request),
      getSecret: ({ name }) => metadataOf(this.#find(name, this.#old)),
      updateSecret: (request) => this.#update(request),
      deleteSecret: ({ name, etag }) => {
        checkEtag(etag, this.#find(name));
        this.#secrets.delete(this.canonical(name));
        return {};
      },
      addSecretVersion: (request) => this.#add(request),
      listSecretVersions: ({ parent, ...page }) => {
        // Newest first, also the destroyed ones [proto].
        const { entries, nextPageToken } = pageOf(this.#find(parent).versions.toReversed(), page, this.pageSizeMax);
        return { versions: entries.map(versionMetadataOf), nextPageToken };
      },
      accessSecretVersion: ({ name }) => {
        const { state, ...version } = this.#version(name);
        if (state !== 'ENABLED')
          throw new Refused(grpc.status.FAILED_PRECONDITION, `Secret Version [${name}] is in ${state} state.`);
        this.#checkKey(name);
        return { name: version.name, payload: { data: version.data, dataCrc32c: crc32c(version.data) } };
      },
      getSecretVersion: ({ name }) => {
        const key = this.#keyOf(name);
        const automatic = key === null ? {} : { customerManagedEncryption: { kmsKeyVersionName: `${key}/cryptoKeyVersions/1` } };
        return { ...versionMetadataOf(this.#version(name)), replicationStatus: { automatic } };
      },
      disableSecretVersion: (request) => this.#setState(request, 'DISABLED'),
      enableSecretVersion: (request) => this.#setState(request, 'ENABLED'),
      destroySecretVersion: (request) => this.#setState(request, 'DESTROYED'),
    };
  }

  #list({ parent, filter, ...page }: Request): object {
    const place = this.canonical(parent);
    const all = [...(this.#old ?? this.#secrets).values()]
      .filter(({ name }) => name.slice(0, name.indexOf('/secrets/')) === place)
      .filter((secret) => secret.createdAt <= this.#listedMax && matches(secret, filter))
      // Newest first [proto].
      .toSorted((a, b) => b.createdAt - a.createdAt);
    const { entries, nextPageToken } = pageOf(all, page, this.pageSizeMax);
    return { secrets: entries.map(metadataOf), nextPageToken, totalSize: filter === '' ? all.length : 0 };
  }

  #create({ parent, secretId, secret }: Request): object {
    if (!/^[A-Za-z0-9_-]{1,255}$/.test(secretId)) throw new Refused(grpc.status.INVALID_ARGUMENT, `secret id ${secretId}`);
    const isRegional = String(parent).includes('/locations/');
    if (isRegional !== (secret?.replication == null)) throw new Refused(grpc.status.INVALID_ARGUMENT, 'secret.replication');
    checkMetadata(secret);
    this.#checkLocations(parent, secret);
    const name = `${this.canonical(parent)}/secrets/${secretId}`;
    if (this.#secrets.has(name)) throw new Refused(grpc.status.ALREADY_EXISTS, `Secret [${name}] already exists.`);
    const createTime = { seconds: Math.floor(Date.now() / 1_000) };
    const created = { ...secret, name, createTime, createdAt: ++this.#counter, etag: this.#etag(), versions: [] };
    this.#secrets.set(name, created);
    return metadataOf(created);
  }

  #update({ secret, updateMask }: Request): object {
    const found = this.#find(secret.name);
    checkEtag(secret.etag, found);
    checkMetadata({ ...found, ...secret });
    for (const path of updateMask?.paths ?? []) {
      if (path === 'labels') found.labels = secret.labels;
      else if (path === 'annotations') found.annotations = secret.annotations;
      else if (path === 'version_aliases') Object.assign(found, { versionAliases: secret.versionAliases });
      else if (path === 'rotation') Object.assign(found, { rotation: secret.rotation });
      else throw new Refused(grpc.status.INVALID_ARGUMENT, `the fake does not know the path ${path}`);
    }
    // Also if nothing changed [etags].
    found.etag = this.#etag();
    return metadataOf(found);
  }

  #add({ parent, payload }: Request): object {
    const secret = this.#find(parent);
    this.#checkKey(parent);
    const data = Buffer.from(payload?.data ?? '');
    if (data.length === 0 || data.length > 65_536) {
      throw new Refused(grpc.status.INVALID_ARGUMENT, `the payload ${data.toString()} has ${data.length} bytes [quotas]`);
    }
    if (payload.dataCrc32c != null && Number(payload.dataCrc32c) !== crc32c(data)) {
      throw new Refused(grpc.status.INVALID_ARGUMENT, 'the checksum does not match [proto]');
    }
    // The etag of the secret stays [etags].
    const name = `${secret.name}/versions/${secret.versions.length + 1}`;
    const version: Version = { name, data, state: 'ENABLED', etag: this.#etag() };
    secret.versions.push(version);
    return versionMetadataOf(version);
  }

  #setState({ name, etag }: Request, state: State): object {
    const version = this.#version(name);
    checkEtag(etag, version);
    if (version.state === 'DESTROYED') {
      // A version may not leave this state [proto].
      throw new Refused(grpc.status.FAILED_PRECONDITION, `Secret Version [${name}] is in DESTROYED state.`);
    }
    version.state = state;
    version.etag = this.#etag();
    return versionMetadataOf(version);
  }

  #checkLocations(parent: string, { replication }: Request): void {
    const replicas = replication?.userManaged?.replicas as readonly { readonly location: string }[] | undefined;
    const locations = replicas?.map(({ location }) => location) ?? [parent.split('/locations/')[1] ?? 'global'];
    if (locations.every((location) => this.allowedLocations?.includes(location) ?? true)) return;
    const type = 'constraints/gcp.resourceLocations';
    throw new Refused(grpc.status.FAILED_PRECONDITION, `Constraint ${type} violated [policy]`, violationOf(type));
  }

  /** The KMS key of a secret or version with automatic replication. */
  #keyOf(name: string): string | null {
    return this.#find(name.split('/versions/')[0]!).replication?.automatic?.customerManagedEncryption?.kmsKeyName ?? null;
  }

  /** The state of the version stays ENABLED. */
  #checkKey(name: string): void {
    if (this.areKeysUsable || this.#keyOf(name) === null) return;
    throw new Refused(grpc.status.FAILED_PRECONDITION, 'Failed precondition on Cloud KMS resource.');
  }

  #versionsOf(secretId: string): readonly Version[] {
    return [...this.#secrets.values()].find(({ name }) => name.endsWith(`/secrets/${secretId}`))?.versions ?? [];
  }

  #find(name: string, secrets: ReadonlyMap<string, Secret> | null = null): Secret {
    const found = (secrets ?? this.#secrets).get(this.canonical(name));
    if (found === undefined) throw new Refused(grpc.status.NOT_FOUND, `Secret [${name}] not found.`);
    return found;
  }

  #version(name: string): Version {
    const [secretName = '', id = ''] = name.split('/versions/');
    // `latest` is the most recently created version in any state [proto], and can be an old one [consistency].
    const { versions } = this.#find(secretName, id === 'latest' ? this.#old : null);
    const found = id === 'latest' ? versions.at(-1) : versions[Number(id) - 1];
    if (found === undefined) throw new Refused(grpc.status.NOT_FOUND, `Secret [${secretName}] not found or has no versions.`);
    return found;
  }

  /** An etag contains its quotes [etags]. */
  #etag(): string {
    return `"${(++this.#counter).toString(16)}"`;
  }
}

function metadataOf({ versions: _versions, createdAt: _createdAt, ...metadata }: Secret): object {
  return metadata;
}

function versionMetadataOf({ data: _data, ...metadata }: Version): object {
  return metadata;
}

/** A field of a protobuf message. It must be shorter than 128 bytes, so that one byte holds the length. */
function field(number: number, content: Buffer): Buffer {
  return Buffer.concat([Buffer.of((number << 3) | 2, content.length), content]);
}

/** A google.rpc.Status with a PreconditionFailure, as gRPC transports it. */
function violationOf(type: string): grpc.Metadata {
  const failure = field(1, field(1, Buffer.from(type)));
  const any = Buffer.concat([field(1, Buffer.from('type.googleapis.com/google.rpc.PreconditionFailure')), field(2, failure)]);
  const metadata = new grpc.Metadata();
  metadata.set('grpc-status-details-bin', field(3, any));
  return metadata;
}

function checkEtag(etag: string, found: { readonly etag: string }): void {
  if (etag !== '' && etag !== found.etag) throw new Refused(grpc.status.FAILED_PRECONDITION, 'The etag does not match.');
}

/** The rules for labels and annotations [proto]. */
function checkMetadata({ labels, annotations }: Pick<Secret, 'labels' | 'annotations'>): void {
  checkLabels(labels);
  const size = Object.entries(annotations).reduce((sum, [key, value]) => sum + Buffer.byteLength(key + value), 0);
  const areKeysValid = Object.keys(annotations).every((key) => /^[a-z0-9A-Z]([\w.-]{0,61}[a-z0-9A-Z])?$/.test(key));
  if (size >= 16_384 || !areKeysValid) throw new Refused(grpc.status.INVALID_ARGUMENT, 'annotations');
}
