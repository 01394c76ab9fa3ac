import { fileURLToPath } from 'node:url';

import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { runProgram } from '../../kit/program.ts';

test('a program can write and read with the published proto files, which it loads at run time', async () => {
  const { addresses } = await useCluster();
  const program = fileURLToPath(import.meta.resolve('./proto-loader-client.ts'));
  const { stdout, stderr } = await runProgram([process.execPath, '--disable-warning=ExperimentalWarning', program, addresses]);
  expect(stderr).toBe('');
  expect(stdout).toMatch(/^GREETING=hello \(revision \d+\)\n$/);
});
