/** Commands that messages propose: for PowerShell on Windows, and otherwise for sh. */
import { shellWord } from '@env-cli/support';

/** Sets a variable for the later commands of a terminal. */
export function assignmentCommand(name: string, value: string): string {
  if (process.platform === 'win32') return `$env:${name} = '${value.replace(/['‘’‚‛]/g, '$&$&')}'`;
  return `export ${name}=${shellWord(value)}`;
}

/** Keeps other users from reading the files that `command` creates. On Windows, the folder decides that. */
export function privateCommand(command: string): string {
  return process.platform === 'win32' ? command : `(umask 077; ${command})`;
}

/** Writes random bytes to a private file, in base64. */
export function randomFileCommand(path: string, bytes: number): string {
  return process.platform === 'win32'
    ? `node -e "fs.writeFileSync(process.argv[1], require('crypto').randomBytes(${bytes}).toString('base64'))" ${shellWord(path)}`
    : privateCommand(`head -c ${bytes} /dev/urandom | base64 > ${shellWord(path)}`);
}
