import { open } from 'node:fs/promises';
import { shellWord, shownPath } from '@env-cli/support';
import { isKeyFilePrivate, randomFileCommand } from '@env-cli/system';

import { EnvCliError } from '../../errors/error.ts';
import { sealKeyBytes } from './seal.ts';

/** The key of a cache: 32 bytes, or the path of a file with mode 0600 that contains them (raw, hexadecimal or base64). */
export type CacheKey = Uint8Array | { readonly file: string };

/** Maximum size of a key file. The client does not read a larger file, which was probably named by mistake. */
const keyFileBytesMax = 1024;

/** Returns the bytes of the key. Rejects with INVALID_FIELD if the key is not valid or other users can read its file. */
export async function keyOf(key: CacheKey): Promise<Uint8Array> {
  if (key instanceof Uint8Array) {
    if (key.length !== sealKeyBytes) throw refusal(`cache.key: the key must have ${sealKeyBytes} bytes, not ${key.length}`);
    return Uint8Array.from(key);
  }
  const path = (key as Partial<{ readonly file: string }> | undefined)?.file;
  if (typeof path !== 'string') throw refusal('cache.key: the cache requires a key');
  const bytes = decoded(await contentOf(path));
  if (bytes === null) {
    throw refusal(`cache.key: ${path} does not contain ${sealKeyBytes} bytes (raw, hexadecimal or base64)`);
  }
  return bytes;
}

async function contentOf(path: string): Promise<Buffer> {
  let problem: string;
  try {
    const file = await open(path, 'r');
    try {
      const { mode, uid, size } = await file.stat();
      if (!isKeyFilePrivate({ mode, uid })) {
        const octal = (mode & 0o777).toString(8).padStart(4, '0');
        throw refusal(
          `cache.key: other users can access ${path} (mode ${octal})`,
          `Restrict the permissions: chmod 600 ${shellWord(path)}`,
        );
      }
      if (size <= keyFileBytesMax) return await file.readFile();
      problem = `has ${size} bytes, and the limit for a key file is ${keyFileBytesMax} bytes`;
    } finally {
      await file.close();
    }
  } catch (error) {
    if (error instanceof EnvCliError) throw error;
    problem = `cannot be read (${(error as NodeJS.ErrnoException).code})`;
  }
  throw refusal(`cache.key: ${shownPath(path)} ${problem}`);
}

function decoded(content: Buffer): Uint8Array | null {
  if (content.length === sealKeyBytes) return content;
  const text = content.toString('latin1').trim();
  if (/^[0-9a-fA-F]{64}$/.test(text)) return Buffer.from(text, 'hex');
  if (/^[A-Za-z0-9+/_-]{43}=?$/.test(text)) return Buffer.from(text, 'base64');
  return null;
}

function refusal(message: string, next?: string): EnvCliError {
  const how = `Create a key with ${randomFileCommand('env-cli.key', sealKeyBytes)}, and pass its path as \`{ file }\`, or to the agent with --cache-key-file.`;
  return new EnvCliError({ reason: 'INVALID_FIELD', message, next: next ?? how });
}
