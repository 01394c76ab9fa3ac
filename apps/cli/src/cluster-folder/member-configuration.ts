import { isDeepStrictEqual } from 'node:util';

import { parse, TomlError } from 'smol-toml';

import { ErrorWithAdvice, exitCodes, refusedError } from '../errors/cli-error.ts';

/** A file `member.toml`. Only the server checks its values. */
export interface MemberConfiguration {
  readonly clusterId: string;
  readonly memberId: number;
  readonly dataDir: string;
  /** The address for clients. */
  readonly apiAddress: string;
  /** By full name, such as `server.listen`. */
  readonly options: ReadonlyMap<string, unknown>;
}

/** Removes what editors on Windows add. */
function plainText(text: string): string {
  return text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n');
}

export function parseConfiguration(text: string, where: string): MemberConfiguration {
  const options = new Map<string, unknown>();
  try {
    for (const [section, values] of Object.entries(parse(plainText(text)))) {
      if (typeof values !== 'object') options.set(section, values);
      else for (const [name, value] of Object.entries(values)) options.set(`${section}.${name}`, value);
    }
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    // The further lines of the message quote the file, which can contain a credential.
    throw new ErrorWithAdvice(
      exitCodes.refused,
      `${where}, line ${error.line}: ${error.message.split('\n')[0]}`,
      'Correct the file',
    );
  }
  const required = (name: string): string => {
    const value = options.get(name);
    if (typeof value === 'string' || typeof value === 'number') return String(value);
    throw new ErrorWithAdvice(
      exitCodes.refused,
      `${where} does not set ${name}`,
      "Add the line that 'env-cli cluster init' wrote",
    );
  };
  return {
    clusterId: required('server.cluster_id'),
    memberId: Number(required('server.member_id')),
    dataDir: required('server.data_dir'),
    apiAddress: required(options.has('server.advertise') ? 'server.advertise' : 'server.listen'),
    options,
  };
}

/** Refuses a line of `member.env` that systemd would ignore, or whose comment it would add to the value. A quoted value can have several lines. */
export function checkVariables(text: string, where: string): void {
  const lines = /[ \t]*(?:[#;].*|[A-Za-z_]\w*[ \t]*=([ \t]*)('[^']*'|"(?:\\[^]|[^"\\])*"|(?![ \t'"]))((?:\\\n|.)*))?(?:\n|$)/gy;
  let end = 0;
  const refused = (problem: string): Error => refusedError(`${where}, line ${text.slice(0, end).split('\n').length}: ${problem}`);
  for (const [line, blanks, quoted, rest = ''] of text.matchAll(lines)) {
    if (/[ \t]#/.test(quoted === '' ? blanks + rest : rest))
      throw refused(
        'systemd reads a comment after a value as a part of it. Move the comment to a line of its own, or put the whole value in quotes',
      );
    end += line.length;
  }
  if (end < text.length) throw refused("write NAME=value, without 'export' and with closed quotes");
}

export function changedOptions({ options: before }: MemberConfiguration, { options: after }: MemberConfiguration): string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter(
    (name) => !isDeepStrictEqual(before.get(name), after.get(name)),
  );
}

/** The systemd unit of a member. */
export const unitName = 'env-cli-server.service';
