import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { TestAuthority } from '../../../apps/server/src/testing/certificates.ts';
import { useFolder } from '../../kit/folder.ts';
import { onOldestNode } from './oldest-command-line.ts';

// The emulator of Cloud Storage gets no credentials, so its tests do not run this code.
test('on Node.js 20, the command line sends the token of a service account to Cloud Storage', async () => {
  const folder = useFolder();
  const { caFile, certFile, keyFile } = new TestAuthority(folder, 'storage').issue('server', 'IP:127.0.0.1');
  const [accountFile, email] = [join(folder, 'account.json'), 'backups@example.iam.gserviceaccount.com'];
  const key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs8', format: 'pem' });
  writeFileSync(
    accountFile,
    JSON.stringify({ type: 'service_account', project_id: 'example', private_key: key, client_email: email }),
  );
  const claims: string[] = [];
  await using server = createServer({ cert: readFileSync(certFile), key: readFileSync(keyFile) }, ({ headers }, response) => {
    claims.push(Buffer.from(headers.authorization?.split('.')[1] ?? '', 'base64url').toString());
    response.setHeader('content-type', 'application/json').end('{"kind":"storage#objects"}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const url = `gs://backups/prod?endpoint=https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await onOldestNode(['backup', 'list', url], { NODE_EXTRA_CA_CERTS: caFile, GOOGLE_APPLICATION_CREDENTIALS: accountFile });
  expect(claims[0]).toContain(`"iss":"${email}"`);
});
