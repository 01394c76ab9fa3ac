import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { underTest as github } from '../../../libs/mirrors/providers/lists/src/github/testing/under-test.ts';
import { underTest as vercel } from '../../../libs/mirrors/providers/lists/src/vercel/testing/under-test.ts';
import { useFolder } from '../../kit/folder.ts';
import { usePlatformCluster } from './platform-cluster.ts';

const { cluster, place, target, edit, values } = await usePlatformCluster(vercel);
const { admin } = cluster;

function manifestOf(name: string, options: Readonly<Record<string, string>>): string {
  const file = join(useFolder(), 'mirror.yaml');
  const spec = { scope: 'shop/ci', target: { provider: 'generic', kind: 'vercel', options: { ...vercel.options, ...options } } };
  writeFileSync(file, JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Mirror', metadata: { name }, spec }));
  return file;
}

place.set('REGION', 'us', { type: 'encrypted' });
edit('TOKEN', 'planted-existing', true);
await admin.runAll('create shop/ci REGION=eu', 'set shop/ci --secret TOKEN=planted-first');

test('apply names the variables that a new mirror replaces', async () => {
  const file = manifestOf('ci', { existing_variables: 'replace' });
  expect(await admin.output(`apply -f ${file} --dry-run`)).toContain('replaces the existing values of: REGION, TOKEN');
  expect(values()).toEqual({ REGION: 'us', TOKEN: 'planted-existing*' });
});

test('the preview of a new mirror reports a missing token file', async () => {
  const output = await admin.output(`apply -f ${manifestOf('work', { server: 'work' })} --dry-run`, { exitCode: 1 });
  expect(output).toContain('vercel.work does not exist');
});

test('a plain variable that Vercel keeps encrypted compares as equal until it changes', async () => {
  await admin.runAll(`mirror create ci ${target} --scope shop/ci --existing-variables replace`, 'mirror wait ci');
  expect(place.entries()).toContainEqual(expect.objectContaining({ name: 'REGION', value: 'eu', type: 'encrypted' }));
  await admin.run('cloud sync check --mirrors ci');
  await admin.runAll('mirror pause ci', 'set shop/ci REGION=ap');
  expect(await admin.output('cloud sync check --mirrors ci', { exitCode: 1 })).toContain('REGION changed');
});

const atGithub = await usePlatformCluster(github);
const user = atGithub.cluster.admin;
await user.runAll(
  'create shop/ci',
  'set shop/ci --secret api_key=planted-first',
  `mirror create ci ${atGithub.target} --scope shop/ci --drift report`,
  'mirror wait ci',
);

test('a secret whose name has another case at the target compares as equal', async () => {
  expect(await user.output('cloud sync check --mirrors ci')).not.toContain('only-in');
});

test('the advice for a changed secret that the target hides has no import, and its command ends the drift', async () => {
  atGithub.edit('API_KEY', 'planted-edited', true);
  await user.attempt('cloud sync push --mirrors ci');
  const push = 'cloud sync push shop/ci --mirrors ci --overwrite';
  for (const output of [await user.output('mirror status ci'), await user.output('mirror wait ci', { exitCode: 1 })]) {
    expect(output).not.toContain('sync pull');
    expect(output).toContain(`env-cli ${push}`);
  }
  await user.runAll('set shop/ci api_key=planted-edited', push, 'mirror wait ci');
  expect(atGithub.values()).toEqual({ API_KEY: 'planted-edited*' });
});

test('cloud create writes no secret to a platform, because no command could change or delete it', async () => {
  const other = atGithub.fake.place('repos/acme/blog');
  const line = 'cloud create blog/ci TOKEN=planted-first --to github-actions --option repository=acme/blog';
  expect(await user.output(line, { exitCode: 1 })).toContain('only a mirror can change');
  expect(other.entries()).toEqual([]);
});
