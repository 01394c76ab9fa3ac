import { dotenvValue, dotenvValueProblem, envFileProblem } from '@env-cli/support';

import { FormatError } from './format-error.ts';
import { isShellName } from './shell-assignment.ts';
import { hasNoncharacter } from './systemd-export.ts';

/** The readers that {@link misreadersOf} can name. test/clients/agent/export-readers.long.test.ts compares it with the real programs. */
export const dotenvReaders = ['Next.js', 'Vite', 'python-dotenv', 'sh', 'systemd'] as const;
type DotenvReader = (typeof dotenvReaders)[number];

/** An assignment for all readers of dotenv files. It refuses a value whose quotes they interpret in different ways. */
export function formatDotenvAssignment(name: string, value: string): string {
  const problem = dotenvValueProblem(value);
  if (problem === null) return `${name}=${dotenvValue(value)}\n`;
  const formats = value.includes('\0') ? 'the format json' : "the format json, shell or systemd, or 'env-cli run'";
  throw new FormatError(`${name} cannot be written: ${problem}. Use ${formats}.`);
}

/** The readers that do not get this variable unchanged from {@link formatDotenvAssignment}, in any quotes. */
export function misreadersOf(name: string, value: string): readonly DotenvReader[] {
  // These readers replace references, and then `\$` by `$`.
  const expands = (reference: RegExp): boolean => value.includes('\\$') || reference.test(value);
  const misreads: Record<DotenvReader, boolean> = {
    'Next.js': expands(/\$\{?\w/),
    Vite: expands(/\$(?:[A-Za-z_]|\{[^{}]+\})/),
    'python-dotenv': hasBracedReference(value),
    sh: !isShellName(name),
    systemd: !isShellName(name) || hasNoncharacter(value),
  };
  return dotenvReaders.filter((reader) => misreads[reader]);
}

function hasBracedReference(value: string): boolean {
  const start = value.indexOf('${');
  return start !== -1 && value.includes('}', start);
}

/** An assignment for `docker run --env-file`, podman and `kubectl --from-env-file`, whose value is all text after the `=`. */
export function formatEnvFileAssignment(name: string, value: string): string {
  const problem = envFileProblem(name, value);
  if (problem === null) return `${name}=${value}\n`;
  throw new FormatError(`${name} cannot be written: ${problem}. Use -o json or 'env-cli run'.`);
}
