import { expect, test } from '@jest/globals';

import { readOptions } from '../../base/options/read.ts';
import { announcedKeysOf, requireAnnouncedKey } from './announced-keys.ts';

const masterKey = new Uint8Array(8);
const keyrings = {
  file: { masterKey, holders: [] },
  command: { masterKey: new Uint8Array(), holders: [] },
  service: { masterKey, holders: ['vault:transit/a', 'recovery:safe'].map((name) => ({ name, wrapped: masterKey })) },
};

function add(kind: keyof typeof keyrings, flag: string): void {
  const { values } = readOptions({ args: ['--data-dir=data', flag], env: {}, readFile: () => '' });
  requireAnnouncedKey(keyrings[kind], 2, announcedKeysOf(values));
}

test.each([
  ['command', '--master-key-command=/bin/wrap'],
  ['service', '--master-key-kms=vault:transit/b,vault:transit/a'],
  ['service', '--recovery-key-file=recovery.key'],
] as const)('a cluster with a key %s accepts a member with %s', (kind, flag) => {
  expect(() => add(kind, flag)).not.toThrow();
});

test.each([
  ['file', '--plain-secrets', 'none'],
  ['file', '--master-key-file=missing.key', 'an unusable key file'],
  ['file', '--master-key-command=/bin/wrap', 'a key command'],
  ['service', '--master-key-kms=vault:transit/b', 'vault:transit/b'],
] as const)('a cluster with a key %s refuses a member with %s', (kind, flag, has) => {
  const refusal = { code: 'master-key-unusable', problem: expect.stringContaining(`and has ${has}.`) };
  expect(() => add(kind, flag)).toThrow(expect.objectContaining({ refusal }));
});
