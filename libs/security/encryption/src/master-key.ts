import { spawn } from 'node:child_process';
import { createSecretKey, type KeyObject } from 'node:crypto';
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs';

import { masterKeyNameBytes, wrappedKeyBytesMax } from '@env-cli/environments';
import { shellWord } from '@env-cli/support';
import { isKeyFilePrivate, randomFileCommand, shownFile, shownProgram } from '@env-cli/system';

import { checkOf, keyBytes, unwrapKey, wrapKey } from './sealing.ts';

/** Wraps the keys of a cluster. The master key is outside of the cluster, so a copy of the disks reveals no secret. */
export interface MasterKey {
  /** Id of the master key (8 bytes). Empty if the master key is a command. */
  readonly name: Uint8Array;
  /** Rejects with {@link MasterKeyProblem}. */
  wrap(purpose: string, key: Uint8Array): Promise<Uint8Array>;
  /** Null if another master key wrapped the key. Rejects with {@link MasterKeyProblem}. */
  unwrap(purpose: string, wrapped: Uint8Array): Promise<Uint8Array | null>;
}

/** The source of the master keys of a member. */
export interface MasterKeySource {
  /** Description for messages, such as `the file /etc/env-cli/master.key`. */
  readonly where: string;
  /** The present master keys, the newest last. Throws {@link MasterKeyProblem}. */
  keys(): readonly MasterKey[];
}

/** The master key cannot be used. The message contains the problem, its location and the next step. */
export class MasterKeyProblem extends Error {
  override readonly name = 'MasterKeyProblem';
}

/** Other users can read a key file. */
export class ExposedKeyFile extends MasterKeyProblem {
  /** The message without its remedy. */
  readonly problem: string;

  constructor(problem: string, path: string) {
    super(`${problem}. Run: chmod 0600 ${shellWord(path)}`);
    this.problem = problem;
  }
}

/** Number of keys in a file. Two are enough: one in use, and the next one during a rotation. */
const fileKeysMax = 8;
const fileBytesMax = 4096;

/** For a member without a file and without a command. */
export const noLocalMasterKeys: MasterKeySource = { where: 'security.master_key_kms', keys: () => [] };

/** Reads a recovery key from a private file: the line that `env-cli cluster keys add` printed. */
export function readRecoveryKey(path: string): Uint8Array {
  const where = `the recovery key file ${shownFile(path)}`;
  const [key] = keysOf(readKeyFile(path, where, "Specify the file with the line that 'env-cli cluster keys add' printed"), where);
  return key!;
}

/** What a master key must open. Only a member can start with a new key. */
export type MasterKeyUse = 'member' | 'backup';

/**
 * Reads master keys from a private file (`isKeyFilePrivate`): 32 raw bytes, or one base64 key on each line, the newest last. The
 * file is read again for each use.
 */
export function masterKeyFile(path: string, use: MasterKeyUse = 'member'): MasterKeySource {
  const where = `the master key file ${shownFile(path)}`;
  const ifMissing =
    use === 'backup'
      ? 'Specify the file that the cluster had at the time of the backup. A new key cannot open its secrets'
      : `Copy it from another member. For a new cluster, create it: ${randomFileCommand(shownFile(path) === path ? path : 'FILE', keyBytes)}`;
  return { where, keys: () => keysOf(readKeyFile(path, where, ifMissing), where).map(masterKeyOf) };
}

/** Master keys in the lines of a key file. `where` names their origin in messages. */
export function masterKeyLines(lines: string, where: string): MasterKeySource {
  // The line ends keep 32 characters from counting as a raw key.
  return { where, keys: () => keysOf(Buffer.from(lines.padEnd(keyBytes + 1, '\n')), where).map(masterKeyOf) };
}

function readKeyFile(path: string, where: string, ifMissing: string): Buffer {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new MasterKeyProblem(
      code === 'ENOENT'
        ? `${where} does not exist. ${ifMissing}`
        : `${where} cannot be read (${code}). Allow only the user of this member to read it`,
    );
  }
  try {
    const stat = fstatSync(file);
    if (!stat.isFile()) throw new MasterKeyProblem(`${where} is not a regular file. Specify the file with the key`);
    if (!isKeyFilePrivate(stat)) {
      const mode = (stat.mode & 0o777).toString(8).padStart(4, '0');
      throw new ExposedKeyFile(`${where} is accessible to other users (mode ${mode}), who could read every secret`, path);
    }
    if (stat.size > fileBytesMax) throw malformed(where);
    return readFileSync(file);
  } finally {
    closeSync(file);
  }
}

function keysOf(bytes: Buffer, where: string): Buffer[] {
  if (bytes.length === keyBytes) return [bytes];
  const lines = bytes
    .toString('latin1')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'));
  const keys = lines.map((line) => Buffer.from(line, 'base64'));
  // Node.js ignores invalid base64 characters. Accept only the canonical encoding.
  const isWhole = keys.every((key, place) => key.length === keyBytes && key.toString('base64') === lines[place]);
  if (keys.length === 0 || keys.length > fileKeysMax || !isWhole) throw malformed(where);
  return keys;
}

function malformed(where: string): MasterKeyProblem {
  return new MasterKeyProblem(
    `${where} does not contain a valid key. It must contain ${keyBytes} raw bytes, or 1 to ${fileKeysMax} lines with ${keyBytes} bytes in base64, the newest last`,
  );
}

/** A master key in the memory of this process. */
export interface OpenMasterKey extends MasterKey {
  readonly key: KeyObject;
}

/** Converts the bytes of a master key, and overwrites them. */
export function masterKeyOf(bytes: Uint8Array): OpenMasterKey {
  const key = createSecretKey(bytes);
  const name = checkOf(bytes, 'master key', masterKeyNameBytes);
  bytes.fill(0);
  return {
    key,
    name,
    wrap: (purpose, wrapped) => Promise.resolve(wrapKey(key, purpose, wrapped)),
    unwrap: (purpose, wrapped) => Promise.resolve(unwrapKey(key, purpose, wrapped)),
  };
}

/** Time limit for the command. It can call a key service over the network. */
const commandTimeoutMs = 30_000;
/** Maximum length of the output: a wrapped key in base64. */
const commandOutputMax = Math.ceil(wrappedKeyBytesMax / 3) * 4 + 16;

/**
 * Uses a program to wrap and unwrap keys, for example with a key service. Its only argument is `wrap` or `unwrap`. It reads the
 * key or the wrapped key in base64 from standard input, and writes the result in base64 to standard output.
 */
export function masterKeyCommand(program: string): MasterKeySource {
  const where = `the master key command ${shownProgram(program)}`;
  const key: MasterKey = {
    name: new Uint8Array(),
    wrap: (_purpose, bytes) => runCommand(program, where, 'wrap', bytes),
    unwrap: (_purpose, wrapped) => runCommand(program, where, 'unwrap', wrapped),
  };
  return { where, keys: () => [key] };
}

function runCommand(program: string, where: string, action: 'wrap' | 'unwrap', bytes: Uint8Array): Promise<Uint8Array> {
  const hint = `Test it with: echo … | ${shownProgram(program)} ${action}`;
  return new Promise((resolve, reject) => {
    const fail = (why: string): void => reject(new MasterKeyProblem(`${where} ${why}. ${hint}`));
    // Standard error is ignored, because it could contain the key.
    const child = spawn(program, [action], { stdio: ['pipe', 'pipe', 'ignore'] });
    // Child processes of the program can keep its standard output open. Do not wait for them.
    const end = (): void => {
      child.kill('SIGKILL');
      child.stdout.destroy();
    };
    const timer = setTimeout(end, commandTimeoutMs);
    let output = '';
    child.stdout.setEncoding('latin1').on('data', (text: string) => {
      output += text;
      if (output.length > commandOutputMax) end();
    });
    child.stdin.on('error', () => undefined);
    child.on('error', (error: NodeJS.ErrnoException) => {
      clearTimeout(timer);
      fail(`cannot be started (${error.code})`);
    });
    child.on('close', (code, signal) => {
      clearTimeout(timer);
      if (output.length > commandOutputMax)
        return fail(`returned more than ${commandOutputMax} characters, the maximum for a wrapped key`);
      if (code !== 0)
        return fail(
          signal === null ? `exited with code ${code}` : `was stopped by ${signal} (its time limit is ${commandTimeoutMs} ms)`,
        );
      const text = output.trim();
      const result = Buffer.from(text, 'base64');
      if (result.length === 0 || result.toString('base64') !== text) return fail('did not return base64');
      return resolve(result);
    });
    child.stdin.end(`${Buffer.from(bytes).toString('base64')}\n`);
  });
}
