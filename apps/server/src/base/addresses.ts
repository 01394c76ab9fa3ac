import { createServer } from 'node:net';

import { StartRefused } from './options/exit-codes.ts';
import { type Address, showAddress } from './options/kinds.ts';
import { isHttpOnly } from './options/standalone.ts';
import type { OptionValues } from './options/table.ts';

/** Whether only this machine can reach an address. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(host);
}

function isUnspecified(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

/** An address and the option that sets it. */
interface ListenAddress {
  readonly key: string;
  readonly flag: string;
  readonly address: Address;
}

function listenAddresses(options: OptionValues): ListenAddress[] {
  const http = { host: options['observability.metrics_host'], port: options['observability.metrics_port'] };
  return [
    ...(isHttpOnly(options)
      ? []
      : [
          { key: 'server.listen', flag: 'listen', address: options['server.listen'] },
          { key: 'server.peer_listen', flag: 'peer-listen', address: options['server.peer_listen'] },
        ]),
    ...(options['http.listen'] === null ? [] : [{ key: 'http.listen', flag: 'http-listen', address: options['http.listen'] }]),
    ...(options['distributed.region'] === ''
      ? []
      : [{ key: 'distributed.region_listen', flag: 'region-listen', address: options['distributed.region_listen'] }]),
    ...(options['observability.enabled'] ? [{ key: 'observability.metrics_port', flag: 'metrics-port', address: http }] : []),
  ];
}

/** Refuses an advertised address that clients cannot use. */
export function checkAddresses(options: OptionValues): void {
  if (options['server.advertise'] === null && isUnspecified(options['server.listen'].host)) {
    throw new StartRefused(
      'options',
      `server.listen is ${showAddress(options['server.listen'])}, which clients cannot use as an address. Set --advertise to the address that they can reach`,
    );
  }
}

/** Refuses to start if an address is not free. The check comes first because opening the state takes long. */
export async function probeAddresses(options: OptionValues): Promise<void> {
  for (const { key, flag, address } of listenAddresses(options)) {
    if (address.port !== 0) await probe(key, flag, address);
  }
}

function probe(key: string, flag: string, address: Address): Promise<void> {
  const server = createServer();
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(bindRefused(key, flag, address, error)));
    server.listen(address.port, address.host, () => server.close(() => resolve()));
  });
}

/** Describes why the member cannot bind to an address. */
export function bindRefused(key: string, flag: string, address: Address, error: unknown): StartRefused {
  const { code = 'unknown' } = error as NodeJS.ErrnoException;
  const where = `${showAddress(address)} (${key})`;
  switch (code) {
    case 'EADDRINUSE':
      return new StartRefused(
        'address',
        `${where} is in use by another process. Stop that process, or set another address with --${flag}`,
      );
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
      return new StartRefused('address', `${where} is not an address of this machine. Set another one with --${flag}`);
    case 'EACCES':
      return new StartRefused(
        'address',
        `${where}: this user is not allowed to use the port. Set a port above 1023 with --${flag}`,
      );
    default:
      return new StartRefused('address', `cannot bind to ${where} (${code}). Set another address with --${flag}`);
  }
}
