import { createHash } from 'node:crypto';

import type { Client, EnvCliError, Environment } from '@env-cli/client';

import { refusedError } from '../../errors/cli-error.ts';

const sourceLabel = 'promote/source';
const revisionLabel = 'promote/revision';
/** With the hash, the value stays within the 63 characters of a label. */
const nameCharactersMax = 50;
const hashDigits = 8;

export interface LastPromotion {
  /** The source at the last promotion to the target. Null if there was none, or if that state was compacted or deleted. */
  readonly earlier: Environment | null;
  /** The labels that record the present promotion in the target. */
  readonly labels: Readonly<Record<string, string>>;
}

export async function lastPromotion(client: Client, source: Environment, target: Environment | null): Promise<LastPromotion> {
  // A label cannot contain a slash, and a revision has a meaning only in its region.
  const hash = createHash('sha256')
    .update(`${source.home ?? (await regionOf(client))} ${source.name}`)
    .digest('hex');
  const name = `${source.name.replaceAll('/', '.').slice(0, nameCharactersMax)}-`;
  const id = name + hash.slice(0, hashDigits);
  const recorded = target?.labels[sourceLabel];
  const revision = recorded === id ? Number(target!.labels[revisionLabel]) : 0;
  const refused = (problem: string): Error =>
    refusedError(`${problem}, or remove the label ${sourceLabel} of ${target!.name} to start again. Nothing was written.`);
  if (recorded !== id && recorded?.slice(0, -hashDigits) === name)
    throw refused('the last promotion ran in another region. Run the command there');
  if (revision > source.modifyRevision)
    throw refused(`revision ${revision} of ${source.name} is already promoted. Use a newer state`);
  return {
    earlier: Number.isSafeInteger(revision) && revision >= source.createRevision ? await stateAt(client, source, revision) : null,
    labels: { [sourceLabel]: id, [revisionLabel]: String(source.modifyRevision) },
  };
}

async function regionOf({ regions }: Client): Promise<string> {
  try {
    return (await regions.list()).region ?? '';
  } catch (error) {
    if ((error as EnvCliError).code === 'UNIMPLEMENTED') return '';
    throw error;
  }
}

async function stateAt(
  client: Client,
  source: Environment,
  changedAt: number,
  revision = changedAt,
): Promise<Environment | null> {
  try {
    const { environment } = await client.environments.get(source.name, { revision, home: source.home ?? false });
    return environment.modifyRevision === changedAt ? environment : null;
  } catch (error) {
    const { reason, details } = error as EnvCliError;
    if (!['COMPACTED', 'REVISION_IN_FUTURE', 'ENVIRONMENT_NOT_FOUND'].includes(reason)) throw error;
    // A state that was written before the compaction can have lasted beyond it.
    return reason === 'COMPACTED' && revision === changedAt
      ? await stateAt(client, source, changedAt, Number(details.metadata['oldest']))
      : null;
  }
}
