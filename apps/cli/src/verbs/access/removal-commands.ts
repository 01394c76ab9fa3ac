import type { Command } from 'commander';

import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import type { RemoveFlags } from './remove-person.ts';

const subjectText = "one user or service, with the name that 'env-cli whoami' shows to it";

/** Registers `env-cli block` and `env-cli unblock`. */
export function addBlockVerbs(program: Command, state: ProgramState): void {
  const verbs = [
    ['block', 'Refuse all calls of a user or a service, whatever its grants and groups are'],
    ['unblock', 'Accept the calls of a blocked user or service again'],
  ] as const;
  for (const [name, description] of verbs) {
    const verb = program
      .command(name)
      .argument('<subject>', subjectText)
      .description(description)
      .option('--why <text>', 'reason');
    addExamples(addOutputOption(verb), [`env-cli ${name} corp:carol`]);
    setAction<{ why?: string }>(verb, state, async (invocation, { one }, { why }) => {
      await (await import('./block.ts')).block(invocation, one(0), name === 'block', why);
    });
  }
}

/** Registers `env-cli access remove` and `env-cli access blocked`. */
export function addRemovalVerbs(access: Command, state: ProgramState): void {
  const remove = access
    .command('remove')
    .argument('<subject>', subjectText)
    .description('Remove a person: block the identity, revoke its grants, and delete the tokens that it created')
    .option('--and-made', 'also revoke the grants that the person gave to others')
    .option('--yes', 'make the changes; without it, the command only lists them')
    .option('--why <text>', 'reason');
  addExamples(
    addOutputOption(remove),
    ['env-cli access remove corp:carol', 'env-cli access remove corp:carol --yes'],
    'The command needs the role admin. It ends with a list of what remains to do.',
  );
  setAction<RemoveFlags>(remove, state, async (invocation, { one }, flags) => {
    await (await import('./remove-person.ts')).removePerson(invocation, one(0), flags);
  });

  const blocked = access.command('blocked').description('List the blocked users and services');
  addExamples(addOutputOption(blocked), ['env-cli access blocked']);
  setAction(blocked, state, async (invocation) => (await import('./block.ts')).listBlocked(invocation));
}
