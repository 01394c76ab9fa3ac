import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { copyDirectory } from '../../apps/server/src/testing/copy-directory.ts';
import { writeIn } from '../kit/folder.ts';
import { Rotation } from '../clients/rotation/rotation.ts';
import { UpgradedMember } from './upgraded-member.ts';

const adoptedContent = '{\n  "A": "1"\n}\n';

const member = await UpgradedMember.start('level-5-5b21c1f');
const { admin, folder, processes } = member.kit;
const rotation = new Rotation(folder, 'db', admin.env);
const path = (name: string): string => join(folder, name);
/** The folders outside of the member that the tests change. */
const targets = (): string[] => [path('store'), rotation.folder];

beforeAll(async () => {
  writeIn(folder, 'store/app/adopted.json', adoptedContent, 0o644);
  for (const line of [
    'set leak --create --secret KEY=leaked',
    'set leak KEY=fresh',
    'redact leak KEY --yes',
    'create guarded A=1',
    'protect guarded --self-approval',
    'set guarded --secret KEY=proposed --request',
    'create db',
    `rotate -f ${rotation.path}`,
    `mirror create files --file ${path('store')} --format json --prefix app/`,
    'create app/adopted A=1 --wait mirrored',
    'create temporary LONG=usual SHORT=usual',
    'set temporary LONG=raised --for 2h',
    'set temporary SHORT=raised --for 10s',
    `backup ${path('backup')}`,
  ])
    await member.released(line);
  for (const target of targets()) copyDirectory(target, `${target}-at-backup`);
});

describe.each(['upgrade', 'restore'])('the state of 0.5.0 after the %s', (way) => {
  beforeAll(async () => {
    if (way === 'restore') {
      await processes.end(1);
      rotation.aheadMs = 0;
      for (const target of targets()) {
        rmSync(target, { recursive: true });
        renameSync(`${target}-at-backup`, target);
      }
    }
    await member.restart('present', way === 'restore' ? path('backup') : undefined);
  });

  test('a protection of 0.5.0 refuses writes', async () => {
    await expect(member.present('set guarded A=2')).rejects.toThrow('protected');
  });

  if (way === 'upgrade')
    test('an open request of 0.5.0 runs with its secret after an approval', async () => {
      await member.present('request approve 1 --yes');
      await member.present('request wait 1');
      expect(await member.present('get guarded KEY --reveal')).toBe('proposed\n');
    });
  else
    test('a restore drops an open request of 0.5.0', async () => {
      expect(await member.present('request list')).not.toContain('guarded');
    });

  test('a value that 0.5.0 redacted stays hidden', async () => {
    expect(await member.present('history leak --reveal -o json')).toMatch(/^(?![^]*leaked)[^]*fresh/);
    await expect(member.present('export leak --reveal --revision 1')).rejects.toThrow('redact');
  });

  test('a rotation of 0.5.0 continues with the other user', async () => {
    expect(await rotation.due()).toMatchObject({ generation: 2, user: 'b' });
    const published = await member.present('get db DB_PASSWORD --reveal');
    expect(published === readFileSync(join(rotation.folder, 'b.password'), 'utf8')).toBe(true);
    await rotation.step('--retire');
    expect(rotation.enabled).toBe('b');
  });

  test('a file that 0.5.0 adopted outlives its mirror', async () => {
    await member.present('create app/created A=1 --wait mirrored');
    await member.present('mirror delete files --yes');
    await until(async () => !(await member.present('mirror list')).includes('files'), 60_000);
    expect(readFileSync(path('store/app/adopted.json'), 'utf8')).toBe(adoptedContent);
    expect(existsSync(path('store/app/created.json'))).toBe(false);
  });

  test('each temporary value of 0.5.0 ends at its time', async () => {
    await until(async () => (await member.present('get temporary SHORT')) === 'usual\n', 100_000);
    expect(await member.present('get temporary LONG')).toBe('raised\n');
    expect(await member.present('request list')).toContain('LONG');
  });
});
