import { dirname, join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { HttpUser, writeOf } from '../../api/http/requests.ts';
import { ServedApi } from '../../api/http/served-api.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { User } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { pythonEnv } from './tools.ts';
import { changeMsMax, workersWith } from './wsgi-workers.ts';

// This build contains its interpreter, and cannot load the modules of a later patch version.
const uwsgi = condaPrograms('uwsgi=2.0.31=py313*_2', 'python=3.13.11');
const bin = 'bin' in uwsgi ? uwsgi.bin : '';
const flags = '--processes 2 --enable-threads --need-app --wsgi-file sdk/python/tests/uwsgi_app.py';

type SetLevel = (level: string) => Promise<unknown>;

async function withUwsgi(
  reads: string,
  options: readonly string[],
  use: (address: string, setLevel: SetLevel) => Promise<void>,
): Promise<void> {
  const api = closedAtEnd(await ServedApi.start());
  const user = new HttpUser(api.origin);
  await user.call('Environments/Write', writeOf('create', 'web', { LEVEL: '0' }));
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const env = { ...pythonEnv, PYTHONHOME: dirname(bin), ENV_CLI_URL: api.origin, READS: reads };
  new User({ env }).start([join(bin, 'uwsgi'), ...flags.split(' '), ...options, '--http-socket', address]);
  await use(address, (level) => user.call('Environments/Write', writeOf('set', 'web', { LEVEL: level })));
}

describeWhere('the Python SDK under uWSGI', 'missing' in uwsgi ? uwsgi.missing : null, () => {
  test.each([
    ['the application only uses a callback', 'callback', ['--master'], '1'],
    ['the application has its own hook for forks', 'current', ['--master'], '1'],
    ['there is no master', 'callback', [], '1'],
    ['uWSGI runs the hooks of Python', 'callback', ['--master', '--py-call-uwsgi-fork-hooks'], '1'],
    ['each worker loads the application', 'callback', ['--master', '--lazy-apps'], '2'],
  ])(
    'all workers of uWSGI get each change, and no thread runs during a fork, if %s',
    (_how, reads, options, threadsAfterLoad) =>
      withUwsgi(reads, options, async (address, setLevel) => {
        for (const level of ['0', '1', '2']) {
          await setLevel(level);
          expect(await workersWith(address, level)).toHaveLength(2);
        }
        expect((await new HttpUser(`http://${address}`).send('/')).headers['threads']).toBe(threadsAfterLoad);
      }),
    4 * changeMsMax,
  );

  test.each(['current', 'callback'])(
    'a replaced worker of uWSGI has the newest values at its first request (%s)',
    (reads) =>
      withUwsgi(reads, ['--master'], async (address, setLevel) => {
        await workersWith(address, '0');
        await setLevel('1');
        for (const worker of await workersWith(address, '1')) process.kill(worker, 'SIGKILL');
        let level = '';
        await eventually(
          'a new worker responds',
          async () => (level = (await new HttpUser(`http://${address}`).send('/')).text) !== '',
          changeMsMax,
        );
        expect(level).toBe('1');
      }),
    4 * changeMsMax,
  );
});
