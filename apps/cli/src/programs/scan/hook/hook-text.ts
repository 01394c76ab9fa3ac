import { refusedError } from '../../../errors/cli-error.ts';

/** The id of the hook in the configuration of pre-commit. */
export const hookId = 'env-cli-scan';

const [begin, end] = ['# Added by env-cli scan --install-hook.', '# End of env-cli scan.'];
const block = new RegExp(`^ *${begin}\\r?\\n[^]*?^ *${end}\\r?(?:\\n|$(?![^]))`, 'm');
const newScript = '#!/bin/sh\n';
const ofShell = /^#!.*\b(?:ba|da|k|z)?sh\b/;

/** Returns null if nothing else is left. */
export function withoutHook(text: string): string | null {
  const rest = text.replace(block, '');
  return rest !== text && rest.replace('\r', '') === newScript ? null : rest;
}

/** The text without an earlier block. Another call of a scan, such as the one with `--staged`, would still refuse each commit. */
function otherText(path: string, text: string, command: string): string {
  const rest = text.replace(block, '');
  if (/^[^#\n]*env-cli.* scan .*--(?:staged|hook)/m.test(rest))
    throw refusedError(`${path} already starts a scan. Remove it there and repeat this command, or replace it with: ${command}`);
  return rest;
}

/** The scan comes first, because a script can end early with `exit` or `exec`. The shell of Git for Windows also needs LF. */
export function scriptWithHook(path: string, text: string | null, command: string): string {
  const rest = otherText(path, text ?? newScript, command);
  const [first = ''] = /^#!.*\r?\n/.exec(rest) ?? [];
  if (rest.includes('\0') || (rest.startsWith('#!') && !ofShell.test(first)))
    throw refusedError(`${path} is not a shell script, so it was not changed. Let it run this command first: ${command}`);
  return `${first}${begin}\n${command} || exit $?\n${end}\n${rest.slice(first.length)}`;
}

/** Adds lines to the list `repos`, and so keeps the layout and the comments of the file. */
export function configWithHook(path: string, text: string, command: string): string {
  const rest = otherText(path, text, command);
  const list = /^(repos:[ \t]*(?:#.*)?(\r?\n))(?:[ \t]*(?:#.*)?\r?\n)*( *)-\s/m.exec(rest);
  if (list === null)
    throw refusedError(`${path} has no line "repos:" with a list below it. Add the entry of docs/security/scan.md by hand.`);
  const [, heading, lineBreak, indent] = list;
  // Without `stages`, whose names have changed, the entry works with each version.
  const lines = [
    begin,
    '- repo: local',
    '  hooks:',
    `    - id: ${hookId}`,
    '      name: env-cli scan',
    `      entry: ${/: | #/.test(command) ? JSON.stringify(command) : command}`,
    '      language: system',
    '      pass_filenames: false',
    '      always_run: true',
    '      verbose: true',
    end,
  ];
  const at = list.index + heading!.length;
  return rest.slice(0, at) + lines.map((line) => `${indent}${line}${lineBreak}`).join('') + rest.slice(at);
}
