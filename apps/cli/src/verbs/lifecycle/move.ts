import type { Client, EnvCliError, Environment } from '@env-cli/client';
import { listNote, mirrorProblemOfMove, planMove } from '@env-cli/editing';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { oneLine } from '../../output/text.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { isEnvironmentName } from '../../project/choices.ts';
import type { WriteFlags } from '../../writing/write.ts';
import { expiryWarnings } from './expiry.ts';
import { LinkedReader } from './linked-reader.ts';
import { assertNoTemporaryValue, confirmWithNotes, writeLinked } from './linked-write.ts';
import { notesOfRunningPrograms } from './running-programs.ts';

/** `env-cli move OLD NEW`. */
export async function move(
  invocation: Invocation,
  { from, to }: { readonly from: string; readonly to: string },
  flags: WriteFlags,
): Promise<void> {
  if (from === to) throw usageError('the new name is equal to the old one');
  // The name becomes a part of templates.
  if (!isEnvironmentName(to)) throw refusedError(`'${oneLine(to)}' is not the name of an environment, such as payments/prod.`);
  invocation.attempt = { environment: from, ifRevision: flags.ifRevision };
  await withClient(invocation, async (client) => {
    // This can be slow, so it must not come between the reads and the write that depends on them.
    const running = await notesOfRunningPrograms(client, [from], { from, to });
    const reader = new LinkedReader(client);
    const root = await reader.read(from);
    const mayHaveDependents = (root.links?.grants.length ?? 0) > 0;
    for (const { environment } of mayHaveDependents ? await reader.uses(from) : []) await reader.readIfAllowed(environment);
    for (const { name, variables } of reader.environments) {
      const written = variables.filter(({ template }) => name === from || template?.sources.includes(from));
      await reader.reveal(
        name,
        written.map((each) => each.name),
      );
    }
    const [moved = root, ...dependents] = reader.environments;
    await assertNoTemporaryValue(invocation, client, reader.environments);
    const sources = await readSources(client, moved);
    await assertKeepsStores(client, from, to);
    const grantors: Environment[] = [];
    for (const source of sources.filter(({ links }) => links?.grants.some(({ scope }) => scope === from))) {
      if (await mayGrant(client, source.name)) grantors.push(source);
    }
    const parents = sources.filter(({ name }) => moved.links?.parents.includes(name));
    const operations = planMove({ moved, to, dependents, parents, grantors });
    invocation.attempt = { ...invocation.attempt, environment: to };
    const read = [moved, ...dependents, ...grantors];
    const write = { operations, read, origin: `moved from ${from}`, mayHaveDependents };
    const response = await writeLinked(invocation, client, write, flags);
    const notes = [...running, ...expiryWarnings(invocation, to, moved.labels)];
    const others = [...new Set(operations.map((each) => each.environment))].filter((name) => name !== from && name !== to);
    if (response.changed && response.preview === undefined) notes.unshift(...listNote('Also updated', others));
    await confirmWithNotes(invocation, response, flags, `${from} is now ${to}, at revision ${writtenRevision(response)}`, notes);
  });
}

/** The direct and indirect sources that the caller can read. The cluster refuses the write if another one lacks a link grant. */
async function readSources(client: Client, moved: Environment): Promise<readonly Environment[]> {
  const found = new Map<string, Environment | undefined>([[moved.name, moved]]);
  // The loop also visits the environments that it adds. A dependent has at most 32 sources.
  for (const each of found.values())
    for (const name of [
      ...(each?.links?.parents ?? []),
      ...(each?.variables.flatMap(({ template }) => template?.sources ?? []) ?? []),
    ])
      if (!found.has(name)) found.set(name, (await client.environments.get(name).catch(() => null))?.environment);
  return [...found.values()].slice(1).filter((each) => each !== undefined);
}

/** Throws if a move would empty a store. */
async function assertKeepsStores(client: Client, from: string, to: string): Promise<void> {
  // After another error than a missing right, the move could empty a store.
  const { mirrors } = await client.mirrors.list().catch((error: EnvCliError) => {
    if (error.code !== 'PERMISSION_DENIED') throw error;
    return { mirrors: [] };
  });
  for (const mirror of mirrors.filter(({ prefix, withdrawal }) => from.startsWith(prefix) && withdrawal === 'delete')) {
    const problem = mirrorProblemOfMove({ from, to }, [mirror]);
    if (problem !== null && (await hasLabels(client, from, mirror.selector))) throw refusedError(problem);
  }
}

/** Lets the cluster evaluate the selector. The environment is the first one with its name as a prefix. */
async function hasLabels({ environments }: Client, name: string, selector: string): Promise<boolean> {
  if (selector === '') return true;
  for await (const page of environments.list({ prefix: name, selector, namesOnly: true, pageSize: 1 }).pages())
    return page.items[0]?.name === name;
  return false;
}

async function mayGrant({ access }: Client, environment: string): Promise<boolean> {
  const { allowed, mode } = await access.canI('grant', { environment });
  return allowed || mode !== 'on';
}
