import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { expect, test } from '@jest/globals';

import { listen } from '../../../apps/cli/src/serving/listener.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';

const value = 'two words';

/** Runs a program that prints a variable through the wrapper. The environment contains only this variable. */
async function wrapped(name: string): Promise<{ readonly stdout: string; readonly stderr: string }> {
  const served = { kind: 'values', variables: [{ name, value }], revision: 1, source: 'cluster', ageMs: 0 } as const;
  const site = { environments: [{ name: 'shop', served }], password: 'session', isReady: () => true };
  const listener = await listen({ host: '127.0.0.1', port: 0 }, site);
  const env = {
    PATH: process.env['PATH'],
    ENV_CLI_ENVIRONMENTS: 'shop',
    ENV_CLI_AGENT_PORT: new URL(listener.url).port,
    AWS_SESSION_TOKEN: 'session',
  };
  const runtime = [process.execPath, '-p', `process.env.${name} ?? ''`];
  try {
    return await promisify(execFile)('bash', ['--norc', 'deploy/lambda/wrapper.sh', ...runtime], { env });
  } finally {
    listener.close();
  }
}

describeWhere('the wrapper of the Lambda layer', linuxMissing, () => {
  test.each(['GROUPS', 'SECONDS', 'RANDOM', 'OPTIND'])(
    'the wrapper passes %s, which has a special meaning in bash, to the runtime',
    async (name) => {
      expect(await wrapped(name)).toEqual({ stdout: `${value}\n`, stderr: '' });
    },
  );

  test.each(['BASH_SOURCE', 'BASH_COMPAT', 'PIPESTATUS', 'SHLVL'])(
    'the wrapper skips %s, and logs its name but not its value',
    async (name) => {
      const { stdout, stderr } = await wrapped(name);
      expect(stderr).toContain(`${name} is reserved`);
      expect(stdout + stderr).not.toContain(value);
    },
  );
});
