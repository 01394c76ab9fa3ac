import { basename, join } from 'node:path';

import { FormatError } from '@env-cli/formats';
import { shellWord } from '@env-cli/support';

import { refusedError } from '../../errors/cli-error.ts';
import { oneLine } from '../../output/text.ts';
import { summarizeNames } from '../../output/name-list.ts';

/** Examples, and the private keys and the vault of dotenvx. */
const foreignDotenvPattern =
  /^\.env\.(?:.*\.)?(?:example|sample|template|tpl|dist|schema|keys|vault|me|bak)$|^(?:example|sample)\.env$/;

/** The settings of package managers, compilers and hosts. */
const toolPattern =
  /^(?:package(?:-lock)?|[jt]sconfig(?:\..+)?|composer|turbo|nx|lerna|vercel|deno|biome|renovate)\.json$|^pnpm-|^\.(?!env)/;

interface ProjectFile {
  /** Below the folder, with `/`. */
  readonly path: string;
  readonly isDotenv: boolean;
}

/** Finds the files of a folder that belong to a project and hold no environment, and the options that leave them out. */
export class ProjectFiles {
  readonly #folder: string;
  readonly #files: readonly ProjectFile[];

  constructor(folder: string, files: readonly ProjectFile[]) {
    this.#folder = folder;
    this.#files = files;
  }

  /** For an import that has succeeded with such files. */
  get warning(): string | null {
    const foreign = this.#files.filter((file) => foreignPartOf(file) !== null);
    if (foreign.length === 0) return null;
    const paths = summarizeNames(foreign.map(({ path }) => path));
    return `These files look like examples or files of tools, and count as environments too: ${paths}. To leave them out, add ${exclusionsOf(foreign)}.`;
  }

  /** Throws a refusal if a file with an error is such a file. To repair it would only create a useless environment. */
  refuseIfForeign(path: string): void {
    const file = this.#fileAt(path);
    if (foreignPartOf(file) === null) return;
    const advice = this.dotenvAdvice || `To leave out such files, add ${exclusionsOf(this.#files)}. `;
    throw refusedError(
      `${oneLine(path)} looks like an example or a file of a tool, and cannot be an environment. ${advice}Nothing was written.`,
    );
  }

  /** Throws the error of reading a file, with advice for the folder. */
  explain(path: string, error: unknown): never {
    if (!(error instanceof FormatError)) throw error;
    this.refuseIfForeign(path);
    throw this.#fileAt(path).isDotenv ? error : new FormatError(`${error.message} ${this.dotenvAdvice}`.trim());
  }

  /** A sentence and a space. Empty unless the folder has both dotenv files and others. */
  get dotenvAdvice(): string {
    const dotenv = this.#files.filter(({ isDotenv }) => isDotenv);
    if (dotenv.length === this.#files.length || dotenv.every((file) => foreignPartOf(file) !== null)) return '';
    return `To import only the dotenv files, add ${`--format dotenv ${exclusionsOf(dotenv)}`.trim()}. `;
  }

  #fileAt(path: string): ProjectFile {
    return this.#files.find((file) => join(this.#folder, file.path) === path)!;
  }
}

/** The name of the hidden folder or of the file that shows that it holds no environment, or null. */
function foreignPartOf({ path, isDotenv }: ProjectFile): string | null {
  const name = basename(path);
  const hidden = path.split('/').find((part, at, parts) => at < parts.length - 1 && part.startsWith('.'));
  return hidden ?? ((isDotenv ? foreignDotenvPattern : toolPattern).test(name) ? name : null);
}

function exclusionsOf(files: readonly ProjectFile[]): string {
  const parts = new Set(files.flatMap((file) => foreignPartOf(file) ?? []));
  return oneLine([...parts].map((part) => `--exclude ${shellWord(part)}`).join(' '));
}
