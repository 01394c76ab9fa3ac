import { mkdirSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { StartedCluster, userEnv } from './installation.ts';
import { replayTranscript, transcript } from './transcript.ts';

test('the session in the README shows the real output of a new trial cluster', async () => {
  const user = useFolder();
  mkdirSync(join(user, 'node_modules', '.bin'), { recursive: true });
  symlinkSync(resolve('apps/cli/bin/env-cli.js'), join(user, 'node_modules', '.bin', 'env-cli'));
  const cluster = await StartedCluster.start(user, userEnv(process.execPath));
  atEnd(() => cluster.stop());
  await cluster.ready();
  expect(replayTranscript(user, cluster.clientEnv)).toBe(transcript);
});
