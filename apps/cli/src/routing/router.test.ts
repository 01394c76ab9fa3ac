import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { contextsPath } from '../settings/contexts.ts';
import { run } from '../testing/run-program.ts';

const folder = useFolder();

test('a command for several regions names its damaged file of seen revisions', async () => {
  const env = { HOME: folder, APPDATA: folder };
  for (const name of ['eu', 'us']) await run(['context', 'set', name, '--endpoint', '127.0.0.1:1'], { env });
  const id = createHash('sha256').update('eu,us').digest('hex').slice(0, 16);
  const path = join(dirname(contextsPath(env)!), 'seen', `${id}.json`);
  mkdirSync(dirname(path));
  writeFileSync(path, 'damaged');
  const { stderr } = await run(['get', 'a', '--region-contexts', 'eu,us'], { env });
  expect(stderr).toContain(`${path} is damaged. Remove it: rm `);
});
