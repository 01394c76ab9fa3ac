import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs';
import { validateHeaderName, validateHeaderValue } from 'node:http';

import { decodeUserFile, notTextProblem, shellWord, shownPath } from '@env-cli/support';
import { isKeyFilePrivate } from '@env-cli/system';

const fileBytesMax = 64 * 1024;
/** The member sets these headers itself. */
const ownHeaders = new Set(['host', 'connection', 'content-length', 'content-type', 'content-encoding', 'transfer-encoding']);

/** The file with headers cannot be used. The message contains no header value. */
export class HeadersProblem extends Error {
  override readonly name = 'HeadersProblem';
}

/**
 * Reads the headers of all requests from a private file (`isKeyFilePrivate`) with one `Name: value` on each line. Empty lines and
 * lines that start with `#` are ignored. Throws {@link HeadersProblem}.
 */
export function readHeaders(path: string): Readonly<Record<string, string>> {
  const text = decodeUserFile(readPrivate(path));
  if (text === null) throw problemOf(path, notTextProblem);
  const lines = text.split(/\r?\n/);
  const headers: Record<string, string> = {};
  for (const [at, line] of lines.entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue;
    const colon = line.indexOf(':');
    const name = line.slice(0, colon).toLowerCase();
    const value = line.slice(colon + 1).trim();
    if (colon < 1 || !isHeader(name, value)) throw problemOf(path, `line ${at + 1} is not a header such as "X-API-Key: value"`);
    if (ownHeaders.has(name)) throw problemOf(path, `line ${at + 1} sets ${name}, which the member sets itself. Remove the line`);
    headers[name] = value;
  }
  return headers;
}

function isHeader(name: string, value: string): boolean {
  try {
    validateHeaderName(name);
    validateHeaderValue(name, value);
    return true;
  } catch {
    return false;
  }
}

function readPrivate(path: string): Buffer {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw problemOf(
      shownPath(path),
      `it cannot be read (${code}). Check the path, and allow the user of this member to read the file`,
    );
  }
  try {
    const stat = fstatSync(file);
    if (!stat.isFile() || stat.size > fileBytesMax) throw problemOf(path, `it is not a file of at most ${fileBytesMax} bytes`);
    if (!isKeyFilePrivate(stat)) throw problemOf(path, `other users can read it. Run: chmod 0600 ${shellWord(path)}`);
    return readFileSync(file);
  } finally {
    closeSync(file);
  }
}

function problemOf(path: string, problem: string): HeadersProblem {
  return new HeadersProblem(`${path}: ${problem}`);
}
