import { createHash } from 'node:crypto';

import type { Client, EnvCliError, Environment } from '@env-cli/client';
import { promotionRecord } from '@env-cli/editing';

import { refusedError } from '../../errors/cli-error.ts';

export interface LastPromotion {
  /** The source at the last promotion to the target. Null if there was none, or if that state was compacted or deleted. */
  readonly earlier: Environment | null;
  /** The labels that record the present promotion in the target. */
  readonly labels: Readonly<Record<string, string>>;
}

export async function lastPromotion(client: Client, source: Environment, target: Environment | null): Promise<LastPromotion> {
  const region = source.home ?? (await regionOf(client));
  const record = promotionRecord({ ...source, region }, target, (content) => createHash('sha256').update(content).digest('hex'));
  if (record.kind === 'refused') throw refusedError(record.message);
  return { earlier: record.revision === null ? null : await stateAt(client, source, record.revision), labels: record.labels };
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
