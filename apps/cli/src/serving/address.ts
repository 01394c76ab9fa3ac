import { usageError } from '../errors/cli-error.ts';

export interface Address {
  /** An IPv6 address has brackets. */
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
}

export const addressDefault: Address = { host: '127.0.0.1', port: 7370 };

/** Parses `host:port`. `source` names the option for the error. */
export function parseAddress(text: string, source: string): Address {
  const [, host, port] = /^([\w.-]+|\[[\da-f:.]+\]):(\d{1,5})$/i.exec(text) ?? [];
  if (host === undefined || Number(port) > 65_535)
    throw usageError(`${source}: '${text}' is not an address. Write host:port, such as 127.0.0.1:7370`);
  return { host, port: Number(port) };
}
