import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../../../test/kit/folder.ts';
import { ownUnit } from './own-unit.ts';

const system = '0::/system.slice/a.service';
const enabled = 'etc/systemd/system/multi-user.target.wants/a.service';

test.each([
  ['a link of a target', system, enabled, 'enabled'],
  ['a link from a package', system, 'usr/lib/systemd/system/b.target.requires/a.service', 'enabled'],
  ['control groups of version 1', '2:cpu:/\n1:name=systemd:/system.slice/a.service', enabled, 'enabled'],
  ['the link of another unit', system, 'etc/systemd/system/multi-user.target.wants/b.service', 'disabled'],
  ['only its own file', system, 'etc/systemd/system/a.service', 'disabled'],
  ['hidden folders of systemd', system, 'other/a.service', 'unknown'],
  ['a manager of a user', '0::/user.slice/user-1.slice/user@1.service/app.slice/a.service', enabled, ''],
])('a member with %s knows the state of its unit', (_title, group, link, state) => {
  const root = useFolder();
  for (const folder of ['proc/self', dirname(link)]) mkdirSync(join(root, folder), { recursive: true });
  writeFileSync(join(root, 'proc/self/cgroup'), `${group}\n`);
  symlinkSync('/nowhere', join(root, link));
  expect(ownUnit(root, { SYSTEMD_EXEC_PID: String(process.pid) })).toEqual({ unit: state && 'a.service', unitState: state });
  expect(ownUnit(root, { SYSTEMD_EXEC_PID: String(process.ppid) }).unit).toBe('');
});
