/** Clients repeat a failed attempt to connect, so a test would pass without noticing it. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { failedAttemptsChannel } from '../../libs/clients/client/src/connection/connect-failure.ts';
import { useFolder, writeIn } from './folder.ts';
import { atEnd } from './lifetime.ts';

/** A line for each failed attempt of the running test. Null while no suite counts. */
let file: string | null = null;
let variables: Readonly<Record<string, string>> = {};
let isAllowed = false;

/** Each test of the running block or file fails if a client could not connect, unless it calls {@link allowFailedAttempts}. */
export function forbidFailedAttempts(): void {
  const folder = useFolder();
  file = join(folder, 'failed-attempts');
  const append = `(text) => require('node:fs').appendFileSync(${JSON.stringify(file)}, text + '\\n')`;
  const preload = `require('node:diagnostics_channel').subscribe('${failedAttemptsChannel}', ${append});`;
  variables = { NODE_OPTIONS: `--require ${JSON.stringify(writeIn(folder, 'count.cjs', preload))}` };
  subscribe(failedAttemptsChannel, noteFailedAttempt);
  atEnd(() => {
    unsubscribe(failedAttemptsChannel, noteFailedAttempt);
    [file, variables] = [null, {}];
  });
}

/** For a test that stops a server, or that gives a client a wrong address or setting. */
export function allowFailedAttempts(): void {
  isAllowed = true;
}

/** The messages of the failed attempts of the running test. It needs {@link forbidFailedAttempts}. */
export function failedAttempts(): string[] {
  return file === null ? [] : (readFileSync(file, { encoding: 'utf8', flag: 'a+' }).match(/.+/g) ?? []);
}

/** For a client that is not written in TypeScript. */
export function noteFailedAttempt(message: unknown): void {
  if (file !== null) appendFileSync(file, `${String(message)}\n`);
}

/** The variables with which a program of Node.js reports its failed attempts. */
export function countingVariables(): Readonly<Record<string, string>> {
  return variables;
}

export function beginCount(): void {
  isAllowed = false;
  if (file !== null) writeFileSync(file, '');
}

/** Returns the errors of the test that has ended. */
export function endCount(): Error[] {
  const messages = isAllowed ? [] : failedAttempts();
  const problem = `${messages.length} attempts to connect have failed. If the test causes that, call allowFailedAttempts()`;
  return messages.length === 0 ? [] : [new Error([problem, ...new Set(messages)].join('\n'))];
}
