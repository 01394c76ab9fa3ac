export { type BackupKeys, backupKeysOf, openBackupSecrets } from './backup-secrets.ts';
export { builtInCipher, type Cipher, tagBytes } from './cipher.ts';
export { type CipherName, cipherNames } from './cipher-names.ts';
export {
  type MasterKey,
  masterKeyCommand,
  masterKeyFile,
  masterKeyLines,
  masterKeyOf,
  ExposedKeyFile,
  MasterKeyProblem,
  type MasterKeySource,
  type MasterKeyUse,
  noLocalMasterKeys,
  type OpenMasterKey,
  readRecoveryKey,
} from './master-key.ts';
export { keyBytes, openValue, sealingSeedOf, sealValue, unwrapKey, wrapKey } from './sealing.ts';
export { originOf, type SecretPlace } from './secret-place.ts';
export { createKey, dataKeyPurpose, hashKeyPurpose, rewrapKey, type UnwrappedKey, unwrapWithAny } from './unwrapped-key.ts';
