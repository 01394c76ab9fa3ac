import { GetBucketLifecycleConfigurationCommand, ListObjectVersionsCommand, type S3Client } from '@aws-sdk/client-s3';
import { bucketError, type BucketVersions, type VersionPage } from '@env-cli/provider-common';

import { nameOfError } from './failure.ts';
import { explained } from './s3-failure.ts';

/** What a bucket with versioning or Object Lock keeps after a deletion. */
export class S3Versions implements BucketVersions {
  readonly #client: S3Client;
  readonly #name: string;

  constructor(client: S3Client, name: string) {
    this.#client = client;
    this.#name = name;
  }

  async list(prefix: string, pageToken: string, abortSignal: AbortSignal): Promise<VersionPage> {
    const position = pageToken === '' ? {} : (JSON.parse(pageToken) as object);
    const command = new ListObjectVersionsCommand({ Bucket: this.#name, Prefix: prefix, Delimiter: '/', ...position });
    const page = await explained('s3:ListBucketVersions', this.#client.send(command, { abortSignal }));
    if (page.Name === undefined) throw bucketError('s3:ListBucketVersions', 200);
    const next = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker };
    return {
      versions: (page.Versions ?? [])
        .filter(({ IsLatest }) => IsLatest !== true)
        .map(({ Key = '', Size = 0, VersionId = '' }) => ({ key: Key, bytes: Size, version: VersionId })),
      markedKeys: (page.DeleteMarkers ?? []).filter(({ IsLatest }) => IsLatest === true).map(({ Key = '' }) => Key),
      nextPageToken: page.IsTruncated === true ? JSON.stringify(next) : '',
    };
  }

  async expire(prefix: string, abortSignal: AbortSignal): Promise<boolean> {
    const rules = this.#client.send(new GetBucketLifecycleConfigurationCommand({ Bucket: this.#name }), { abortSignal }).then(
      ({ Rules = [] }) => Rules,
      (error: unknown) => (nameOfError(error) === 'NoSuchLifecycleConfiguration' ? [] : Promise.reject(error)),
    );
    return (await explained('s3:GetLifecycleConfiguration', rules)).some(
      ({ Status, NoncurrentVersionExpiration: expiration, Filter = {}, Prefix = Filter.Prefix ?? Filter.And?.Prefix ?? '' }) =>
        Status === 'Enabled' &&
        expiration !== undefined &&
        // A backup has one version and no tags, so a rule with these conditions never deletes it.
        !expiration.NewerNoncurrentVersions &&
        Filter.Tag === undefined &&
        !Filter.And?.Tags?.length &&
        prefix.startsWith(Prefix),
    );
  }
}
