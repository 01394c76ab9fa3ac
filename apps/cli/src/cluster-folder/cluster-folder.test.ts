import { chmodSync, mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { ClusterFolder } from './cluster-folder.ts';
import { masterKeysIn } from './master-keys.ts';
import { unitName } from './member-configuration.ts';
import { environmentOf } from './member-environment.ts';

let folder: ClusterFolder;
beforeEach(() => {
  const path = mkdtempSync(join(tmpdir(), 'env-cli-folder-'));
  mkdirSync(join(path, 'certs'));
  for (const file of ['machines', 'certs/ca.pem']) writeFileSync(join(path, file), '');
  folder = ClusterFolder.open(path);
});
afterEach(() => rmSync(folder.path, { recursive: true }));

test('a folder that cluster init did not write is refused', () => {
  expect(() => ClusterFolder.open(folder.pathOf('certs'))).toThrow("has no file 'machines'");
  expect(() => ClusterFolder.open(folder.pathOf('moved'))).toThrow('does not exist');
});

test('the next job completes an interrupted edit of the folder', () => {
  mkdirSync(folder.pathOf('second'));
  expect(() => folder.write({ first: '1', second: '2' })).toThrow('cannot write');
  rmSync(folder.pathOf('second'), { recursive: true });
  expect(ClusterFolder.open(folder.path).read('second')).toBe('2');
});

test('a view shows planned edits, and leaves the folder as it is', () => {
  const view = folder.with({ 'certs/ca.pem': null, 'certs/new.pem': '' });
  expect([view.list('certs'), folder.list('certs')]).toEqual([['new.pem'], ['ca.pem']]);
});

test.each(['', 'member-1 -v', '../member-1 one', 'member-1 one\nmember-2 one'])(
  'the list of machines %j is refused',
  (machines) => {
    expect(() => folder.with({ machines }).members).toThrow('write a folder and its host');
  },
);

test('a file with invalid bytes is refused, so that no damaged value reaches a machine', () => {
  writeFileSync(folder.pathOf('member.env'), 'A=ä\n', 'latin1');
  expect(() => folder.read('member.env')).toThrow(/member\.env: .*Save the file as UTF-8/);
});

test.each(['utf8', 'utf16le'] as const)('a file in %s loses its byte order mark and its carriage returns', (encoding) => {
  writeFileSync(folder.pathOf('member.env'), '\uFEFFA=ä\r\n', encoding);
  expect(folder.read('member.env')).toBe('A=ä\n');
});

test.each(['member.env', unitName])('an oversized file %s is refused before it is read as a whole', (name) => {
  folder.write({ 'member-1/member.env': '', [`member-1/${unitName}`]: '' });
  // No string is this long.
  truncateSync(folder.pathOf(`member-1/${name}`), 2 ** 30);
  expect(() => environmentOf(folder, 'member-1', '/etc')).toThrow(
    `${name} has more than 1 MiB, the limit for a file in the folder`,
  );
});

test('a master key that other users can read is refused with a command for the whole folder', () => {
  mkdirSync(folder.pathOf('member-1'));
  writeFileSync(folder.pathOf('member-1/master.key'), '');
  chmodSync(folder.pathOf('member-1/master.key'), 0o644);
  expect(() => masterKeysIn(folder.path)).toThrow(`who could read every secret. Run: chmod -R go= ${folder.path}`);
});
