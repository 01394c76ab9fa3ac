import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { UpgradedMember } from './upgraded-member.ts';

const member = await UpgradedMember.start('level-5-5b21c1f');
const { folder } = member.kit;

test('the choices of a mirror need level 6, and survive an update by 0.5.0 and a restore', async () => {
  const [directory, backup] = [join(folder, 'files'), join(folder, 'backup')];
  const update = 'mirror update m --variables plain --scan-interval 6h';
  await member.released('create shop');
  await member.released('set shop A=1');
  await member.released('set shop KEY=k3y --secret');
  await member.released(`mirror create m --file ${directory} --format json`);
  await member.present('mirror update m --delete-brake 40');
  await expect(member.present(update)).rejects.toThrow(/upgrade/i);
  await member.restart('present');
  await expect(member.present(update)).rejects.toThrow(/level 6/);
  await member.present('cluster level --raise');
  await member.present(update);

  await member.released('mirror update m --drift report');
  await member.present(`backup ${backup}`);
  await member.restart('present', backup);
  await member.present('set shop B=2 --wait mirrored --timeout 1m');
  expect(JSON.parse(await member.present('mirror list -o json')).mirrors).toMatchObject([
    { variables: 'plain', scanIntervalMs: 21_600_000, drift: 'report' },
  ]);
  expect(JSON.parse(readFileSync(join(directory, 'shop.json'), 'utf8'))).toEqual({ A: '1', B: '2' });
}, 300_000);
