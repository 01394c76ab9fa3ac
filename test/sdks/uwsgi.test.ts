import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { HttpUser, writeOf } from '../http/requests.ts';
import { ServedApi } from '../http/served-api.ts';
import { describeWhere } from '../support/capability.ts';
import { condaPrograms } from '../support/conda-programs.ts';
import { pythonEnv } from './tools.ts';

// This build contains its interpreter, and cannot load the modules of a later patch version.
const uwsgi = condaPrograms('uwsgi=2.0.31=py313*_2', 'python=3.13.11');
const bin = 'bin' in uwsgi ? uwsgi.bin : '';
const flags = '--master --processes 2 --enable-threads --die-on-term --need-app --wsgi-file sdk/python/tests/uwsgi_app.py';
const changeMsMax = 30_000;

/** Resolves with the number of workers, when two have responded with the level. */
async function workersWith(address: string, level: string): Promise<number> {
  const workers = new Set<unknown>();
  const ask = async (): Promise<boolean> => {
    const replies = await Promise.all([1, 2, 3, 4].map(() => new HttpUser(`http://${address}`).send('/')));
    for (const { text, headers } of replies) if (text === level) workers.add(headers['worker']);
    return workers.size >= 2;
  };
  await eventually(`both workers serve the level ${level}`, ask, changeMsMax);
  return workers.size;
}

describeWhere('the Python SDK under uWSGI', 'missing' in uwsgi ? uwsgi.missing : null, () => {
  test.each([
    ['only uses a callback', 'callback'],
    ['has its own hook for forks', 'current'],
  ])(
    'all workers of uWSGI get each change if the application %s',
    async (_how, reads) => {
      const api = await ServedApi.start();
      const user = new HttpUser(api.origin);
      await user.call('Environments/Write', writeOf('create', 'web', { LEVEL: '0' }));
      const address = `127.0.0.1:${(await freePorts(1))[0]}`;
      const env = { ...pythonEnv, PYTHONHOME: dirname(bin), ENV_CLI_URL: api.origin, READS: reads };
      const server = spawn(join(bin, 'uwsgi'), [...flags.split(' '), '--http-socket', address], { env, stdio: 'ignore' });
      const exited = once(server, 'exit');
      try {
        for (const level of ['0', '1', '2']) {
          await user.call('Environments/Write', writeOf('set', 'web', { LEVEL: level }));
          expect(await workersWith(address, level)).toBe(2);
        }
      } finally {
        server.kill();
        await exited;
        await api.close();
      }
    },
    4 * changeMsMax,
  );
});
