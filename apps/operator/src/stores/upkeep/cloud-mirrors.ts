import { type Client, EnvCliError, type Mirror } from '@env-cli/client';
import { parseDurationMs } from '@env-cli/support';

import { type Finding, met, unmet } from '../conditions.ts';
import { hashOf } from '../ensure.ts';
import type { Turn } from '../turn.ts';

const providers = { aws: 'aws-ssm', azure: 'azure-key-vault', gcp: 'gcp-secret-manager' } as const;
type Cloud = keyof typeof providers;

/** Keeps one mirror for each enabled cloud. A cloud that fails affects only the returned finding. */
export async function keepMirrors(turn: Turn, leader: Client): Promise<Finding | null> {
  const clouds = (Object.keys(providers) as Cloud[]).filter(
    (cloud) => turn.store.spec.cloudProviders?.[cloud]?.enabled || turn.record.get(recordKey(cloud)),
  );
  if (clouds.length === 0) return null;
  const { mirrors } = await leader.mirrors.list();
  const problems: string[] = [];
  for (const cloud of clouds) {
    const problem = await keepMirror(
      turn,
      leader,
      cloud,
      mirrors.find(({ name }) => name === cloud),
    ).catch((error: unknown) => {
      if (error instanceof EnvCliError) return error.message;
      throw error;
    });
    if (problem !== null) problems.push(`cloudProviders.${cloud}: ${problem}`);
  }
  return problems.length === 0 ? met('Defined') : unmet('MirrorRefused', problems.join('; '));
}

async function keepMirror(
  { store, record }: Turn,
  leader: Client,
  name: Cloud,
  existing: Mirror | undefined,
): Promise<string | null> {
  const { enabled, variables, scanInterval, ...options } = store.spec.cloudProviders?.[name] ?? {};
  // Without these two fields, the mirror keeps its settings. A reset would write secrets to a store that must not have them.
  const choices = { ...(variables && { variables }), ...(scanInterval && { scanIntervalMs: scanIntervalMsOf(scanInterval) }) };
  const definition = { name, selector: `mirror/${name}`, target: { ...options, provider: providers[name] }, ...choices };
  // A maintainer can choose this name and selector too, but only with the prefix of a team.
  const isKnown = existing?.prefix === '' || Boolean(record.get(recordKey(name)));
  const isOwn = isKnown && existing?.selector === definition.selector;
  if (!enabled) {
    // Workloads can still read the values in the cloud, so they stay.
    if (isOwn) await leader.mirrors.delete(name, { abandon: true });
    await record.write({ [recordKey(name)]: null });
    return null;
  }
  if (existing && !isOwn) return `the mirror ${name} exists with another selector or prefix. Delete it, or disable this cloud`;
  // The cluster adds defaults to a definition, so it cannot be compared. The revision shows changes by others and by a restore.
  const hashAt = ({ modifyRevision }: Mirror): string => hashOf([definition, modifyRevision]);
  if (existing && record.get(recordKey(name)) === hashAt(existing)) return null;
  const { mirror } = await (existing ? leader.mirrors.update({ ...existing, ...definition }) : leader.mirrors.create(definition));
  await record.write({ [recordKey(name)]: hashAt(mirror) });
  return null;
}

/** The client refuses NaN. */
function scanIntervalMsOf(text: string): number {
  return text === 'default' ? 0 : (parseDurationMs(text) ?? NaN);
}

function recordKey(cloud: Cloud): string {
  return `mirror-${cloud}`;
}
