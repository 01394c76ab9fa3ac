import { FormatError } from '@env-cli/formats';

import { CliError } from '../../errors/cli-error.ts';
import { codeVariableNotice, type CodeVariableRule } from '../run/code-variables.ts';
import { UpdateNotices } from '../run/update-notices.ts';
import { contentOf } from './file-content.ts';
import type { FileRemover } from './file-remover.ts';
import type { FollowedEnvironment } from './followed-environment.ts';
import { describeRemoval, type OutputFile } from './output-file.ts';
import type { Served } from './served.ts';
import type { FollowedPrefix } from './followed-prefix.ts';

/** Interval of the checks without a change. They repeat failed writes, restore files and notice outages. */
const checkMs = 2000;

export interface OutputParts {
  readonly environments: readonly FollowedEnvironment[];
  readonly prefixes: readonly FollowedPrefix[];
  readonly files: readonly OutputFile[];
  readonly remover: FileRemover;
  readonly codeVariables: CodeVariableRule;
  readonly log: (line: string) => void;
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
        for (const environment of this.#parts.environments) await this.#check(environment);
        for (const each of this.#parts.prefixes) this.#report(each, [`${each.prefix}: ${each.description}`]);
        await woken;
      }
    } finally {
      clearInterval(timer);
    }
  }

  async #check(environment: FollowedEnvironment): Promise<void> {
    const { name, served, description, outage } = environment;
    const codeNotice = served.kind === 'values' ? codeVariableNotice(name, served.variables, this.#parts.codeVariables) : null;
    for (const file of this.#parts.files.filter(({ options }) => options.environment === name))
      this.#report(file, await this.#update(file, served, environment, codeNotice));
    this.#report(environment, [`${name}: ${description}`, ...(codeNotice === null ? [] : [codeNotice])]);
    // Without values, the description states the cause.
    if (served.kind !== 'values') return;
    if (outage === null) this.#notices.get(environment)!.resumed();
    else this.#notices.get(environment)!.stopped(outage);
  }

  /** Returns the lines for the log, without `codeNotice`, which is logged once for the environment. */
  async #update(
    file: OutputFile,
    served: Served,
    { cache }: FollowedEnvironment,
    codeNotice: string | null,
  ): Promise<readonly string[]> {
    const { options } = file;
    // A program may still use the file of the previous agent.
    if (served.kind === 'waiting') return [];
    try {
      if (served.kind !== 'values') {
        this.#written.delete(file);
        const removal = await this.#parts.remover.remove(file, served, cache);
        return removal === 'absent' ? [] : [describeRemoval(options, removal)];
      }
      const { text, warnings } = await contentOf(options, served.variables, this.#parts.codeVariables);
      const lines = ['written', ...(await file.replace(text)), ...warnings.filter((warning) => warning !== codeNotice)];
      this.#written.add(file);
      return lines.map((line) => `${options.path}: ${line}`);
    } catch (error) {
      if (!(error instanceof CliError || error instanceof FormatError)) throw error;
      this.#written.delete(file);
      return [`${options.path} is not up to date: ${error.message}`];
    }
  }

  #report(subject: object, lines: readonly string[]): void {
    const before = this.#lastLines.get(subject) ?? [];
    for (const line of lines) if (!before.includes(line)) this.#parts.log(line);
    this.#lastLines.set(subject, lines);
  }
}
