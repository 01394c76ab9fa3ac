import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { userAt } from '../kit/user.ts';

let isSilent = false;
/** Takes the place of Consul, and denies each request or never responds. */
const consul = createServer((_request, response) => isSilent || response.writeHead(403).end('Permission denied'));
await once(closedAtEnd(consul).listen(0, '127.0.0.1'), 'listening');
const env = { CONSUL_HTTP_ADDR: `http://127.0.0.1:${(consul.address() as AddressInfo).port}` };
const { admin, client, folder, processes } = await useCluster({ members: 2, needs: 'mirrors', env });
for (const name of ['a', 'b', 'c']) await client.environments.create(name, { variables: { HOST: 'db', PORT: '80' } });

const path = (name: string): string => join(folder, name);
const portIn = (file: string): string => JSON.parse(readFileSync(path(file), 'utf8')).PORT;
const change = (file: string): void => writeFileSync(path(file), JSON.stringify({ HOST: 'db', PORT: 'by-hand' }));
const log = (): string => processes.members.map((member) => member.log).join('');
const names = async () => (await client.mirrors.list()).mirrors.map(({ name }) => name);
const cli = (line: string, exitCode = 0): Promise<string> => admin.output(`${line} --timeout 30s`, { exitCode });

async function mirror(name: string, drift = 'overwrite'): Promise<void> {
  await cli(`mirror create ${name} --scope / --file ${path(name)} --format json --drift ${drift}`);
  await cli(`mirror wait ${name}`);
}

async function lastOf<T>(results: AsyncIterable<T>): Promise<T | undefined> {
  let last: T | undefined;
  for await (const result of results) last = result;
  return last;
}

async function metrics(): Promise<string> {
  const pages = processes.members.map(async ({ metricsPort }) => (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text());
  return (await Promise.all(pages)).join('');
}

test('push repairs drift, and the variable appears in its result, the status, the log, the audit log and a counter', async () => {
  await mirror('push');
  change('push/a.json');
  rmSync(path('push/b.json'));
  expect(await cli('cloud sync push --mirrors push')).toMatch(
    /a +delivered +repaired PORT\n.*b +delivered +repaired HOST, PORT\n.*c +delivered\n/,
  );
  expect([portIn('push/a.json'), portIn('push/b.json')]).toEqual(['80', '80']);
  expect(await cli('cloud sync push --mirrors push')).toContain('Nothing needed a repair.');
  expect(await cli('mirror status push')).toMatch(
    /PORT +repaired +changed at the target.*HOST +repaired +deleted at the target/s,
  );
  expect(await cli('audit search --verb repair --environment a')).toMatch(/PORT mirror push/);
  expect(await metrics()).toContain('mirror_drift_total{mirror="default/push",outcome="repaired"} 2');
  await until(() => /"names":"PORT".*a mirror repaired drift/.test(log()));
  expect(log()).not.toContain('by-hand');
});

test('reported drift stays and counts once, until push --overwrite or a new policy repairs it', async () => {
  await mirror('report', 'report');
  change('report/a.json');
  change('report/b.json');
  expect(await cli('cloud sync push --mirrors report', 1)).toMatch(/a +failed +PORT changed.*add --overwrite/s);
  expect(await cli('mirror status report')).toMatch(/PORT +unsynced.*push --mirrors report --overwrite/s);
  expect(await metrics()).toContain('mirror_drift_total{mirror="default/report",outcome="reported"} 2');
  expect(await metrics()).toContain('mirror_dead_letters{mirror="default/report"} 2');
  expect(await cli('cloud sync push a --mirrors report --overwrite')).toContain('repaired PORT');
  expect([portIn('report/a.json'), portIn('report/b.json')]).toEqual(['80', 'by-hand']);
  expect(await cli('mirror update report --drift overwrite --dry-run')).toContain('1 to change');
  await cli('mirror update report --drift overwrite');
  await cli('mirror wait report');
  expect(portIn('report/b.json')).toBe('80');
});

test('dry runs count the objects of a directory in use, and the deletion does what they said', async () => {
  await mirror('model');
  mkdirSync(path('used'), { mode: 0o700 });
  writeFileSync(path('used/a.json'), readFileSync(path('model/a.json')), { mode: 0o600 });
  change('used/b.json');
  const create = `mirror create used --scope / --file ${path('used')} --format json`;
  expect(await cli(`${create} --dry-run`)).toMatch(/1 to create, 1 to adopt, 1 blocked, 0 to delete.\n {2}b.json: /);
  expect([(await names()).includes('used'), existsSync(path('used/c.json'))]).toEqual([false, false]);
  await cli(create);
  await cli('cloud sync push --mirrors used', 1);
  expect(await cli(`mirror create second --scope / --file ${path('used')} --dry-run`, 4)).toContain('would overlap');
  expect(await cli('mirror update used --scope b --dry-run')).toContain('1 blocked, 1 to release, 1 to delete');
  expect(await cli('mirror delete used --release --dry-run')).toContain('2 to release, 0 to delete');
  expect(await cli('mirror delete used --dry-run')).toContain('1 to release, 1 to delete');
  expect(await cli('mirror delete used --yes')).toContain('Mirror used is deleted.');
  expect(await names()).not.toContain('used');
  expect(['a', 'b', 'c'].filter((name) => existsSync(path(`used/${name}.json`)))).toEqual(['a', 'b']);
});

test('mirror delete says what keeps the mirror, and --release ends a failed deletion', async () => {
  await mirror('stuck', 'report');
  change('stuck/a.json');
  await cli('mirror pause stuck');
  expect(await cli('mirror delete stuck --yes')).toContain(
    "is not deleted yet, because it is paused. Run 'env-cli mirror resume stuck'",
  );
  await cli('mirror resume stuck');
  expect(await cli('mirror delete stuck --yes')).toContain('is not deleted yet: 1 environment failed');
  expect(await cli('mirror delete stuck --release --yes')).toContain('Mirror stuck is deleted.');
  expect(portIn('stuck/a.json')).toBe('by-hand');
});

test('after --abandon, a mirror with another name adopts the objects, as the message says', async () => {
  await mirror('left');
  expect(await cli('mirror delete left --abandon --yes')).toMatch(/is deleted.*with any name, adopts/s);
  expect(await cli(`mirror create later --scope / --file ${path('left')} --format json --dry-run`)).toContain(
    ': 3 to adopt, 0 to delete',
  );
});

test('a target that denies calls or is silent stops no command, and its failed scan is in the status and the log', async () => {
  expect(await cli('mirror create denied --scope / --consul --dry-run')).toMatch(
    /numbers of objects are unknown: .*no permission/,
  );
  await cli('mirror create denied --scope / --consul');
  await cli('cloud sync push --mirrors denied', 1);
  expect(await cli('mirror status denied')).toMatch(/The last scan failed at .*no permission/);
  await until(() => /"scanning the target".*"why":"[^"]*no permission/.test(log()));
  isSilent = true;
  expect(await cli('mirror update denied --delete-brake 60')).toMatch(/was changed.*unknown: the target was not read in time/s);
  expect(await cli('mirror delete denied --abandon --yes')).toContain('is deleted');
});

test.each([1, 2])('member %i serves forecasts and repairs, whether it leads or not', async (id) => {
  const name = `via-${id}`;
  await mirror(name);
  const direct = await userAt(processes.member(id).apiAddress).client({ followLeader: false });
  const forecast = await lastOf(direct.mirrors.forecast({ kind: 'delete', name }));
  const repair = await lastOf(direct.mirrors.repair(name));
  expect([forecast, repair]).toMatchObject([{ objects: { delete: 3 } }, { done: true, comparedCount: 3 }]);
});

const apply = (more: object): Promise<string> => {
  const spec = { prefix: 'team/', target: { provider: 'file', directory: path('applied') }, ...more };
  writeFileSync(
    path('mirror.yaml'),
    JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Mirror', metadata: { name: 'applied' }, spec }),
  );
  return cli(`apply -f ${path('mirror.yaml')}`);
};

test('a manifest sets the adoption of a mirror, and one without the field keeps it', async () => {
  const adoption = { managed: true, encrypt: false, omittedPrefix: 'team/', spellings: ['Billing/Prod'] };
  await apply({ adoption });
  expect(await apply({ adoption: { managed: true, encrypt: true } })).toMatch(/adoption.encrypt.*false → true/);
  expect(await apply({})).not.toContain('adoption');
  expect((await client.mirrors.list()).mirrors.find(({ name }) => name === 'applied')?.adoption).toEqual({
    ...adoption,
    encrypt: true,
  });
});

test('an import takes drift, and undoes no change that the mirror has not delivered', async () => {
  await cli('set late PORT=80 HOST=db OLD=1 --create');
  await cli(`mirror create late --file ${path('late')} --format json --drift report --scope late --withdrawal leave`);
  await cli('mirror wait late');
  await cli('mirror pause late');
  await cli('set late PORT=81');
  await cli('unset late OLD');
  for (const line of ['cloud sync pull --mirrors late', 'cloud import late --mirror late']) {
    expect(await cli(`${line} --overwrite --yes`)).toMatch(/lacks the cluster's change of OLD, PORT/);
    expect(await cli('export late --reveal -o dotenv')).toBe('HOST=db\nPORT=81\n');
  }
  writeFileSync(path('late/late.json'), JSON.stringify({ HOST: 'by-hand', NEW: '1', OLD: '1', PORT: '80' }));
  await cli('cloud sync pull --mirrors late --overwrite --yes');
  expect(await cli('export late --reveal -o dotenv')).toBe('HOST=by-hand\nNEW=1\nPORT=81\n');
});

test('an import brings back a deleted environment only after the mirror has left its objects', async () => {
  await cli('set left PORT=80 --create');
  await cli(`mirror create left --file ${path('left')} --format json --scope left --withdrawal leave`);
  for (const line of ['mirror wait left', 'mirror pause left', 'delete left']) await cli(line);
  expect(await cli('cloud import left --mirror left --yes')).toContain('Nothing was written');
  for (const line of ['mirror resume left', 'mirror wait left']) await cli(line);
  expect(await cli('cloud import left --mirror left --yes')).toContain('Imported left into left: 1 new variable');
});

test('the plan of a manifest has the warnings of mirror create', async () => {
  await cli('set exposed KEY=example --secret --create');
  writeFileSync(
    path('exposed.json'),
    JSON.stringify({
      apiVersion: 'env-cli.io/v1',
      kind: 'Mirror',
      metadata: { name: 'exposed' },
      spec: { scope: '/', target: { provider: 'consul-kv' } },
    }),
  );
  expect(await cli(`apply -f ${path('exposed.json')} --dry-run`)).toContain('Consul does not encrypt them');
});

test('a reformatted file stays unsynced after a pull, and status and wait name the push that ends this state', async () => {
  await client.environments.create('pulled', { variables: { HOST: 'db', PORT: '80' } });
  await mirror('pull', 'report');
  change('pull/pulled.json');
  await cli('cloud sync pull pulled --mirrors pull --overwrite --yes');
  const advice = /stays unsynced after the import.*push it with --overwrite/;
  expect(await cli('mirror wait pull', 1)).toMatch(advice);
  expect(await cli('mirror status pull')).toMatch(advice);
  await cli('cloud sync push pulled --mirrors pull --overwrite');
  await cli('mirror wait pull');
  expect(portIn('pull/pulled.json')).toBe('by-hand');
});
