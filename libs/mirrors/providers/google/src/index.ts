export type { GoogleProviderSettings } from './adapter.ts';
export { gcpKms } from './key-service.ts';
export { gcpCloudRun, gcpFunctions, gcpParameterManager, gcpRuntimeConfig, gcpSecretManager } from './providers.ts';
export { loadStorageBucket } from './object-store.ts';
