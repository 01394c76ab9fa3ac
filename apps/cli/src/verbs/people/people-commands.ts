import type { Command } from 'commander';

import { addDryRunOption, addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import { addRevocationOptions, type RevocationFlags } from './revocation-options.ts';

const idText = "the id that 'env-cli people show' lists, or a leaked login or login link itself";

/** Registers `env-cli people`. */
export function addPeopleVerbs(program: Command, state: ProgramState): void {
  const people = program.command('people').description("List the cluster's own people, and end their logins");
  const list = people.command('list').description('List people with their logins and their last use');
  addExamples(
    addOutputOption(list),
    ['env-cli people list'],
    "To add a person, run 'env-cli invite NAME'. To remove one, run 'env-cli access remove NAME'.",
  );
  setAction(list, state, async (invocation) => (await import('./people.ts')).listPeople(invocation), { paged: true });

  const show = people.command('show').description('Show the logins, login links and passkeys of a person');
  addExamples(addOutputOption(show.argument('[name]', 'the person (default: you)')), [
    'env-cli people show',
    'env-cli people show bob',
  ]);
  setAction(show, state, async (invocation, { optional }) => (await import('./people.ts')).showPerson(invocation, optional(0)), {
    paged: true,
  });

  const end = people.command('end').argument('<id>', idText).description('End one login, login link or passkey');
  addExamples(addOutputOption(end), ['env-cli people end 5Jd2kfB81xa'], "If it was stolen, use 'env-cli people revoke'.");
  setAction(end, state, async (invocation, { one }) => (await import('./people.ts')).endCredential(invocation, one(0)));

  const revoke = people
    .command('revoke')
    .argument('<id>', idText)
    .description('End a stolen login, login link or passkey, and all that came from it');
  addExamples(
    addOutputOption(addDryRunOption(addRevocationOptions(revoke).option('--yes', 'end several of them without a question'))),
    ['env-cli people revoke 5Jd2kfB81xa --dry-run', 'env-cli people revoke 5Jd2kfB81xa --since 2d --yes'],
    'It also voids the open requests and approvals of these logins. --since is required if they have made tokens, grants or logins of others.',
  );
  setAction<RevocationFlags>(revoke, state, async (invocation, { one }, flags) =>
    (await import('./people.ts')).revokeCredential(invocation, one(0), flags),
  );
}
