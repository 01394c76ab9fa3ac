import { type Command, InvalidArgumentError, Option } from 'commander';

import { durationArgument, filledNamesArgument, positiveArgument, scopeArgument } from '../../arguments/argument-parsers.ts';
import {
  addDryRunOption,
  addExamples,
  addOutputOption,
  addRequiredYesOption,
  addRevealOption,
  addYesOption,
} from '../../arguments/command-options.ts';
import { confirmDeletion, type ConfirmFlags, withNamespace } from '../../arguments/confirm.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import type { ProtectFlags } from './protect.ts';

const scopeText = 'an environment, a folder such as payments/, or / for the namespace';

export function addRequestVerbs(program: Command, state: ProgramState): void {
  addProtectVerbs(program, state);
  const request = program.command('request').description('Review the changes that wait for an approval or for their time');
  const ofNumber = (name: string, description: string): Command =>
    addOutputOption(request.command(name).argument('<number>', 'number of the request', numberArgument).description(description));

  const list = request
    .command('list')
    .argument('[scope]', scopeText, scopeArgument)
    .description('List open requests and temporary values');
  addOutputOption(list).option('--all', 'also list the last requests that were applied, were closed or have failed');
  addExamples(list, ['env-cli request list', 'env-cli request list payments/ --all']);
  setAction<{ all?: boolean }>(
    list,
    state,
    async (invocation, { optional }, flags) => (await import('./list.ts')).list(invocation, optional(0) ?? '', flags),
    { paged: true },
  );

  const show = addRevealOption(ofNumber('show', 'Show a request, and the changes that it would make now'));
  addExamples(show, ['env-cli request show 17']);
  setAction(show, state, async (invocation, { one }) => (await import('./review.ts')).show(invocation, Number(one(0))), {
    paged: true,
  });

  const approve = addRevealOption(ofNumber('approve', 'Show the changes of a request, and approve it'));
  addExamples(
    addRequiredYesOption(approve),
    ['env-cli request approve 17', 'env-cli request approve 17 --reveal'],
    'After its last approval, the request runs at once or at its time. The command reports the result of the former.',
  );
  setAction<ConfirmFlags>(approve, state, async (invocation, { one }, flags) =>
    (await import('./review.ts')).approve(invocation, Number(one(0)), flags),
  );

  const close = ofNumber('close', 'Close a request without its change').option(
    '--reason <text>',
    'reason, which the author sees',
  );
  addExamples(close, ["env-cli request close 17 --reason 'not before the release'"]);
  setAction<{ reason?: string }>(close, state, async (invocation, { one }, flags) =>
    (await import('./result.ts')).close(invocation, Number(one(0)), flags),
  );

  const wait = ofNumber('wait', 'Wait until a request has run');
  addExamples(
    wait.option('--max-wait <duration>', 'give up after this time, such as 2h (default: no limit)', durationArgument),
    ['env-cli request wait 17 --max-wait 2h'],
    'The exit code is 0 if the request was applied, 1 if it was closed or has failed, 4 if it is outdated, and 5 if it is still open.',
  );
  setAction<{ maxWait?: number }>(wait, state, async (invocation, { one }, flags) =>
    (await import('./result.ts')).wait(invocation, Number(one(0)), flags),
  );
}

function addProtectVerbs(program: Command, state: ProgramState): void {
  const protect = program
    .command('protect')
    .argument('[environments...]', `each is ${scopeText}`, scopesArgument)
    .description('Let environments change only after an approval; without arguments, list the protections');
  addYesOption(addDryRunOption(addOutputOption(protect)))
    .option('--approvers <names>', 'principals and groups that approve: A,B', filledNamesArgument)
    .option(
      '--authors <names>',
      'further ones that submit requests; any other author needs one more approval',
      filledNamesArgument,
    )
    .option('--pipelines <names>', 'jobs and services that count as authors, from any issuer', filledNamesArgument)
    .option(
      '--emergency <names>',
      'principals and groups that can write with --emergency, which raises an alarm',
      filledNamesArgument,
    )
    .option(
      '--exempt <names>',
      'principals that write without a request; only administrators create the tokens of such a service',
      filledNamesArgument,
    )
    .option('--approvals <number>', 'number of approvals, from 1 to 5 (default: 1)', positiveArgument)
    .addOption(
      new Option('--self-approval', 'let any writer approve, also the author').conflicts([
        'approvers',
        'authors',
        'pipelines',
        'approvals',
      ]),
    );
  addExamples(
    protect,
    [
      'env-cli protect payments/prod --self-approval',
      'env-cli protect payments/prod payments/base --approvers group:corp/leads --authors group:corp/dev --exempt service:default/payments/rotator',
      'env-cli protect payments/prod --approvers lea,leo --pipelines service:default/payments/ci --emergency lea,leo,dev',
      'env-cli protect',
    ],
    `It needs the right administer. A second call for a scope raises an alarm.
With --approvers or --self-approval, it replaces the whole protection. Otherwise it changes only the given options.
The sources of a protected environment need as many approvals. See docs/environments/approvals.md.`,
  );
  setAction<ProtectFlags>(protect, state, async (invocation, { many }, flags) =>
    (await import('./protect.ts')).protect(invocation, many(0), flags),
  );

  const unprotect = program
    .command('unprotect')
    .argument('<environments...>', `each is ${scopeText}`, scopesArgument)
    .description('Remove protections; this raises an alarm');
  addExamples(addRequiredYesOption(addOutputOption(unprotect)), ['env-cli unprotect payments/prod']);
  setAction<ConfirmFlags>(unprotect, state, async (invocation, { many }, flags) => {
    const names = many(0).map((scope) => scope || '/');
    await confirmDeletion(invocation, flags, `the protection of ${withNamespace(invocation, names.join(', '))}`);
    await (await import('./protect.ts')).unprotect(invocation, many(0));
  });
}

function scopesArgument(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, scopeArgument(text)];
}

/** It also accepts the output of a submission. */
function numberArgument(text: string): number {
  const [, digits] = /^(?:request |#)?([1-9]\d{0,14})$/.exec(text) ?? [];
  if (digits === undefined) throw new InvalidArgumentError('Write the number of a request, such as 17.');
  return Number(digits);
}
