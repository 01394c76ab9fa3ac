/** Measures the agent: `npx node -C @env-cli/source test/bench/edge.ts [LINE…]`, after `npm run build`. docs/regions/edge.md has the method. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';

import { connect } from '@env-cli/client';

import { LocalCluster } from '../support/cluster.ts';
import { cliProgram, measureDevice } from './edge-device.ts';
import { measureFleet } from './edge-fleet.ts';

const lines = ['device', 'fleet', 'storm'];
const wanted = process.argv.length > 2 ? process.argv.slice(2) : lines;
if (!wanted.every((line) => lines.includes(line))) throw new Error(`the lines are ${lines.join(', ')}`);
const folder = mkdtempSync(join(tmpdir(), 'env-cli-edge-'));
const pem = (name: string): string => join(folder, `${name}.pem`);
execFileSync(process.execPath, [cliProgram, 'certs', 'create', folder], { stdio: 'ignore' });
const cluster = await LocalCluster.start({
  flags: [`--tls-ca=${pem('ca')}`, '--client-certificates=optional', '--first-admin=admin'],
  memberFlags: (id) => [`--tls-cert=${pem(`member-${id}`)}`, `--tls-key=${pem(`member-${id}-key`)}`],
});
const tls = { caFile: pem('ca'), certFile: pem('user-admin'), keyFile: pem('user-admin-key') };
const admin = await connect(cluster.addresses, { tls, timeoutMs: 60_000, connectTimeoutMs: 60_000, lazy: true });
try {
  await admin.access.change([
    { give: { subject: 'service:default/shop', role: 'consumer', namespace: 'default', environments: 'shops/' } },
  ]);
  writeFileSync(join(folder, 'token'), (await admin.identities.createToken('shop')).token, { mode: 0o600 });
  const figures = {
    ...(wanted.includes('device') && { device: await measureDevice(cluster, admin, folder) }),
    ...(wanted.includes('fleet') && { fleet: await measureFleet(cluster, admin, folder, 'fleet', 1000) }),
    ...(wanted.includes('storm') && { storm: await measureFleet(cluster, admin, folder, 'storm', 10_000) }),
  };
  process.stdout.write(`${JSON.stringify({ ...figures, load: loadavg()[0] }, null, 2)}\n`);
} finally {
  await admin.close();
  await cluster.close();
  rmSync(folder, { recursive: true });
}
