import { type Command, Option } from 'commander';

import { scopeArgument } from '../../arguments/argument-parsers.ts';
import { addExamples, addOutputOption, addRequiredYesOption } from '../../arguments/command-options.ts';
import { confirmDeletion, type ConfirmFlags } from '../../arguments/confirm.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import type { CreateFlags } from './channel.ts';

export function addChannelVerbs(program: Command, state: ProgramState): void {
  const channel = program.command('channel').description('Let the server send notifications to Slack, Teams or a webhook');

  const create = channel
    .command('create <channel>')
    .description('Send a test message to a URL, and store it as a channel')
    .addOption(
      new Option('--format <format>', 'format of the messages').choices(['slack', 'teams', 'webhook']).makeOptionMandatory(),
    )
    .requiredOption('--scope <scope>', 'shop/prod for one environment, shop/ for all below it, / for all', scopeArgument)
    .option('--events <kinds>', 'only these kinds of events, separated by commas (default: all)')
    .option('--secret-file <file>', 'with --format webhook: file with the signing secret, whsec_…')
    .option('--replace', 'replace the channel with this name');
  addExamples(
    addOutputOption(create),
    [
      'env-cli channel create ops --format slack --scope shop/',
      'env-cli channel create reviews --format teams --scope / --events requests < hook.txt',
      'env-cli channel create hook --format webhook --scope shop/ --secret-file secret.txt',
    ],
    `The command asks for the URL, or reads it from standard input. It needs the role admin.
Kinds of events: changes, requests, protections, expiries, rotations, tokens, mirrors, backups, alarms.
Messages contain names, principals and reasons, but no values. See docs/environments/notifications.md.`,
  );
  setAction<CreateFlags>(create, state, async (invocation, { one }, flags) =>
    (await import('./channel.ts')).create(invocation, one(0), flags),
  );

  const list = channel.command('list').description('List the channels, and show which ones fail');
  addExamples(addOutputOption(list), ['env-cli channel list']);
  setAction(list, state, async (invocation) => (await import('./channel.ts')).list(invocation), { paged: true });

  const test = channel.command('test <channel>').description('Send a test message to a channel');
  addExamples(addOutputOption(test), ['env-cli channel test ops']);
  setAction(test, state, async (invocation, { one }) => (await import('./channel.ts')).test(invocation, one(0)));

  const remove = channel.command('delete <channel>').description('Delete a channel');
  addExamples(addRequiredYesOption(addOutputOption(remove)), ['env-cli channel delete ops']);
  setAction<ConfirmFlags>(remove, state, async (invocation, { one }, flags) => {
    const verbs = await import('./channel.ts');
    const name = verbs.channelName(one(0));
    await confirmDeletion(invocation, flags, `the channel ${name} with its URL and its unsent events`);
    await verbs.remove(invocation, name);
  });
}
