import { FormatError } from './format-error.ts';

/** Whether a text contains the checksum that SOPS adds to a file in any format. */
export function hasSopsChecksum(text: string): boolean {
  return /(?:\b|sops_)mac"? *[=:] *"?ENC\[AES256_GCM,/.test(text);
}

/** `command` reads the content from standard input. */
export function sopsError(from: string, command: string): FormatError {
  return new FormatError(`${from}, line 1: the file is encrypted by SOPS. Run 'sops -d FILE | ${command}'. Nothing was written.`);
}

/** Refuses the base64 of `openssl enc -a`, whose padding makes it look like an assignment. */
export function assertNotOpenSsl(from: string, text: string): void {
  if (text.startsWith('U2FsdGVkX1'))
    throw new FormatError(`${from}, line 1: the file is encrypted by OpenSSL. Decrypt it. Nothing was written.`);
}

const valueEncryptions = [
  [/^ENC\[AES256_GCM,/, 'SOPS'],
  [/^encrypted:[A-Za-z0-9+/=]{100}/, 'dotenvx'],
  [/^\$ANSIBLE_VAULT;/, 'Ansible Vault'],
  [/^ENC\([A-Za-z0-9+/=]+\)$/, 'Jasypt'],
  [/^\{cipher\}/, 'Spring Cloud Config'],
  [/^EJ\[1:/, 'ejson'],
  [/^ENC\[(?:PKCS7|GPG),/, 'eyaml'],
] as const;

/** Returns the program that encrypted a single value, or null. */
export function encrypterOf(value: string): string | null {
  return valueEncryptions.find(([start]) => start.test(value))?.[1] ?? null;
}
