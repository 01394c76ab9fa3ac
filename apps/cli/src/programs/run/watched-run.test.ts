import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { SecretFiles } from './secret-files.ts';
import type { SourceListener } from './source.ts';
import { WatchedRun } from './watched-run.ts';

const folder = useFolder();

test('run --watch restarts once for a burst of changes and for a change during the stop', async () => {
  const starts = join(folder, 'starts');
  const stream = new PassThrough();
  const listening = Promise.withResolvers<SourceListener>();
  let value = 0;
  const follow = async (listener: SourceListener): Promise<never> => {
    listening.resolve(listener);
    await once(listener.signal, 'abort');
    throw listener.signal.reason;
  };
  const exited = WatchedRun.run({
    io: {
      stdin: stream,
      stdout: stream,
      stderr: stream,
      env: {},
      now: () => new Date(),
      interrupted: new AbortController().signal,
    },
    command: ['sh', '-c', 'echo $V >> "$0"; test $V != 0 || exec sleep 600', starts],
    sources: [{ name: 'e', variables: [], revision: 1, follow }],
    combine: () => ({ env: { V: String(value) }, files: new Map(), warnings: [] }),
    secretFiles: new SecretFiles({}, {}),
    signal: null,
    graceMs: 60_000,
    quietMs: 1,
  });
  const { onChange } = await listening.promise;
  const change = (): void => {
    value += 1;
    onChange();
  };
  // The first message announces the restart.
  stream.once('data', change);
  await until(() => existsSync(starts) && readFileSync(starts, 'utf8') !== '');
  for (let count = 0; count < 20; count++) change();
  expect([await exited, readFileSync(starts, 'utf8')]).toEqual([0, '0\n21\n']);
});
