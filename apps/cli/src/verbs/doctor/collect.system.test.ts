import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';

import { expect, jest, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { run } from '../../testing/run-program.ts';

const folder = useFolder();

test.each([
  ['has no TLS', true, 'tls-failed'],
  ['does not listen', false, 'context-unusable'],
])('doctor names the step that fails if the issuer of the token %s', async (_what, listens, finding) => {
  const issuer = createServer().listen(0, '127.0.0.1');
  await once(issuer, 'listening');
  const address = `127.0.0.1:${(issuer.address() as AddressInfo).port}`;
  if (!listens) issuer.close();
  const ca = join(folder, 'ca.pem');
  writeFileSync(ca, rootCertificates[0]!);
  const env = {
    ENV_CLI_IDENTITY: 'github',
    ACTIONS_ID_TOKEN_REQUEST_URL: `https://${address}`,
    ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'job',
  };
  const replaced = jest.replaceProperty(process, 'env', env);
  try {
    const { stdout } = await run(['doctor', '-e', address, '--ca', ca, '--timeout=1s', '-o', 'json'], { env });
    expect(stdout.match(/tls-failed|dns-failed|context-unusable|address-unreachable/g)).toEqual([finding]);
  } finally {
    replaced.restore();
    issuer.close();
  }
});
