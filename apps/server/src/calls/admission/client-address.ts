import { addressOfPeer } from '@env-cli/http-api/peer-address';

/** Removes the port of the address of a client: `10.0.0.1:4711`, `::1:4711`. */
export function hostOf(peer: string): string {
  const host = peer.replace(/:\d+$/, '');
  return host.startsWith('::ffff:') ? host.slice('::ffff:'.length) : host;
}

/** Calls arrive in bursts from one connection. */
let last = { peer: '', caller: 'address ' };

/** The name of a caller without a principal. */
export function addressCaller(peer: string): string {
  if (peer !== last.peer) last = { peer, caller: `address ${addressOfPeer(peer)}` };
  return last.caller;
}
