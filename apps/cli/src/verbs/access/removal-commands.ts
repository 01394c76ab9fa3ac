import type { Command } from 'commander';

import { durationArgument } from '../../arguments/argument-parsers.ts';
import { addExamples, addOutputOption, addDryRunOption } from '../../arguments/command-options.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import type { RemoveFlags } from './remove-person.ts';

const subjectText = "one user or service, with the name that 'env-cli who-am-i' shows to it";

/** Registers `env-cli access block` and `env-cli access unblock`. */
export function addBlockVerbs(access: Command, state: ProgramState): void {
  const verbs = [
    ['block', 'Refuse all calls of a user or a service, whatever its grants and groups are'],
    ['unblock', 'Accept the calls of a blocked user or service again'],
  ] as const;
  for (const [name, description] of verbs) {
    const verb = access
      .command(name)
      .argument('<subject>', subjectText)
      .description(description)
      .option('--reason <text>', 'reason for the audit');
    addExamples(addOutputOption(verb), [`env-cli access ${name} corp:carol@example.com`]);
    setAction<{ reason?: string }>(verb, state, async (invocation, { one }, { reason }) => {
      await (await import('./block.ts')).block(invocation, one(0), name === 'block', reason);
    });
  }
}

/** Registers `env-cli access remove` and `env-cli access blocked`. */
export function addRemovalVerbs(access: Command, state: ProgramState): void {
  const remove = access
    .command('remove')
    .argument('<subject>', subjectText)
    .description('Remove a person: block the identity, revoke its grants, and end its logins and the tokens that it created')
    .option('--and-made', 'also revoke the grants that the person gave to others')
    .option(
      '--keep-tokens <duration>',
      'let the tokens that the person made work for this time, at most 7d, while you replace them',
      durationArgument,
    )
    .option(
      '--yes',
      "make the changes; without it, the command lists them, and asks on a terminal for one of the cluster's own people",
    )
    .option('--reason <text>', 'reason for the audit');
  addExamples(
    addOutputOption(addDryRunOption(remove)),
    [
      'env-cli access remove bob --keep-tokens 24h',
      'env-cli access remove corp:carol@example.com --dry-run',
      'env-cli access remove corp:carol@example.com --yes',
    ],
    'The command needs the role admin. It ends with a list of what remains to do.',
  );
  setAction<RemoveFlags>(remove, state, async (invocation, { one }, flags) => {
    await (await import('./remove-person.ts')).removePerson(invocation, one(0), flags);
  });

  const blocked = access.command('blocked').description('List the blocked users and services');
  addExamples(addOutputOption(blocked), ['env-cli access blocked']);
  setAction(blocked, state, async (invocation) => (await import('./block.ts')).listBlocked(invocation));
}
