import { once } from 'node:events';
import { connect } from 'node:tls';

import { CliError, exitCodes } from '../../../../errors/cli-error.ts';
import type { ClusterFolder } from '../cluster-folder.ts';
import { hostIn, portIn } from './moved-member.ts';

const handshakeMsMax = 5000;

/** Refuses if a member of this cluster runs at one of the addresses. A handshake proves that without a leader and without rights. */
export async function requireStopped(folder: ClusterFolder, addresses: readonly string[]): Promise<void> {
  const ca = folder.read('certs/ca.pem');
  const results = await Promise.all(addresses.map((address) => responds(address, ca)));
  const running = addresses.filter((_, at) => results[at]);
  if (running.length === 0) return;
  throw new CliError(
    exitCodes.conflict,
    `the cluster still responds at ${running.join(', ')}. Nothing was changed. If it has a leader, use 'env-cli cluster replace'. ` +
      "Otherwise run 'systemctl disable --now env-cli-server' there, and see docs/operating.md: its data can be newer than the backup",
  );
}

async function responds(address: string, ca: string): Promise<boolean> {
  const socket = connect({ host: hostIn(address), port: portIn(address), ca, ALPNProtocols: ['h2'] });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(handshakeMsMax) });
    return true;
  } catch {
    return false;
  } finally {
    socket.on('error', () => undefined).destroy();
  }
}
