import { createReadStream, existsSync, lchownSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { keyBytes, masterKeyLines, type MasterKeySource } from '@env-cli/encryption';
import { replaceFile } from '@env-cli/store-lmdb';
import { decodeUserFile, notTextProblem } from '@env-cli/support';
import { shownFile } from '@env-cli/system';

import { StartRefused } from '../../base/options/exit-codes.ts';
import { ownKeyFileOf } from '../../base/options/standalone.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { keysRefused } from '../../calls/secrets/master-key-options.ts';
import { hasOwnKey, markOwnKeySaved, readOwnKey } from '../../calls/secrets/own-key.ts';

/** The copy of a standalone member's key that `restore --key` names. */
export interface SavedKey {
  readonly source: MasterKeySource;
  /** Writes the key into the data directory. */
  install(): void;
}

const fileBytesMax = 8_192;

/** `location` is a path, `-` for the standard input, or null. Throws {@link StartRefused}. */
export async function readSavedKey(location: string | null, options: OptionValues): Promise<SavedKey | null> {
  const dataDir = options['server.data_dir'];
  const file = ownKeyFileOf(dataDir);
  if (location === null) return null;
  if (!hasOwnKey(options)) throw new StartRefused('options', '--key needs --standalone, and no other source of the master key');
  const where = location === '-' ? 'the standard input' : `the key file ${shownFile(location)}`;
  const lines = linesOf(await bytesOf(location, where));
  if (lines === null) throw new StartRefused('keys', `${where}: ${notTextProblem}`);
  const source = masterKeyLines(lines, where);
  try {
    source.keys();
  } catch (error) {
    throw keysRefused(error);
  }
  if (existsSync(file) && linesOf(Buffer.from(readOwnKey(dataDir))) !== lines)
    throw new StartRefused('keys', `${file} contains another key. Nothing was changed. Move that file away, or omit --key`);
  return {
    source,
    install: () => {
      replaceFile(file, Buffer.from(lines));
      markOwnKeySaved(dataDir);
    },
  };
}

async function bytesOf(location: string, where: string): Promise<Buffer> {
  let bytes = Buffer.alloc(0);
  try {
    for await (const part of location === '-' ? process.stdin : createReadStream(location)) {
      bytes = Buffer.concat([bytes, part as Buffer]);
      if (bytes.length > fileBytesMax) break;
    }
  } catch (error) {
    throw new StartRefused('keys', `${where} cannot be read (${(error as NodeJS.ErrnoException).code}). Check the path`);
  }
  return bytes;
}

/** The lines with keys. Null if the file is no text. The copy has passed an editor or a password manager. */
function linesOf(bytes: Buffer): string | null {
  // A cut line can have the length of a raw key.
  if (bytes.length === keyBytes && /[^\s -~]/.test(bytes.toString('latin1'))) return `${bytes.toString('base64')}\n`;
  const text = decodeUserFile(bytes);
  if (text === null) return null;
  const lines = text.split(/[\r\n]+/).map((line) => line.trim());
  return lines.flatMap((line) => (line === '' || line.startsWith('#') ? [] : `${line}\n`)).join('');
}

/** After a restore with sudo, the files belong to root. The member runs as the owner of the directory. */
export function giveToOwner(dataDir: string): void {
  const { uid, gid } = statSync(dataDir);
  if (process.getuid?.() !== 0 || uid === 0) return;
  for (const entry of readdirSync(dataDir, { recursive: true, withFileTypes: true }))
    lchownSync(join(entry.parentPath, entry.name), uid, gid);
}
