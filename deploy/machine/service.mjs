// The process of the member.
import { Server, Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

import { etc, mustRun, optionsIn, run, service, textOf } from './system.mjs';

const pollMs = 100;
const journalLinesMax = 12;

/**
 * @param {'listen' | 'connect'} action
 * @param {string} address
 */
export function probe(action, address) {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  const socket = action === 'listen' ? new Server() : new Socket();
  return new Promise((resolve) => {
    /** @type {import('node:events').EventEmitter} */
    const events = socket;
    events.on('error', () => resolve(false)).on('close', () => resolve(true));
    if (socket instanceof Server) socket.listen(Number(port), host, () => socket.close());
    else socket.connect(Number(port), host, () => socket.destroy());
  });
}

export async function isRunning() {
  return (await run(['systemctl', 'is-active', '--quiet', service])).code === 0;
}

/** Whether the member starts after a reboot. `enabled-runtime` does not outlast one. */
export async function isEnabled() {
  return (await run(['systemctl', 'is-enabled', service])).stdout.trim() === 'enabled';
}

export function enable() {
  return mustRun('systemctl', 'enable', '--now', service);
}

/** The time of the last start since the boot, or null. */
export async function startedMs() {
  const { stdout } = await run(['systemctl', 'show', '--timestamp=us+utc', '--property=InactiveExitTimestamp', service]);
  const [, day, time] = /(\S+) (\S+) UTC/.exec(stdout) ?? [];
  return day === undefined ? null : Date.parse(`${day}T${time}Z`);
}

export async function journal() {
  await run(['journalctl', '--sync']);
  return (await run(['journalctl', '--quiet', '--output=cat', `--lines=${journalLinesMax}`, `--unit=${service}`])).stdout.trim();
}

/**
 * Returns when the member listens for its peers.
 * @param {number} limitMs
 */
export async function start(limitMs) {
  const deadlineMs = performance.now() + limitMs;
  await mustRun('systemctl', 'daemon-reload');
  // StartLimitBurst also counts successful starts.
  await run(['systemctl', 'reset-failed', service]);
  const { stderr, code } = await run(['systemctl', 'enable', '--now', service]);
  const [address = '127.0.0.1:7381'] = optionsIn(textOf(`${etc}/member.toml`) ?? '', 'peer_listen');
  while (performance.now() < deadlineMs && (await isRunning())) {
    if (await probe('connect', address)) return;
    await pause(pollMs);
  }
  throw new Error(
    `the member is installed, but did not start. Its journal ends with:\n${await journal()}\n${code === 0 ? '' : stderr}`,
  );
}
