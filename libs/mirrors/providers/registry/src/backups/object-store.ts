import { type FileHandle, open } from 'node:fs/promises';

import { TargetError } from '@env-cli/outbox';
import { type Bucket, objectPartBytes, type Removal, type Upload } from '@env-cli/provider-common';

import { type BackupStore, BackupStoreError, type StoredFile } from './backup-store.ts';
import { openBucket, type StoreSettings } from './open-bucket.ts';
import { attempt, type CallLimits, callLimits, callStore, smallCallShare } from './store-call.ts';
import { formatStoreUrl, type StoreUrl } from './store-url.ts';

/** A page has up to 1,000 objects, so this is twice the largest `backup.keep_count`. */
const pagesMax = 200;
/** The limit of S3. Backups above 78 GiB get larger parts. */
const partsMax = 10_000;
/** Some compatible stores have no versions, and return 501 for these calls. */
const optionalCall = { retriesMax: 1 };
/** Time to discard the parts of a failed upload. A shutdown waits for it. */
const cancelMsMax = 1_000;

/** Backups below a prefix of a bucket. A transfer holds one part in memory. Failed calls reject with {@link BackupStoreError}. */
export class ObjectStore implements BackupStore {
  readonly location: string;
  readonly #url: StoreUrl;
  readonly #prefix: string;
  readonly #settings: StoreSettings;
  readonly #limits: CallLimits;
  #bucket: Bucket | null = null;
  #hasResponded = false;

  constructor(url: StoreUrl, settings: StoreSettings, limits = callLimits) {
    this.location = formatStoreUrl(url);
    this.#url = url;
    this.#prefix = [...url.path, ''].join('/');
    this.#settings = settings;
    this.#limits = limits;
  }

  locationOf(name: string): string {
    return formatStoreUrl({ ...this.#url, path: [...this.#url.path, name] });
  }

  async list(start: string, signal: AbortSignal): Promise<StoredFile[]> {
    const prefix = this.#prefix + start;
    // A repeated entry must not count twice for the retention.
    const sizes = new Map<string, number>();
    const pages = await this.#pages((token) => this.#call(signal, (limit, bucket) => bucket.list(prefix, token, limit)));
    for (const { key, bytes } of pages.flatMap(({ objects }) => objects))
      if (key.startsWith(prefix)) sizes.set(key.slice(this.#prefix.length), bytes);
    return [...sizes].map(([name, bytes]) => ({ name, bytes }));
  }

  async listHidden(start: string, signal: AbortSignal): Promise<StoredFile[]> {
    const prefix = this.#prefix + start;
    const none = { versions: [], markedKeys: [], nextPageToken: '' };
    const pages = await this.#pages((token) =>
      this.#call(signal, async (limit, { versions }) => versions?.list(prefix, token, limit) ?? none, optionalCall),
    );
    const marked = new Set(pages.flatMap(({ markedKeys }) => markedKeys));
    // Only the first version of a key is taken, which is its newest.
    return pages
      .flatMap(({ versions }) => versions)
      .filter(({ key }) => key.startsWith(prefix) && marked.delete(key))
      .map(({ key, bytes, version }) => ({ name: key.slice(this.#prefix.length), bytes, version }));
  }

  expiresHidden(start: string, signal: AbortSignal): Promise<boolean> {
    return this.#call(
      signal,
      async (limit, { versions }) => versions?.expire(this.#prefix + start, limit) ?? false,
      optionalCall,
    );
  }

  async find(name: string, signal: AbortSignal): Promise<StoredFile | undefined> {
    return (await this.list(name, signal)).find((file) => file.name === name);
  }

  async add(name: string, path: string, signal: AbortSignal): Promise<void> {
    const file = await open(path);
    try {
      const { size } = await file.stat();
      const upload = await this.#call(signal, (limit, bucket) => bucket.startUpload(this.#prefix + name, size, limit));
      await this.#send(name, file, size, upload, signal);
      const stored = await this.find(name, signal);
      if (stored?.bytes === size) return;
      if (stored !== undefined) await this.remove(name, signal);
      const problem = `the store confirmed ${size} bytes, but lists ${stored?.bytes ?? 'none'}. Check the store and the proxy`;
      throw new BackupStoreError('unavailable', `${this.locationOf(name)}: ${problem}`);
    } finally {
      await file.close();
    }
  }

  /** Copies an object to a new file that only its owner can read. */
  async download({ name, bytes, version }: StoredFile, path: string, signal: AbortSignal): Promise<void> {
    const file = await open(path, 'wx', 0o600);
    try {
      for (let offset = 0; offset < bytes; offset += objectPartBytes) {
        const length = Math.min(objectPartBytes, bytes - offset);
        const part = await this.#call(
          signal,
          (limit, bucket) => bucket.read(this.#prefix + name, offset, length, limit, version),
          { bytes: length },
        );
        if (part.length !== length)
          throw new BackupStoreError(
            'unavailable',
            `${this.locationOf(name)}: the store sent ${part.length} bytes instead of ${length}. Try again`,
          );
        await file.appendFile(part);
      }
    } finally {
      await file.close();
    }
  }

  remove(name: string, signal: AbortSignal): Promise<Removal> {
    return this.#call(signal, (limit, bucket) => bucket.remove(this.#prefix + name, limit));
  }

  close(): void {
    this.#bucket?.close();
    this.#bucket = null;
    this.#hasResponded = false;
  }

  async #send(name: string, file: FileHandle, size: number, upload: Upload, signal: AbortSignal): Promise<void> {
    const buffer = Buffer.alloc(Math.min(size, Math.ceil(size / partsMax / objectPartBytes) * objectPartBytes));
    let mayExist = false;
    try {
      for (let index = 0, offset = 0; offset < size; index++, offset += buffer.length) {
        const content = buffer.subarray(0, size - offset);
        const { bytesRead } = await file.read(content, 0, content.length, offset);
        if (bytesRead !== content.length) throw new Error('the local copy of the backup is truncated');
        // At Google, the last part creates the object.
        mayExist = offset + content.length === size;
        await this.#call(signal, (limit) => upload.send({ index, offset, content }, limit), { bytes: content.length });
      }
      await this.#call(signal, (limit) => upload.complete(limit), { bytes: size });
    } catch (error) {
      // If the response to the last call is lost, the store refuses its repetition. No two backups have the same name.
      if (mayExist && (await this.find(name, signal).catch(() => undefined))?.bytes === size) return;
      // Remaining parts are not an object, and the first error names the cause.
      await attempt((limit) => upload.cancel(limit), cancelMsMax).catch(() => undefined);
      throw error;
    }
  }

  async #pages<Page extends { readonly nextPageToken: string }>(read: (pageToken: string) => Promise<Page>): Promise<Page[]> {
    const pages: Page[] = [];
    while (pages.length < pagesMax) {
      const page = await read(pages.at(-1)?.nextPageToken ?? '');
      pages.push(page);
      if (page.nextPageToken === '') return pages;
    }
    throw new BackupStoreError(
      'refused',
      `the list has more than ${pagesMax} pages. Delete old backups, or use another prefix`,
      this.location,
    );
  }

  async #call<T>(
    signal: AbortSignal,
    call: (limit: AbortSignal, bucket: Bucket) => Promise<T>,
    { retriesMax = Infinity, bytes = 0 } = {},
  ): Promise<T> {
    try {
      const bucket = (this.#bucket ??= await openBucket(this.#url, this.#settings));
      // A wrong address must fail quickly. Only a store that has responded gets all retries.
      const retryDelaysMs = this.#limits.retryDelaysMs.slice(0, this.#hasResponded ? retriesMax : 1);
      const timeoutMs = Math.round(this.#limits.timeoutMs * Math.min(1, smallCallShare + bytes / objectPartBytes));
      const result = await callStore((limit) => call(limit, bucket), { timeoutMs, retryDelaysMs }, signal);
      this.#hasResponded = true;
      return result;
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      throw new BackupStoreError(error.class === 'refused' ? 'refused' : 'unavailable', error.message, this.location);
    }
  }
}
