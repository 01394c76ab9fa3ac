import { shownFile, shownProgram } from '@env-cli/system';

import { exitCodes } from './exit-codes.ts';
import type { Options } from './read.ts';
import { type OptionKey, optionKeys, optionOf, type OptionValues, variableOf } from './table.ts';

/** The output of `env-cli-server --help`. */
export function helpText(): string {
  const rows = optionKeys.map((key) => {
    const { flag, text, kind, default: value } = optionOf(key);
    return `  --${flag}${typeof value === 'boolean' ? '' : ' VALUE'}\n      ${text}\n      ${capital(kind.allowed)}. Default: ${kind.show(value)}. In TOML: ${key}.`;
  });
  return [
    'env-cli-server: one member of an env-cli cluster',
    '',
    'Usage: env-cli-server [--config FILE] [flags]',
    '       env-cli-server --standalone --data-dir DIR --http-public-url https://HOST',
    '       env-cli-server invite NAME --admin --data-dir DIR',
    '       env-cli-server key --data-dir DIR',
    '       env-cli-server restore --from FILE [--drill] [--config FILE] [flags]',
    '       env-cli-server repair [--config FILE] [flags]',
    '       env-cli-server recover --from-data-dir DIR --to FILE [--config FILE] [flags]',
    '       env-cli-server access grant NAME admin --for 1h [--data-dir DIR]',
    '',
    '  --config FILE     Reads options from a TOML file. Precedence: flag, environment variable, file, default.',
    '  --print-config    Prints all options with their values and origins, then exits.',
    '  --check-config    Checks the options as far as possible without starting the member, then exits.',
    '  --version         Prints the version, then exits.',
    '  --help            Prints this help, then exits.',
    '',
    '  restore --from FILE   Creates the data directory of one member of a new cluster from a backup, then exits. Restore all members from',
    '                        the same file and with the same --members, then start them. See docs/guide/backup.md.',
    '                        FILE can also be the URL of an object. A directory or the URL of a prefix selects its newest backup.',
    '                        For a test, add --drill: the cluster calls no mirror target, channel, region, backup directory or audit receiver.',
    '                        With --standalone, --key FILE names the saved master key, and --key - reads it from the standard input.',
    '                        --replace restores into a data directory that has a state, and keeps that state in a folder inside it.',
    '                        --from-data-dir DIR restores the state of a stopped standalone member instead of a backup.',
    '  repair                Replaces a damaged or lost state with the state of another member, then exits. Log, vote and member id stay.',
    '                        Use the configuration of the member. See docs/operate/operating.md.',
    '  recover --from-data-dir DIR --to FILE',
    '                        Creates a backup from the data directory of one member after the cluster lost its majority, then exits.',
    '                        See docs/operate/operating.md.',
    '  invite NAME [--admin] [--reset] [--claim] [--allow-certificate]',
    '                        The running member prints a login link: for the first administrator, or for one who is locked out.',
    '                        See docs/operate/people.md.',
    '  key                   A running standalone member prints its master key. A restore needs it. See docs/guide/one-server.md.',
    '  access grant NAME admin --for 1h',
    '                        Emergency access: the running member makes the owner of a client certificate an administrator for a limited time.',
    '',
    ...rows,
    '',
    "'env-cli help manual' shows where pages such as docs/operate/operating.md are.",
    '',
  ].join('\n');
}

/** The output of `--print-config`: a TOML file with the effective values, and the origin of each value as a comment. */
export function printedConfig({ values, origins }: Options): string {
  const lines: string[] = [];
  let table = '';
  for (const key of optionKeys) {
    const { name, rest } = splitKey(key);
    if (name !== table) lines.push(...(table === '' ? [] : ['']), `[${name}]`);
    table = name;
    lines.push(`${rest} = ${optionOf(key).kind.show(shownValue(key, values))} # ${origins[key]}`);
  }
  return `${lines.join('\n')}\n`;
}

/** Folders stay visible, because the member creates them with any name. */
function shownValue(key: OptionKey, values: OptionValues): unknown {
  if (key === 'security.spiffe_bundles') return new Map([...values[key]].map(([domain, path]) => [domain, shownFile(path)]));
  const value = values[key];
  if (typeof value !== 'string' || value === '') return value;
  if (key === 'security.master_key_command') return shownProgram(value);
  return key.endsWith('_file') ? shownFile(value) : value;
}

/** The content of docs/reference/configuration.md. */
export function configurationPage(): string {
  const lines = [
    '# Configuration of a member',
    '',
    '<!-- Generated from apps/server/src/base/options by `npm run docs`. Changes here are overwritten. -->',
    '',
    'You can set an option with a flag, an environment variable or a key in a TOML file.',
    'If an option is set in several places, the flag has precedence over the variable, and the variable over the file.',
    'The [glossary](glossary.md#durations) describes the forms of a duration.',
    '',
    '- `--config FILE` or `ENV_CLI_CONFIG` names the configuration file.',
    '- `--print-config` prints the effective values and their origins, and `--check-config` checks the options without starting the member.',
    '- The member does not start with an unknown key or an invalid value. The message names the line.',
    '- [member.toml](../../deploy/member.toml) and [cloud-member.toml](../../deploy/cloud-member.toml) are examples.',
    '',
  ];
  let table = '';
  for (const key of optionKeys) {
    const { flag, text, kind, default: value } = optionOf(key);
    const { name } = splitKey(key);
    if (name !== table) lines.push(`## \`[${name}]\``, '');
    table = name;
    lines.push(
      `### \`${key}\``,
      '',
      `\`--${flag}\`, \`${variableOf(key)}\`: ${kind.allowed}.`,
      `Default: \`${kind.show(value)}\``,
      '',
      ...sentencesOf(text),
      '',
    );
  }
  lines.push('## Exit codes of `env-cli-server`', '', '| code | cause |', '| --- | --- |');
  for (const { code, text } of Object.values(exitCodes)) lines.push(`| ${code} | ${text} |`);
  return `${lines.join('\n')}\n`;
}

/** Splits a key into its TOML table and its name within the table. */
function splitKey(key: string): { readonly name: string; readonly rest: string } {
  const at = key.lastIndexOf('.');
  return { name: key.slice(0, at), rest: key.slice(at + 1) };
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** The sentences of an option text, with links to the pages that it names. */
function sentencesOf(text: string): readonly string[] {
  return text.replaceAll(/docs\/([a-z/-]+\.md(?:#[a-z-]+)?)/g, '[$1](../$1)').split(/(?<=\.) (?=[A-Z0-9`])/);
}
