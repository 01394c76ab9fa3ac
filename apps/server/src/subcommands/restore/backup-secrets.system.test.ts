import { randomBytes } from 'node:crypto';
import { join } from 'node:path';

import { backupKeysOf, masterKeyOf, openBackupSecrets } from '@env-cli/encryption';
import type { Row } from '@env-cli/keyspace';
import { checkBackup } from '@env-cli/snapshot-file';
import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { Keyring } from '../../calls/secrets/keyring.ts';
import { proposeKeyringCommand } from '../../calls/secrets/keyring-proposals.ts';
import { FakeMember } from '../../testing/fake-member.ts';

const folder = useFolder();

test('a value that does not decrypt is found in a backup whose checksums match', async () => {
  const [member, master, path] = [FakeMember.alone(), masterKeyOf(randomBytes(32)), join(folder, 'a.backup')];
  const masterKeys = { where: 'the test', keys: () => [master] };
  const keyring = await Keyring.open(member, {
    masterKeys,
    log: { info: () => undefined, warn: () => undefined, error: () => undefined },
  });
  keyring.stop();
  await keyring.ensureSeals(1);
  const value = keyring.seal({ namespace: 'default', environment: 'other', variable: 'KEY' }, Buffer.from('hush'));
  const variables = [{ name: 'KEY', value, secret: true, hash: new Uint8Array(16), type: null, comment: null, facts: null }];
  const operations = [{ kind: 'set', environment: 'app', createIfAbsent: true, variables }] as const;
  await proposeKeyringCommand(member, { kind: 'write', conditions: [], operations });
  await member.backUp(path);

  let meta: readonly Row[] = [];
  await checkBackup(path, undefined, (rows) => (meta = rows));
  await expect(openBackupSecrets(path, backupKeysOf(meta)!, masterKeys)).rejects.toThrow(
    'KEY of app in the namespace default cannot be decrypted',
  );
});
