import { randomBytes } from 'node:crypto';
import { chmodSync, chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { masterKeyCommand, masterKeyFile, readRecoveryKey } from './master-key.ts';

const folder = useFolder();

let count = 0;
function file(content: string | Buffer, mode = 0o600): string {
  const path = join(folder, `file-${count++}`);
  writeFileSync(path, content);
  chmodSync(path, mode);
  // Files of root may be readable for their group.
  if (process.getuid?.() === 0) chownSync(path, 10_001, 10_001);
  return path;
}

const program = (body: string): string => file(`#!${process.execPath}\n${body}\n`, 0o700);
const base64 = (): string => randomBytes(32).toString('base64');

describe('a master key file', () => {
  test.each([
    ['32 raw bytes', randomBytes(32), 1],
    ['one line', `${base64()}\n`, 1],
    ['a line without a line break', base64(), 1],
    ['two keys, a comment and an empty line', `# of 2026\n${base64()}\n\n${base64()}\n`, 2],
  ])('a master key file can contain %s', (_what, content, keys) => {
    expect(masterKeyFile(file(content)).keys()).toHaveLength(keys);
  });

  test('a master key file is read for each use, and its last key is the newest', async () => {
    const path = file(`${base64()}\n`);
    const source = masterKeyFile(path);
    const [old] = source.keys();
    writeFileSync(path, `${base64()}\n`, { flag: 'a' });
    const now = source.keys();
    expect(now.map(({ name }) => Buffer.from(name).equals(old!.name))).toEqual([true, false]);
    const wrapped = await now[0]!.wrap('x', randomBytes(32));
    expect(await old!.unwrap('x', wrapped)).not.toBeNull();
    expect(await now[1]!.unwrap('x', wrapped)).toBeNull();
  });

  const refused: readonly (readonly [string, () => string, RegExp])[] = [
    ['does not exist', () => join(folder, 'none'), /does not exist.*head -c 32/],
    ['is readable for its group', () => file(base64(), 0o640), /accessible to other users \(mode 0640\).*chmod 0600/],
    ['is readable for everyone', () => file(base64(), 0o604), /accessible to other users \(mode 0604\)/],
    ['is empty', () => file(''), /does not contain a valid key/],
    ['holds 31 bytes', () => file(randomBytes(31).toString('base64')), /does not contain a valid key/],
    ['contains hexadecimal digits', () => file(randomBytes(32).toString('hex')), /does not contain a valid key/],
    ['contains too many keys', () => file(Array.from({ length: 9 }, base64).join('\n')), /1 to 8 lines/],
    ['is a directory', () => (mkdirSync(join(folder, 'dir'), { mode: 0o700 }), join(folder, 'dir')), /is not a regular file/],
  ];
  test.each(refused)('a master key file that %s is refused without showing its content', (_why, make, words) => {
    const path = make();
    expect(() => masterKeyFile(path).keys()).toThrow(
      expect.objectContaining({ name: 'MasterKeyProblem', message: expect.stringMatching(words) }),
    );
  });
});

test('the refusal of a missing recovery key file proposes no new key', () => {
  expect(() => readRecoveryKey(join(folder, 'none'))).toThrow(/does not exist\. Specify the file .* printed$/);
});

describe('a master key command', () => {
  /** Inverts each byte, which stands for the encryption of a key service. `wrap` and `unwrap` are the same operation. */
  const turning = `const c=[];process.stdin.on('data',d=>c.push(d)).on('end',()=>{const b=Buffer.from(Buffer.concat(c).toString(),'base64');console.log(b.map(x=>x^255).toString('base64'))})`;

  test('a master key command reads keys from standard input and writes them to standard output, and its argument is only the action', async () => {
    const seen = join(folder, 'seen');
    const [key] = masterKeyCommand(
      program(`require('fs').appendFileSync(${JSON.stringify(seen)},process.argv.slice(2).join(' ')+'\\n');${turning}`),
    ).keys();
    const inner = randomBytes(32);
    const wrapped = await key!.wrap('x', inner);
    expect(await key!.unwrap('x', wrapped)).toEqual(inner);
    expect(readFileSync(seen, 'utf8')).toBe('wrap\nunwrap\n');
  });

  test.each([
    ['exits with code 3', `process.stdout.write('QUJD');process.exitCode=3`, /exited with code 3.*Test it with/],
    ['does not return base64', `console.log('no key here!')`, /did not return base64/],
    ['returns nothing', '', /did not return base64/],
    ['does not stop writing', `setInterval(()=>process.stdout.write('A'.repeat(9999)),1)`, /returned more than/],
  ])('a master key command that %s is refused by name', async (_why, body, words) => {
    const [key] = masterKeyCommand(program(body)).keys();
    await expect(key!.wrap('x', randomBytes(32))).rejects.toThrow(words);
  });

  test('a member does not wait for the child processes of a stopped master key command', async () => {
    const pid = join(folder, 'pid');
    const sleeper = `const c=require('child_process').spawn(process.execPath,['-e','setTimeout(()=>{},60000)'],{stdio:['ignore','inherit','ignore']});`;
    const body = `${sleeper}require('fs').writeFileSync(${JSON.stringify(pid)},String(c.pid));setInterval(()=>process.stdout.write('A'.repeat(9999)),1)`;
    const [key] = masterKeyCommand(program(body)).keys();
    try {
      await expect(key!.wrap('x', randomBytes(32))).rejects.toThrow(/returned more than/);
    } finally {
      process.kill(Number(readFileSync(pid, 'utf8')), 'SIGKILL');
    }
  });

  test('a missing master key command is refused by name', async () => {
    const [key] = masterKeyCommand(join(folder, 'nothing')).keys();
    await expect(key!.unwrap('x', randomBytes(32))).rejects.toThrow(/cannot be started \(ENOENT\)/);
  });
});
