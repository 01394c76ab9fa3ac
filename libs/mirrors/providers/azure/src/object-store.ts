/** Loads the SDK of the object store. */
export const loadBlobContainer = async () => (await import('./blob-container.ts')).BlobContainer;
