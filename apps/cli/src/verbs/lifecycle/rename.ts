import type { Client, Environment, Use } from '@env-cli/client';
import { coversName, familyOf, planRename, renameObstacle } from '@env-cli/editing';
import { shellWord } from '@env-cli/support';

import { CliError, exitCodes, refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { formatLinkScope } from '../../output/link-text.ts';
import { oneLine } from '../../output/text.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { assertOnlyNames, type WriteFlags } from '../environments/write.ts';
import { LinkedReader } from './linked-reader.ts';
import { assertNoTemporaryValue, confirmWithNotes, writeLinked } from './linked-write.ts';
import { listNote, notesOfRename } from './name-notes.ts';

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
    const family = await readFamily(reader, root);
    await assertRenamable(client, names, family);
    const isGranted = root.links?.grants.some(({ variables }) => variables.length === 0 || variables.includes(from)) ?? false;
    const uses: Use[] = [];
    // A reference to a child that overrides the variable does not read the parent.
    for (const { name, variables } of family)
      if (variables.some((each) => each.name === from && each.origin === undefined))
        uses.push(...(await reader.uses(name, from)));
    for (const use of uses) if (use.variables.length > 0) await reader.reveal(use.environment, use.variables);
    const read = reader.environments;
    await assertNoTemporaryValue(invocation, client, read);
    const operations = planRename(names, read);
    const notes = await notesOfRename(client, names, familyOf(environment, read), uses);
    const write = { operations, read, origin: `renamed from ${from}`, mayHaveDependents: isGranted };
    const response = await writeLinked(client, write, flags);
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

/** An unknown child could override the variable, and would then get the value of its parent under the new name. */
async function readFamily(reader: LinkedReader, root: Environment): Promise<readonly Environment[]> {
  const whole = root.links?.grants.filter(({ variables }) => variables.length === 0) ?? [];
  const read = [root];
  for (const { environment } of whole.length === 0 ? [] : await reader.uses(root.name)) {
    if (environment === root.name || !whole.some(({ scope }) => coversName(scope, environment))) continue;
    const dependent = await reader.readIfAllowed(environment);
    if (dependent === null)
      throw refusedError(
        `you cannot read the dependent ${environment}. Nothing was changed. Ask a maintainer of all dependents.`,
      );
    read.push(dependent);
  }
  return familyOf(root.name, read);
}

async function assertRenamable({ links }: Client, names: Rename, family: readonly Environment[]): Promise<void> {
  const { environment, from, to } = names;
  const isOutside = (name: string): boolean => !family.some((each) => each.name === name);
  for (const { name } of family.filter((each) => each.links?.parents.some(isOutside))) {
    const [part] = (await links.explain(name, from)).parts;
    const other = [part!.origin, ...part!.overrides].findLast(isOutside);
    if (other === undefined) continue;
    throw refusedError(
      name === environment
        ? `${name} has ${from} from ${other}. Rename it there, which also renames its overrides: 'env-cli rename ${[other, from, to].map(shellWord).join(' ')}'.`
        : `the child ${name} also has ${from} from ${other}, so its value could change. Nothing was changed. First remove ${from} from one of its parents.`,
    );
  }
  const obstacle = renameObstacle(names, family);
  if (obstacle?.kind === 'name-taken')
    throw new CliError(
      exitCodes.conflict,
      `${obstacle.environment} already has a variable ${to}. Nothing was changed. Remove it, or choose another name.`,
    );
  if (obstacle !== null)
    throw refusedError(
      `${obstacle.environment} grants ${to} to ${formatLinkScope(obstacle.scope)}, which would get the value of ${from}. Nothing was changed. First change that link grant.`,
    );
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
