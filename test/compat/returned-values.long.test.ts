import { join } from 'node:path';

import { inputsOfRequestRow } from '@env-cli/environments';
import type { VariableValue } from '@env-cli/keyspace';
import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { storedVariablesOf } from '../../apps/server/src/member/backup/stored-variables.ts';
import { BackupReader } from '../../libs/state/snapshot-file/src/index.ts';
import { useFolder } from '../kit/folder.ts';
import { UpgradedMember } from './upgraded-member.ts';

type Version = 'released' | 'present';

const build = 'level-5-5b21c1f';
const waitMs = 120_000;
const folder = useFolder();
let member: UpgradedMember;

async function isResealed(id: number, version: Version): Promise<boolean> {
  const { resealedDataKeyId } = JSON.parse(await member[version]('cluster keys -o json')) as { resealedDataKeyId: number };
  return resealedDataKeyId === id;
}

async function released(...lines: readonly string[]): Promise<void> {
  for (const line of lines) await member.released(line);
}

describe('one member of 0.5.0', () => {
  let [hasKey, backups] = [false, 0];
  beforeAll(async () => {
    member = await UpgradedMember.start(build, {
      masterKeyFlags: () => [hasKey ? `--master-key-file=${member.kit.processes.masterKeyFile}` : '--plain-secrets'],
    });
  });

  /** The data keys of the present values, the requests and the reverts in a new backup. 0 stands for none. */
  async function keysInBackup(version: Version): Promise<number[]> {
    const path = join(folder, `backup-${++backups}`);
    await member[version](`backup ${path}`);
    const [reader, keys] = [await BackupReader.open(path), new Set<number>()];
    const add = (value: VariableValue): void => void keys.add(value.kind === 'sealed' ? value.keyId : 0);
    for await (const rows of reader.rows())
      for (const row of rows) {
        if (row.table === 'requests') for (const { input } of inputsOfRequestRow(row)) add(input.value!);
        const stored = storedVariablesOf(row.table, row);
        if (stored?.place === 'present') for (const cursor of stored.variables) add(cursor!.value);
      }
    await reader.close();
    return [...keys].toSorted((a, b) => a - b);
  }

  test('an upgrade encrypts the secrets that have returned unencrypted or with a retired key, and those that wait to return', async () => {
    await released('set plain --secret A=first --create', 'set plain --secret A=second');
    await released(
      'set waiting --secret A=usual --create',
      'set waiting --secret A=raised --for 2h',
      'set waiting --secret B=later --at 2h',
    );
    hasKey = true;
    await member.restart('released');
    await released('set retired --secret A=first --create', 'set retired --secret A=second', 'cluster rotate-data-key');
    await until(() => isResealed(2, 'released'), waitMs);
    await released('rollback plain 1', 'rollback retired 5');
    expect(await keysInBackup('released')).toEqual([0, 1, 2]);

    await member.restart('present');
    await until(() => isResealed(2, 'present'), waitMs);
    expect(await keysInBackup('present')).toEqual([2]);
    for (const name of ['plain', 'retired']) expect(await member.present(`get ${name} A --reveal`)).toBe('first\n');
    await member.present('set waiting --secret A=raised --for 1s');
    await until(async () => (await member.present('get waiting A --reveal')) === 'usual\n', waitMs);
  });
});
