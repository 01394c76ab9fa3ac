import { isIPv6 } from 'node:net';

/** Removes the port of the address of a client: `10.0.0.1:4711`, `::1:4711`. */
export function hostOf(peer: string): string {
  const host = peer.replace(/:\d+$/, '');
  return host.startsWith('::ffff:') ? host.slice('::ffff:'.length) : host;
}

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

/** Calls arrive in bursts from one connection. */
let last = { peer: '', caller: 'address ' };

/** The name of a caller without a principal. */
export function addressCaller(peer: string): string {
  if (peer !== last.peer) last = { peer, caller: `address ${addressOfPeer(peer)}` };
  return last.caller;
}
