import { createHash } from 'node:crypto';

import type { Client, EnvCliError, Environment } from '@env-cli/client';
import { promotedState, promotionRecord } from '@env-cli/editing';

import { refusedError } from '../../errors/cli-error.ts';

export interface LastPromotion {
  /** The source at the last promotion to the target. Null if there was none, or if that state was compacted or deleted. */
  readonly earlier: Environment | null;
  /** The labels that record the present promotion in the target. */
  readonly labels: Readonly<Record<string, string>>;
}

export async function lastPromotion(client: Client, source: Environment, target: Environment | null): Promise<LastPromotion> {
  const region = source.home ?? (await client.regions.list()).region ?? '';
  const record = promotionRecord({ ...source, region }, target, (content) => createHash('sha256').update(content).digest('hex'));
  if (record.kind === 'refused') throw refusedError(record.message);
  const earlier = await promotedState(
    record.revision,
    async (revision) => (await client.environments.get(source.name, { revision, home: source.home ?? false })).environment,
    (error) => ({ reason: (error as EnvCliError).reason, ...(error as EnvCliError).details }),
  );
  return { earlier, labels: record.labels };
}
