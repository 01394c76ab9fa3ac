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
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import {
  type Bucket,
  type BucketAddress,
  bucketError,
  type ObjectPage,
  type Removal,
  type Upload,
} from '@env-cli/provider-common';

import { CachedCredentials } from './cached-credentials.ts';
import { type AwsSettings, ownCredentials } from './credentials.ts';
import { renewRejected } from './renew-rejected.ts';
import { RequestHandler } from './request-handler.ts';
import { explained } from './s3-failure.ts';
import { S3Versions } from './s3-versions.ts';

interface S3Settings {
  readonly region: string;
  readonly credentials: AwsSettings;
  /** The headers of new objects. Absent: the default of the bucket. `kmsKey` can be empty. */
  readonly encryption?: { readonly algorithm: 'AES256' | 'aws:kms' | 'aws:kms:dsse'; readonly kmsKey: string } | undefined;
}

const keyOfBucket = 'With a KMS key, it also needs';

/** A bucket of Amazon S3 or of a compatible store. */
export class S3Bucket implements Bucket {
  readonly versions: S3Versions;
  readonly #encryption: S3Settings['encryption'];
  readonly #name: string;
  readonly #client: S3Client;

  constructor({ bucket, endpoint, region }: BucketAddress, aws: S3Settings) {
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
    this.#encryption = aws.encryption;
    this.versions = new S3Versions(this.#client, bucket);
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

  async read(key: string, offset: number, bytes: number, abortSignal: AbortSignal, version?: string): Promise<Uint8Array> {
    const command = new GetObjectCommand({
      Bucket: this.#name,
      Key: key,
      VersionId: version,
      Range: `bytes=${offset}-${offset + bytes - 1}`,
    });
    const permission = version === undefined ? 's3:GetObject' : 's3:GetObjectVersion';
    const { Body } = await explained(permission, this.#client.send(command, { abortSignal }), `${keyOfBucket} kms:Decrypt`);
    return Body!.transformToByteArray();
  }

  async startUpload(key: string, _bytes: number, signal: AbortSignal): Promise<Upload> {
    const client = this.#client;
    const object = { Bucket: this.#name, Key: key };
    const { algorithm, kmsKey } = this.#encryption ?? {};
    const start = new CreateMultipartUploadCommand({
      ...object,
      ServerSideEncryption: algorithm,
      SSEKMSKeyId: kmsKey || undefined,
    });
    const { UploadId } = await explained(
      's3:PutObject',
      client.send(start, { abortSignal: signal }),
      `If the bucket demands an encryption, ${algorithm === undefined ? 'set' : 'check'} backup.s3_encryption and backup.s3_kms_key`,
    );
    const upload = { ...object, UploadId };
    const parts: CompletedPart[] = [];
    const kmsOfParts = `${keyOfBucket} kms:GenerateDataKey and kms:Decrypt`;
    return {
      send: async ({ index, content }, abortSignal) => {
        const command = new UploadPartCommand({
          ...upload,
          PartNumber: index + 1,
          Body: content,
          ContentMD5: createHash('md5').update(content).digest('base64'),
        });
        const { ETag } = await explained('s3:PutObject', client.send(command, { abortSignal }), kmsOfParts);
        parts[index] = { PartNumber: index + 1, ETag };
      },
      complete: async (abortSignal) => {
        const command = new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts: parts } });
        await explained('s3:PutObject', client.send(command, { abortSignal }), kmsOfParts);
      },
      cancel: async (abortSignal) => {
        await explained('s3:AbortMultipartUpload', client.send(new AbortMultipartUploadCommand(upload), { abortSignal }));
      },
    };
  }

  async remove(key: string, abortSignal: AbortSignal): Promise<Removal> {
    const { DeleteMarker } = await explained(
      's3:DeleteObject',
      this.#client.send(new DeleteObjectCommand({ Bucket: this.#name, Key: key }), { abortSignal }),
    );
    return DeleteMarker === true ? 'hidden' : 'deleted';
  }

  close(): void {
    this.#client.destroy();
  }
}
