import { until } from '@env-cli/support/testing';
import { beforeAll, beforeEach, expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { python } from '../grpc/tools.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import type { Program } from '../../kit/program.ts';
import { describeWhere } from '../../support/capability.ts';
import { pythonEnv } from './tools.ts';
import { changeMsMax, workersWith } from './wsgi-workers.ts';

jest.setTimeout(4 * changeMsMax);

// Later versions of gunicorn have no worker for eventlet.
const tool = python('python-green', ['gevent==26.9.0', 'eventlet==0.41.4', 'gunicorn==25.3.0']);
const levels = ['0', '1', '2'] as const;
let cluster: Cluster;

/** Runs Python, and calls `expectLevel` after each change. Returns the output. */
async function outputOf(
  args: readonly string[],
  env: Readonly<Record<string, string>>,
  expectLevel: (level: string, program: Program) => Promise<unknown>,
): Promise<string> {
  const program = cluster.admin.start(['path' in tool ? tool.path : '', ...args], {
    cwd: 'sdk/python/tests',
    env: { ...pythonEnv, ENV_CLI_URL: cluster.origins[0], ...env },
  });
  for (const level of levels) {
    await cluster.client.environments.set('web', { LEVEL: level });
    await expectLevel(level, program);
  }
  if (args.includes('gunicorn')) await program.kill();
  return (await program.result()).output;
}

describeWhere('the Python SDK under gevent and eventlet', 'missing' in tool ? tool.missing : null, () => {
  beforeAll(async () => {
    cluster = await useCluster({ access: true, http: true });
    await cluster.client.environments.create('web');
  });
  beforeEach(async () => void (await cluster.client.environments.set('web', { LEVEL: levels[0] })));

  for (const library of ['gevent', 'eventlet']) {
    test.each([
      ['before the import', '--preload'],
      ['after the import', '--preload'],
      ['in the worker', '--preload'],
      ['before the import', '--no-sendfile'],
    ])(`each worker of gunicorn follows changes if ${library} patches %s (%s)`, async (patch, option) => {
      const address = `127.0.0.1:${(await freePorts(1))[0]}`;
      const flags = [
        '--workers=2',
        '--keep-alive=0',
        '--no-control-socket',
        `--worker-class=${library}`,
        `--bind=${address}`,
        option,
      ];
      const output = await outputOf(['-m', 'gunicorn', ...flags, 'green_app'], { LIBRARY: library, PATCH: patch }, (level) =>
        workersWith(address, level),
      );
      expect(output).not.toContain('Traceback');
    });

    test.each([
      ['before the import', 0],
      ['before the import', 0.3],
      ['after the import', 0.3],
      ['after live', 0.3],
    ])(
      `parent and child follow changes and close if ${library} patches %s, and os.fork follows after %d s`,
      async (patch, seconds) => {
        const env = { LIBRARY: library, PATCH: patch, FORK_AFTER_SECONDS: String(seconds) };
        const output = await outputOf(['green_app.py'], env, (level, program) =>
          until(() => ['parent', 'child'].every((role) => program.output.includes(`${role} ${level} following`)), changeMsMax),
        );
        expect(output).not.toContain('Traceback');
      },
    );
  }
});
