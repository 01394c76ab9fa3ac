import { encodeUtf8 } from './utf8.ts';

/**
 * Maximum length of a line that docker, podman and kubectl read. kubectl skips a longer line and all following ones without an
 * error.
 */
const lineBytesMax = 65_535;

/**
 * Checks whether a variable can be written to a file for `docker run --env-file`, podman or `kubectl --from-env-file`. They use
 * everything after the `=` on the line as the value. Returns the problem, or null.
 */
export function envFileProblem(name: string, value: string): string | null {
  if (/[\r\n]/.test(value)) return 'the value contains a line break, which env files for docker and kubectl do not support';
  if (value.includes('\0')) return 'the value contains a zero byte, which environment variables do not support';
  if (encodeUtf8(`${name}=${value}`).length <= lineBytesMax) return null;
  return `name and value have more than ${lineBytesMax} bytes, which is more than docker and kubectl read per line`;
}
