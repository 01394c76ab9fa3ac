import { Option, type Command } from 'commander';

import { namesArgument, repeatedArgument } from '../../arguments/argument-parsers.ts';
import {
  addDryRunOption,
  addExamples,
  addIncludeRotatedOption,
  addOutputOption,
  addWaitOption,
  addWriteOptions,
  secretFlagsCheck,
} from '../../arguments/command-options.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import type { ImportFlags } from './import-flags.ts';
import { addReaderOptions } from './reader-options.ts';

export function addImportVerb(program: Command, state: ProgramState): void {
  const importVerb = program
    .command('import <file> [environment]')
    .description(
      'Set the variables of a dotenv, JSON, YAML or properties file in one write, or import many environments from JSON Lines',
    );
  addOutputOption(addWaitOption(addWriteOptions(importVerb)))
    .option('--create', 'create the environment if it does not exist')
    .option('--replace', 'remove the variables that the file does not contain')
    .option(
      '--allow-empty',
      'let empty values and placeholders replace secrets; with --replace, also accept a file without variables',
    )
    .addOption(
      new Option('--skip-empty', 'leave out empty values and placeholders, and keep the present values').conflicts('allowEmpty'),
    )
    .option('--secret', 'mark all variables as secrets')
    .option(
      '--no-secret',
      'declare that variables without another mark are not secrets: removes their marks in the cluster, and stores them without encryption',
    )
    .option('--secret-names <names>', 'mark these variables as secrets: A,B,C', namesArgument)
    .option(
      '--plain-names <names>',
      'do not guess that these variables are secrets; their values stay encrypted: A,B,C',
      namesArgument,
    )
    .addOption(
      new Option('--detect-secrets', 'also mark an existing variable if a doubtful value replaces an ordinary one').conflicts(
        'secret',
      ),
    );
  addReaderOptions(importVerb, 'jsonl')
    .option('--resolve-references', 'in a dotenv file, replace ${NAME} and ${NAME:-default} with the values of earlier lines')
    .addOption(
      new Option('--templates', 'in a dotenv file, store values with references as templates').conflicts('resolveReferences'),
    )
    .option('--keep-text', 'in a dotenv file, keep ${NAME}, $$ and backslashes as text, although other programs interpret them')
    .option('--comments', 'in a dotenv file, keep the comment above a line as the comment of its variable')
    .option(
      '--exclude <name>',
      'in a folder, leave out files and folders with this name or path, in which * stands for any characters; repeatable',
      repeatedArgument,
    )
    .option('--flatten', 'in JSON Lines, import the resolved values of environments with links');
  addExamples(
    addDryRunOption(addIncludeRotatedOption(importVerb)),
    [
      'env-cli import .env payments/dev --create',
      'env-cli import prod.json payments/prod --secret-names API_KEY,DB_PASSWORD',
      'env-cli import .env payments/dev --plain-names BUILD_HASH',
      'env-cli import - payments/dev < .env',
      'env-cli import appsettings.json payments/dev --nested flatten',
      'env-cli import compose.yaml payments/dev --select api',
      'env-cli import ./envs payments/ --create   # ./envs/eu/prod.env becomes payments/eu/prod',
      'env-cli import ./web shop/web/ --create   # ./web/.env.production becomes shop/web/production',
      'env-cli import all.jsonl --create   # one environment per line, with its own marks',
    ],
    `Each file of a directory becomes an environment; .properties files need --format properties. The prefix / stands for no prefix.
Without a known extension, JSON, manifests and Compose files are recognized, and any other file is dotenv.
Secrets and ConfigMaps, and JSON of Vault, Doppler, Infisical, Parameter Store, Secrets Manager and Consul need no option,
and keep their secret marks. Encrypted and compressed files are refused.
The member marks each new variable that may be a secret, and an existing one that gets a credential.
A value that overrides an inherited one counts as a new variable.
Inherited variables and templates keep their links if the file has their present values.
An empty value or a placeholder, such as [SENSITIVE] or op://…, replaces a secret only with --allow-empty.

A dotenv file has lines of the form NAME=value:
  "…"         supports the escapes \\n \\r \\t \\\\ \\" \\$, and can contain line breaks
  '…'         has no escapes, and can contain line breaks
  #           starts a comment at the start of a line or after a space
  \${NAME}     needs a choice: --resolve-references, --templates or --keep-text

properties is the format of Java. systemd is the format of EnvironmentFile=, in which a backslash joins the next line.
env-file is the format of docker run --env-file, which has no quotes. compose-env is dotenv in which $$ is $, as in
an env_file of Compose. vercel is the format of vercel env pull. A file has at most 16 MiB and 4,096 variables.

A file of JSON Lines (.jsonl, .ndjson) has one environment per line, in the form of 'env-cli list --reveal -o jsonl':
  {"name": "shop/prod", "variables": {"PORT": "8080", "KEY": {"value": "s3cret", "secret": true}}}
Its size is not limited. A variable can also have a type and a comment, and a line labels and a description. The second
argument is a prefix for the names. If lines have the same name, they are written in their order. At an error, the
import stops. All earlier lines remain written, and some later lines can also be written. You can import the same file
again: equal values change nothing.

All files are UTF-8, or UTF-16 as Windows PowerShell writes them. If a line of another format has an error, the message
names the line, and nothing is written.`,
  );
  const assertOneSecretFlag = secretFlagsCheck(importVerb);
  setAction<ImportFlags>(importVerb, state, async (invocation, { one, optional }, flags) => {
    assertOneSecretFlag();
    await (await import('./import.ts')).importFile(invocation, one(0), optional(1), flags);
  });
}
