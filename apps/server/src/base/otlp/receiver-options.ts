import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';

import { shownPath } from '@env-cli/support';

import { StartRefused } from '../options/exit-codes.ts';
import type { OptionValues } from '../options/table.ts';
import type { ReceiverOptions } from './otlp-receiver.ts';
import { HeadersProblem, readHeaders } from './receiver-headers.ts';
import type { Signal } from './signals.ts';

/** The receiver of a signal that the options select, or null. Throws {@link StartRefused} if a file cannot be used. */
export function receiverOptionsOf(options: OptionValues, signal: Signal): ReceiverOptions | null {
  const { endpointKey, headersKey, caKey } = signal;
  const { [endpointKey]: endpoint, [headersKey]: headersFile, [caKey]: caFile } = options;
  if (endpoint === '') {
    if (headersFile === '' && caFile === '') return null;
    const key = headersFile === '' ? caKey : headersKey;
    throw new StartRefused('options', `${key} has no effect without ${endpointKey}. Set the address of the receiver too`);
  }
  if (caFile !== '') checkCertificates(caFile, signal);
  try {
    if (headersFile !== '') readHeaders(headersFile);
  } catch (error) {
    throw error instanceof HeadersProblem ? new StartRefused('options', `${headersKey} ${error.message}`) : error;
  }
  return { signal, endpoint, headersFile, caFile };
}

function checkCertificates(path: string, { caKey }: Signal): void {
  const refused = (problem: string) =>
    new StartRefused('options', `${caKey} ${shownPath(path)}: ${problem}. Name a file with the certificates of the CAs`);
  let pem: Buffer;
  try {
    pem = readFileSync(path);
  } catch (error) {
    throw refused(`it cannot be read (${(error as NodeJS.ErrnoException).code})`);
  }
  try {
    void new X509Certificate(pem);
  } catch {
    throw refused('it contains no certificate in PEM');
  }
}
