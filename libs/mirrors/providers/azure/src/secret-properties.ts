import type { SecretProperties, SetSecretOptions } from '@azure/keyvault-secrets';
import type { Manager, Stamp } from '@env-cli/mirroring';
import { managerOfTags } from '@env-cli/provider-common';

import type { KeyVaultTarget } from './key-vault-target.ts';
import { stampOf } from './stamp-tags.ts';
import { createdMsOf, updatedMsOf } from './vault-reader.ts';

const hourMs = 3_600_000;
/** A validity starts this much earlier, so that it meets a policy with the same limit although the clocks differ. */
const clockSkewMsMax = 300_000;
/** The share of its validity that a version still has at its renewal. It is the time in which an operator can fix a failure. */
const renewalShare = 1 / 3;

/** The system that manages a secret, if its properties show one. */
export function managerOf({ managed, tags = {} }: SecretProperties): Manager | undefined {
  if (managed === true) return { name: 'a certificate or storage account of the vault', writesValue: true };
  // The rotation functions of Microsoft need these tags (Azure/KeyVault-Secrets-Rotation-AADApp-PowerShell).
  if ('CredentialId' in tags && 'ProviderAddress' in tags) return { name: 'a rotation function', writesValue: true };
  return managerOfTags(tags);
}

/** Whether a version still has the properties with which it was written. */
export function isAsWritten(version: SecretProperties): boolean {
  return version.createdOn !== undefined && updatedMsOf(version) === createdMsOf(version);
}

/** The content type and the times of a new version. Key Vault copies none of them from the version `before`. */
export function nextPropertiesOf(
  { layout, validityMs }: Pick<KeyVaultTarget, 'layout' | 'validityMs'>,
  origin: Stamp['origin'],
  before: SecretProperties | undefined,
  nowMs: number,
): Pick<SetSecretOptions, 'contentType' | 'expiresOn' | 'notBefore'> {
  // The policies that limit the validity also require a content type.
  const needsType = origin !== 'adopted' || validityMs !== null;
  const contentType = before?.contentType || (needsType ? (layout === 'blob' ? 'application/json' : 'text/plain') : '');
  const kept = { ...(contentType && { contentType }), ...(before?.notBefore && { notBefore: before.notBefore }) };
  const durationMs = validityMs ?? (before === undefined ? null : validityMsOf(before));
  if (durationMs === null) return kept;
  const startMs = Math.max(nowMs - clockSkewMsMax, before?.notBefore?.getTime() ?? 0);
  // A date such as 9999-12-31 means "never", and has no later one.
  const expiresOn = new Date(Math.min(startMs + durationMs, Date.UTC(9999, 11, 31)));
  return { ...kept, ...(before?.notBefore && { notBefore: new Date(startMs) }), expiresOn };
}

/** The times for a new version with the same value as `before`. The credential in it expires no later than it did. */
export function keptTimesOf({ notBefore, expiresOn }: SecretProperties): Pick<SetSecretOptions, 'expiresOn' | 'notBefore'> {
  return { ...(notBefore && { notBefore }), ...(expiresOn && { expiresOn }) };
}

/** Whether the expiry of a version can be the mirror's own. After a change of its tags, the mirror would no longer renew it. */
export function mayBeRenewed({ validityMs }: Pick<KeyVaultTarget, 'validityMs'>, { tags, expiresOn }: SecretProperties): boolean {
  return validityMs !== null || (stampOf(tags)?.origin === 'created' && expiresOn !== undefined);
}

/** The validity of a version that the mirror renews, in milliseconds. Null: it does not renew this one. */
export function renewedValidityMsOf(
  { validityMs }: Pick<KeyVaultTarget, 'validityMs'>,
  version: SecretProperties,
): number | null {
  // The mirror's own secrets must not expire after the option was removed. An expiry that an operator has set stays.
  const isOwnExpiry = stampOf(version.tags)?.origin === 'created' && isAsWritten(version);
  return validityMs ?? (isOwnExpiry ? validityMsOf(version) : null);
}

/** The time from which the mirror writes the value of a version again, in milliseconds since 1970. */
export function renewalMsOf(target: Pick<KeyVaultTarget, 'validityMs'>, version: SecretProperties): number {
  const durationMs = renewedValidityMsOf(target, version);
  return durationMs === null ? Infinity : (version.expiresOn?.getTime() ?? 0) - durationMs * renewalShare;
}

/** How long a version is valid, but at least a day. Whole hours keep it from shrinking with each version. Null: it does not expire. */
function validityMsOf(version: SecretProperties): number | null {
  if (!version.expiresOn) return null;
  const startMs = version.notBefore?.getTime() ?? createdMsOf(version);
  return Math.max(24, Math.round((version.expiresOn.getTime() - startMs) / hourMs)) * hourMs;
}
