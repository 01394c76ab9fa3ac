import { CreateBucketCommand, type LifecycleRule, PutBucketLifecycleConfigurationCommand, S3Client } from '@aws-sdk/client-s3';

/** Creates a bucket with Object Lock, and therefore with versioning, at an emulator. */
export async function createLockedBucket(endpoint: string, Bucket: string) {
  const credentials = { accessKeyId: 'admin', secretAccessKey: 'admin' };
  const client = new S3Client({ endpoint, region: 'us-east-1', forcePathStyle: true, credentials });
  await client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: true }));
  return {
    setRules: (Rules: LifecycleRule[]) =>
      client.send(new PutBucketLifecycleConfigurationCommand({ Bucket, LifecycleConfiguration: { Rules } })),
    close: () => client.destroy(),
  };
}
