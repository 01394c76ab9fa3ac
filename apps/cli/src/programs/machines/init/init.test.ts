import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { hostsOf } from '@env-cli/certificates';
import { beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../../test/kit/folder.ts';
import { parseConfiguration } from '../../../cluster-folder/member-configuration.ts';
import { readContexts } from '../../../settings/contexts.ts';
import { temporaryPathOf } from '../../../settings/private-file.ts';
import { run, type RunResult } from '../../../testing/run-program.ts';
import { neededSite } from './locations.ts';

let home: string;
beforeEach(() => {
  home = useFolder();
});

const init = (line: string, directory = 'prod'): Promise<RunResult> =>
  run(
    [
      'cluster',
      'init',
      ...(line.includes('--admin') ? [] : ['--admin=alice']),
      `--directory=${join(home, directory)}`,
      ...line.split(' '),
    ],
    { env: { HOME: home } },
  );
const read = (path: string): string => readFileSync(join(home, path), 'utf8');

function files(): readonly (readonly [path: string, text: string])[] {
  const paths = readdirSync(home, { recursive: true, encoding: 'utf8' });
  return paths
    .filter((path) => !path.includes('/package/') && statSync(join(home, path)).isFile())
    .map((path) => [path, read(path)]);
}

test('each machine gets only its own keys, and other users can read no key', async () => {
  const { exitCode, stderr } = await init('prod --machines 10.0.0.1,Two.example,fd00::3 --public-url https://env.example');
  const masterKey = read('prod/member-1/master.key');
  expect([exitCode, stderr]).toEqual([0, expect.not.stringContaining(masterKey.trim())]);
  const keys = files().filter(([, text]) => text.includes('PRIVATE KEY') || text === masterKey);
  expect(new Set(keys.map(([path]) => statSync(join(home, path)).mode & 0o777))).toEqual(new Set([0o600]));
  expect(Object.fromEntries(keys.filter(([path]) => path.startsWith('prod/member-2/')))).toEqual({
    'prod/member-2/master.key': masterKey,
    'prod/member-2/member-key.pem': read('prod/certs/member-2-key.pem'),
  });
  expect(hostsOf(read('prod/member-2/member.pem'))).toEqual(['two.example', 'env.example']);
  expect(read('prod/member-2/member.toml')).toContain('listen = "0.0.0.0:7371"\nadvertise = "two.example:7371"');
  expect(read('prod/member-3/member.toml')).toContain('listen = "[fd00::3]:7391"\npublic_url = "https://env.example"');
  expect(readContexts({ HOME: home })).toMatchObject({
    current: 'prod',
    contexts: { prod: { endpoint: '10.0.0.1:7371,two.example:7371,[fd00::3]:7371' } },
  });
});

test('each member gets its own location, and the region and the backup URL of the cluster', async () => {
  const locations = '--locations fra/a,ams/b,fra/c --leader-preference fra/c,ams';
  const { stderr } = await init(
    `eu --machines a,fd00::2,c ${locations} --region eu --region-principals us=a"*,ap=* --backup-url s3://backups/eu`,
  );
  expect(stderr).toContain('the cluster stops if it loses fra.');
  expect(read('prod/member-2/env-cli-server.service')).toContain('REGION_KEY_FILE=%d/region-key.pem\n');
  expect(Object.fromEntries(parseConfiguration(read('prod/member-2/member.toml'), '').options)).toMatchObject({
    'location.region': 'ams',
    'location.zone': 'b',
    'location.leader_preference': ['fra/c', 'ams'],
    'distributed.region': 'eu',
    'distributed.region_listen': '[fd00::2]:7361',
    'distributed.region_principals': ['us=a"*', 'ap=*'],
    'backup.url': 's3://backups/eu',
  });
});

test.each([
  ['a,a,b,b,c', null],
  ['a/1,a/2,a/3', null],
  ['a/1,a/2,a/2', 'a/2'],
  ['a,b,c,c,c', 'c'],
])('the locations %s need the site %s', (locations, site) => {
  expect(neededSite(locations.split(','))).toBe(site);
});

test('a second run with the same context or the same folder changes nothing', async () => {
  await init('prod --machines a');
  const before = files();
  expect(await init('prod --machines b', 'other')).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('context prod'),
  });
  expect(await init('other --machines b')).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('--directory') });
  expect(files()).toEqual(before);
});

test('no key stays if the context cannot be stored', async () => {
  mkdirSync(temporaryPathOf(join(home, '.config/env-cli/contexts.json'), process.pid), { recursive: true });
  expect(await init('prod --machines a')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('cannot write') });
  expect(files()).toEqual([]);
});

test.each([
  ['prod --machines a,b', 'names 2 machines'],
  ['prod --machines a,b,A', 'names a twice'],
  ...['a:7371', 'root@a', '-v', 'a"', '10.0.0.256', '0.0.0.0', '0::0'].map((host) => [
    `prod --machines=${host}`,
    'invalid machine',
  ]),
  ['prod --machines a --admin ../x', 'invalid --admin'],
  ['prod --machines a --public-url http://a', 'invalid --public-url'],
  ['prod --machines a --public-url https://a/ui', 'invalid --public-url'],
  ['prod --machines a,b,c --locations x,y', 'one location for each machine'],
  ['prod --machines a,b,c --locations x/1,y,z', 'zones of all machines'],
  ['prod --machines a --locations x/1/2', 'invalid location'],
  ['prod --machines a --locations x --leader-preference y', "no machine is in 'y'"],
  ['prod --machines a --region EU', 'invalid name'],
  ['prod --machines a --region=', 'invalid name'],
  ['prod --machines a --region eu --jurisdiction a/b', 'invalid name'],
  ['prod --machines a --region eu --federation=', 'Omit it'],
  ...['jurisdiction', 'federation', 'region-principals'].map((flag) => [`prod --machines a --${flag} x`, 'need --region']),
  ...['alice', 'us=', 'eu=alice', 'us=*a'].map((entry) => [
    `prod --machines a --region eu --region-principals ${entry}`,
    'invalid entry',
  ]),
  ['prod --machines a --backup-url s3://key:secret@backups', 'invalid --backup-url. Write'],
  ['prod --machines a --plain-from-proxy 10.0.0.9', 'needs --public-url'],
  ...['proxy', '10.0.0.9/33', '10.0.0.9:80', '::1/'].map((proxy) => [
    `prod --machines a --public-url https://a --plain-from-proxy ${proxy}`,
    'invalid proxy',
  ]),
  ...['--from b', '--master-key-file k', '--from b --master-key-file k'].map((flags) => [
    `prod --machines a ${flags}`,
    'to continue a server',
  ]),
  ['../prod --machines a', 'not a valid context name'],
])('cluster init %s writes nothing', async (line, message) => {
  expect(await init(line)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(message) });
  expect(readdirSync(home)).toEqual([]);
});
