import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { runProgram } from '../../kit/program.ts';
import { cliCommand } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { replaced } from '../../support/examples.ts';
import { blocksOf } from '../../support/page-blocks.ts';

const curlMissing = spawnSync('curl', ['--json', '{}', '--version']).status === 0 ? null : 'it needs curl 7.82 or later';

describeWhere('docs/programs/http.md', curlMissing, () => {
  test('each command for the HTTP API prints what the manual shows', async () => {
    const steps = [...readFileSync('docs/programs/http.md', 'utf8').matchAll(/^\$ (.+)\n([^$`]+)/gm)];
    expect(steps).toHaveLength(6);
    const { admin, folder: cwd, origins, pem } = await useCluster({ access: true, http: true });
    const setUp = replaced(blocksOf('docs/programs/http.md')[0]!.input, { 'env-cli ': `'${cliCommand.join("' '")}' ` });
    await runProgram(['sh', '-ec', setUp], { cwd, env: admin.env });
    for (const [, command, shown] of steps) {
      const line = replaced(command!, { 'https://env.example.com': origins[0]! });
      const { stdout } = await runProgram(['sh', '-c', line], {
        cwd,
        env: { PATH: process.env['PATH'], CURL_CA_BUNDLE: pem('ca') },
      });
      const pattern = shown!
        .trim()
        .replaceAll(/[.{}[\]]/g, '\\$&')
        .replaceAll('…', '.*');
      expect(stdout.trim()).toMatch(new RegExp(`^${pattern}$`));
    }
  });
});
