import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { isLoopbackHost, shellWord, shownPath } from '@env-cli/support';
import { credentials, type ChannelCredentials, type ChannelOptions } from '@grpc/grpc-js';
import { privateCommand } from '@env-cli/system';

import { EnvCliError } from '../errors/error.ts';

/** Paths of PEM files. The client reads them for each new connection, so you can replace them without a restart. */
export interface TlsOptions {
  /** Certificate of the CA that signed the certificates of the members. Defaults to the CAs that Node.js trusts. */
  readonly caFile?: string;
  /** Client certificate, which names the principal. Requires `keyFile`. Defaults to none. */
  readonly certFile?: string;
  readonly keyFile?: string;
}

export interface TlsSettings extends TlsOptions {
  /** The certificates (PEM) of the CAs, if `caFile` is not set. */
  readonly ca?: string;
  /** Whether the CAs of the system can also certify an `https://` address. Defaults to true without a CA, and otherwise to false. */
  readonly systemCas?: boolean;
}

/**
 * Server name for connections to IP addresses, which TLS does not allow as server names (RFC 6066 §3). No member has this name.
 */
const placeholderServerName = 'address.invalid';

/** Credentials and options of a new connection. */
export interface Security {
  readonly credentials: ChannelCredentials;
  readonly options: ChannelOptions;
}

/**
 * Returns the security options for a connection to `host:port`. Throws INVALID_FIELD if a file cannot be read or is not valid.
 */
export function securityOf(tls: TlsSettings | null, address: string): Security {
  if (tls === null) return { credentials: credentials.createInsecure(), options: {} };
  const host = address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '');
  return {
    credentials: withTlsFiles(tls, (files) => credentialsOf(files, host)),
    options: isIP(host) === 0 ? {} : { 'grpc.ssl_target_name_override': placeholderServerName },
  };
}

export type TlsFiles = Pair & { readonly ca: Pair['cert'] };

/** Passes the present contents of the files to `use`. Throws INVALID_FIELD if a file cannot be read, or if `use` throws. */
export function withTlsFiles<T>(tls: TlsSettings, use: (files: TlsFiles) => T): T {
  const { caFile, certFile, keyFile } = tls;
  if ((certFile === undefined) !== (keyFile === undefined)) {
    throw refusal(
      'the client certificate and its private key must be set together',
      'Set both `certFile` and `keyFile`, or neither.',
    );
  }
  const [ca, cert, key] = [
    read(caFile, 'ca') ?? (tls.ca ? Buffer.from(tls.ca) : null),
    read(certFile, 'cert'),
    read(keyFile, 'key'),
  ];
  try {
    return withMatchingPair(tls, { cert, key }, (pair) => use({ ca, ...pair }));
  } catch (error) {
    // Both PEM formats of encrypted keys contain this word in their first lines.
    if (key?.includes('ENCRYPTED') === true) {
      const next = `Decrypt it: ${privateCommand(`openssl pkey -in ${shellWord(keyFile!)} -out decrypted.pem`)}`;
      throw refusal(`the private key ${keyFile} is encrypted, which is not supported`, next);
    }
    const files = [caFile, certFile, keyFile].filter((path) => path !== undefined).join(', ');
    throw refusal(
      `${files} cannot be used together: ${(error as Error).message}`,
      'Check that the files are in PEM format and that the key belongs to the certificate.',
    );
  }
}

type Pair = Readonly<Record<'cert' | 'key', Buffer | null | undefined>>;

/** The credentials that were created last, by host. A TLS context costs a millisecond, and the default CAs cost much more. */
const recentCredentials = new Map<string, { readonly files: readonly Pair['key'][]; readonly credentials: ChannelCredentials }>();
const recentCredentialsMax = 64;

function credentialsOf({ ca, cert, key }: TlsFiles, host: string): ChannelCredentials {
  const files = [ca, cert, key];
  const recent = recentCredentials.get(host);
  if (recent?.files.every((file, at) => (file && files[at] ? file.equals(files[at]) : file === files[at])) === true)
    return recent.credentials;
  // The certificate must still be valid for an IP address.
  const verify =
    isIP(host) === 0
      ? {}
      : { checkServerIdentity: (_name: string, certificate: PeerCertificate) => checkServerIdentity(host, certificate) };
  const created = credentials.createSsl(ca, key, cert, verify);
  if (recentCredentials.size >= recentCredentialsMax) recentCredentials.clear();
  recentCredentials.set(host, { files, credentials: created });
  return created;
}

/** The last content that worked, by the paths of a certificate and its key. */
const matchingPairs = new Map<string, Pair>();
const matchingPairsMax = 64;
/** A certificate and a key that differ for longer are a mistake. */
const replacementMsMax = 5_000;

/** Two files cannot be replaced at once. In between, connections use the previous pair. */
function withMatchingPair<T>({ certFile, keyFile }: TlsOptions, pair: Pair, use: (pair: Pair) => T): T {
  if (certFile === undefined || keyFile === undefined) return use(pair);
  const paths = `${certFile}\0${keyFile}`;
  const previous = matchingPairs.get(paths);
  try {
    const result = use(pair);
    if (previous === undefined && matchingPairs.size >= matchingPairsMax) matchingPairs.clear();
    matchingPairs.set(paths, pair);
    return result;
  } catch (error) {
    if (previous === undefined || (error as NodeJS.ErrnoException).code !== 'ERR_OSSL_X509_KEY_VALUES_MISMATCH') throw error;
    if (Date.now() - Math.max(statSync(certFile).ctimeMs, statSync(keyFile).ctimeMs) > replacementMsMax) throw error;
    return use(previous);
  }
}

/** Whether `host:port` is an address of this machine. */
export function isLoopback(address: string): boolean {
  return isLoopbackHost(address.replace(/:\d+$/, ''));
}

/** Maximum size of a PEM file. Bundles of public CAs have about 200 KiB. */
const fileBytesMax = 4 * 1024 * 1024;

function read(path: string | undefined, part: 'ca' | 'cert' | 'key'): Buffer | null {
  if (path === undefined) return null;
  const bytes = readStart(path, `${part}File (--${part}, ENV_CLI_${part.toUpperCase()})`);
  if (bytes.length > fileBytesMax)
    throw refusal(`${path} is larger than 4 MiB, the limit for a key or a certificate`, 'Check that this is the right file.');
  return bytes;
}

/** Stops after the limit, because a device or a pipe can be endless. */
export function readStart(path: string, setting: string): Buffer {
  const parts: Buffer[] = [];
  let file: number | null = null;
  try {
    file = openSync(path, 'r');
    for (let bytes = 0; bytes <= fileBytesMax;) {
      const part = Buffer.alloc(16 * 1024);
      const length = readSync(file, part);
      if (length === 0) break;
      parts.push(part.subarray(0, length));
      bytes += length;
    }
    return Buffer.concat(parts);
  } catch (error) {
    throw refusal(
      `${shownPath(path)} cannot be read: ${(error as NodeJS.ErrnoException).code}`,
      `The setting ${setting} must be the path of a file that you can read.`,
    );
  } finally {
    if (file !== null) closeSync(file);
  }
}

function refusal(message: string, next: string): EnvCliError {
  return new EnvCliError({ reason: 'INVALID_FIELD', message, next });
}
