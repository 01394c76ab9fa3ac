import { TargetError } from '@env-cli/outbox';

/** A bucket of an object store. */
export interface BucketAddress {
  /** For Azure: `ACCOUNT/CONTAINER`. */
  readonly bucket: string;
  /** Empty: the endpoint of the vendor. */
  readonly endpoint: string;
  /** Empty: the region of the configuration. */
  readonly region: string;
}

/** The calls of an object store. Each method makes one attempt, has no time limit of its own, and rejects with a `TargetError`. */
export interface Bucket {
  /** Lists the objects whose keys start with `prefix` and have no further slash. The first page has an empty token. */
  list(prefix: string, pageToken: string, signal: AbortSignal): Promise<ObjectPage>;
  /** `version` is from {@link BucketVersions}. */
  read(key: string, offset: number, bytes: number, signal: AbortSignal, version?: string): Promise<Uint8Array>;
  startUpload(key: string, bytes: number, signal: AbortSignal): Promise<Upload>;
  /** Succeeds also if the object does not exist. */
  remove(key: string, signal: AbortSignal): Promise<Removal>;
  /** Only stores with delete markers have it. */
  readonly versions?: BucketVersions;
  close(): void;
}

/** `hidden`: the store reported that it added a delete marker, and keeps the content. */
export type Removal = 'deleted' | 'hidden';

export interface BucketVersions {
  /** As `Bucket.list`, for the versions that are not current and the delete markers that are. The newest version of a key comes first. */
  list(prefix: string, pageToken: string, signal: AbortSignal): Promise<VersionPage>;
  /** Whether a rule of the bucket deletes the earlier versions of all keys that start with `prefix`. */
  expire(prefix: string, signal: AbortSignal): Promise<boolean>;
}

export interface VersionPage {
  readonly versions: readonly { readonly key: string; readonly bytes: number; readonly version: string }[];
  readonly markedKeys: readonly string[];
  /** Empty on the last page. */
  readonly nextPageToken: string;
}

export interface ObjectPage {
  readonly objects: readonly { readonly key: string; readonly bytes: number }[];
  /** Empty on the last page. */
  readonly nextPageToken: string;
}

/** The object does not exist before the store has all its parts. */
export interface Upload {
  /** Parts are sent in order, and the latest one can be repeated. The caller reuses the memory of a part. */
  send(part: UploadPart, signal: AbortSignal): Promise<void>;
  complete(signal: AbortSignal): Promise<void>;
  cancel(signal: AbortSignal): Promise<void>;
}

export interface UploadPart {
  /** From 0. */
  readonly index: number;
  readonly offset: number;
  readonly content: Uint8Array;
}

/** Size of the parts of uploads and downloads. S3 needs at least 5 MiB, and Google a multiple of 256 KiB. */
export const objectPartBytes = 8 * 2 ** 20;

const adviceByStatus: Readonly<Record<number, string>> = {
  401: 'the store does not accept the credentials. See docs/guide/backup.md, Object stores',
  403: 'the credentials are wrong or lack this permission. See docs/guide/backup.md, Permissions',
  404: 'the bucket or the object does not exist. Check the URL, or create the bucket',
};

/** The error for a response of an object store. It omits the text of the response, which can quote credentials. */
export function bucketError(doing: string, status: number, code = '', cause?: string): TargetError {
  const isTemporary = status >= 500 || status === 408 || status === 429 || code === 'RequestTimeout';
  const advice =
    cause ?? adviceByStatus[status] ?? (isTemporary ? 'the store is busy or has a fault' : 'check the URL and the proxy');
  const named = /^\w{1,80}$/.test(code) ? ` ${code}` : '';
  return new TargetError(isTemporary ? 'unavailable' : 'refused', `${doing}: HTTP ${status}${named}: ${advice}`);
}
