import type { Variable } from '@env-cli/client';
import { percentEncoded, templateToken } from '@env-cli/support';

/** A shorter secret occurs in most output by chance, and its masks would show it. */
export const maskedBytesMin = 4;

/** The programs base64 and openssl divide their output into lines of these lengths. */
const base64Lines = [/.{1,76}/g, /.{1,64}/g];
/** After other text, a line can end anywhere in a secret. Then all pieces of this length are masked, except the divided one. */
const base64Pieces = /.{12}/g;

/** The values of the secrets of an environment, and their parts that a command can print alone. */
export function secretsOf(variables: readonly Variable[]): string[] {
  const values = new Map(variables.map(({ name, value }) => [name, value ?? '']));
  return variables
    .filter(({ secret }) => secret)
    .flatMap(({ value, template }) => [value ?? '', ...foreignParts(template?.text ?? '', value ?? '', values)])
    .flatMap((text) => [text, ...passwordsIn(text)]);
}

/**
 * The values that a template has from other environments. The caller can lack all rights there, so the parts are cut out of the result,
 * and each counts as a secret. A part is cut too short if it contains the characters between it and the next such part.
 */
function foreignParts(template: string, value: string, values: ReadonlyMap<string, string>): string[] {
  const pieces = [''];
  let end = 0;
  for (const { 0: token, 1: environment, 2: variable, 3: filter, index } of template.matchAll(templateToken)) {
    const local = variable === undefined ? '${' : (values.get(variable) ?? '');
    pieces.push(pieces.pop()! + template.slice(end, index) + (environment ? '' : filter ? percentEncoded(local) : local));
    if (environment) pieces.push('');
    end = index + token.length;
  }
  const last = pieces.pop()! + template.slice(end);
  if (pieces.length === 0) return [];
  let rest = value.slice(pieces[0]!.length, value.length - last.length);
  const parts = pieces.slice(1).map((piece) => {
    const part = rest.slice(0, Math.max(0, rest.indexOf(piece)));
    rest = rest.slice(part.length + piece.length);
    return part;
  });
  return [...parts, rest].flatMap((part) => [part, percentDecoded(part)]);
}

function passwordsIn(text: string): string[] {
  return [...text.matchAll(/:\/\/[^\s/:]*:([^\s/]+)@/g)].flatMap(([, password]) => [password!, percentDecoded(password!)]);
}

function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** `trim` would also remove the byte 0xA0, which can be a part of a character. */
const trimmed = (text: string): string => text.replace(/^[ \t\r\n]+/, '').replace(/(?<![ \t\r\n])[ \t\r\n]+$/, '');

/** The forms in which output can contain a secret. Each string has one character for each byte. */
export function formsOf(secret: string | Uint8Array): string[] {
  const bytes = Buffer.from(secret);
  const whole = trimmed(bytes.toString('latin1'));
  if (whole.length < maskedBytesMin) return [];
  const lines = whole.split(/\r?\n/);
  const forms = [
    whole,
    lines.join('\n'),
    lines.join('\r\n'),
    ...lines.map(trimmed),
    ...base64FormsOf(Buffer.from(whole, 'latin1')),
  ];
  for (const line of base64Lines) forms.push(...bytes.toString('base64').match(line)!);
  // `set -x` of bash quotes a word in this way.
  forms.push(whole.replaceAll("'", "'\\''"));
  if (typeof secret === 'string') {
    const text = Buffer.from(whole, 'latin1').toString();
    const json = JSON.stringify(text).slice(1, -1);
    const ascii = json.replace(/[\u0080-\uffff]/g, unicodeEscape);
    const query = new URLSearchParams({ v: text }).toString().slice('v='.length);
    // Go escapes the characters of HTML, PHP escapes a slash, and Python's `quote` keeps one.
    const jsonForms = [json, json.replace(/[<>&]/g, unicodeEscape), ascii, ascii.replaceAll('/', '\\/')];
    forms.push(...jsonForms.map((form) => Buffer.from(form).toString('latin1')));
    forms.push(percentEncoded(text), percentEncoded(text).replaceAll('%2F', '/'), encodeURIComponent(text), query);
  }
  return [...new Set(forms)].filter(({ length }) => length >= maskedBytesMin);
}

const unicodeEscape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Within a longer text, such as `user:password`, a secret has one of three alignments. The characters at its ends depend on that text. */
function base64FormsOf(bytes: Buffer): string[] {
  return [0, 1, 2].flatMap((offset) => {
    const shifted = Buffer.concat([Buffer.alloc(offset), bytes]);
    const [start, end] = [Math.ceil((offset * 4) / 3), Math.floor((shifted.length * 4) / 3)];
    const text = shifted.toString('base64').slice(start, end);
    return [text, shifted.toString('base64url').slice(start, end), ...(text.match(base64Pieces) ?? [])];
  });
}
