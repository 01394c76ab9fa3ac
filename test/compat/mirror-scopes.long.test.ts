import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { UpgradedMember } from './upgraded-member.ts';

const member = await UpgradedMember.start('level-8-0442d89');
const { folder } = member.kit;

const filesOf = (name: string): string[] =>
  readdirSync(join(folder, name, 'shop'))
    .filter((file) => !file.startsWith('.'))
    .toSorted();

test('the mirrors of 0.8.0 keep their selections and match their manifests, and the scope of one environment needs level 9', async () => {
  const manifests = join(folder, 'mirrors.yaml');
  const objects = Object.entries({ all: {}, loose: { prefix: 'shop/prod' } }).map(([name, selection]) => {
    const spec = { ...selection, target: { provider: 'file', directory: join(folder, name) } };
    return JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Mirror', metadata: { name }, spec });
  });
  writeFileSync(manifests, objects.join('\n---\n'));
  for (const line of ['create shop/prod A=1', 'create shop/prod-old A=1', `apply -f ${manifests}`, 'mirror wait'])
    await member.released(line);

  await member.restart('present');
  const create = `mirror create one --file ${join(folder, 'one')} --scope shop/prod`;
  await expect(member.present(create)).rejects.toThrow(/level 9/);
  for (const line of ['cluster level --raise', `diff -f ${manifests}`, create]) await member.present(line);
  for (const name of ['all', 'loose', 'one']) await member.released(`mirror update ${name} --drift report`);
  await member.present('set shop/prod-old A=2 --wait mirrored --timeout 1m');
  await member.present('mirror wait --timeout 1m');
  const both = ['prod-old.env', 'prod.env'];
  expect(['all', 'loose', 'one'].map(filesOf)).toEqual([both, both, ['prod.env']]);
}, 300_000);
