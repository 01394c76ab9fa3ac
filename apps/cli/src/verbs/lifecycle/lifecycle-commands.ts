import type { Command } from 'commander';

import {
  addDryRunOption,
  addExamples,
  addOutputOption,
  addWaitOption,
  addWriteOptions,
} from '../../arguments/command-options.ts';
import { usageError } from '../../errors/cli-error.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import type { WriteFlags } from '../../writing/write.ts';

export function addRenameVerb(program: Command, state: ProgramState): void {
  const rename = program
    .command('rename <environment> <variable> <new-name>')
    .description('Rename a variable, with its references, overrides and link grants');
  addExamples(
    addLinkedWriteOptions(rename),
    [
      'env-cli rename payments/base DB_HOST DATABASE_HOST --dry-run',
      "env-cli rename payments/prod KEY API_KEY --reason 'new SDK'",
    ],
    `One write changes the environment and its dependents. If you cannot change one of them, nothing changes.
Secrets and templates need the right reveal. Programs and mirrors lose the old name at once.`,
  );
  setAction<WriteFlags>(rename, state, async (invocation, { one }, flags) => {
    await (await import('./rename.ts')).rename(invocation, { environment: one(0), from: one(1), to: one(2) }, flags);
  });
}

export function addMoveVerb(program: Command, state: ProgramState): void {
  const move = program
    .command('move')
    .argument('<source>', 'environment to move')
    .argument('<target>', 'its new name')
    .description('Rename an environment, and update its dependents and link grants');
  addExamples(
    addLinkedWriteOptions(move),
    ['env-cli move payments/base payments/common --dry-run', 'env-cli move payments/test payments/staging'],
    `One write creates the new environment, changes the links and deletes the old one. If you cannot change a dependent,
nothing changes. The history stays under the old name. Grants, schemas, mirrors and protections do not move:
--dry-run names those that differ for the new name.`,
  );
  setAction<WriteFlags>(move, state, async (invocation, { one }, flags) => {
    await (await import('./move.ts')).move(invocation, { from: one(0), to: one(1) }, flags);
  });
}

export function addUndeleteVerb(program: Command, state: ProgramState): void {
  const undelete = program.command('undelete <environment>').description('Restore a deleted environment');
  addOutputOption(addWaitOption(undelete)).option('--reason <text>', 'reason for the change, shown in the history');
  addExamples(
    addDryRunOption(undelete),
    ['env-cli list --deleted', 'env-cli undelete payments/old'],
    'It works until the history is compacted. Link grants do not return: the output has the commands that give them again.',
  );
  setAction<WriteFlags>(undelete, state, async (invocation, { one }, flags) => {
    await (await import('./undelete.ts')).undelete(invocation, one(0), flags);
  });
}

/** These verbs always change all dependents, so they offer no choice about them. */
function addLinkedWriteOptions(command: Command): Command {
  addDryRunOption(addOutputOption(addWaitOption(addWriteOptions(command))));
  for (const option of command.options) if (option.long === '--freeze' || option.long === '--atomic') option.hideHelp();
  return command.on('option:freeze', () => {
    throw usageError(`${command.name()} changes all dependents or nothing. Remove --freeze`);
  });
}
