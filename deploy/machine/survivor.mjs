// Operations on the machine of a member whose cluster is restored, or whose folder is lost.
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  realpathSync,
  renameSync,
  rmdirSync,
} from 'node:fs';
import { get } from 'node:http';
import { get as getWithTls } from 'node:https';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';

import { discard, previousPackage } from './packages.mjs';
import { dataDirOf, etc, installedPath, mustRun, opt, optionsIn, remove, service, textOf, unitPath } from './system.mjs';

const handshakeMsMax = 5000;
const metricsMsMax = 10_000;
const chunkBytesMax = 4 * 1024 * 1024;
const stateLink = '/var/lib/env-cli';

/**
 * Whether a member responds to this machine. The command line can be on the other side of a partition.
 * @param {string} host
 * @param {number} port
 */
export async function hasMember(host, port) {
  // Nothing is sent over this connection.
  const socket = connect({ host, port, rejectUnauthorized: false, ALPNProtocols: ['h2'] });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(handshakeMsMax) });
    return socket.getPeerCertificate().subjectaltname?.includes('URI:env-cli://member/') === true;
  } catch {
    return false;
  } finally {
    socket.on('error', () => {}).destroy();
  }
}

/** Whether the member on this machine knows a leader. Its metrics show that without a certificate. False if it serves none. */
export async function knowsLeader() {
  const configuration = textOf(`${etc}/member.toml`) ?? '';
  const [host = '127.0.0.1'] = optionsIn(configuration, 'metrics_host');
  const [port = '9090'] = optionsIn(configuration, 'metrics_port');
  const options = { host, port, path: '/metrics', rejectUnauthorized: false, signal: AbortSignal.timeout(metricsMsMax) };
  /** @type {(request: typeof get) => Promise<string>} */
  const read = (request) =>
    new Promise((resolve, reject) => request(options, (response) => resolve(text(response))).on('error', reject));
  // The member uses TLS unless the host is a loopback address.
  const metrics = await read(get)
    .catch(() => read(getWithTls))
    .catch(() => '');
  return /^env_cli_raft_has_leader(\{.*\})? 1$/m.test(metrics);
}

/** Stops the member, also for the time after a reboot. */
export async function disable() {
  if (existsSync(unitPath)) await mustRun('systemctl', 'disable', '--now', service);
  await mustRun('sync', '-f', '/etc');
}

/**
 * Undoes `disable`.
 * @param {{ isRunning: boolean, isEnabled: boolean }} before
 */
export async function undoDisable({ isRunning, isEnabled }) {
  if (isEnabled) await mustRun('systemctl', 'enable', service);
  if (isRunning) await mustRun('systemctl', 'start', service);
}

/**
 * Makes the machine empty. Its data and its files get the suffix. Can be repeated from any point, because the configuration moves last.
 * @param {string} suffix
 */
export async function setAside(suffix) {
  const files = [etc, `${etc}.next`].find((directory) => existsSync(`${directory}/member.toml`));
  if (files === undefined) return;
  await disable();
  const data = dataDirOf(textOf(`${files}/member.toml`) ?? '');
  if (existsSync(data)) await moveContents(realpathSync(data), suffix);
  const link = lstatSync(stateLink, { throwIfNoEntry: false });
  if (link?.isSymbolicLink()) remove(stateLink);
  else if (link !== undefined && data === stateLink) rmdirSync(stateLink);
  if (existsSync(opt)) {
    discard(previousPackage);
    renameSync(opt, previousPackage);
  }
  if (files === etc) remove(`${etc}.next`);
  await mustRun('sync');
  renameSync(files, `${etc}${suffix}`);
  await mustRun('sync', '/etc');
}

/**
 * The directory stays, because it can be a mount point.
 * @param {string} directory
 * @param {string} suffix
 */
async function moveContents(directory, suffix) {
  const paths = readdirSync(directory).flatMap((name) => (name === 'lost+found' ? [] : `${directory}/${name}`));
  if (paths.length === 0) return;
  mkdirSync(`${directory}${suffix}`, { recursive: true, mode: 0o700 });
  await mustRun('mv', '--backup=numbered', '--target-directory', `${directory}${suffix}`, ...paths);
}

/**
 * In base64. Empty at the end of the file.
 * @param {string} path
 * @param {number} offset
 */
export function chunkOf(path, offset) {
  const [file, buffer] = [openSync(path, 'r'), Buffer.alloc(chunkBytesMax)];
  try {
    return buffer.toString('base64', 0, readSync(file, buffer, 0, chunkBytesMax, offset));
  } finally {
    closeSync(file);
  }
}

/**
 * The files of the member in base64. Leaves out files that are too large for a folder.
 * @param {string[]} names
 * @param {number} bytesMax
 */
export function installedFiles(names, bytesMax) {
  const files = names.map((name) => ({ name, bytes: readFileSync(installedPath(name)) }));
  return Object.fromEntries(
    files.filter(({ bytes }) => bytes.length <= bytesMax).map(({ name, bytes }) => [name, bytes.toString('base64')]),
  );
}
