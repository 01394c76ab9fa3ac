import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { shellWord } from '@env-cli/support';
import { eventually, until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { RegionLinks } from '../../../apps/trial/src/region-links.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { bundledMember } from '../../support/cluster.ts';

const waitMs = 180_000;
const folder = mkdtempSync(join(tmpdir(), 'env-cli-restored-'));
const env = { HOME: folder, PATH: `${folder}:${process.env['PATH']}` };
/** The way of the agents to `us`. */
const links = new RegionLinks(() => 0);
const processes = new Map<string, { readonly stop: () => Promise<unknown>; log: string }>();
const addresses = { eu: '', us: '' };
const flags = { eu: '', us: '' };
const agentPorts = new Map<string, number>();
let ports: number[];
let peerOfEu: string;

/** Returns all that a command prints. */
function attempt(command: string): Promise<{ readonly isDone: boolean; readonly output: string }> {
  return new Promise((done) => {
    execFile('bash', ['-ec', `umask 077; ${command}`], { cwd: folder, env }, (error, stdout, stderr) =>
      done({ isDone: error === null, output: stdout + stderr }),
    );
  });
}

async function sh(command: string): Promise<string> {
  const { isDone, output } = await attempt(command);
  if (!isDone) throw new Error(`${command}: ${output}`);
  return output;
}

function start(name: string, command: string): void {
  const child = spawn('bash', ['-c', `exec ${command}`], { cwd: folder, env });
  const closed = once(child, 'close');
  const running = { log: '', stop: () => (child.kill('SIGKILL'), closed) };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (running.log += text.toString()));
  processes.set(name, running);
}

const cli = (region: string, words: string): Promise<string> => sh(`env-cli --context ${region} --timeout 120s ${words}`);

async function startRegion(region: 'eu' | 'us'): Promise<string> {
  const [api, peer, metrics, federation] = ports.splice(0, 4);
  await sh(`env-cli certs create ${region} --members 1; env-cli certs region ${region} --jurisdiction ${region}
    head -c 32 /dev/urandom | base64 > ${region}/master.key
    env-cli context set ${region} -e 127.0.0.1:${api} --ca ${region}/ca.pem --cert ${region}/user-admin.pem --key ${region}/user-admin-key.pem`);
  addresses[region] = region === 'eu' ? `127.0.0.1:${api}` : await links.open({ from: 'shop', to: region, port: api! });
  if (region === 'eu') peerOfEu = `127.0.0.1:${peer}`;
  flags[region] = [
    `--master-key-file ${region}/master.key --listen 127.0.0.1:${api} --peer-listen 127.0.0.1:${peer} --metrics-port ${metrics}`,
    `--tls-ca ${region}/ca.pem --tls-cert ${region}/member-1.pem --tls-key ${region}/member-1-key.pem --client-certificates optional`,
    `--region ${region} --region-listen 127.0.0.1:${federation} --region-ca certs/federation-ca.pem`,
    `--region-cert certs/region-${region}.pem --region-key certs/region-${region}-key.pem`,
    // Agents would otherwise learn the address behind the relay.
    `--advertise ${addresses[region]}`,
  ].join(' ');
  start(region, `env-cli-server --bootstrap --data-dir ${region}/data --first-admin admin ${flags[region]}`);
  await cli(region, 'list');
  return `127.0.0.1:${federation}`;
}

async function enrol(shop: string, regions: readonly ('eu' | 'us')[], names = 'shops/b/'): Promise<void> {
  for (const region of regions) {
    await cli(region, `access grant service:default/${shop} consumer ${names}`);
    await cli(region, `token create ${shop} > ${shop}-${region}.token`);
    await sh(
      `env-cli context set ${shop}-${region} -e ${addresses[region]} --ca ${region}/ca.pem --token-file ${shop}-${region}.token`,
    );
  }
}

function startAgent(shop: string, words: string): void {
  agentPorts.set(shop, agentPorts.get(shop) ?? ports.pop()!);
  const cache = `--cache-dir ${shop}-cache --cache-key-file cache.key --max-age 30d`;
  start(
    shop,
    `env-cli agent ${words} --consistency eventual ${cache} --listen 127.0.0.1:${agentPorts.get(shop)} --password-file password`,
  );
}

/** What a till gets: the value and whether it counts as current, or the status of a refusal. */
async function till(shop: string): Promise<string> {
  const url = `http://127.0.0.1:${agentPorts.get(shop)}/v1/environments/shops/b/till?variable=K`;
  const password = readFileSync(join(folder, 'password'), 'utf8').trim();
  // With the header of the SDKs, the age of current values is 0.
  const response = await fetch(url, { headers: { 'x-env-cli-agent': password, 'x-env-cli': 'true' } });
  const value = await response.text();
  return response.ok ? `${value} ${response.headers.get('age') === '0' ? 'current' : 'old'}` : String(response.status);
}

const untilTill = (shop: string, wanted: string): Promise<unknown> =>
  eventually(
    `${shop} serves ${wanted}`,
    async () => (expect([await till(shop), processes.get(shop)!.log]).toEqual([wanted, expect.anything()]), true),
    waitMs,
  );

/** Waits until a text proposes these commands, in this order. */
async function proposed(text: () => string, ...commands: readonly string[]): Promise<void> {
  const pattern = new RegExp(commands.map((command) => `[\`']env-cli ${command}`).join('.*'));
  await eventually('a message proposes the next step', async () => (expect(text()).toMatch(pattern), true), waitMs);
}

beforeAll(async () => {
  for (const [name, path] of Object.entries({ 'env-cli': 'dist/lib/env-cli.js', 'env-cli-server': bundledMember }))
    writeFileSync(join(folder, name), `#!/bin/sh\nexec ${shellWord(process.execPath)} ${shellWord(resolve(path))} "$@"\n`, {
      mode: 0o700,
    });
  ports = [...(await freePorts(15))];
  await sh('head -c 32 /dev/urandom > cache.key; head -c 24 /dev/urandom | base64 > password');
  await startRegion('eu');
  await cli('eu', `region add us ${await startRegion('us')}`);
  await cli('eu', 'placement set shops/ --copies all');
  await cli('eu', 'set shops/b/till K=v1 --create');
}, 3 * waitMs);
afterAll(async () => {
  await Promise.all([...processes.values()].map(({ stop }) => stop()));
  links.close();
  rmSync(folder, { recursive: true });
});

test(
  'agents keep the newest values through the restore of their home, and the proposed commands make all of them current',
  async () => {
    // The backup has the tokens of berlin, rome and stolen. It lacks that of paris, and a grant of oslo, bern and closed.
    await enrol('berlin', ['eu', 'us']);
    for (const shop of ['rome', 'stolen']) await enrol(shop, ['eu']);
    for (const shop of ['oslo', 'bern', 'closed']) await enrol(shop, ['eu'], 'shops/b/other');
    await cli('eu', 'backup eu.backup');
    for (const shop of ['oslo', 'bern', 'closed']) await cli('eu', `access grant service:default/${shop} consumer shops/b/till`);
    await enrol('paris', ['eu', 'us']);
    await cli('eu', 'set shops/b/till K=v2');
    expect(await cli('us', 'get shops/b/till')).toContain('v2');
    links.cut('us');
    const words = {
      berlin: 'shops/b/ --region-contexts berlin-eu,berlin-us',
      paris: 'shops/b/ --region-contexts paris-eu,paris-us',
      rome: 'shops/b/till --context rome-eu',
      stolen: 'shops/b/ --context stolen-eu',
      oslo: 'shops/b/till --context oslo-eu',
      bern: 'shops/b/ --context bern-eu',
      closed: 'shops/b/ --context closed-eu',
    };
    for (const [shop, each] of Object.entries(words)) startAgent(shop, each);
    for (const shop of Object.keys(words)) await untilTill(shop, 'v2 current');
    for (const shop of ['stolen', 'closed']) await processes.get(shop)!.stop();

    await processes.get('eu')!.stop();
    const restore = `restore --from eu.backup --member-id 1 --members 1=${peerOfEu} --data-dir eu/restored --access keep`;
    const report = await sh(`env-cli-server ${restore} ${flags.eu}`);
    start('eu', `env-cli-server --member-id 1 --members 1=${peerOfEu} --data-dir eu/restored ${flags.eu}`);
    await cli('eu', 'list --consistency eventual');
    const refusal = (await attempt('env-cli --context eu --timeout 120s set shops/b/till K=refused')).output;
    const logOf = (shop: string) => (): string => processes.get(shop)!.log;
    for (const text of [() => report, () => refusal, logOf('berlin'), logOf('rome')]) await proposed(text, 'region rejoin');
    await proposed(logOf('paris'), 'token create');
    await proposed(logOf('oslo'), 'access grant');
    for (const shop of ['berlin', 'paris', 'rome', 'oslo', 'bern'])
      expect(`${await till(shop)}\n${logOf(shop)()}`).toMatch(/^v2 old/);

    // This agent has never seen the restored cluster accept its token.
    const [, id] = /^envcli_(\w{11})/.exec(readFileSync(join(folder, 'stolen-eu.token'), 'utf8'))!;
    await cli('eu', `token delete ${id}`);
    startAgent('stolen', words.stolen);
    await untilTill('stolen', '403');
    await until(() => readdirSync(join(folder, 'stolen-cache')).length === 0, waitMs);

    await cli('eu', 'region rejoin');
    for (const shop of ['berlin', 'rome']) await untilTill(shop, 'v2 current');
    await proposed(logOf('bern'), 'access grant');
    for (const shop of ['paris', 'oslo', 'bern']) expect(await till(shop)).toBe('v2 old');
    for (const shop of ['oslo', 'bern', 'closed']) await cli('eu', `access grant service:default/${shop} consumer shops/b/till`);
    await cli('eu', 'access revoke service:default/closed consumer shops/b/till');
    startAgent('closed', words.closed);
    await untilTill('closed', '404');
    links.heal();
    await untilTill('paris', 'v2 current');
    await cli('eu', 'access grant service:default/paris consumer shops/b/');
    await cli('eu', 'token create paris > next.token; mv next.token paris-eu.token');
    links.cut('us');
    await cli('eu', 'set shops/b/till K=v3');
    for (const shop of ['berlin', 'paris', 'rome', 'oslo', 'bern']) await untilTill(shop, 'v3 current');
    expect(JSON.parse(await cli('eu', 'region status -o json'))).toMatchObject({ alarms: [] });
  },
  5 * waitMs,
);
