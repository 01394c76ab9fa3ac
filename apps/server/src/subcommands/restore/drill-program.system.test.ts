import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { masterKeyFile } from '@env-cli/encryption';
import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { readOptions } from '../../base/options/read.ts';
import { Keyring } from '../../calls/secrets/keyring.ts';
import { proposeKeyringCommand } from '../../calls/secrets/keyring-proposals.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { runDrill } from './drill-program.ts';

const folder = useFolder();
const newPath = (): string => join(folder, randomBytes(8).toString('hex'));
const [keyFile, otherKeyFile] = [newPath(), newPath()];
for (const file of [keyFile, otherKeyFile]) writeFileSync(file, randomBytes(32), { mode: 0o600 });

/** Writes one value of `app` after the other. A value that was sealed for another environment does not decrypt. */
async function backupWith(sealedFor: readonly string[]): Promise<string> {
  const [member, path] = [FakeMember.alone(), newPath()];
  const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
  const keyring = await Keyring.open(member, { masterKeys: masterKeyFile(keyFile), log });
  keyring.stop();
  await keyring.ensureSeals(sealedFor.length);
  for (const environment of sealedFor) {
    const value = keyring.seal({ namespace: 'default', environment, variable: 'KEY' }, Buffer.from('hush'));
    const variables = [{ name: 'KEY', value, secret: true, hash: randomBytes(16), type: null, comment: null, facts: null }];
    const operations = [{ kind: 'set', environment: 'app', createIfAbsent: true, variables }] as const;
    await proposeKeyringCommand(member, { kind: 'write', conditions: [], operations });
  }
  await member.backUp(path);
  return path;
}

function drill(path: string, ...flags: readonly string[]) {
  return runDrill(path, readOptions({ args: ['--data-dir', newPath(), ...flags], env: {}, readFile: () => '' }).values);
}

test('a drill decrypts the present value and both sides of each change', async () => {
  const { openedValues } = await drill(await backupWith(['app', 'app']), '--master-key-file', keyFile);
  expect(openedValues).toEqual({ present: 1, history: 3, conflicts: 0 });
});

test('a drill finds a damaged value that only the history contains', async () => {
  const path = await backupWith([...Array<string>(20).fill('app'), 'other', 'app']);
  await expect(drill(path, '--master-key-file', keyFile)).rejects.toThrow('a value in the history of KEY of app');
});

test('a drill fails without a master key, and with a wrong one', async () => {
  const path = await backupWith(['app']);
  await expect(drill(path)).rejects.toThrow('set --master-key-file');
  await expect(drill(path, '--master-key-file', otherKeyFile)).rejects.toThrow(`${otherKeyFile} does not have`);
});
