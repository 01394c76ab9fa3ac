import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';

import { readEachFile } from '../../kit/folder.ts';
import { isStateCopy, withDecompressedRows } from './decompressed-rows.ts';

/** Number of bytes to search at a time. */
const chunkBytes = 16 * 1024 * 1024;

/** Length of the common prefix of all secrets. */
const prefixCharacters = 8;

/** Unique secrets, and a search for them in every encoding. */
export class PlantedSecrets {
  readonly values: readonly string[];
  readonly #valueByForm: ReadonlyMap<string, string>;
  readonly #longest: number;
  readonly #lengths: ReadonlySet<number>;
  /** Every encoding of every secret starts with one of these. */
  readonly #prefixes: ReadonlySet<string>;

  /** `mark` distinguishes the secrets of different runs. Each secret has at least 30 characters. */
  constructor(mark: string, count: number) {
    this.values = Array.from({ length: count }, (_, i) => `pl4nted-${mark}-${String(i).padStart(4, '0')}-s3cr3t-value`);
    this.#valueByForm = new Map(this.values.flatMap((text) => formsOf(text).map((form) => [form, text] as const)));
    const forms = [...this.#valueByForm.keys()];
    this.#lengths = new Set(forms.map(({ length }) => length));
    this.#longest = Math.max(...this.#lengths);
    this.#prefixes = new Set(forms.map((form) => form.slice(0, prefixCharacters)));
  }

  /** The planted secrets that the bytes contain in plain text, in base64 at any offset, in hexadecimal digits or in UTF-16. */
  in(bytes: Buffer): Set<string> {
    const found = new Set<string>();
    for (const prefix of this.#prefixes) {
      for (let at = bytes.indexOf(prefix, 0, 'latin1'); at >= 0; at = bytes.indexOf(prefix, at + 1, 'latin1')) {
        const here = bytes.toString('latin1', at, at + this.#longest);
        for (const length of this.#lengths) {
          const text = this.#valueByForm.get(here.slice(0, length));
          if (text !== undefined) found.add(text);
        }
      }
    }
    return found;
  }

  /** Searches a file of any size. */
  inFile(path: string): Set<string> {
    const found = new Set<string>();
    const file = openSync(path, 'r');
    try {
      const buffer = Buffer.alloc(chunkBytes + this.#longest);
      let carriedBytes = 0;
      for (;;) {
        const read = readSync(file, buffer, carriedBytes, chunkBytes, null);
        if (read === 0) return found;
        const filled = buffer.subarray(0, carriedBytes + read);
        if (carriedBytes === 0 && isStateCopy(filled)) return this.in(withDecompressedRows(readFileSync(path)));
        for (const text of this.in(filled)) found.add(text);
        carriedBytes = Math.min(this.#longest, filled.length);
        filled.copy(buffer, 0, filled.length - carriedBytes);
      }
    } finally {
      closeSync(file);
    }
  }

  /** Searches all files in a folder. Returns the secrets of each file. */
  inFolder(folder: string): Map<string, Set<string>> {
    const found = readEachFile(folder, (path) => this.inFile(path));
    return new Map([...found].filter(([, values]) => values.size > 0));
  }

  /** Searches the command line and the environment of a process. */
  inProcess(pid: number): Set<string> {
    return this.in(Buffer.concat([readFileSync(`/proc/${pid}/cmdline`), readFileSync(`/proc/${pid}/environ`)]));
  }

  /** Searches the command lines of all processes that are visible to this user. */
  inCommandLines(): Set<string> {
    return this.in(execFileSync('ps', ['-eo', 'args'], { maxBuffer: 64 * 1024 * 1024 }));
  }
}

/** All encodings of a string in a file. */
function formsOf(text: string): string[] {
  const bytes = Buffer.from(text);
  // The base64 encoding inside of a longer string depends on the offset modulo 3. Characters that depend on the surrounding bytes
  // are removed.
  const faces = [0, 1, 2].map((offset) =>
    Buffer.concat([Buffer.alloc(offset), bytes])
      .toString('base64')
      .replaceAll('=', '')
      .slice(offset === 0 ? 0 : offset + 1, -2),
  );
  return [text, ...faces, bytes.toString('hex'), Buffer.from(text, 'utf16le').toString('latin1')];
}
