import { fileContentProblem, isFileContent, shownPath } from '@env-cli/support';

import { StartRefused } from './exit-codes.ts';
import { nearest } from './nearest.ts';
import { standaloneDefaults, standaloneOrigin } from './standalone.ts';
import { electionTicksMin, optionKeys, type OptionKey, optionOf, optionTable, type OptionValues, variableOf } from './table.ts';
import { readToml, type TomlFile } from './toml.ts';

/** All sources of options. */
export interface OptionSources {
  /** Arguments after the name of the program. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Reads a text file. Throws the error of the file system. */
  readFile(path: string): string;
}

/** The options of a command line. */
export interface Options {
  readonly action: 'run' | 'help' | 'version' | 'print-config' | 'check-config';
  readonly values: OptionValues;
  /** Origin of each value: `flag --listen`, `variable ENV_CLI_SERVER_LISTEN`, `member.toml, line 3`, `default`. */
  readonly origins: Readonly<Record<OptionKey, string>>;
}

/**
 * Reads all sources. Precedence: flag, variable, file, default. Throws {@link StartRefused} for unknown keys and invalid values.
 */
export function readOptions(sources: OptionSources): Options {
  const flags = readFlags(sources.args);
  const values = Object.fromEntries(optionKeys.map((key) => [key, optionOf(key).default])) as Record<OptionKey, unknown>;
  const origins = Object.fromEntries(optionKeys.map((key) => [key, 'default'])) as Record<OptionKey, string>;
  const set = (key: OptionKey, written: unknown, origin: string): void => {
    if (isPathOption(key)) refuseContentAsPath(`${origin}: ${key}`, String(written));
    const parsed = optionOf(key).kind.schema.safeParse(written);
    if (!parsed.success) {
      const quoted = key === 'security.spiffe_bundles' ? '' : quoteShort(written);
      throw new StartRefused('options', `${origin}: ${key} must be ${optionOf(key).kind.allowed}${quoted}`);
    }
    values[key] = parsed.data;
    origins[key] = origin;
  };

  const file = flags.config ?? sources.env['ENV_CLI_CONFIG'];
  if (file !== undefined) readFileInto(openFile(file, sources), set);
  readVariablesInto(sources.env, set);
  for (const [key, written] of flags.values) set(key, written, `flag --${optionOf(key).flag}`);
  if (values['server.standalone'] === true) {
    const isSet = (key: OptionKey): boolean => origins[key] !== 'default';
    const defaults = Object.entries(standaloneDefaults(values as OptionValues, isSet, sources.env)) as [OptionKey, unknown][];
    for (const [key, written] of defaults) if (!isSet(key)) set(key, written, standaloneOrigin);
  }
  const ticks = fittingTicks(values as OptionValues);
  if (origins['distributed.election_ticks'] === 'default' && ticks < optionTable['distributed.election_ticks'].default)
    set('distributed.election_ticks', ticks, derivedOrigin);
  refuseIncompletePairs(values as OptionValues);
  refuseIgnoredEncryption(values as OptionValues);
  return { action: flags.action, values: values as OptionValues, origins };
}

export function isPathOption(key: OptionKey): boolean {
  return optionOf(key).kind.allowed.startsWith('a path');
}

/** Refuses a secret in the place of a path, before a message or the log can contain it. */
export function refuseContentAsPath(setting: string, value: string): void {
  if (isFileContent(value)) throw new StartRefused('options', fileContentProblem(setting));
}

/** The origin of a number of election ticks that is lower than its default. */
export const derivedOrigin = 'derived from heartbeat_interval and election_timeout_max';

function fittingTicks(values: OptionValues): number {
  return Math.max(
    electionTicksMin,
    Math.floor(values['distributed.election_timeout_max'] / values['distributed.heartbeat_interval']),
  );
}

/** Refuses options that only work together if one of them is missing. */
function refuseIncompletePairs(values: OptionValues): void {
  const pairs = [
    ['cloud.providers.aws.access_key_id_env', 'cloud.providers.aws.secret_access_key_env'],
    ['cloud.providers.azure.client_id_env', 'cloud.providers.azure.client_secret_env'],
  ] as const;
  for (const [id, secret] of pairs) {
    if ((values[id] === '') === (values[secret] === '')) continue;
    const [given, missing] = values[id] === '' ? [secret, id] : [id, secret];
    throw new StartRefused('options', `${missing} must be given together with ${given}. Name both variables, or neither`);
  }
}

/** A member must not store backups without the encryption that its options name. */
function refuseIgnoredEncryption(values: OptionValues): void {
  const { 'backup.url': url, 'backup.s3_encryption': encryption, 'backup.s3_kms_key': key } = values;
  if (key !== '' && !encryption.startsWith('aws:kms'))
    throw new StartRefused('options', 'backup.s3_kms_key needs backup.s3_encryption = "aws:kms". Set that, or remove the key');
  if (encryption !== 'default' && url !== '' && !url.startsWith('s3:'))
    throw new StartRefused(
      'options',
      'backup.s3_encryption applies only to s3:// in backup.url. Remove it, and set the key at the store',
    );
}

/** Quotes a short value. Options hold no secrets, but a long value can be a secret on the wrong line, and a URL can contain one. */
function quoteShort(written: unknown): string {
  const text = JSON.stringify(written);
  return text !== undefined && text.length <= 64 && !/:\/\/.*[@?]/.test(text) ? `, not ${text}` : '';
}

function openFile(path: string, sources: OptionSources): TomlFile {
  refuseContentAsPath('--config or ENV_CLI_CONFIG', path);
  let text: string;
  try {
    text = sources.readFile(path);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new StartRefused(
      'options',
      `the configuration file ${shownPath(path)} cannot be read (${code}). Check the path that --config or ENV_CLI_CONFIG names`,
    );
  }
  return readToml(path, text);
}

function readFileInto(file: TomlFile, set: (key: OptionKey, written: unknown, origin: string) => void): void {
  for (const [key, written] of file.values) {
    if (key in optionTable) {
      set(key as OptionKey, written, `${file.name}, line ${file.lineOf(key)}`);
      continue;
    }
    throw new StartRefused(
      'options',
      `${file.name}, line ${file.lineOf(key)}: there is no option ${key}${hint(key, optionKeys)} docs/reference/configuration.md lists all options`,
    );
  }
}

function hint(written: string, known: readonly string[], prefix = ''): string {
  const suggestion = nearest(written, known) ?? known.find((word) => word.split('.').at(-1) === written.split('.').at(-1));
  return suggestion === undefined ? '.' : `; did you mean ${prefix}${suggestion}?`;
}

/** Prefixes of the variables that belong to a member. Others, such as ENV_CLI_ADDRESS, belong to the command line client. */
const ownPrefixes = [...new Set(optionKeys.map((key) => `ENV_CLI_${key.split('.')[0]!.toUpperCase()}_`))];

function readVariablesInto(env: OptionSources['env'], set: (key: OptionKey, written: unknown, origin: string) => void): void {
  const byVariable = new Map(optionKeys.map((key) => [variableOf(key), key]));
  for (const [name, written] of Object.entries(env)) {
    if (written === undefined || !ownPrefixes.some((prefix) => name.startsWith(prefix))) continue;
    const key = byVariable.get(name);
    if (key !== undefined) {
      set(key, written, `variable ${name}`);
      continue;
    }
    throw new StartRefused(
      'options',
      `variable ${name}: there is no such option${hint(name, [...byVariable.keys()])} Unset it, or see env-cli-server --help`,
    );
  }
}

interface Flags {
  action: Options['action'];
  config: string | undefined;
  readonly values: Map<OptionKey, string>;
}

function readFlags(args: readonly string[]): Flags {
  const byFlag = new Map(optionKeys.map((key) => [optionOf(key).flag, key]));
  const flags: Flags = { action: 'run', config: undefined, values: new Map() };
  for (let at = 0; at < args.length; at++) {
    const arg = args[at]!;
    if (!arg.startsWith('--'))
      throw new StartRefused('options', `${JSON.stringify(arg)} is not a flag. See env-cli-server --help`);
    const [name = '', ...rest] = arg.slice(2).split('=');
    let written = rest.length > 0 ? rest.join('=') : undefined;
    if (name === 'help' || name === 'version' || name === 'print-config' || name === 'check-config') {
      flags.action = name;
      continue;
    }
    const key = byFlag.get(name);
    if (key === undefined && name !== 'config') {
      throw new StartRefused(
        'options',
        `there is no flag --${name}${hint(name, [...byFlag.keys(), 'config', 'print-config', 'check-config'], '--')} See env-cli-server --help`,
      );
    }
    const isSwitch = key !== undefined && typeof optionOf(key).default === 'boolean';
    if (written === undefined) {
      if (isSwitch) written = 'true';
      else written = args[++at];
    }
    if (written === undefined) throw new StartRefused('options', `flag --${name} needs a value. See env-cli-server --help`);
    if (key === undefined) flags.config = written;
    else flags.values.set(key, written);
  }
  return flags;
}
