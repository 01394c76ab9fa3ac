import type { Command } from 'commander';

import { exitCodeMeanings, exitCodes } from '../errors/cli-error.ts';
import { manualHelp } from '../installation.ts';
import { globalOptions, optionNames } from '../settings/global-options.ts';
import { verbGroupsOf } from './verb-groups.ts';

/** Help that does not belong to a verb: `env-cli help TOPIC`. */
export interface Topic {
  readonly title: string;
  readonly text: (program: Command) => string;
}

export const topics: Readonly<Record<string, Topic>> = {
  'exit-codes': { title: 'Meaning of the exit codes', text: exitCodesHelp },
  manual: { title: 'Location of pages such as docs/security/encryption.md', text: manualHelp },
  options: { title: 'Connection, namespace and other options of every verb', text: optionsHelp },
  roles: { title: 'Roles for access control, and their rights', text: rolesHelp },
  times: { title: 'Dates and times in options and files', text: timesHelp },
  values: { title: 'Values from files and from standard input', text: valuesHelp },
  verbs: { title: 'All verbs, with their descriptions', text: verbsHelp },
};

/** The options that mean the same in each verb that has them. */
export const conventions = `  --dry-run       shows the changes, and makes none, even with --yes
  --yes           confirms the changes
  --reason TEXT   stores the reason for a change
  --for DURATION  sets the lifetime of a grant, a token or a certificate

A verb that cannot be undone, such as 'cluster compact', asks first.
Without a terminal, or if the variable CI is set, it needs --yes.`;

function verbsHelp(program: Command): string {
  const help = program.createHelp();
  const width = help.longestSubcommandTermLength(program, help);
  const line = (verb: Command): string => `${help.formatItem(verb.name(), width, verb.description(), help)}\n`;
  return verbGroupsOf(program)
    .map(({ title, verbs }) => `${title}:\n${verbs.map(line).join('')}`)
    .join('\n');
}

function exitCodesHelp(): string {
  const lines = (Object.keys(exitCodes) as (keyof typeof exitCodes)[]).map(
    (name) => `  ${exitCodes[name]}    ${exitCodeMeanings[name]}`,
  );
  return `Exit codes:\n${lines.join('\n')}

'env-cli run' returns the exit code of its command: 127 if the command does not exist, 126 if it cannot start,
and 128 plus the signal number if a signal ended it.
`;
}

function optionsHelp(): string {
  const lines = optionNames.map((name) => {
    const { flags, variable, inContext, default: byDefault, text } = globalOptions[name];
    const sources = [variable, ...(inContext ? [`${name} of the context`] : [])].join(', ');
    return `  ${flags}  (${sources})\n      ${text}${byDefault === 'none' ? '' : `\n      default: ${byDefault}`}`;
  });
  return `Options of every verb. Precedence: flag, environment variable, context, default.
'env-cli context show' shows the effective values and their sources.

${lines.join('\n')}

These options mean the same in each verb that has them:
${conventions}

Standard output contains only data. Messages go to standard error.

If you repeat an option of a verb, lists such as --secret-names and --selector add up. Of --output, --timeout and
--color, the last value counts. A second value of any other option is refused, also of --endpoint and --region-contexts.

A non-empty NO_COLOR turns colours off, unless --color or ENV_CLI_COLOR is set.
Output that is longer than the terminal is shown in a pager.
The pager is the first of these that is set: ENV_CLI_PAGER, the pager of the context, PAGER, less.
An empty value turns the pager off.
`;
}

function rolesHelp(): string {
  return `Roles for environments in a scope:
  viewer       see names, plain values, the history and changes
  consumer     viewer, and read secrets
  editor       viewer, and change and delete environments; cannot read secrets
  developer    consumer and editor: change environments and run programs with them
  maintainer   developer, and give these rights to others

Roles for the whole cluster:
  operator     see the status, and maintain members, keys, history and quota
  backup       see the status, and download backups, which contain everything that the cluster stores
  auditor      see the status, all names, all grants and denials
  admin        everything, in all namespaces

'env-cli can-i RIGHT [ENVIRONMENT]' shows whether you have a right:
  environments   list read reveal write delete mirror grant
  cluster        inspect operate backup audit administer
`;
}

function timesHelp(): string {
  return `Times of --at, --delete-after, --expires, --since and --until:
  2027-03-01T09:30Z       a time with its zone: Z, UTC or an offset such as +01:00
  '2027-03-01 09:30'      local time
  2027-03-01              midnight in UTC; for --since and --until, local midnight; not for --at
  09:30                   the next such local time; for --since and --until, the last one
  7d                      this long after now; for --since and --until, before now
  never                   no end, for --delete-after and --expires

The units are s, m (minutes), h and d. After a command, a message shows how each time was understood.
'until' in a file of grants accepts the first three forms, and 'expires' in a manifest the first and the third.

These times are refused:
  - 12.01.2031 and 1/12/31, because the order of day and month is ambiguous
  - a day that does not exist
  - most names of zones, such as CST and IST; write the offset
  - a local time that a change of the clock skips or repeats; add its offset
  - a past time for --at or --delete-after; --expires gives a warning
`;
}

function valuesHelp(): string {
  return `Values of 'set' and 'create':
  NAME=text      the value text
  NAME=@path     the content of the file, without one line break at its end
  NAME=-         standard input, without one line break at its end
  NAME=@@text    the value @text
  --secret NAME  asks for the value on a terminal, and does not show it
  --literal      @ and - have no special meaning

An empty value, or a placeholder such as [SENSITIVE], replaces a secret only with --allow-empty. A command that fails
before a pipe, or an unset variable of the shell, therefore costs no secret.

With --template 'NAME=text', the text can contain references. Other values are never parsed.
  \${NAME}              a variable of the same environment
  \${ENVIRONMENT:NAME}  a variable of another one, which needs a link grant
  \${NAME|url}          the value with percent-encoding
  $\${                  the characters \${

Keys and certificates that end with a line such as -----END OPENSSH PRIVATE KEY----- keep the line break,
because OpenSSH does not read a private key without it.

Use a file or standard input for secrets. The list of processes and the history of the shell do not
contain such values.
`;
}
