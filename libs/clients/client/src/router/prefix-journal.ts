import { createHash } from 'node:crypto';
import { open, stat, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';

import { type Environment, withDates } from '../environments/environment.ts';
import { afterFailedWrite, removeFile, replaceFile } from '../live/cache/replace-file.ts';
import { WriteQueue } from '../live/cache/write-queue.ts';
import { firstPosition, JournalRecords, type Position } from './prefix-journal-records.ts';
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

/** The file is replaced when it exceeds twice its first write by this much. */
const slackBytes = 64 * 1024;
/** A file above `slackBytes` keeps a removed secret this long, so that a series of rotations does not rewrite it for each one. */
const purgeDelayMs = 60_000;
/** No environment has this name, so a write with it replaces the file. */
const noName = '';

/**
 * The cache of a prefix. A change appends only its environments, which spares flash memory. The file yields the newest complete
 * state or none: a damaged file is refused, and one that cannot be updated is removed.
 */
export class PrefixJournal {
  readonly path: string;
  /** Why the file was not used or could not be written. */
  problem: string | null = null;
  readonly #records: JournalRecords;
  /** The environments in the file. */
  #stored: EnvironmentMap = new Map();
  /** The end of the last complete write. Null: the next write replaces the file. */
  #end: (Position & { readonly firstBytes: number }) | null = null;
  /** The environments of the last `save`. */
  #wanted: EnvironmentMap = new Map();
  #wantedState: JournalState | null = null;
  /** Runs while the file has removed secrets. */
  #purgeTimer: NodeJS.Timeout | undefined;
  readonly #dirty = new Set<string>();
  readonly #queue = new WriteQueue();

  constructor(directory: string, key: Uint8Array, { namespace, name }: Scope) {
    const binding = JSON.stringify(['prefix cache 1', namespace, name]);
    this.path = join(directory, `${createHash('sha256').update(binding).digest('hex').slice(0, 32)}.prefix`);
    this.#records = new JournalRecords(key, binding);
  }

  /** Resolves when the file has the saved state of this environment, or the write has failed. Null if that has happened. */
  savingOf(name: string): Promise<void> | null {
    const { pending } = this.#queue;
    return pending === null || this.#stored.get(name) === this.#wanted.get(name) ? null : pending;
  }

  /** Returns the last complete state, if it was written through one of the addresses. */
  async load(
    addresses: readonly string[],
  ): Promise<{ readonly environments: EnvironmentMap; readonly state: JournalState } | null> {
    const environments = new Map<string, Environment>();
    let why: string;
    try {
      const { state, hasRemovedSecrets } = await withFile(this.path, 'r', (file) => this.#read(file, environments));
      if (state?.addresses.some((address) => addresses.includes(address)) === true) {
        this.#stored = new Map(environments);
        // A crash or an earlier version has left them in the file.
        if (hasRemovedSecrets) {
          this.#end = null;
          this.save(this.#stored, { changed: [], removed: [] }, state);
        }
        return { environments, state };
      }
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
    [this.#wanted, this.#wantedState] = [all, state];
    this.#enqueue();
  }

  remove(): void {
    [this.#wanted, this.#wantedState] = [new Map(), null];
    this.#replace();
  }

  /** Resolves when the file has the saved state, and no removed secret. */
  async flush(): Promise<void> {
    await this.#queue.flush();
    if (this.#purgeTimer !== undefined) this.#replace();
    await this.#queue.flush();
  }

  #replace(): void {
    this.#cancelPurge();
    this.#dirty.add(noName);
    this.#enqueue();
  }

  #enqueue(): void {
    this.#queue.add(() => this.#update(new Map(this.#wanted), this.#wantedState));
  }

  #cancelPurge(): void {
    clearTimeout(this.#purgeTimer);
    this.#purgeTimer = undefined;
  }

  async #read(
    file: FileHandle,
    environments: Map<string, Environment>,
  ): Promise<{ readonly state: JournalState | null; readonly hasRemovedSecrets: boolean }> {
    const unfinished: Environment[] = [];
    let state: JournalState | null = null;
    let hasRemovedSecrets = false;
    const isIntact = await this.#records.read(file, (text, end) => {
      const record = JSON.parse(text) as JournalRecord;
      if ('environment' in record) {
        unfinished.push(withDates(record.environment));
        return;
      }
      for (const environment of unfinished.splice(0)) {
        hasRemovedSecrets ||= removesSecret(environments.get(environment.name), environment);
        environments.set(environment.name, environment);
      }
      ({ state } = record);
      this.#end = { ...end, firstBytes: this.#end?.firstBytes ?? end.bytes };
    });
    return { state: isIntact ? state : null, hasRemovedSecrets };
  }

  /** Without a state, removes the file. */
  async #update(all: EnvironmentMap, state: JournalState | null): Promise<void> {
    const dirty = [...this.#dirty];
    this.#dirty.clear();
    try {
      await (state === null ? removeFile(this.path) : this.#write(all, dirty, state));
      this.#stored = all;
      this.problem = null;
    } catch (error) {
      const stored = this.#stored;
      const isOutdated = all.size !== stored.size || [...all].some(([name, each]) => stored.get(name) !== each);
      this.#end = null;
      this.problem = await afterFailedWrite(this.path, error, isOutdated || state === null);
    }
  }

  async #write(all: EnvironmentMap, dirty: readonly string[], state: JournalState): Promise<void> {
    const size = (await stat(this.path).catch(() => null))?.size;
    const end = this.#end;
    // Only a new file lacks the earlier records.
    const needsPurge = dirty.some((name) => all.has(name) && removesSecret(this.#stored.get(name), all.get(name)!));
    const fits = end !== null && end.bytes === size && size < 2 * end.firstBytes + slackBytes;
    const appends = fits && dirty.every((name) => all.has(name)) && (!needsPurge || size > slackBytes);
    if (!appends) this.#cancelPurge();
    else if (needsPurge) this.#purgeTimer ??= setTimeout(() => this.#replace(), purgeDelayMs).unref();
    let position = appends ? end : firstPosition;
    const environments = appends ? dirty.map((name) => all.get(name)!) : [...all.values()];
    const write = async (file: FileHandle): Promise<void> => {
      for (const record of [...environments.map((environment) => ({ environment })), { state }])
        position = await this.#records.append(file, position, JSON.stringify(record));
    };
    if (appends) {
      await withFile(this.path, 'a', (file) => write(file).then(() => file.sync()));
    } else {
      await replaceFile(this.path, write);
    }
    this.#end = { ...position, firstBytes: appends ? end.firstBytes : position.bytes };
  }
}

/** Any removed variable counts, because a secret can lack its mark. */
function removesSecret(before: Environment | undefined, after: Environment): boolean {
  const variables = new Map(after.variables.map((variable) => [variable.name, variable]));
  return (before?.variables ?? []).some(({ name, value, secret }) => {
    const now = variables.get(name);
    return now === undefined || (now.value !== value && (secret || now.secret));
  });
}

async function withFile<T>(path: string, flags: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await open(path, flags, 0o600);
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}
