import type { Command } from 'commander';

import { memberIdArgument } from '../../arguments/argument-parsers.ts';
import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { usageError } from '../../errors/cli-error.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';

const redundancyHelp =
  "with 'lose redundancy': continue even if the cluster then no longer survives the loss of a zone or region";

/** Registers `env-cli member …`. */
export function addMemberVerbs(program: Command, state: ProgramState): void {
  const member = program.command('member').description('List the members of the cluster, or change them without downtime');
  addListVerb(member, state);
  addAddVerb(member, state);
  addReplaceVerb(member, state);
  addPromoteVerb(member, state);
  addRemoveVerb(member, state);
}

function addListVerb(member: Command, state: ProgramState): void {
  const list = member.command('list').description('List the members');
  addExamples(addOutputOption(list), ['env-cli member list']);
  setAction(list, state, async (invocation) => (await import('./members.ts')).list(invocation), { paged: true });
}

function addAddVerb(member: Command, state: ProgramState): void {
  const add = member
    .command('add')
    .argument('<member>', 'id of the new member: higher than every id that the cluster has used', memberIdArgument)
    .argument('<peer-address>', 'peer address (host:port) of the new member, which must already run with --join')
    .argument('[more...]', 'id and address of each further member; the cluster adds all of them or none', memberOrAddressArgument)
    .description('Add one or more members; they become voters when they have caught up')
    .option('--learner', 'keep the new members as learners, which do not count for the quorum, until you promote them')
    .option('--force <words>', redundancyHelp);
  addExamples(addOutputOption(add), [
    'env-cli-server --member-id 4 --join --members 1=10.0.0.1:7381,4=10.0.0.4:7381 …   # first, on the new machine',
    'env-cli member add 4 10.0.0.4:7381',
    'env-cli member add 4 10.0.0.4:7381 5 10.0.0.5:7381',
  ]);
  setAction<{ learner?: boolean; force?: string }>(
    add,
    state,
    async (invocation, { one, many }, { learner = false, force = '' }) => {
      const members = [{ memberId: Number(one(0)), peerAddress: one(1) }, ...toNewMembers(many(2))];
      const verbs = await import('./members.ts');
      await verbs.add(
        invocation,
        members.map((each) => ({ ...each, learner })),
        force,
      );
    },
  );
}

function addReplaceVerb(member: Command, state: ProgramState): void {
  const replace = member
    .command('replace')
    .argument('<member>', 'id of the voter to remove; it may be lost', memberIdArgument)
    .argument('<new-member>', 'id of the new member: higher than every id that the cluster has used', memberIdArgument)
    .argument(
      '<peer-address>',
      'peer address (host:port) of the new member, which must already run with --join; may be the address of the old member',
    )
    .description('Replace a member with a new one, as soon as the new member has caught up')
    .option('--force <words>', redundancyHelp);
  addExamples(addOutputOption(replace), [
    'env-cli-server --member-id 4 --join --members 1=10.0.0.1:7381,4=10.0.0.3:7381 …   # first, on the new machine',
    'env-cli member replace 3 4 10.0.0.3:7381',
  ]);
  setAction<{ force?: string }>(replace, state, async (invocation, { one }, { force = '' }) => {
    const verbs = await import('./members.ts');
    await verbs.replace(invocation, { memberId: Number(one(0)), newMemberId: Number(one(1)), peerAddress: one(2) }, force);
  });
}

function addPromoteVerb(member: Command, state: ProgramState): void {
  const promote = member
    .command('promote')
    .argument('<member>', 'id of the learner', memberIdArgument)
    .description('Make a learner a voter')
    .option('--force <words>', redundancyHelp);
  addExamples(addOutputOption(promote), ['env-cli member promote 4']);
  setAction<{ force?: string }>(promote, state, async (invocation, { one }, { force = '' }) => {
    await (await import('./members.ts')).promote(invocation, Number(one(0)), force);
  });
}

function addRemoveVerb(member: Command, state: ProgramState): void {
  const remove = member
    .command('remove')
    .argument('<members...>', 'ids of the members; the cluster removes all of them or none', memberIdsArgument)
    .description('Remove one or more members; their ids cannot be used again')
    .option(
      '--force <words>',
      `${redundancyHelp}; with 'lose the quorum': also if the remaining members that respond are not a majority`,
    );
  addExamples(addOutputOption(remove), [
    'env-cli member remove 3',
    'env-cli member remove 1 2',
    "env-cli member remove 3 --force 'lose the quorum'",
  ]);
  setAction<{ force?: string }>(remove, state, async (invocation, { many }, { force = '' }) => {
    await (await import('./members.ts')).remove(invocation, many(0).map(Number), force);
  });
}

/** Adds one member id to those of earlier arguments. */
function memberIdsArgument(text: string, before: readonly number[] | undefined): number[] {
  return [...(before ?? []), memberIdArgument(text)];
}

/** Adds one argument to earlier ones, which are an id and an address in turn. */
function memberOrAddressArgument(text: string, before: readonly string[] | undefined): string[] {
  const earlier = before ?? [];
  return [...earlier, earlier.length % 2 === 0 ? String(memberIdArgument(text)) : text];
}

function toNewMembers(words: readonly string[]): { readonly memberId: number; readonly peerAddress: string }[] {
  if (words.length % 2 === 1) throw usageError(`member ${words.at(-1)} has no address: write its id, then host:port`);
  return words.flatMap((word, at) => (at % 2 === 0 ? [{ memberId: Number(word), peerAddress: words[at + 1]! }] : []));
}
