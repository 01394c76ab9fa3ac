import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { createSecureContext } from 'node:tls';

import { shellWord, shownPath } from '@env-cli/support';
import { isKeyFilePrivate, privateCommand } from '@env-cli/system';

import { memberOf, memberUriOf } from './certificate-names.ts';

/** The PEM files of a member. */
export interface TlsPaths {
  readonly caFile: string;
  /** The member's certificate, followed by intermediate certificates. */
  readonly certFile: string;
  /** Only the owner can read it (`isKeyFilePrivate`). */
  readonly keyFile: string;
}

/** The contents of the files after all checks. */
export interface TlsMaterial {
  readonly ca: Buffer;
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly validToMs: number;
}

/** The files cannot be used. The message states the problem, the place and the next step. */
export class TlsProblem extends Error {
  override readonly name = 'TlsProblem';
}

const fileBytesMax = 256 * 1024;

/** Returns a string that changes when one of the files changes. Does not read the files. */
export function fileStampOf(paths: readonly string[]): string {
  return paths
    .map((path) => {
      try {
        const { ino, size, mtimeMs, mode } = statSync(path);
        return `${ino} ${size} ${mtimeMs} ${mode}`;
      } catch (error) {
        // Reading the file reports the problem.
        return (error as NodeJS.ErrnoException).code;
      }
    })
    .join(', ');
}

/** Reads and checks the files. Throws {@link TlsProblem}. */
export function readTls(paths: TlsPaths, memberId: number, nowMs: number): TlsMaterial {
  const { certFile } = paths;
  const material = readTlsFiles(paths, nowMs);
  const named = memberOf({ subjectaltname: parseCertificate(material.cert, certFile).subjectAltName });
  if (named !== memberId) {
    throw new TlsProblem(
      `the certificate ${certFile} ${named === null ? 'does not belong to a member' : `belongs to member ${named}`}, but this is member ${memberId}. ` +
        `Its subject alternative names must contain URI:${memberUriOf(memberId)} (env-cli certs create adds it)`,
    );
  }
  return material;
}

/** {@link readTls} without a check of the names. `hint` says how to create missing files. */
export function readTlsFiles(paths: TlsPaths, nowMs: number, hint?: string): TlsMaterial {
  const { caFile, certFile, keyFile } = paths;
  const ca = readPemFile(caFile, 'of the authority', hint);
  const cert = readPemFile(certFile, 'with the certificate', hint);
  const key = readPemFile(keyFile, 'with the private key', hint);
  const keyStat = statSync(keyFile);
  if (!isKeyFilePrivate(keyStat)) {
    const mode = (keyStat.mode & 0o777).toString(8).padStart(4, '0');
    throw new TlsProblem(`other users can read the private key ${keyFile} (mode ${mode}). Run chmod 0600 ${shellWord(keyFile)}`);
  }
  parseCertificate(ca, caFile);
  const own = parseCertificate(cert, certFile);
  let privateKey;
  try {
    privateKey = createPrivateKey(key);
  } catch {
    // Both PEM forms of an encrypted key contain this word in their first lines.
    if (key.includes('ENCRYPTED'))
      throw new TlsProblem(
        `the private key ${keyFile} is encrypted, and a member cannot ask for the passphrase. ` +
          `Decrypt it: ${privateCommand(`openssl pkey -in ${shellWord(keyFile)} -out decrypted.pem`)}`,
      );
    throw new TlsProblem(`${keyFile} contains no readable private key. It must be PEM without a passphrase`);
  }
  if (!own.checkPrivateKey(privateKey))
    throw new TlsProblem(
      `the private key ${keyFile} does not belong to the certificate ${certFile}. Copy both files from the same source`,
    );
  const validFromMs = Date.parse(own.validFrom);
  const validToMs = Date.parse(own.validTo);
  if (nowMs > validToMs) throw new TlsProblem(`the certificate ${certFile} has expired (${own.validTo}). Create a new one`);
  if (nowMs < validFromMs)
    throw new TlsProblem(`the certificate ${certFile} is not valid before ${own.validFrom}. Check the clock of this machine`);
  try {
    createSecureContext({ ca, cert, key });
  } catch (error) {
    throw new TlsProblem(`${caFile}, ${certFile} and ${keyFile} cannot be used together (${(error as Error).message})`);
  }
  return { ca, cert, key, validToMs };
}

/** Reads a PEM file. `what` describes it in messages: `with the certificate`. Throws {@link TlsProblem}. */
export function readPemFile(path: string, what: string, hint = 'env-cli certs create creates certificates for a trial'): Buffer {
  try {
    if (statSync(path).size > fileBytesMax)
      throw new TlsProblem(`the file ${what}, ${path}, is larger than ${fileBytesMax} bytes`);
    return readFileSync(path);
  } catch (error) {
    if (error instanceof TlsProblem) throw error;
    const { code } = error as NodeJS.ErrnoException;
    throw new TlsProblem(
      code === 'ENOENT'
        ? `the file ${what}, ${shownPath(path)}, does not exist. Check the path; ${hint}`
        : `the file ${what}, ${shownPath(path)}, cannot be read (${code}). Give the user of this member permission to read it`,
    );
  }
}

function parseCertificate(pem: Buffer, path: string): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch {
    throw new TlsProblem(`${path} contains no readable certificate. It must be PEM, with the member's own certificate first`);
  }
}
