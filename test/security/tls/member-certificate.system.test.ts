import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';

import { expect, test } from '@jest/globals';

import { createAuthority, issue } from '../../../libs/security/certificates/src/index.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { userAt } from '../../kit/user.ts';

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
    const caFile = writeIn(useFolder(), 'ca.pem', authority.certificate);
    const { certificate: cert, key } = await issue(authority, { memberId: 4, hosts }, days, new Date(0));
    const server = closedAtEnd(createSecureServer({ cert, key }));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { exitCode, stderr } = await userAt(endpoint).attempt(['list', '--ca', caFile]);
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(expected)]);
    expect(stderr).not.toContain('client certificate');
  },
);
