import { decodeText } from '@env-cli/formats';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { inputLimits, inputName, readInput } from '../../formats/bounded-input.ts';
import type { Io } from '../../output/io.ts';
import { type Format, slackFormat, teamsFormat, webhookFormat } from './formats.ts';

export interface NotifyFlags {
  readonly format: 'slack' | 'teams' | 'webhook';
  readonly urlFile: string;
  readonly secretFile?: string;
  readonly state?: string;
  readonly consoleUrl?: string;
  readonly probeListen?: string;
  readonly unhealthyAfter?: number;
  readonly test?: boolean;
}

/** The sizes of a key that Standard Webhooks allows. */
const keyBytesMin = 24;
const keyBytesMax = 64;
/** A link and the longest text of an event must fit into one message of Slack. */
const consoleUrlCharactersMax = 300;

export async function readFormat(io: Io, { format, secretFile }: NotifyFlags): Promise<Format> {
  if (format !== 'webhook') {
    if (secretFile !== undefined) throw usageError('--secret-file needs --format webhook. Slack and Teams check no signature');
    return format === 'slack' ? slackFormat : teamsFormat;
  }
  if (secretFile === undefined) throw usageError('--format webhook signs its messages. Add --secret-file');
  const [, base64 = ''] = /^whsec_([A-Za-z\d+/]+={0,2})$/.exec(await readSecret(io, '--secret-file', secretFile)) ?? [];
  const key = Buffer.from(base64, 'base64');
  if (key.length >= keyBytesMin && key.length <= keyBytesMax) return webhookFormat(key);
  throw refusedError(`${inputName(secretFile)} must have one line: whsec_ and ${keyBytesMin} to ${keyBytesMax} bytes in base64`);
}

export async function readUrl(io: Io, file: string): Promise<URL> {
  const url = httpUrlOf(await readSecret(io, '--url-file', file));
  if (url !== null) return url;
  throw refusedError(`${inputName(file)} must have one line: a URL that starts with https:// or http://, without a user name`);
}

/** Returns the address of the console without `/ui/`. */
export function consoleUrlOf(text: string): string {
  const url = httpUrlOf(text);
  const base = url && url.origin + url.pathname.replace(/(\/ui(\/.*)?|\/)$/, '');
  if (base !== null && base.length <= consoleUrlCharactersMax && !/[&|]/.test(base)) return base;
  throw usageError('--console-url must be the address of the console, such as https://env.example.com');
}

/** The parser alone would join several lines, and the HTTP client would not send a user name. */
function httpUrlOf(text: string): URL | null {
  const url = /^https?:\/\/\S+$/i.test(text) && URL.canParse(text) ? new URL(text) : null;
  return url?.username === '' && url.password === '' ? url : null;
}

async function readSecret(io: Io, option: string, file: string): Promise<string> {
  if (/^\s*(https?:\/\/|whsec_)/i.test(file))
    throw usageError(`${option} needs the name of a file, because other users can see the arguments of a process`);
  return decodeText(
    inputName(file),
    await readInput(io, file, inputLimits.credential, `${option} must be the path of a file`),
  ).trim();
}
