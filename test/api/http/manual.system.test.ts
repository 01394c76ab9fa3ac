import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { closedAtEnd } from '../../kit/lifetime.ts';
import { runProgram } from '../../kit/program.ts';
import { describeWhere } from '../../support/capability.ts';
import { ServedApi } from './served-api.ts';

const curlMissing = spawnSync('curl', ['--json', '{}', '--version']).status === 0 ? null : 'it needs curl 7.82 or later';

describeWhere('docs/programs/http.md', curlMissing, () => {
  test('each command for the HTTP API prints what the manual shows', async () => {
    const steps = [...readFileSync('docs/programs/http.md', 'utf8').matchAll(/^\$ (.+)\n([^$`]+)/gm)];
    expect(steps).toHaveLength(6);
    const api = closedAtEnd(await ServedApi.start());
    for (const [, command, shown] of steps) {
      expect(command).toContain('localhost:7391');
      const line = command!.replaceAll('localhost:7391', api.origin);
      const { stdout } = await runProgram(['sh', '-c', line], { cwd: api.folder, env: { PATH: process.env['PATH'] } });
      const pattern = shown!
        .trim()
        .replaceAll(/[.{}[\]]/g, '\\$&')
        .replaceAll('…', '.*');
      expect(stdout.trim()).toMatch(new RegExp(`^${pattern}$`));
    }
  });
});
