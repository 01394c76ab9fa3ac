import { spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { killedExitCode } from '../../../apps/server/src/member/threads/own-process.ts';

const asFirstProcess = ['--pid', '--fork', '--kill-child'];
const hasNamespaces = spawnSync('unshare', [...asFirstProcess, 'true']).status === 0;

describeWhere('in a container', hasNamespaces ? null : 'unshare cannot create a namespace for processes', () => {
  test('the first process of a container can kill itself', () => {
    const source = `import { killOwnProcess } from '${new URL('../../../apps/server/src/member/threads/own-process.ts', import.meta.url).href}'; killOwnProcess();`;
    const { status } = spawnSync('unshare', [...asFirstProcess, process.execPath, '--input-type=module', '--eval', source]);
    expect(status).toBe(killedExitCode);
  });
});
