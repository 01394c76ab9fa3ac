import { isUtf8 } from '@env-cli/support';

import { decodeLatin1 } from './encodings.ts';
import { FormatError } from './format-error.ts';

/** A way to encrypt or compress a whole file. */
interface Encoding {
  /** Matches the first bytes, read as Latin-1. */
  readonly start: RegExp;
  readonly state: string;
  /** Prints the content of FILE. */
  readonly opener: string;
}

/* oxlint-disable no-control-regex -- the signatures are bytes */
const encodings: readonly Encoding[] = [
  {
    start: /^\s*(?:age-encryption\.org\/|-----BEGIN AGE ENCRYPTED FILE-----)/,
    state: 'encrypted by age',
    opener: 'age -d -i KEY',
  },
  { start: /^\s*-----BEGIN PGP MESSAGE-----/, state: 'encrypted by PGP', opener: 'gpg -d' },
  { start: /^\$ANSIBLE_VAULT;/, state: 'encrypted by Ansible Vault', opener: 'ansible-vault view' },
  { start: /^\0GITCRYPT\0/, state: 'encrypted by git-crypt', opener: 'git-crypt unlock && cat' },
  { start: /^Salted__(?![\w.-]*[ =:])/, state: 'encrypted by OpenSSL', opener: 'openssl enc -d -CIPHER -in' },
  { start: /^U2FsdGVkX1/, state: 'encrypted by OpenSSL', opener: 'openssl enc -d -a -CIPHER -in' },
  { start: /^\x1F\x8B/, state: 'compressed by gzip', opener: 'gzip -dc' },
  { start: /^\x28\xB5\x2F\xFD/, state: 'compressed by zstd', opener: 'zstd -dc' },
  { start: /^\xFD7zXZ\0/, state: 'compressed by xz', opener: 'xz -dc' },
  { start: /^BZh[1-9]1AY&SY/, state: 'compressed by bzip2', opener: 'bzip2 -dc' },
  { start: /^PK\x03\x04/, state: 'a ZIP archive', opener: 'unzip -p' },
];
/* oxlint-enable no-control-regex */

/** The packets that start a binary message (RFC 9580, 4.2 and 5). It has no signature, so the file must also not be UTF-8. */
const binaryPgp: Encoding = { start: /^[\x84\x85\x8C\xC1\xC3]/, state: 'encrypted by PGP', opener: 'gpg -d' };

const sops = { state: 'encrypted by SOPS', opener: 'sops -d' };

/** Refuses a file that is encrypted or compressed as a whole. `command` reads the content from standard input. */
export function assertNotEncoded(from: string, bytes: Uint8Array, command: string): void {
  const start = decodeLatin1(bytes.subarray(0, 64));
  const found = encodings.find((encoding) => encoding.start.test(start));
  if (found !== undefined) throw encodedError(from, found, command);
  if (binaryPgp.start.test(start) && !isUtf8(bytes)) throw encodedError(from, binaryPgp, command);
}

/** Whether a text contains the checksum that SOPS adds to a file in any format. */
export function hasSopsChecksum(text: string): boolean {
  return /(?:\b|sops_)mac"? *[=:] *"?ENC\[AES256_GCM,/.test(text);
}

export function sopsError(from: string, command: string): FormatError {
  return encodedError(from, sops, command);
}

function encodedError(from: string, { state, opener }: Omit<Encoding, 'start'>, command: string): FormatError {
  return new FormatError(`${from}, line 1: the file is ${state}. Run '${opener} FILE | ${command}'. Nothing was written.`);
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
