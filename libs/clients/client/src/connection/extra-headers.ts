import { EnvCliError } from '../errors/error.ts';

const headersMax = 16;
const namePattern = /^[\w!#$%&'*+.^`|~-]{1,128}$/;
const valuePattern = /^[ -~]{0,8192}$/;

/** The headers of the option, or else those of the variable `ENV_CLI_HEADERS`. Throws INVALID_FIELD, which quotes no header. */
export function extraHeadersOf(
  given: Readonly<Record<string, string>> | undefined,
  variable: string = process.env['ENV_CLI_HEADERS'] ?? '',
): Readonly<Record<string, string>> {
  const parts = variable.split(',').filter((part) => part.trim() !== '');
  const headers = given ? Object.entries(given) : parts.map((part) => /^([^=]*)=(.*)$/s.exec(part)?.slice(1) ?? []);
  const trimmed = headers.map(([name = '', value = '']) => [name.trim().toLowerCase(), value.trim()] as const);
  const wrongAt = trimmed.findIndex(([name, value]) => !namePattern.test(name) || !valuePattern.test(value));
  if (wrongAt < 0 && headers.length <= headersMax) return Object.fromEntries(trimmed);
  const source = given ? 'the option `headers`' : 'ENV_CLI_HEADERS';
  throw new EnvCliError({
    reason: 'INVALID_FIELD',
    message: wrongAt < 0 ? `${source} has more than ${headersMax} headers` : `header ${wrongAt + 1} of ${source} is not valid`,
    next: given ? 'Use only printable ASCII characters.' : 'Write NAME=VALUE,NAME=VALUE, with printable ASCII characters.',
  });
}
