export { type CostLine, costOf, measuredMsMin, type MirrorCost, type PriceList, priceList } from './costs/cost.ts';
export {
  type EnvironmentSize,
  jsonBytesMax,
  largeObjectsOf,
  type PricedTarget,
  pricedTargetOf,
  type StoreUsage,
} from './costs/usage.ts';
export { keyServiceProblem, openKeyService } from './key-services.ts';
export { optionsTables, providersIn, withOptionsTables } from './options-table.ts';
export { mirrorProviders, type MirrorProviders } from './providers.ts';
export { type ProviderSettings, type RequestedTarget, TargetAdapters } from './target-adapters.ts';
export { unencryptedServers } from '@env-cli/provider-hashicorp';
export { backupName, backupsIn, expiredBackups, isFromFuture, type NamedBackup, type Retention } from './backups/backup-name.ts';
export { backupsOf, type BackupSource, listStoredBackups, type StoredBackup, withStoredBackup } from './backups/backup-source.ts';
export { type BackupStore, BackupStoreError } from './backups/backup-store.ts';
export { DirectoryStore } from './backups/directory-store.ts';
export { ObjectStore, type StoreSettings } from './backups/object-store.ts';
export { isUrl, parseStoreUrl, storeUrlForms } from './backups/store-url.ts';
