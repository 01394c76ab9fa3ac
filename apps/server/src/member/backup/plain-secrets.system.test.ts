import { join } from 'node:path';

import type { CommandBody } from '@env-cli/environments';
import { bytesOfBinaryString } from '@env-cli/keyspace';
import { encodeSharedRow, registerValueOf, sharedKeys } from '@env-cli/regions';
import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { proposeKeyringCommand } from '../../calls/secrets/keyring-proposals.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { refusePlainSecrets } from './plain-secrets.ts';

const folder = useFolder();

test('a backup is refused while an environment or its history has a secret in plain text', async () => {
  const member = FakeMember.alone();
  const checkWith = async (text: string, secret: boolean): Promise<void> => {
    const value = { kind: 'plain', bytes: Buffer.from(text) } as const;
    const variables = [
      { name: 'KEY', value, secret, hash: secret ? new Uint8Array(16) : null, type: null, comment: null, facts: null },
    ];
    const operations = [{ kind: 'set', environment: 'app', createIfAbsent: true, variables }] as const;
    await proposeKeyringCommand(member, { kind: 'write', conditions: [], operations });
    await member.backUp(join(folder, text));
    await refusePlainSecrets(join(folder, text));
  };
  await checkWith('public', false);
  await expect(checkWith('hush', true)).rejects.toThrow('not encrypted yet');
  await expect(checkWith('replaced', false)).rejects.toThrow('the history contains');
});

test('a backup is refused while a value that lost a conflict is a secret in plain text', async () => {
  const member = FakeMember.alone();
  await proposeKeyringCommand(member, {
    kind: 'write',
    conditions: [],
    operations: [{ kind: 'set', environment: 'app', createIfAbsent: true, variables: [] }],
  });
  const value = { kind: 'plain', bytes: Buffer.from('hush') } as const;
  const lost = registerValueOf({
    name: 'KEY',
    value,
    secret: true,
    hash: new Uint8Array(16),
    type: null,
    comment: new Uint8Array(),
  });
  const id = { writer: 'us', counter: 1 };
  const write = {
    ...id,
    stamp: 1,
    number: 1,
    origin: { region: 2, revision: 1, regionName: 'us', timeMs: 1 },
    principal: '',
    reason: '',
    registers: new Map([['KEY', lost]]),
  };
  const row = encodeSharedRow(
    { unit: 'variable', sequence: 1, lastNumber: 1, state: { seen: [id], writes: [write] } },
    new Map(),
  );
  member.tables.put('shared', bytesOfBinaryString(sharedKeys.row('default', 'app')), row);
  await member.backUp(join(folder, 'conflict'));
  await expect(refusePlainSecrets(join(folder, 'conflict'))).rejects.toThrow('a conflict contains');
});

test('a backup is refused while an open request has a secret in plain text', async () => {
  const member = FakeMember.alone();
  const value = { kind: 'plain', bytes: Buffer.from('hush') } as const;
  const variables = [{ name: 'KEY', value, secret: true, hash: new Uint8Array(16), type: null, comment: null, facts: null }];
  const write = {
    kind: 'write',
    conditions: [],
    operations: [{ kind: 'set', environment: 'app', createIfAbsent: true, variables }],
  } as const;
  const checkAfter = async (body: CommandBody): Promise<void> => {
    await proposeKeyringCommand(member, body);
    await member.backUp(join(folder, body.kind));
    await refusePlainSecrets(join(folder, body.kind));
  };
  const submission = { submission: Uint8Array.of(1), groups: [], rights: [], runMs: member.nowMs + 60_000 };
  await expect(checkAfter({ kind: 'submit-request', ...submission, write })).rejects.toThrow('a change request');
  await checkAfter({ kind: 'close-request', number: 1 });
});
