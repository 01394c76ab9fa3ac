import {
  addressesOfConnection,
  type Connection,
  connectionIn,
  connectionPrefix,
  InvalidConnection,
  parseConnection,
} from '@env-cli/connections';

import type { Credentials } from '../credentials/credentials.ts';
import { EnvCliError } from '../errors/error.ts';
import { parseAddresses } from './address.ts';
import { readStart, type TlsOptions } from './tls.ts';

interface Options {
  readonly namespace?: string;
  readonly credentials?: Credentials;
  readonly tls?: TlsOptions;
}

/** The addresses and options of a client. A connection gives the parts that the options do not replace. */
export function withConnection<T extends Options>(
  addresses: string | readonly string[] | undefined,
  options: T,
): [readonly string[], T] {
  const line = typeof addresses === 'string' && addresses.includes(connectionPrefix) ? addresses : null;
  if (addresses !== undefined && line === null) return [parseAddresses(addresses), options];
  const connection = connectionOf(line);
  const { namespace: own, tls, ca, systemCas, token } = connection;
  const { credentials = 'auto', namespace = (line === null && process.env['ENV_CLI_NAMESPACE']) || own } = options;
  const usesToken =
    credentials === 'auto' && token !== '' && (connection.webSocket === true || options.tls?.certFile === undefined);
  const secured = tls && {
    tls: { ca, ...(systemCas && options.tls?.caFile === undefined && { systemCas }), ...options.tls },
    credentials: usesToken ? () => Promise.resolve(token) : credentials,
  };
  return [parseAddresses(addressesOfConnection(connection)), { ...options, namespace, ...secured }];
}

function connectionOf(line: string | null): Connection {
  let message = '`connect` has no addresses, and ENV_CLI_CONNECTION is not set';
  try {
    const found =
      line === null
        ? connectionIn(process.env, (path) => readStart(path, 'ENV_CLI_CONNECTION_FILE'))
        : parseConnection(line, 'the connection');
    if (found !== null) return found;
  } catch (error) {
    if (!(error instanceof InvalidConnection)) throw error;
    ({ message } = error);
  }
  const next = "To get a connection, run 'env-cli token create SERVICE --read ENVIRONMENT -o connection'.";
  throw new EnvCliError({ reason: 'INVALID_FIELD', message, next });
}
