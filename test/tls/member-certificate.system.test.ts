import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { createAuthority, issue } from '../../libs/certificates/src/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-member-certificate-'));
afterAll(() => rmSync(folder, { recursive: true }));

// A member does not start with an expired certificate, so a plain server presents it.
test.each([
  ['expired', ['127.0.0.1'], -1, /member has expired, at 20\d\d-\S+: renew it with 'env-cli certs member 4 --renew'/],
  [
    'for other hosts',
    ['env.internal', '10.0.0.4'],
    1,
    /only for env.internal 10.0.0.4: .*'env-cli certs member 4 --renew --host/,
  ],
])(
  'if the certificate of a member is %s, the error explains it and does not blame the client',
  async (_problem, hosts, days, expected) => {
    const authority = await createAuthority();
    const caFile = join(folder, 'ca.pem');
    writeFileSync(caFile, authority.certificate);
    const { certificate: cert, key } = await issue(authority, { memberId: 4, hosts }, days, new Date(0));
    const server = createSecureServer({ cert, key });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { exitCode, stderr } = await run(['list', '-e', endpoint, '--ca', caFile, '--timeout', '50s']).finally(() =>
      server.close(),
    );
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(expected)]);
    expect(stderr).not.toContain('client certificate');
  },
);
