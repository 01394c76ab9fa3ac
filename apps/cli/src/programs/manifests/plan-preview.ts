import { type Client, EnvCliError, type WriteAnswer } from '@env-cli/client';

import { formatCount } from '../../output/text.ts';
import { writeModeOf } from '../../writing/mirror-wait.ts';
import { locatedWriteError, needsSplit } from './located-error.ts';
import type { Effect, Plan, WriteFlags } from './plan.ts';
import { exceedsOneWrite, writeSteps } from './step-write.ts';

export interface PlanPreview {
  /** Whether a member has tried the write of the environments and accepted it. */
  readonly previewed: boolean;
  readonly tried?: WriteAnswer['preview'];
  readonly effects: readonly Effect[];
  /** Sentences about the limits of the preview. */
  readonly notes: readonly string[];
}

export const noPreview: PlanPreview = { previewed: false, effects: [], notes: [] };

/** Lets a member try the write of the environments. Throws its refusal. Callers who cannot write get no preview. */
export async function previewPlan(client: Client, plan: Plan, flags: WriteFlags, now: Date): Promise<PlanPreview> {
  const { environments: steps, schemas } = plan;
  if (steps.length === 0) return noPreview;
  const notes = schemas.length === 0 ? [] : ['Only the write checks the changed environments against the changed schemas.'];
  try {
    // Members would record a denial for each dry run of a reader.
    const { allowed, mode } = await client.access.canI('write', { environment: steps[0]!.condition.environment });
    if (!allowed && mode !== 'off') return noPreview;
    const response = await writeSteps(client, steps, (write) =>
      client.environments.write(write, writeModeOf({ ...flags, dryRun: true, returns: 'cancel' })),
    );
    return {
      previewed: true,
      tried: response.preview,
      effects: effectsOf(plan, response),
      notes: [...notes, ...dependentNotesOf(response)],
    };
  } catch (error) {
    if (!(error instanceof EnvCliError)) throw error;
    if (error.reason === 'ACCESS_DENIED')
      return { ...noPreview, notes: ['The write was not tried, because you lack one of its rights.'] };
    if (error.reason === 'SCHEMA_VIOLATION' && schemas.some(({ manifest }) => manifest.name === error.details.metadata['policy']))
      return { ...noPreview, notes };
    if (steps.length === 1 || !exceedsOneWrite(error)) throw locatedWriteError(error, steps, now);
    if (flags.split !== true) throw needsSplit(steps);
    return { ...noPreview, notes: ['The changes need several writes, so they were not tried.'] };
  }
}

/** The changes that the plan does not list. */
function effectsOf({ environments: steps }: Plan, { preview }: WriteAnswer): readonly Effect[] {
  const planned = new Set(steps.flatMap(({ items }) => items.map(({ name, key }) => `${name} ${key}`)));
  const inherited = (preview?.changes ?? []).flatMap(({ environment: name, kind, variables, causes }): Effect[] => {
    const effect = { kind: 'Environment', name, key: '', action: 'follow', note: '' } as const;
    if (kind === 'deleted') return [];
    if (variables.length === 0 && causes?.length) return [effect];
    return variables
      .filter((variable) => !planned.has(`${name} ${variable.name}`))
      .map(({ name: key, after }) => ({
        kind: 'Environment',
        name,
        key,
        action: 'follow',
        note: after === null ? 'removed' : after.origin === undefined ? 'template' : `from ${after.origin}`,
      }));
  });
  const frozen = (preview?.frozen ?? []).map((name): Effect => ({
    kind: 'Environment',
    name,
    key: '',
    action: 'freeze',
    note: 'keeps its content',
  }));
  return [...inherited, ...frozen];
}

function dependentNotesOf({ dependents, preview }: WriteAnswer): readonly string[] {
  const { changed = 0, frozen = 0, pending = false } = dependents ?? {};
  return [
    ...(changed > 0 ? [`${formatCount(changed, 'dependent')} would change.`] : []),
    ...(frozen > 0 ? [`${formatCount(frozen, 'dependent')} would be frozen.`] : []),
    ...(pending ? ['Further dependents would follow in later revisions, and were not tried.'] : []),
    ...(preview?.truncated === true ? ['The preview is too large to list all variables.'] : []),
  ];
}
