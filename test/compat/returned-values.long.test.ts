import { join } from 'node:path';

import { inputsOfRequestRow } from '@env-cli/environments';
import type { VariableValue } from '@env-cli/keyspace';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { storedVariablesOf } from '../../apps/server/src/member/backup/stored-variables.ts';
import { BackupReader } from '../../libs/state/snapshot-file/src/index.ts';
import { useFolder, writeIn } from '../kit/folder.ts';
import { userAt } from '../kit/user.ts';
import { LocalFederation } from '../regions/federation.ts';
import { all } from '../support/all-items.ts';
import { bundledMember } from '../support/cluster.ts';
import { serverOf } from './packed-build.ts';
import { UpgradedMember } from './upgraded-member.ts';

const build = 'level-5-5b21c1f';
const waitMs = 120_000;
const folder = useFolder();
let member: UpgradedMember;

async function isResealed(id: number): Promise<boolean> {
  const { resealedDataKeyId } = JSON.parse(await member.present('cluster keys -o json')) as { resealedDataKeyId: number };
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
  async function keysInBackup(): Promise<number[]> {
    const path = join(folder, `backup-${++backups}`);
    await member.present(`backup ${path}`);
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
    await until(() => isResealed(2), waitMs);
    await released('rollback plain 1', 'rollback retired 5');
    expect(await keysInBackup()).toEqual([0, 1, 2]);

    await member.restart('present');
    await member.present('cluster level --raise');
    await until(() => isResealed(2), waitMs);
    expect(await keysInBackup()).toEqual([2]);
    for (const name of ['plain', 'retired']) expect(await member.present(`get ${name} A --reveal`)).toBe('first\n');
    await member.present('set waiting --secret A=raised --for 1s');
    await until(async () => (await member.present('get waiting A --reveal')) === 'usual\n', waitMs);
  });

  test('the released command line resends an unchanged value, and keeps its return', async () => {
    const path = writeIn(folder, 'values.env', 'X=40\nY=1\n');
    await released('create old X=10', 'set old X=40 --for 2h', `import ${path} old`, `import ${path} old --replace`);
    expect(await member.present('request list old')).toContain('TEMPORARY VALUE');
  });
});

describe('a home of 0.5.0 with a current copy', () => {
  let federation: LocalFederation;
  const say = async (region: string, line: string): Promise<string> =>
    (await userAt(federation.cluster(region).addresses).attempt(line)).output;
  const isTemporary = async (): Promise<boolean> => (await all(federation.client('eu').requests.temporaryValues())).length > 0;
  const raise = async (value: string): Promise<void> => {
    await say('eu', `set pay/app X=${value} --for 2h`);
    await until(async () => (await say('us', 'get pay/app X')) === `${value}\n`, waitMs);
  };

  beforeAll(async () => {
    federation = await LocalFederation.start({
      regions: ['eu', 'us'],
      cluster: (name) => ({ program: () => (name === 'eu' ? serverOf(build) : bundledMember) }),
    });
    await say('eu', 'create pay/app X=10');
    await federation.client('eu').regions.setPlacement('pay/');
    await federation.settled('pay/', 'eu');
  });
  afterAll(() => federation.close());

  test('`set` and `apply` at a home of 0.5.0 make a temporary value permanent', async () => {
    for (const [value, line] of [
      ['20', 'set pay/app X=20'],
      ['40', `apply -f ${manifest()}`],
    ] as const) {
      await raise(value);
      expect([await say('eu', line), await isTemporary()]).toEqual([
        expect.stringContaining('has cancelled the return of X'),
        false,
      ]);
    }
  });

  test('`set` and `apply` at the copy name the return, and a command that cancels it', async () => {
    await raise('41');
    await raise('40');
    const command = 'mark pay/app X --expires never';
    expect(await say('us', 'set pay/app X=40')).toContain(`'env-cli ${command}'`);
    expect(await say('us', `apply -f ${manifest()}`)).toMatch(new RegExp(`^(?![^]*already matches)[^]*${command}`));
    expect(await isTemporary()).toBe(true);
    await say('us', command);
    expect(await isTemporary()).toBe(false);
  });
});

function manifest(): string {
  const head = 'apiVersion: env-cli.io/v1\nkind: Environment\nmetadata: { name: app, namespace: pay }';
  return writeIn(folder, 'app.yaml', `${head}\nspec: { variables: [{ name: X, value: '40' }] }\n`);
}
