import type { Command, Option } from 'commander';

import { exitCodeMeanings, exitCodes } from './errors/cli-error.ts';
import type { Io } from './output/io.ts';
import { contextOptionNames, globalOptions, optionNames } from './settings/global-options.ts';
import { loadProgram } from './program.ts';
import { targetHeading } from './mirrors/target-options.ts';
import { conventions, topics } from './help/topics.ts';
import { verbGroupsOf, visibleVerbs, wordsOf } from './help/verb-groups.ts';

/** The verbs are only declared here, never run. */
const discardingSink = { write: () => true };

const io: Io = {
  stdout: discardingSink,
  stderr: discardingSink,
  stdin: (async function* nothing() {})(),
  env: {},
  now: () => new Date(0),
  interrupted: new AbortController().signal,
};

const createProgram = await loadProgram();

/** An option that is equal in this many verbs is described once. */
const sharingVerbsMin = 3;

/** Returns the content of docs/reference/cli.md. */
export function cliPage(): string {
  const program = createProgram({ io, invocation: null, verb: '', exitCode: exitCodes.ok, color: 'auto' });
  const groups = verbGroupsOf(program);
  const options = visibleVerbs(program).flatMap(runnableVerbs).flatMap(visibleOptions);
  const shared = sharedRows(options.filter((option) => !isOfTarget(option)));
  return `${[
    '# The command line',
    '',
    '<!-- Generated from apps/cli/src by `npm run docs`. Do not edit. -->',
    '',
    'Each verb has its arguments, examples and options. `env-cli help VERB` shows the same.',
    '',
    ...groups.map(({ title, verbs }) => `- **${title}:** ${verbs.map(linkTo).join(', ')}`),
    '',
    '## Conventions',
    '',
    'Data is written to standard output, and messages to standard error.',
    'Secrets are masked without `--reveal`.',
    'Times are [durations](glossary.md#durations), such as `30s` or `1m30s`.',
    '`-o json` and `-o yaml` print the whole response, and `-o dotenv` and `-o shell` print only the variables.',
    '',
    '```',
    conventions,
    '```',
    '',
    '## Options of every verb',
    '',
    'Precedence: flag, environment variable, context, default.',
    '`env-cli context show` shows the effective values and their sources.',
    '',
    '| option | default | description |',
    '| --- | --- | --- |',
    ...optionNames.map((name) => {
      const { flags, default: byDefault, text } = globalOptions[name];
      return `| \`${flags}\` | ${code(byDefault)} | ${escapeCell(text)} |`;
    }),
    '',
    '- **Environment variables** have the name of the option in capitals, for example `ENV_CLI_ENDPOINT`.',
    '  The variable of `--no-pager` is `ENV_CLI_PAGER`.',
    '- **A [connection](../programs/connections.md)** in `ENV_CLI_CONNECTION` replaces the addresses, the CA, the token and the context.',
    `- **Contexts** can contain ${contextOptionNames.map(code).join(', ')}.`,
    '  They are stored in `env-cli/contexts.json` below `$XDG_CONFIG_HOME` or `~/.config`.',
    '  Only you may have write access to this file.',
    '- **Colours**: a non-empty `NO_COLOR` turns them off, unless `--color` or `ENV_CLI_COLOR` is set.',
    '- **Pager**: shows output that is longer than the terminal.',
    '  It is the first of `ENV_CLI_PAGER`, the pager of the context, `PAGER` and `less` that is set.',
    '  An empty value turns the pager off.',
    '',
    '## Shared options',
    '',
    'Each verb names those that it has.',
    '',
    ...shared,
    '',
    '## Options of a target',
    '',
    'They name the store for `mirror create` and the verbs of `cloud`.',
    'The [page of each store](../guide/mirrors.md#supported-targets) and `env-cli help mirror create` describe them.',
    '',
    [...new Set(options.filter(isOfTarget).map(({ long }) => code(long!)))].join(',\n'),
    '',
    '## Values from files and from standard input',
    '',
    '```',
    topics['values']!.text(program).trimEnd(),
    '```',
    '',
    '## Exit codes',
    '',
    '| code | meaning |',
    '| --- | --- |',
    ...(Object.keys(exitCodes) as (keyof typeof exitCodes)[]).map((name) => `| ${exitCodes[name]} | ${exitCodeMeanings[name]} |`),
    '',
    '`env-cli run` returns the exit code of its command, with these exceptions:',
    '',
    '- 126: the command cannot start.',
    '- 127: the command does not exist.',
    '- 128 plus the number of a signal: the signal ended the command.',
    '',
    '## Shell completion',
    '',
    '```sh',
    'source <(env-cli completion bash)      # in ~/.bashrc',
    'source <(env-cli completion zsh)       # in ~/.zshrc, after compinit',
    'env-cli completion fish | source       # in ~/.config/fish/config.fish',
    '```',
    ...groups.flatMap(({ title, verbs }) => [
      '',
      `## Verbs: ${title.toLowerCase()}`,
      ...verbs.flatMap((verb) => sectionsOf(verb, shared)),
    ]),
  ].join('\n')}\n`;
}

/** A verb with an argument can be run even if it has subcommands, such as `backup`. */
function runnableVerbs(verb: Command): readonly Command[] {
  const isRunnable = verb.commands.length === 0 || verb.registeredArguments.length > 0;
  return [...(isRunnable ? [verb] : []), ...visibleVerbs(verb).flatMap(runnableVerbs)];
}

function visibleOptions(verb: Command): readonly Option[] {
  return verb.options.filter(({ hidden }) => !hidden);
}

function isOfTarget({ helpGroupHeading }: Option): boolean {
  return helpGroupHeading === targetHeading;
}

/** The most frequent description of each frequent flag. A verb with another description shows its own. */
function sharedRows(options: readonly Option[]): readonly string[] {
  return [...new Set(options.map((option) => option.name()))].toSorted().flatMap((name) => {
    const rows = options.filter((option) => option.name() === name).map(rowOf);
    const count = (row: string): number => rows.filter((each) => each === row).length;
    return rows
      .filter((row) => count(row) >= sharingVerbsMin)
      .toSorted((a, b) => count(b) - count(a))
      .slice(0, 1);
  });
}

function rowOf({ flags, description, argChoices, defaultValue, defaultValueDescription }: Option): string {
  const choices = argChoices === undefined ? '' : `: ${argChoices.map(code).join(', ')}`;
  const byDefault = defaultValue === undefined ? '' : `; default ${code(defaultValueDescription ?? String(defaultValue))}`;
  return `- ${code(flags)}: ${escapeCell(description)}${choices}${byDefault}`;
}

function linkTo(verb: Command): string {
  return `[${code(wordsOf(verb))}](#${wordsOf(verb).replaceAll(' ', '-')})`;
}

/** The sections of a verb of the top level, and of the verbs below it. */
function sectionsOf(top: Command, shared: readonly string[]): readonly string[] {
  const verbs = runnableVerbs(top);
  return [
    ...(verbs.includes(top) ? [] : ['', `### ${top.name()}`, '', `${top.description()}.`]),
    ...verbs.flatMap((verb) => ['', `${verb === top ? '###' : '####'} ${wordsOf(verb)}`, ...referenceOf(verb, shared)]),
  ];
}

function referenceOf(verb: Command, shared: readonly string[]): readonly string[] {
  const options = visibleOptions(verb).filter((option) => !isOfTarget(option));
  const sharedFlags = options.filter((option) => shared.includes(rowOf(option))).map(({ long }) => code(long!));
  return [
    '',
    `${verb.description()}.`,
    '',
    '```',
    `env-cli ${wordsOf(verb)} ${verb.usage().replace('[options]', '').trim()}`.trim(),
    '',
    examplesOf(verb),
    '```',
    '',
    ...options.map(rowOf).filter((row) => !shared.includes(row)),
    ...(sharedFlags.length === 0 ? [] : [`- [Shared](#shared-options): ${sharedFlags.join(', ')}`]),
    ...(verb.options.some(isOfTarget) ? ['- [Options of a target](#options-of-a-target)'] : []),
  ];
}

/** The examples and notes at the end of the help of a verb. */
function examplesOf(verb: Command): string {
  const parts: string[] = [];
  verb.configureOutput({ writeOut: (part) => void parts.push(part) }).outputHelp();
  return parts
    .filter((part) => part.startsWith('\nExamples:\n'))
    .join('')
    .replace('\nExamples:\n', '')
    .trimEnd();
}

function code(text: string): string {
  return text === '' ? '' : `\`${text}\``;
}

function escapeCell(text: string): string {
  return text.replaceAll('|', '\\|').replaceAll('<', '&lt;');
}
