import { createHash } from 'node:crypto';

import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  S3Client,
  type S3ServiceException,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { type Bucket, type BucketAddress, bucketError, type ObjectPage, type Upload } from '@env-cli/provider-common';

import { CachedCredentials } from './cached-credentials.ts';
import { type AwsSettings, ownCredentials } from './credentials.ts';
import { isCredentialError, nameOfError, targetErrorOf } from './failure.ts';
import { renewRejected } from './renew-rejected.ts';
import { RequestHandler } from './request-handler.ts';

/** A bucket of Amazon S3 or of a compatible store. */
export class S3Bucket implements Bucket {
  readonly #name: string;
  readonly #client: S3Client;

  constructor({ bucket, endpoint, region }: BucketAddress, aws: { readonly region: string; readonly credentials: AwsSettings }) {
    const { env } = aws.credentials;
    const credentials = new CachedCredentials('AWS credentials', ownCredentials(aws.credentials));
    this.#name = bucket;
    this.#client = new S3Client({
      region: region || aws.region || env['AWS_REGION'] || 'us-east-1',
      ...(endpoint === '' ? { followRegionRedirects: true } : { endpoint, forcePathStyle: true }),
      credentials: credentials.provider,
      maxAttempts: 1,
      requestHandler: new RequestHandler(env, { timeoutMs: null }),
      expectContinueHeader: false,
      // Many compatible stores know only Content-MD5.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
    });
    this.#client.middlewareStack.add(renewRejected(credentials), { step: 'initialize' });
  }

  async list(prefix: string, pageToken: string, abortSignal: AbortSignal): Promise<ObjectPage> {
    const command = new ListObjectsV2Command({
      Bucket: this.#name,
      Prefix: prefix,
      Delimiter: '/',
      ContinuationToken: pageToken || undefined,
    });
    const page = await explained('s3:ListBucket', this.#client.send(command, { abortSignal }));
    // The SDK takes the page of a proxy for an empty list.
    if (page.Name === undefined) throw bucketError('s3:ListBucket', 200);
    return {
      objects: (page.Contents ?? []).map(({ Key = '', Size = 0 }) => ({ key: Key, bytes: Size })),
      nextPageToken: page.NextContinuationToken ?? '',
    };
  }

  async read(key: string, offset: number, bytes: number, abortSignal: AbortSignal): Promise<Uint8Array> {
    const command = new GetObjectCommand({ Bucket: this.#name, Key: key, Range: `bytes=${offset}-${offset + bytes - 1}` });
    const { Body } = await explained('s3:GetObject', this.#client.send(command, { abortSignal }));
    return Body!.transformToByteArray();
  }

  async startUpload(key: string, _bytes: number, signal: AbortSignal): Promise<Upload> {
    const client = this.#client;
    const object = { Bucket: this.#name, Key: key };
    const { UploadId } = await explained(
      's3:PutObject',
      client.send(new CreateMultipartUploadCommand(object), { abortSignal: signal }),
    );
    const upload = { ...object, UploadId };
    const parts: CompletedPart[] = [];
    return {
      send: async ({ index, content }, abortSignal) => {
        const command = new UploadPartCommand({
          ...upload,
          PartNumber: index + 1,
          Body: content,
          ContentMD5: createHash('md5').update(content).digest('base64'),
        });
        const { ETag } = await explained('s3:PutObject', client.send(command, { abortSignal }));
        parts[index] = { PartNumber: index + 1, ETag };
      },
      complete: async (abortSignal) => {
        const command = new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts: parts } });
        await explained('s3:PutObject', client.send(command, { abortSignal }));
      },
      cancel: async (abortSignal) => {
        await explained('s3:AbortMultipartUpload', client.send(new AbortMultipartUploadCommand(upload), { abortSignal }));
      },
    };
  }

  async remove(key: string, abortSignal: AbortSignal): Promise<void> {
    await explained(
      's3:DeleteObject',
      this.#client.send(new DeleteObjectCommand({ Bucket: this.#name, Key: key }), { abortSignal }),
    );
  }

  close(): void {
    this.#client.destroy();
  }
}

async function explained<T>(permission: string, call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    const status = (error as Partial<S3ServiceException>).$metadata?.httpStatusCode ?? 0;
    throw status < 300 || isCredentialError(error)
      ? targetErrorOf(error, permission)
      : bucketError(permission, status, nameOfError(error));
  }
}
