import { parseDurationMs } from '@env-cli/support';
import { type Command, InvalidArgumentError, Option } from 'commander';

import { addExamples, addOutputOption, addRequiredYesOption } from '../../arguments/command-options.ts';
import { confirmDeletion, type ConfirmFlags, withNamespace } from '../../arguments/confirm.ts';
import { usageError } from '../../errors/cli-error.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import type { MoveFlags, SetFlags } from './placements.ts';

/** Registers `env-cli placement …`. */
export function addPlacementVerbs(program: Command, state: ProgramState): void {
  const placement = program.command('placement').description('Choose the home and the copies of environments in a federation');
  const verb = (name: string, description: string): Command =>
    addOutputOption(
      placement
        .command(name)
        .argument('<prefix>', 'start of the names, with / at the end', prefixArgument)
        .description(description),
    );

  const list = placement.command('list').description('List the placements of all namespaces');
  addExamples(addOutputOption(list), ['env-cli placement list']);
  setAction(list, state, async (invocation) => (await import('./placements.ts')).list(invocation), { paged: true });

  defineSet(verb('set', 'Create a placement or change the given settings, and wait for fills and recalls'), state);

  const wait = verb('wait', 'Wait until each region has filled its copy, or has proved its recall');
  addExamples(wait, ['env-cli placement wait payments/']);
  setAction(wait, state, async (invocation, { one }) => (await import('./placements.ts')).wait(invocation, one(0)));

  const remove = verb('remove', 'Remove a placement; the home keeps the environments, and the copies are deleted');
  addExamples(addRequiredYesOption(remove), ['env-cli placement remove payments/']);
  setAction<ConfirmFlags>(remove, state, async (invocation, { one }, flags) => {
    await confirmDeletion(
      invocation,
      flags,
      `the placement ${withNamespace(invocation, one(0))} and its copies. The home keeps the environments`,
    );
    await (await import('./placements.ts')).remove(invocation, one(0));
  });

  const move = verb('move', 'Move the home to another region')
    .requiredOption('--to <region>', 'the new home')
    .option('--force', 'move without the present home; writes that no reachable copy has become conflicts')
    .option('--reason <text>', 'with --force, which needs it: reason for the audit')
    .option('--lost <regions>', 'with --force, for a spread placement: the regions whose slots move', listArgument)
    .option('--accept-incomplete', 'with --force: move even if the new home has no complete copy')
    .option('--abandon', 'move although open requests fail, and temporary values lose their end');
  addExamples(
    move,
    ['env-cli placement move payments/ --to us', "env-cli placement move payments/ --to us --force --reason 'eu is lost'"],
    'Before a forced move, cut the old home off from its clients. See docs/regions/runbook.md.',
  );
  setAction<MoveFlags>(move, state, async (invocation, { one }, flags) =>
    (await import('./placements.ts')).move(invocation, one(0), flags),
  );

  const catchUp = verb('catch-up', 'Let the delayed copies take all changes up to now');
  addExamples(catchUp, ['env-cli placement catch-up payments/']);
  setAction(catchUp, state, async (invocation, { one }) => (await import('./placements.ts')).catchUp(invocation, one(0)));

  const adopt = verb('adopt', 'Replace the environments of this region that block a placement, and keep them as conflicts');
  addExamples(adopt, ['env-cli placement adopt payments/']);
  setAction(adopt, state, async (invocation, { one }) => (await import('./placements.ts')).adopt(invocation, one(0)));
}

function defineSet(set: Command, state: ProgramState): void {
  set
    .option('--home <region>', 'region that accepts the writes of a new placement, or hash to spread them (default: this one)')
    .option('--copies <regions>', 'all, none, names with commas, or the number of regions for each environment', listArgument)
    .option('--slots <number>', 'parts of a new placement with --home hash or a number of copies (default: 128)', slotsArgument)
    .option('--stay <jurisdictions>', 'keep the environments in these jurisdictions, and recall other copies', listArgument)
    .option('--no-stay', 'allow all jurisdictions again')
    .addOption(
      new Option('--outside <rule>', 'what other jurisdictions do with calls (for a new placement: refuse)').choices([
        'refuse',
        'forward',
        'hide',
      ]),
    )
    .addOption(
      new Option(
        '--failover <policy>',
        'automatic needs a home that survives the loss of any site (for a new placement: manual)',
      ).choices(['automatic', 'manual']),
    )
    .option('--shared', 'let each copy of a new placement accept writes, also during a cut')
    .addOption(
      new Option('--merge <unit>', 'with --shared: what concurrent writes compete for (default: variable)').choices([
        'variable',
        'environment',
      ]),
    )
    .option('--follow-after <region=duration>', 'delay a copy on purpose; 0s ends the delay; repeatable', delayArgument)
    .option('--force', 'create it although a region does not respond, or has environments with the prefix')
    .option('--no-wait', 'return when the settings are stored');
  addExamples(
    set.option('--yes', 'do not ask before a recall deletes the history of a region; required for it without a terminal'),
    [
      'env-cli placement set payments/ --home eu --copies all',
      'env-cli placement set payments/ --failover automatic',
      'env-cli placement set customers/ --home eu --stay eu',
      'env-cli placement set switches/ --shared',
      'env-cli placement set payments/ --follow-after ap=10m',
      'env-cli placement set shops/ --home hash --copies 2',
    ],
    "The settings stay if the wait fails. To wait again, run 'env-cli placement wait'.",
  );
  // Both flags set the same value, so `conflicts` cannot distinguish them.
  const given = new Set<string>();
  for (const flag of ['stay', 'no-stay']) set.on(`option:${flag}`, () => given.add(flag));
  setAction<SetFlags>(set, state, async (invocation, { one }, flags) => {
    if (given.size > 1) throw usageError('--stay cannot be used with --no-stay. Remove one of them');
    await (await import('./placements.ts')).set(invocation, one(0), flags);
  });
}

function slotsArgument(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('Write a number from 1 to 128.');
  return Number(text);
}

function prefixArgument(text: string): string {
  if (!text.endsWith('/')) throw new InvalidArgumentError('Write the start of the names with / at the end, such as payments/.');
  return text;
}

/** Adds names to those of earlier options. An empty name is refused, because it comes from an unset variable of a shell. */
function listArgument(text: string, before: readonly string[] | false | undefined): readonly string[] {
  const names = text.split(',').map((name) => name.trim());
  if (names.includes('')) throw new InvalidArgumentError('Write one or more names with commas, such as eu,ch.');
  return [...(before || []), ...names];
}

function delayArgument(text: string, before: Readonly<Record<string, number>> = {}): Record<string, number> {
  const equals = text.indexOf('=');
  const ms = parseDurationMs(text.slice(equals + 1));
  if (equals < 1 || ms === null) throw new InvalidArgumentError('Write a region and a duration, such as ap=10m or ap=0s.');
  return { ...before, [text.slice(0, equals)]: ms };
}
