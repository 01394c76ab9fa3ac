import { createServer } from 'node:net';

import { settingsOfRegion, type TrialSettings, UsageError } from './settings.ts';

/** Number of first ports to try. */
const attemptsMax = 50;
const portMax = 65_535;

/** Without `--http-port`, a trial takes the next free ports, so that flags which worked in earlier versions still start it. */
export async function withFreeHttpPorts(settings: TrialSettings): Promise<TrialSettings> {
  if (settings.isHttpPortFixed) return settings;
  const planned = new Set(
    (['apiPort', 'peerPort', 'metricsPort', 'regionPort'] as const).flatMap((kind) => portsOf(settings, kind)),
  );
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const candidate = { ...settings, httpPort: settings.httpPort + attempt };
    const areFree = await Promise.all(
      portsOf(candidate, 'httpPort').map(async (port) => port <= portMax && !planned.has(port) && (await isFree(port))),
    );
    if (areFree.every(Boolean)) return candidate;
  }
  throw new UsageError(`the ports for the console from ${settings.httpPort} on are in use. Choose others with --http-port`);
}

function portsOf(settings: TrialSettings, kind: keyof TrialSettings & `${string}Port`): number[] {
  const clusters = settings.regions.length === 0 ? [settings] : settings.regions.map((name) => settingsOfRegion(settings, name));
  return clusters.flatMap((cluster) => Array.from({ length: cluster.memberCount }, (_, at) => cluster[kind] + at));
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy()).once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
