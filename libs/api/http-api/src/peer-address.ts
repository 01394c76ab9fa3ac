import { isIPv6 } from 'node:net';

/**
 * Identifies a client without a principal by its address without the port. `peer` has the format of grpc-js (`10.0.0.1:4711`,
 * `::1:4711`). For IPv6, the result is the /64 network, because one machine can use all of its addresses.
 */
export function addressOfPeer(peer: string): string {
  const host = peer
    .replace(/:\d+$/, '')
    .replace(/%.*$/, '')
    .replace(/^::ffff:(?=\d+\.)/, '');
  if (!isIPv6(host)) return host;
  const [before, after] = host.split('::').map((part) => (part === '' ? [] : part.split(':')));
  const groups =
    after === undefined
      ? before!
      : [...before!, ...Array.from({ length: 8 - before!.length - after.length }, () => '0'), ...after];
  return `${groups.slice(0, 4).join(':')}::/64`;
}
