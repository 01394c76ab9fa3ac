import type { Client } from '@env-cli/client';
import { familyOf, listNote, planRename, readRename, type RenameObstacle } from '@env-cli/editing';
import { shellWord, unreachable } from '@env-cli/support';

import { assertOnlyNames } from '../../arguments/assignments.ts';
import { CliError, exitCodes, refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { formatLinkScope } from '../../output/link-text.ts';
import { oneLine } from '../../output/text.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import type { WriteFlags } from '../../writing/write.ts';
import { LinkedReader } from './linked-reader.ts';
import { assertNoTemporaryValue, confirmWithNotes, writeLinked } from './linked-write.ts';
import { notesOfRunningPrograms } from './running-programs.ts';

interface Rename {
  readonly environment: string;
  readonly from: string;
  readonly to: string;
}

/** `env-cli rename ENVIRONMENT OLD NEW`. */
export async function rename(invocation: Invocation, names: Rename, flags: WriteFlags): Promise<void> {
  const { environment, from, to } = names;
  assertOnlyNames('rename', [from, to]);
  if (from === to) throw usageError('the new name is equal to the old one');
  // The name becomes a part of templates.
  if (!/^[A-Za-z_][\w.-]*$/.test(to))
    throw refusedError(`'${oneLine(to)}': must start with a letter or _, followed by letters, digits, _, . and -.`);
  invocation.attempt = { environment, ifRevision: flags.ifRevision };
  await withClient(invocation, async (client) => {
    const reader = new LinkedReader(client);
    const root = await reader.read(environment);
    if (!root.variables.some(({ name }) => name === from))
      throw new CliError(
        exitCodes.notFound,
        `${environment} has no variable ${oneLine(from)}. See 'env-cli get ${shellWord(environment)}'.`,
      );
    const planned = { roots: [environment], from, to };
    const found = await readRename(planned, reader, async (name) => {
      const [part] = (await client.links.explain(name, from)).parts;
      return [part!.origin, ...part!.overrides];
    });
    if (found.kind !== 'read') throw errorOf(found, names);
    const isGranted = root.links?.grants.some(({ variables }) => variables.length === 0 || variables.includes(from)) ?? false;
    const read = reader.environments;
    await assertNoTemporaryValue(invocation, client, read);
    const operations = planRename(planned, read);
    const write = { operations, read, origin: `renamed from ${from}`, mayHaveDependents: isGranted };
    const family = familyOf(planned.roots, read);
    const response = await writeLinked(invocation, client, write, flags);
    const notes = await notesOfRunningPrograms(
      client,
      family.map(({ name }) => name),
      names,
    );
    const others = [...new Set(operations.map((each) => each.environment))].filter((name) => name !== environment);
    if (response.changed && response.preview === undefined) {
      notes.unshift(...listNote('Also updated', others));
      if (isGranted) notes.push(...(await notesOfLateChildren(client, names)));
    }
    await confirmWithNotes(
      invocation,
      response,
      flags,
      `${from} of ${environment} is now ${to}, at revision ${writtenRevision(response)}`,
      notes,
    );
  });
}

function errorOf(obstacle: RenameObstacle, { environment, from, to }: Rename): CliError {
  const { environment: name } = obstacle;
  switch (obstacle.kind) {
    case 'unreadable':
      return refusedError(`you cannot read the dependent ${name}. Nothing was changed. Ask a maintainer of all dependents.`);
    case 'other-parent':
      return refusedError(
        name === environment
          ? `${name} has ${from} from ${obstacle.parent}. Rename it there, which also renames its overrides: 'env-cli rename ${[obstacle.parent, from, to].map(shellWord).join(' ')}'.`
          : `the child ${name} also has ${from} from ${obstacle.parent}, so its value could change. Nothing was changed. First remove ${from} from one of its parents.`,
      );
    case 'name-taken':
      return new CliError(
        exitCodes.conflict,
        `${name} already has a variable ${to}. Nothing was changed. Remove it, or choose another name.`,
      );
    case 'name-granted':
      return refusedError(
        `${name} grants ${to} to ${formatLinkScope(obstacle.scope)}, which would get the value of ${from}. Nothing was changed. First change that link grant.`,
      );
    default:
      return unreachable(obstacle);
  }
}

/** No condition can exclude a new child. The write is done, so a failed read only ends the search. */
async function notesOfLateChildren({ links, environments }: Client, { environment, from, to }: Rename): Promise<string[]> {
  const heirs = new Set<string>();
  const notes: string[] = [];
  try {
    for await (const use of links.uses(environment, { variable: to })) if (use.variables.includes(to)) heirs.add(use.environment);
    for (const { name, variables } of (await environments.batchGet([...heirs])).environments)
      if (variables.some((each) => each.name === from) && variables.some((each) => each.name === to && each.origin !== undefined))
        notes.push(`${name} became a child meanwhile. Its ${from} does not override ${to}: set ${to} there.`);
  } catch {
    notes.push(`To check that no child was added meanwhile, run 'env-cli uses ${shellWord(environment)}'.`);
  }
  return notes;
}
