/** Loads the SDK of the object store. */
export const loadS3Bucket = async () => (await import('./s3-bucket.ts')).S3Bucket;
