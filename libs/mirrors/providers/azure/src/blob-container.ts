import { createHash, randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { ContainerClient, type IHttpClient, type RestError } from '@azure/storage-blob';
import { HttpClient, HttpError } from '@env-cli/http';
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

import { credentialOf } from './credentials.ts';
import { targetErrorOf } from './failure.ts';
import type { AzureSettings } from './settings.ts';
import { transportOf } from './transport.ts';

/** The SDK has no option for it, and sends its newest version, which some accounts get months later. */
const apiVersion = '2023-11-03';

/** A container of Azure Blob Storage. */
export class BlobContainer implements Bucket {
  readonly #http: HttpClient;
  readonly #client: ContainerClient;

  constructor(
    { bucket, endpoint }: BucketAddress,
    { tenantId, credentials }: { readonly tenantId: string; readonly credentials: AzureSettings },
  ) {
    const [account, container] = bucket.split('/');
    const origin = endpoint || `https://${account}.blob.core.windows.net`;
    const credential = credentialOf({ credential: 'default', tenantId, clientId: '', subscriptionId: '' }, credentials);
    this.#http = new HttpClient({ env: credentials.env });
    this.#client = new ContainerClient(`${origin}/${container}`, credential, {
      proxyOptions: transportOf(credentials).proxyOptions,
      httpClient: sdkClientOf(this.#http),
      retryOptions: { maxTries: 1 },
    });
  }

  async list(prefix: string, pageToken: string, abortSignal: AbortSignal): Promise<ObjectPage> {
    const pages = this.#client
      .listBlobsByHierarchy('/', { prefix, abortSignal })
      .byPage({ maxPageSize: 1_000, ...(pageToken !== '' && { continuationToken: pageToken }) });
    const page = await explained('List Blobs', pages.next());
    if (page.done === true) throw bucketError('List Blobs', 200);
    return {
      objects: page.value.segment.blobItems.map(({ name, properties }) => ({ key: name, bytes: properties.contentLength ?? 0 })),
      nextPageToken: page.value.continuationToken ?? '',
    };
  }

  async read(key: string, offset: number, bytes: number, abortSignal: AbortSignal): Promise<Uint8Array> {
    const download = this.#client.getBlobClient(key).download(offset, bytes, { abortSignal, maxRetryRequests: 0 });
    return buffer((await explained('Get Blob', download)).readableStreamBody!);
  }

  async startUpload(key: string): Promise<Upload> {
    const blob = this.#client.getBlockBlobClient(key);
    const blocks: string[] = [];
    return {
      send: async ({ index, content }, abortSignal) => {
        // With random ids, two uploads to one name cannot mix their blocks.
        const id = (blocks[index] ??= btoa(randomUUID()));
        const transactionalContentMD5 = createHash('md5').update(content).digest();
        await explained('Put Block', blob.stageBlock(id, content, content.length, { abortSignal, transactionalContentMD5 }));
      },
      complete: async (abortSignal) => {
        await explained('Put Block List', blob.commitBlockList(blocks, { abortSignal }));
      },
      // Azure has no such call. It deletes uncommitted blocks after a week.
      cancel: () => Promise.resolve(),
    };
  }

  async remove(key: string, abortSignal: AbortSignal): Promise<Removal> {
    await explained('Delete Blob', this.#client.getBlobClient(key).deleteIfExists({ abortSignal }));
    return 'deleted';
  }

  close(): void {
    this.#http.close();
  }
}

/** This SDK has an older interface for HTTP clients than the others, so it cannot use the client of `transportOf`. */
function sdkClientOf(http: HttpClient): IHttpClient {
  return {
    sendRequest: async (request) => {
      const {
        status,
        body,
        headers: received,
      } = await http.send({
        url: request.url,
        method: request.method,
        headers: { ...request.headers.toJson(), 'x-ms-version': apiVersion },
        body: request.body ?? undefined,
        signal: request.abortSignal as AbortSignal | undefined,
        timeoutMs: null,
        responseBytesMax: objectPartBytes,
      });
      // The SDK does not export its class for headers.
      const headers = request.headers.clone();
      for (const name of headers.headerNames()) headers.remove(name);
      for (const [name, value] of Object.entries(received)) headers.set(name, String(value));
      // Infinity stands for each status.
      const isStream = [status, Infinity].some((each) => request.streamResponseStatusCodes?.has(each));
      return {
        request,
        status,
        headers,
        ...(isStream ? { readableStreamBody: Readable.from([body]) } : { bodyAsText: body.toString() }),
      };
    },
  };
}

async function explained<T>(doing: string, call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof HttpError) throw unansweredCall(error, doing);
    const { name, statusCode, code } = error as RestError;
    throw name === 'RestError' && statusCode !== undefined ? bucketError(doing, statusCode, code) : targetErrorOf(error, doing);
  }
}
