import { createSecureContext } from 'node:tls';

import { shownPath } from '@env-cli/support';

import { CliError, refusedError } from '../errors/cli-error.ts';
import { inputLimits, readFileWithin } from '../formats/bounded-input.ts';

export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface SiteCertificate {
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** Reads the certificate for HTTPS. Throws a refusal unless the key belongs to it. */
export function readCertificate({ certFile, keyFile }: CertificateFiles): SiteCertificate {
  try {
    const pair = { cert: readFileWithin(certFile, inputLimits.credential), key: readFileWithin(keyFile, inputLimits.credential) };
    createSecureContext(pair);
    return pair;
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw refusedError(
      `cannot use --listen-cert ${shownPath(certFile)} with --listen-key ${shownPath(keyFile)} (${(error as NodeJS.ErrnoException).code}). Name a certificate and its unencrypted key, both as PEM`,
    );
  }
}
