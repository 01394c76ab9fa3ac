import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { env } from 'node:process';
import { fileURLToPath } from 'node:url';

import { expect, test } from '@jest/globals';

import { play } from './testing/scenario.ts';

const folder = fileURLToPath(new URL('scenarios', import.meta.url));

/** `REWRITE_SCENARIOS=1 npm test -- libs/consensus/raft/src/scenarios` writes the current output to the files. Review the difference. */
const files: string[] = readdirSync(folder);

test.each(files)('the scenario %s has the recorded output', (file) => {
  const path = `${folder}/${file}`;
  const script = readFileSync(path, 'utf8');
  const played = play(script);
  if (env['REWRITE_SCENARIOS'] !== undefined) writeFileSync(path, played);
  expect(played).toBe(env['REWRITE_SCENARIOS'] === undefined ? script : played);
});
