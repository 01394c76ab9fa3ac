import { once } from 'node:events';
import { connect } from 'node:tls';

import { hostIn, portIn } from './moved-member.ts';

const handshakeMsMax = 5000;

/** `none`: the machine has responded, but not as a member. `silent` proves nothing. */
export type ProbeResult = 'member' | 'none' | 'silent';

/** A handshake shows a member without a leader and without rights. */
export async function probeMember(address: string, limitMs = handshakeMsMax): Promise<ProbeResult> {
  // An old copy of the folder can lack the present CA. Nothing is sent over this connection.
  const socket = connect({ host: hostIn(address), port: portIn(address), rejectUnauthorized: false, ALPNProtocols: ['h2'] });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(limitMs) });
    return socket.getPeerCertificate().subjectaltname?.includes('URI:env-cli://member/') === true ? 'member' : 'none';
  } catch (error) {
    return /^(ECONNREFUSED|ERR_SSL_)/.test(String((error as NodeJS.ErrnoException).code)) ? 'none' : 'silent';
  } finally {
    socket.on('error', () => undefined).destroy();
  }
}
