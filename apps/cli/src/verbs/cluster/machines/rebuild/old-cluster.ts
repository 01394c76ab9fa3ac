import { once } from 'node:events';
import { connect } from 'node:tls';

import { CliError, exitCodes } from '../../../../errors/cli-error.ts';
import { hostIn, portIn } from './moved-member.ts';

const handshakeMsMax = 5000;

/** Refuses if a member runs at one of the addresses. A handshake shows that without a leader and without rights. */
export async function requireStopped(addresses: readonly string[]): Promise<void> {
  const results = await Promise.all(addresses.map(hasMember));
  const running = addresses.filter((_, at) => results[at]);
  if (running.length === 0) return;
  throw new CliError(
    exitCodes.conflict,
    `the cluster still responds at ${running.join(', ')}. Nothing was changed. If it has a leader, use 'env-cli cluster replace'. ` +
      "Otherwise run 'systemctl disable --now env-cli-server' there, and see docs/operating.md: its data can be newer than the backup",
  );
}

async function hasMember(address: string): Promise<boolean> {
  // An old copy of the folder can lack the present CA. Nothing is sent over this connection.
  const socket = connect({ host: hostIn(address), port: portIn(address), rejectUnauthorized: false, ALPNProtocols: ['h2'] });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(handshakeMsMax) });
    return socket.getPeerCertificate().subjectaltname?.includes('URI:env-cli://member/') === true;
  } catch {
    return false;
  } finally {
    socket.on('error', () => undefined).destroy();
  }
}
