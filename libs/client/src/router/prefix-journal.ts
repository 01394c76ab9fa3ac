import { createHash } from 'node:crypto';
import { open, stat, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';

import { type Environment, withDates } from '../environments/environment.ts';
import { removeFile, replaceFile } from '../live/cache/replace-file.ts';
import { seal, unseal } from '../live/cache/seal.ts';
import type { Scope } from './region-link.ts';
import type { EnvironmentMap, ScopeUpdate } from './scope-update.ts';

/** Ends each write. Environments without a later state do not count. */
export interface JournalState {
  readonly history: string;
  readonly addresses: readonly string[];
  readonly confirmedMs: number;
  /** What a router has seen. */
  readonly seen?: string | undefined;
}

type JournalRecord = { readonly environment: Environment } | { readonly state: JournalState };

/** An environment has at most 2 MiB of values, and JSON needs up to 6 bytes for one byte. */
const recordBytesMax = 32 * 1024 * 1024;
/** The file is replaced when it exceeds twice its first write by this much. */
const slackBytes = 64 * 1024;
const lengthBytes = 4;

/**
 * The cache of a prefix: a file of encrypted records, each after its length. A change appends only its environments, which spares
 * flash memory. Each record is bound to the previous one, so a damaged file yields an earlier complete state, or none.
 */
export class PrefixJournal {
  readonly path: string;
  /** Why the file was not used or could not be written. */
  problem: string | null = null;
  readonly #key: Uint8Array;
  readonly #binding: string;
  /** The end of the last complete write. Null: the next write replaces the file. */
  #end: { readonly bytes: number; readonly firstBytes: number; readonly link: string } | null = null;
  #pending: { readonly all: EnvironmentMap; readonly state: JournalState } | 'removal' | null = null;
  readonly #dirty = new Set<string>();
  #working: Promise<void> | null = null;

  constructor(directory: string, key: Uint8Array, { namespace, name }: Scope) {
    this.#binding = JSON.stringify(['prefix cache 1', namespace, name]);
    this.path = join(directory, `${createHash('sha256').update(this.#binding).digest('hex').slice(0, 32)}.prefix`);
    this.#key = key;
  }

  /** Returns the last complete state, if it was written through one of the addresses. */
  async load(
    addresses: readonly string[],
  ): Promise<{ readonly environments: EnvironmentMap; readonly state: JournalState } | null> {
    const environments = new Map<string, Environment>();
    let why: string;
    try {
      const state = await withFile(this.path, 'r', (file) => this.#read(file, environments));
      if (state?.addresses.some((address) => addresses.includes(address)) === true) return { environments, state };
      why = state === null ? 'it is damaged, or was encrypted with another key' : 'it was written through other addresses';
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'ENOENT') return null;
      why = `it cannot be read (${code})`;
    }
    this.#end = null;
    this.problem = `the cache file ${this.path} was not used: ${why}`;
    return null;
  }

  /** `all` contains the update. Updates during a write share the next one. */
  save(all: EnvironmentMap, { changed, removed }: ScopeUpdate, state: JournalState): void {
    for (const name of [...changed.map((environment) => environment.name), ...removed]) this.#dirty.add(name);
    // No environment has this name, so the write replaces the file.
    if (this.#pending === 'removal') this.#dirty.add('');
    this.#pending = { all, state };
    this.#working ??= this.#run();
  }

  remove(): void {
    this.#pending = 'removal';
    this.#working ??= this.#run();
  }

  async flush(): Promise<void> {
    await this.#working;
  }

  async #read(file: FileHandle, environments: Map<string, Environment>): Promise<JournalState | null> {
    const { size } = await file.stat();
    const take = async (at: number, length: number): Promise<Buffer> =>
      (await file.read(Buffer.alloc(length), 0, length, at)).buffer;
    const unfinished: Environment[] = [];
    let state: JournalState | null = null;
    for (let bytes = 0, link = ''; bytes + lengthBytes < size;) {
      const length = (await take(bytes, lengthBytes)).readUInt32BE();
      if (length > Math.min(recordBytesMax, size - bytes - lengthBytes)) break;
      const sealed = await take(bytes + lengthBytes, length);
      const content = unseal(sealed, this.#key, this.#binding + link);
      if (content.kind === 'refused') break;
      bytes += lengthBytes + length;
      link = linkOf(sealed);
      const record = JSON.parse(content.text) as JournalRecord;
      if ('environment' in record) {
        unfinished.push(withDates(record.environment));
        continue;
      }
      for (const environment of unfinished.splice(0)) environments.set(environment.name, environment);
      ({ state } = record);
      this.#end = { bytes, link, firstBytes: this.#end?.firstBytes ?? bytes };
    }
    return state;
  }

  async #run(): Promise<void> {
    for (let work = this.#pending; work !== null; work = this.#pending) {
      const dirty = [...this.#dirty];
      this.#dirty.clear();
      this.#pending = null;
      try {
        await (work === 'removal' ? removeFile(this.path) : this.#write(new Map(work.all), dirty, work.state));
        this.problem = null;
      } catch (error) {
        this.#end = null;
        this.problem = `the cache file ${this.path} could not be written (${(error as NodeJS.ErrnoException).code})`;
      }
    }
    this.#working = null;
  }

  async #write(all: EnvironmentMap, dirty: readonly string[], state: JournalState): Promise<void> {
    const size = (await stat(this.path).catch(() => null))?.size;
    const end = this.#end;
    // A removal replaces the file, so that the secrets of that environment leave it.
    const appends =
      end !== null && end.bytes === size && size < 2 * end.firstBytes + slackBytes && dirty.every((name) => all.has(name));
    let { bytes, link } = appends ? end : { bytes: 0, link: '' };
    const environments = appends ? dirty.map((name) => all.get(name)!) : [...all.values()];
    const write = async (file: FileHandle): Promise<void> => {
      for (const record of [...environments.map((environment) => ({ environment })), { state }]) {
        const sealed = seal(JSON.stringify(record), this.#key, this.#binding + link);
        const framed = Buffer.concat([Buffer.alloc(lengthBytes), sealed]);
        framed.writeUInt32BE(sealed.length);
        await file.writeFile(framed);
        bytes += framed.length;
        link = linkOf(sealed);
      }
    };
    if (appends) {
      await withFile(this.path, 'a', (file) => write(file).then(() => file.sync()));
    } else {
      await replaceFile(this.path, write);
    }
    this.#end = { bytes, link, firstBytes: appends ? end.firstBytes : bytes };
  }
}

/** The authentication tag of a record. */
function linkOf(sealed: Buffer): string {
  return sealed.subarray(-16).toString('hex');
}

async function withFile<T>(path: string, flags: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await open(path, flags, 0o600);
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}
