/** Loads the SDK of the object store. */
export const loadStorageBucket = async () => (await import('./storage-bucket.ts')).StorageBucket;
