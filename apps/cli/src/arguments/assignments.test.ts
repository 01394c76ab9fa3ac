import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { readAssignments, withoutFinalLineBreak } from './assignments.ts';
import type { Io } from '../output/io.ts';

const keyWithoutBreak = '-----BEGIN OPENSSH PRIVATE KEY-----\nbm90IGEga2V5\n-----END OPENSSH PRIVATE KEY-----';

describe('a value from a file or from standard input loses one line break at its end, but a key keeps it', () => {
  const cases = [
    // reason                                     text                          value
    ["printf 'value'", 'value', 'value'],
    ["echo 'value'", 'value\n', 'value'],
    ['a file from an editor on Windows', 'value\r\n', 'value'],
    ['several line breaks at the end', 'value\n\n', 'value\n'],
    ['a value with several lines', 'one\ntwo\n', 'one\ntwo'],
    ['a private key', `${keyWithoutBreak}\n`, `${keyWithoutBreak}\n`],
    ['a private key with CRLF line breaks', `${keyWithoutBreak}\r\n`, `${keyWithoutBreak}\r\n`],
    ['a private key without a line break', keyWithoutBreak, keyWithoutBreak],
    ["'env-cli get' adds a line break to a key that has one", `${keyWithoutBreak}\n\n`, `${keyWithoutBreak}\n`],
    ['a public key in SSH2 form', '---- END SSH2 PUBLIC KEY ----\n', '---- END SSH2 PUBLIC KEY ----\n'],
    ['a text that only mentions the end of a key', 'see -----END KEY-----\n', 'see -----END KEY-----'],
    ['nothing', '', ''],
  ] as const;
  test.each(cases)('the line break at the end of an input: %s', (_why, text, value) => {
    expect(withoutFinalLineBreak(text)).toBe(value);
  });
});

describe('assignments', () => {
  let folder: string;
  beforeAll(() => {
    folder = useFolder();
  });

  test('a key has the same value from a file as from standard input', async () => {
    const path = join(folder, 'key');
    writeFileSync(path, `${keyWithoutBreak}\n`, { mode: 0o600 });
    const io = { stdin: [`${keyWithoutBreak}\n`] } as unknown as Io;
    const values = await readAssignments([`FROM_FILE=@${path}`, 'FROM_STDIN=-'], io, { literal: false });
    expect(values).toEqual({ FROM_FILE: `${keyWithoutBreak}\n`, FROM_STDIN: `${keyWithoutBreak}\n` });
  });

  test.each([
    ['UTF-8', Buffer.from('s3crét\n')],
    ['UTF-8 with a byte order mark', Buffer.from('\uFEFFs3crét\n')],
    ['UTF-16, as Windows PowerShell 5 writes it', Buffer.from('\uFEFFs3crét\r\n', 'utf16le')],
    ['UTF-16 with the other byte order', Buffer.from('\uFEFFs3crét\r\n', 'utf16le').swap16()],
  ])('a file in %s gives the same value', async (_encoding, bytes) => {
    const path = join(folder, 'value');
    writeFileSync(path, bytes);
    expect(await readAssignments([`A=@${path}`], {} as Io, { literal: false })).toEqual({ A: 's3crét' });
  });

  test('a binary file is rejected as a value, and the error recommends base64', async () => {
    const path = join(folder, 'binary');
    writeFileSync(path, Uint8Array.of(0x30, 0x82, 0xff, 0x01));
    await expect(readAssignments([`A=@${path}`], {} as Io, { literal: false })).rejects.toThrow(
      `${path} is not UTF-8 text. Encode binary data as base64 in one line, and use --type bytes. With --decode, run and the agent write it as a binary file`,
    );
  });
});
