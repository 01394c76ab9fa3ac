import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, jest, test } from '@jest/globals';

import { useFolder } from '../../../test/kit/folder.ts';
import { asPlatform } from '../../../test/support/platform.ts';
import { makeLog } from '../../server/src/base/observability/log.ts';
import { type End, TrialMember } from './trial-member.ts';

const folder = useFolder();

test.each([
  ['stops after a message', 'process.exit(0)', 0, false],
  ['counts as killed after a silent exit code 1', 'process.exit(1)', 1, true],
  ['does not count as killed after it announced its end', "process.send({ kind: 'ending' }, () => process.exit(1))", 1, false],
])('on Windows, a member of a trial %s', async (_title, ending, code, wasKilled) => {
  const node = join(folder, 'member');
  const script = `process.on('message', (text) => text === 'stop' && ${ending}).send({ kind: 'ready' })`;
  writeFileSync(node, `#!/usr/bin/env node\n${script}`, { mode: 0o700 });
  const ends: End[] = [];
  const member = new TrialMember({ name: 'member 1', node, flags: [], onEnd: (_member, end) => ends.push(end) });
  await member.start();
  await asPlatform('win32', () => member.stop());
  expect(ends).toMatchObject([{ code, wasKilled }]);
});

test('a stopping member of a trial reports its problems, but not that its leader has stopped too', async () => {
  const node = join(folder, 'slow-member');
  let warning = '';
  const log = makeLog({ level: 'warn', format: 'text', memberId: 1, write: (line) => (warning = line.trim()) });
  log.warn({ code: 'leader-stopped' }, 'any words');
  const lines = [warning, 'the disk is full'];
  const script = `process.on('SIGTERM', () => console.error(${JSON.stringify(lines.join('\n'))}) ?? process.disconnect())`;
  writeFileSync(node, `#!/usr/bin/env node\n${script}.on('message', () => {}).send({ kind: 'ready' })`, { mode: 0o700 });
  const member = new TrialMember({ name: 'member 1', node, flags: [], onEnd: () => undefined });
  await member.start();
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  try {
    await member.stop();
    expect(write.mock.calls).toEqual([['member 1 | the disk is full\n']]);
  } finally {
    write.mockRestore();
  }
});
