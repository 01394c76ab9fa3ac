import { type Command, Option } from 'commander';

import { durationArgument } from '../../arguments/argument-parsers.ts';
import { addExamples } from '../../arguments/command-options.ts';
import type { NotifyFlags } from '../../programs/notifier/index.ts';
import { namesOfScope } from '../../arguments/filled-argument.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';

export function addNotifyVerb(program: Command, state: ProgramState): void {
  const notify = program
    .command('notify [scope]')
    .description('Send changes and requests to Slack, Teams or a webhook')
    .addOption(
      new Option('--format <format>', 'format of the messages').choices(['slack', 'teams', 'webhook']).makeOptionMandatory(),
    )
    .requiredOption('--url-file <file>', 'file with the URL of the receiver')
    .option('--secret-file <file>', 'with --format webhook: file with the signing secret, whsec_…')
    .option('--state <file>', 'file that keeps the position between runs; required without --test')
    .option('--console-url <url>', 'address of the console, for links to requests')
    .option('--probe-listen <address>', 'address that serves /readyz and /livez')
    .option('--unhealthy-after <duration>', 'duration of a failure after which /readyz fails (default: 5m)', durationArgument)
    .option('--test', 'send one test message and exit');
  addExamples(
    notify,
    [
      'env-cli notify payments/ --format slack --url-file hook.txt --test',
      'env-cli notify payments/ --format slack --url-file hook.txt --state notify.json',
      'env-cli notify --format webhook --url-file hook.txt --secret-file secret.txt --state notify.json',
    ],
    `The scope is an environment, or a folder that ends with /. It defaults to the namespace.
Messages contain names, principals and reasons, but no values. See docs/environments/notifications.md.`,
  );
  setAction<NotifyFlags>(notify, state, async (invocation, { optional }, flags) => {
    await (await import('../../programs/notifier/index.ts')).notify(invocation, namesOfScope(optional(0) ?? ''), flags);
  });
}
