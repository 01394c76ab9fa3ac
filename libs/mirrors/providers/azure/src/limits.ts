/** Maximum size of a secret in bytes (documentation of Key Vault, "About keys, secrets, and certificates"). */
export const secretBytesMax = 25_000;
/**
 * Maximum size of a setting in bytes. App Configuration accepts 10 KiB for key, label, value and tags together. The others have at most 2 KiB,
 * because the names of environments and variables are short.
 */
export const settingBytesMax = 8_192;
