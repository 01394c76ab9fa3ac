import { type Client, EnvCliError, type WriteAnswer } from '@env-cli/client';
import { type MarkedVariable, notesOfChoices } from '@env-cli/editing';

import { type Io, printMessage } from '../../output/io.ts';
import { notesOfFailedCheck, printWarnings } from '../../output/warnings.ts';

/** Time limit of the first two requests, in milliseconds. */
const timeoutMs = 5_000;

/** Maximum number of environments with a note. Each can need a request for each selector. */
const environmentsMax = 20;

/** Maximum number of dependents that are compared, with a request for each. A write changes as many in its own revision. */
const dependentsMax = 100;

interface MarkedEnvironment {
  readonly environment: string;
  readonly variables: readonly MarkedVariable[];
}

/** `isMirrored`: whether a mirror with a choice of variables can select an environment. `unknown` stands for changes that cannot be read. */
type ChangeSource = (isMirrored: (environment: string) => boolean) => Promise<readonly (MarkedEnvironment | 'unknown')[]>;

/**
 * Notes about the mirrors that lose and gain variables, because these become secrets, or plain. It reads the changes only if a mirror
 * has a choice of variables. An error of the cluster becomes a note, because the write does not depend on this check.
 */
export async function mirrorMovesOf(client: Client, changes: ChangeSource): Promise<readonly string[]> {
  return await notesOf(client, changes).catch(notesOfFailure);
}

/** Whether a mirror delivers only secrets or only plain variables. If not, a verb with many writes can skip their notes. */
export async function hasChoosingMirror(io: Io, client: Client): Promise<boolean> {
  const list = await client.mirrors.list({ timeoutMs }).catch(async (error: EnvCliError) => {
    await printWarnings(io, notesOfFailure(error));
    return null;
  });
  return list?.mirrors.some(({ variables }) => variables !== undefined) ?? false;
}

/** Prints the notes for a write to one environment and its dependents, or for its dry run. `assumed` applies if this region has no revision of it yet. */
export async function printMirrorMoves(
  io: Io,
  client: Client,
  environment: string,
  { preview, request, changed, revision, dependents }: WriteAnswer,
  assumed: readonly MarkedVariable[] = [],
): Promise<void> {
  if (!changed && request === undefined) return;
  const notes = await mirrorMovesOf(client, async (isMirrored) => {
    if (preview !== undefined) return preview.changes;
    if (request !== undefined || revision === 0)
      return [{ environment, variables: assumed }, ...(dependents === undefined ? [] : ['unknown' as const])];
    const variables = await changedVariables(client, environment, revision);
    // A new value changes no mark of a dependent. A new or removed variable can, if another parent has it too.
    const mayMove = dependents !== undefined && variables.some(({ before, after }) => before?.secret !== after?.secret);
    const others = mayMove ? await changesOfDependents(client, environment, revision, isMirrored).catch(nullIfRefused) : [];
    return [{ environment, variables }, ...(others ?? ['unknown' as const])];
  });
  for (const note of notes) await printMessage(io, note);
}

async function changedVariables(client: Client, environment: string, revision: number): Promise<readonly MarkedVariable[]> {
  for await (const { items } of client.environments.history(environment, { revision, pageSize: 1, timeoutMs }).pages())
    return items.find((change) => change.revision === revision)?.variables ?? [];
  return [];
}

/** Compares with the newest state, because a dependent can follow in a later revision. */
async function changesOfDependents(
  client: Client,
  source: string,
  revision: number,
  isMirrored: (environment: string) => boolean,
): ReturnType<ChangeSource> {
  for await (const page of client.links.uses(source, { pageSize: 1_000, timeoutMs }).pages()) {
    const mirrored = page.items.filter(({ environment }) => environment !== source && isMirrored(environment));
    const changes = await Promise.all(
      mirrored.slice(0, dependentsMax).map(async ({ environment, state, variables }) => {
        // A dependent that the caller cannot read has no variables here. Its comparison would be recorded as a denial.
        if (state === 'pending' || variables.length === 0) return 'unknown';
        const difference = await client.environments
          .diff(environment, { revision: revision - 1, timeoutMs })
          .catch(nullIfRefused);
        return difference === null ? 'unknown' : { environment, variables: difference.variables };
      }),
    );
    const isComplete = page.hidden === 0 && page.nextPageToken === '' && mirrored.length <= dependentsMax;
    return isComplete ? changes : [...changes, 'unknown'];
  }
  return [];
}

/** A writer that may not list mirrors gets no note, because it would follow each write. */
function notesOfFailure(error: EnvCliError): string[] {
  return error.code === 'PERMISSION_DENIED' ? [] : notesOfFailedCheck('whether variables move between mirrors', error);
}

function nullIfRefused(error: unknown): null {
  if (error instanceof EnvCliError) return null;
  throw error;
}

async function notesOf(client: Client, changes: ChangeSource): Promise<readonly string[]> {
  const mirrors = (await client.mirrors.list({ timeoutMs })).mirrors.filter(({ deleting }) => !deleting);
  const choosing = mirrors.filter(({ variables }) => variables !== undefined);
  if (choosing.length === 0) return [];
  const isMirrored = (environment: string): boolean => choosing.some(({ prefix }) => environment.startsWith(prefix));
  const all = await changes(isMirrored);
  const marked = all
    .filter((change) => change !== 'unknown')
    .filter(
      ({ environment, variables }) =>
        isMirrored(environment) &&
        variables.some(({ before, after }) => before !== null && after !== null && before.secret !== after.secret),
    );
  const { hasLabels } = await import('../lifecycle/name-notes.ts');
  const notes: string[] = [];
  for (const { environment, variables } of marked.slice(0, environmentsMax)) {
    const candidates = mirrors.filter(({ prefix }) => environment.startsWith(prefix));
    const matches = await Promise.all(candidates.map(({ selector }) => hasLabels(client, environment, selector)));
    const selecting = candidates.filter((_, at) => matches[at]);
    notes.push(...notesOfChoices(environment, variables, selecting));
  }
  if (marked.length > environmentsMax || all.includes('unknown'))
    notes.push('Variables of further environments can move between mirrors too.');
  return notes;
}
