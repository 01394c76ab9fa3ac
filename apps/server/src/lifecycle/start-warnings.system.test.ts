import { expect, test } from '@jest/globals';

import { readOptions } from '../base/options/read.ts';
import { startWarnings } from './start-warnings.ts';

const bucket = '--backup-url=s3://backups/prod';

test.each<[readonly string[], NodeJS.ProcessEnv, boolean, readonly string[]]>([
  [[], {}, false, []],
  [[bucket], {}, false, []],
  [[`${bucket}?endpoint=https://store.invalid`], {}, false, []],
  [[`${bucket}?endpoint=http://127.0.0.1:9000`], {}, false, []],
  [[`${bucket}?endpoint=http://store.invalid`], {}, false, ['uploaded without TLS']],
  [[`${bucket}?endpoint=http://store.invalid`], {}, true, []],
  [[], { DOCKER_HOST: 'unix:///none.sock', DOCKER_HOST_EU: 'tcp://[::1]:99' }, false, []],
  [[], { DOCKER_HOST: 'tcp://manager.invalid', DOCKER_CERT_PATH: '/certs' }, false, []],
  [[], { DOCKER_HOST_EU: 'tcp://manager.invalid', DOCKER_CERT_PATH: '/certs' }, false, ['Set DOCKER_CERT_PATH_EU']],
  [['--advertise=prod.invalid:7371'], {}, false, []],
  [['--advertise=prod.invalid:7371'], {}, true, ['are sent to prod.invalid:7371']],
  [['--advertise=127.0.0.1:99', '--listen=127.0.0.1:99'], {}, true, []],
])('a member with the flags %j and the variables %j (drill: %s) warns of %j', (args, env, isDrill, parts) => {
  const { values } = readOptions({ args, env: {}, readFile: () => '' });
  expect(startWarnings(values, env, isDrill)).toEqual(parts.map((part) => expect.stringContaining(part)));
});
