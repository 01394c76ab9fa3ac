import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';

import { DataDirectory, isDirectoryLocked } from '@env-cli/store-lmdb';

import type { Log } from '../base/observability/log.ts';
import { StartRefused } from '../base/options/exit-codes.ts';
import { imageVariable, isHttpOnly, ownKeyFileOf } from '../base/options/standalone.ts';
import type { OptionValues } from '../base/options/table.ts';
import { createOwnKey, hasOwnKey } from '../calls/secrets/own-key.ts';
import { emergencySocketOf, isSocketPathShort } from '../features/local-access/emergency-socket.ts';
import { checkAgainstBackups } from './backup-checks.ts';
import { dataRefusalOf } from './data-refusal.ts';

/** Twice the minute that the service files give a member for its stop. */
const lockWaitMsMax = 120_000;
const lockPauseMs = 200;

/**
 * Runs before a standalone member opens its data directory. It makes sure that no backup has a newer state, and creates
 * the master key for a first start. Each step can be repeated after a crash. Throws {@link StartRefused}.
 */
export async function prepareStandalone(options: OptionValues, signal: AbortSignal, log: Log): Promise<void> {
  const dataDir = resolve(options['server.data_dir']);
  refuseWithoutSocket(dataDir);
  await refuseWithoutWebSockets(options);
  // Before the comparison, because the old member writes a backup when it stops.
  if (process.env[imageVariable]) await waitForOldContainer(dataDir, signal, log);
  await checkAgainstBackups(options, signal);
  if (!hasOwnKey(options) || existsSync(ownKeyFileOf(dataDir))) return;
  try {
    // The lock keeps a second start from replacing the key.
    const directory = DataDirectory.open(dataDir, { bootstrapped: false, reserveBytes: options['storage.reserve_size'] });
    try {
      if (existsSync(ownKeyFileOf(dataDir))) return;
      if (directory.identity !== null) throw keyMissing(dataDir);
      createOwnKey(dataDir);
      log.info({ file: ownKeyFileOf(dataDir) }, 'the master key was created');
    } finally {
      directory.close();
    }
  } catch (error) {
    throw error instanceof StartRefused ? error : dataRefusalOf(error);
  }
}

/** Hosting platforms stop the old container only after the new one runs. If the lock stays, the start is refused as usual. */
async function waitForOldContainer(dataDir: string, signal: AbortSignal, log: Log): Promise<void> {
  if (!isDirectoryLocked(dataDir)) return;
  log.warn(
    { dataDir },
    `another process uses the data directory, and the member waits for its end for ${lockWaitMsMax / 1_000} seconds. ` +
      'With a health check, let the platform stop the old container first',
  );
  const untilMs = performance.now() + lockWaitMsMax;
  while (isDirectoryLocked(dataDir) && performance.now() < untilMs) await setTimeout(lockPauseMs, undefined, { signal });
}

/** The socket is the only way to the first administrator. */
function refuseWithoutSocket(dataDir: string): void {
  if (process.platform === 'win32')
    throw new StartRefused('options', '--standalone does not run on Windows. Use WSL, or Compose (docs/guide/one-server.md)');
  if (!isSocketPathShort(emergencySocketOf(dataDir)))
    throw new StartRefused('options', `${dataDir}: this path is too long for the socket of 'invite'. Use a shorter --data-dir`);
}

/** Without a gRPC port, a WebSocket is the only way for the command line. */
async function refuseWithoutWebSockets(options: OptionValues): Promise<void> {
  if (!isHttpOnly(options) || (await import('@env-cli/http-api')).canUpgrade) return;
  const problem = `--standalone needs WebSockets, which a member on Node.js ${process.versions.node} cannot accept`;
  throw new StartRefused('options', `${problem}. Install Node.js 22.21, 24.9 or newer`);
}

function keyMissing(dataDir: string): StartRefused {
  const what = `${dataDir} has a state, but no master key, and a new key cannot open its secrets`;
  return new StartRefused('keys', `${what}. Copy the saved key to ${ownKeyFileOf(dataDir)}, with mode 0600`);
}
