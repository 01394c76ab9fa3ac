import { FormatError, type RevealedVariable } from '@env-cli/formats';

import { cacheWait } from '../../consuming/cache-wait.ts';
import { codeVariableNotice, type CodeVariableRule } from '../../consuming/code-variables.ts';
import { UpdateNotices } from '../../consuming/update-notices.ts';
import { CliError } from '../../errors/cli-error.ts';
import { environmentsOf } from './file-options.ts';
import type { FileRemover } from './file-remover.ts';
import type { FollowedEnvironment } from './followed-environment.ts';
import type { FollowedPrefix } from './followed-prefix.ts';
import { describeRemoval, type OutputFile } from './output-file.ts';

/** Interval of the checks without a change. They repeat failed writes, restore files and notice outages. */
const checkMs = 2000;

export interface OutputParts {
  readonly environments: readonly FollowedEnvironment[];
  readonly prefixes: readonly FollowedPrefix[];
  readonly files: readonly OutputFile[];
  readonly remover: FileRemover;
  readonly codeVariables: CodeVariableRule;
  readonly log: (line: string) => void;
  /** The longest wait for the cache. Defaults to 1 s. */
  readonly cacheWaitMs?: number;
}

/** An environment at the start of a check. All files of one check have the same state, as a key and its certificate need. */
interface CheckedState extends Pick<FollowedEnvironment, 'served' | 'description' | 'outage'> {
  readonly environment: FollowedEnvironment;
  readonly codeNotice: string | null;
  /** Empty without values. */
  readonly origin: string;
}

/** Keeps the files equal to the environments, and logs each change of their state once. */
export class Outputs {
  readonly #parts: OutputParts;
  readonly #notices: ReadonlyMap<FollowedEnvironment, UpdateNotices>;
  readonly #written = new Set<OutputFile>();
  readonly #lastLines = new Map<object, readonly string[]>();
  #wake: () => void = () => undefined;

  constructor(parts: OutputParts) {
    this.#parts = parts;
    this.#notices = new Map(
      parts.environments.map((each) => [each, new UpdateNotices((line) => parts.log(`${each.name}: ${line}`))]),
    );
  }

  get isReady(): boolean {
    const { files, environments, prefixes } = this.#parts;
    if (prefixes.some(({ lack }) => lack !== null)) return false;
    return this.#written.size === files.length && environments.every(({ served }) => served.kind === 'values');
  }

  /** Requests a check that logs the whole state again. */
  reportAgain(): void {
    this.#lastLines.clear();
    this.notify();
  }

  /** Requests a check. All requests during a check cause one more. */
  notify(): void {
    this.#wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => this.notify(), { once: true });
    const timer = setInterval(() => this.notify(), checkMs);
    try {
      while (!signal.aborted) {
        const woken = new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        await this.#check();
        for (const each of this.#parts.prefixes) this.#report(each, [`${each.prefix}: ${each.description}`]);
        await woken;
      }
    } finally {
      clearInterval(timer);
    }
  }

  async #check(): Promise<void> {
    const { environments, files, codeVariables, cacheWaitMs } = this.#parts;
    const states = new Map<string, CheckedState>();
    for (const environment of environments) {
      const { name, served, description, outage } = environment;
      const codeNotice = served.kind === 'values' ? codeVariableNotice(name, served.variables, codeVariables) : null;
      const origin = served.kind === 'values' ? environment.origin : '';
      states.set(name, { environment, served, description, outage, codeNotice, origin });
    }
    await Promise.all(
      [...states.values()].flatMap(({ served }) => (served.kind === 'values' && cacheWait(served.saving, cacheWaitMs)) || []),
    );
    for (const file of files) {
      const own = environmentsOf(file.options).map((name) => states.get(name)!);
      this.#report(file, await this.#update(file, own).catch((error: unknown) => this.#onFailure(file, error)));
    }
    for (const [name, { environment, served, description, outage, codeNotice }] of states) {
      this.#report(environment, [`${name}: ${description}`, ...(codeNotice === null ? [] : [codeNotice])]);
      // Other descriptions state the cause.
      if (served.kind !== 'values' && (served.kind !== 'expired' || outage === null)) continue;
      if (outage === null) this.#notices.get(environment)!.resumed();
      else this.#notices.get(environment)!.stopped(outage);
    }
  }

  /** Returns the lines for the log, without a `codeNotice`, which is logged once for its environment. */
  async #update(file: OutputFile, states: readonly CheckedState[]): Promise<readonly string[]> {
    const { options } = file;
    const values = new Map<string, readonly RevealedVariable[]>();
    for (const { served, environment } of states) {
      if (served.kind === 'values') values.set(environment.name, served.variables);
      else if (served.kind !== 'waiting') {
        this.#written.delete(file);
        const removal = await this.#parts.remover.remove(file, served, environment.cache);
        return removal === 'absent' ? [] : [describeRemoval(options, removal)];
      }
    }
    // A program may still use the file of the previous agent.
    if (values.size < states.length) return [];
    const { text, warnings } = await file.contentFrom(values, this.#parts.codeVariables);
    const isNew = (warning: string): boolean => states.every(({ codeNotice }) => codeNotice !== warning);
    const origins = Object.fromEntries(states.map(({ environment, origin }) => [environment.name, origin]));
    const notices = await file.replace(text, origins, () => this.#parts.remover.isExport(file));
    const lines = ['written', ...notices, ...warnings.filter(isNew)];
    this.#written.add(file);
    return lines.map((line) => `${options.path}: ${line}`);
  }

  #onFailure(file: OutputFile, error: unknown): readonly string[] {
    if (!(error instanceof CliError || error instanceof FormatError)) throw error;
    this.#written.delete(file);
    return [`${file.options.path} is not up to date: ${error.message}`];
  }

  #report(subject: object, lines: readonly string[]): void {
    const before = this.#lastLines.get(subject) ?? [];
    for (const line of lines) if (!before.includes(line)) this.#parts.log(line);
    this.#lastLines.set(subject, lines);
  }
}
