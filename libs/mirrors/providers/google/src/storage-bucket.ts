import { createHash } from 'node:crypto';

import { fetchOf, HttpClient, HttpError, type HttpRequest, type HttpResponse } from '@env-cli/http';
import { TargetError } from '@env-cli/outbox';
import {
  type Bucket,
  type BucketAddress,
  bucketError,
  type ObjectPage,
  objectPartBytes,
  type Removal,
  unansweredCall,
  type Upload,
} from '@env-cli/provider-common';
import { storage_v1 } from '@googleapis/storage';
import type { GoogleAuth } from 'google-auth-library';

import { credentialsOf } from './credentials.ts';
import { credentialsError } from './credentials-failure.ts';
import type { GoogleSettings } from './google-settings.ts';

const creating = 'storage.objects.create';

/** A bucket of Google Cloud Storage. */
export class StorageBucket implements Bucket {
  readonly #name: string;
  readonly #origin: string;
  readonly #settings: GoogleSettings;
  readonly #http: HttpClient;
  readonly #objects: storage_v1.Resource$Objects;
  #auth: GoogleAuth | null = null;

  constructor({ bucket, endpoint }: BucketAddress, { credentials }: { readonly credentials: GoogleSettings }) {
    this.#name = bucket;
    this.#origin = endpoint || 'https://storage.googleapis.com';
    this.#settings = credentials;
    this.#http = new HttpClient({ env: credentials.env });
    // The SDK gets headers instead of the credentials, whose HTTP client can write responses to the log.
    this.#objects = new storage_v1.Storage({
      rootUrl: this.#origin,
      fetchImplementation: fetchOf(this.#http, { timeoutMs: null, responseBytesMax: objectPartBytes }) as typeof globalThis.fetch,
      // The client above chooses the proxy. The SDK must not parse the variables itself.
      noProxy: [/./],
      retry: false,
      validateStatus: () => true,
    }).objects;
  }

  async list(prefix: string, pageToken: string, signal: AbortSignal): Promise<ObjectPage> {
    const query = { bucket: this.#name, prefix, delimiter: '/', ...(pageToken !== '' && { pageToken }) };
    const { data } = await this.#call('storage.objects.list', [200], (headers) => this.#objects.list(query, { headers, signal }));
    if (data.kind !== 'storage#objects') throw bucketError('storage.objects.list', 200);
    return {
      objects: (data.items ?? []).map(({ name, size }) => ({ key: name ?? '', bytes: Number(size ?? 0) })),
      nextPageToken: data.nextPageToken ?? '',
    };
  }

  async read(key: string, offset: number, bytes: number, signal: AbortSignal): Promise<Uint8Array> {
    const range = `bytes=${offset}-${offset + bytes - 1}`;
    const { data } = await this.#call('storage.objects.get', [200, 206], (headers) =>
      this.#objects.get(
        { bucket: this.#name, object: key, alt: 'media' },
        { headers: { ...headers, range }, responseType: 'arraybuffer', signal },
      ),
    );
    return new Uint8Array(data as ArrayBuffer);
  }

  /** The SDK has no resumable uploads. These calls follow the page "Perform resumable uploads" of Google. */
  async startUpload(key: string, bytes: number, startSignal: AbortSignal): Promise<Upload> {
    const started = await this.#send([200], {
      url: new URL(`/upload/storage/v1/b/${this.#name}/o?uploadType=resumable&name=${encodeURIComponent(key)}`, this.#origin),
      method: 'POST',
      headers: { 'content-type': 'application/json', 'x-upload-content-length': bytes },
      body: JSON.stringify({ name: key }),
      signal: startSignal,
    });
    if (started.headers.location === undefined) throw bucketError(creating, started.status);
    // Data and tokens go only to the configured endpoint.
    const { pathname, search } = new URL(started.headers.location, this.#origin);
    const session = { url: this.#origin, path: pathname + search };
    let confirmed = createHash('md5');
    return {
      send: async ({ offset, content }, signal) => {
        const end = offset + content.length;
        const isLast = end === bytes;
        const digest = confirmed.copy().update(content);
        const headers = {
          'content-range': `bytes ${offset}-${end - 1}/${bytes}`,
          ...(isLast && { 'x-goog-hash': `md5=${digest.digest('base64')}` }),
        };
        const response = await this.#send([200, 201, 308], { ...session, method: 'PUT', headers, body: content, signal });
        const isStored = isLast ? response.status !== 308 : response.headers.range === `bytes=0-${end - 1}`;
        if (!isStored) throw new TargetError('connection-lost', `${creating}: the store kept only some bytes of a part`);
        confirmed = digest;
      },
      // The last part creates the object.
      complete: () => Promise.resolve(),
      cancel: async (signal) => {
        await this.#send([499], { ...session, method: 'DELETE', headers: { 'content-length': 0 }, signal });
      },
    };
  }

  async remove(key: string, signal: AbortSignal): Promise<Removal> {
    await this.#call('storage.objects.delete', [200, 204, 404], (headers) =>
      this.#objects.delete({ bucket: this.#name, object: key }, { headers, signal }),
    );
    return 'deleted';
  }

  close(): void {
    this.#http.close();
  }

  #send(expected: readonly number[], request: HttpRequest): Promise<HttpResponse> {
    return this.#call(creating, expected, (headers) =>
      this.#http.send({ ...request, headers: { ...headers, ...request.headers }, timeoutMs: null }),
    );
  }

  async #call<Response extends { readonly status: number }>(
    permission: string,
    expected: readonly number[],
    send: (headers: Record<string, string>) => Promise<Response>,
  ): Promise<Response> {
    const response = await send(await this.#authorization()).catch((error: Error) => {
      const cause = [error, error.cause].find((one) => one instanceof HttpError);
      throw cause
        ? unansweredCall(cause, permission)
        : new TargetError('connection-lost', `${permission}: the response could not be read`);
    });
    if (expected.includes(response.status)) return response;
    throw bucketError(permission, response.status);
  }

  async #authorization(): Promise<Record<string, string>> {
    // Only an emulator has no TLS, and it must not get a token.
    if (this.#origin.startsWith('http:')) return {};
    try {
      this.#auth ??= await credentialsOf({ project: '', location: '', serviceAccount: '' }, this.#settings);
      return Object.fromEntries(new Headers(await this.#auth.getRequestHeaders()));
    } catch (error) {
      throw credentialsError(error, this.#settings);
    }
  }
}
