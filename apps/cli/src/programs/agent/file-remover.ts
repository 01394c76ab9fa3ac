import { readdir } from 'node:fs/promises';
import { basename } from 'node:path';

import type { Client, LiveStatus } from '@env-cli/client';
import { type ExportFormat, formatExport, type RevealedVariable } from '@env-cli/formats';

import type { NoValues } from '../../consuming/served.ts';
import { requireRevealed } from '../../formats/require-revealed.ts';
import type { AgentOptions } from './agent-options.ts';
import type { OutputFile, Removal } from './output-file.ts';

/** Limits of the search for the revision that a file has. The write of the file waits for it. */
const search = { revisionsMax: 10, timeoutMs: 1000 } as const;

/** Removes files, including those of agents of earlier versions, which wrote no record. A mistyped name has neither a cache nor a history. */
export class FileRemover {
  readonly #client: Client;
  readonly #cacheFiles: readonly string[];
  readonly #lastVariables = new Map<string, Promise<readonly RevealedVariable[] | null>>();

  private constructor(client: Client, cacheFiles: readonly string[]) {
    this.#client = client;
    this.#cacheFiles = cacheFiles;
  }

  /** Call it before the first read, because a refusal removes the cache. */
  static async open(client: Client, { live: { cache } }: AgentOptions): Promise<FileRemover> {
    return new FileRemover(client, cache === undefined ? [] : await readdir(cache.directory).catch(() => []));
  }

  remove(file: OutputFile, { kind }: NoValues, cache: LiveStatus['cache']): Promise<Removal> {
    const { format } = file.options;
    // Earlier versions had no templates.
    if (typeof format !== 'string') return file.remove();
    return file.remove(async () => {
      if (cache !== null && this.#cacheFiles.includes(basename(cache.path))) return true;
      return kind === 'missing' && (await this.#hasLastVariables(file, format).catch(() => false));
    });
  }

  /** Whether the file has a recent state of its environment, so that it can be replaced without a copy. False if that is unknown. */
  async isExport(file: OutputFile): Promise<boolean> {
    const { environment: name, format } = file.options;
    if (typeof format !== 'string') return false;
    const { environments } = this.#client;
    const { revisionsMax: pageSize, timeoutMs } = search;
    try {
      const { items, header } = (await environments.history(name, { pageSize, timeoutMs }).pages().next()).value!;
      for (const { revision } of items) {
        const { environment } = await environments.get(name, { revision, home: header.home ?? false, view: 'full', timeoutMs });
        if (await file.contains(await formatExport(requireRevealed(name, environment.variables), format))) return true;
      }
    } catch {
      // The cluster is unavailable, or the history is compacted.
    }
    return false;
  }

  async #hasLastVariables(file: OutputFile, format: ExportFormat): Promise<boolean> {
    const { environment } = file.options;
    if (!this.#lastVariables.has(environment)) this.#lastVariables.set(environment, this.#readBeforeDeletion(environment));
    const variables = await this.#lastVariables.get(environment)!;
    return variables !== null && (await file.contains(await formatExport(variables, format)));
  }

  async #readBeforeDeletion(name: string): Promise<readonly RevealedVariable[] | null> {
    const { environments } = this.#client;
    for await (const { items, header } of environments.history(name, { pageSize: 1 }).pages()) {
      if (items[0] === undefined) break;
      const { environment } = await environments.get(name, {
        revision: items[0].revision - 1,
        home: header.home ?? false,
        view: 'full',
      });
      return requireRevealed(name, environment.variables);
    }
    return null;
  }
}
