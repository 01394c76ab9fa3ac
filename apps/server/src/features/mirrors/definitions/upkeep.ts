import type { MirrorDefinition, MirrorRow } from '@env-cli/mirroring';
import { optionOf, type TargetDefinition, upkeepOption } from '@env-cli/provider-common';
import { mirrorProviders } from '@env-cli/provider-registry';
import { shellWord } from '@env-cli/support';

import { invalid } from '../../../calls/errors/refusal.ts';

/** Records the time of a change that turns on the downgrade of parameters, or that lowers the number of kept versions. */
export function withUpkeep(target: TargetDefinition, current: MirrorDefinition | null): TargetDefinition {
  const options = target.options.filter(({ key }) => key !== upkeepOption);
  const earlier = current === null ? '' : optionOf(current)(upkeepOption);
  const isLowered = current !== null && keptVersionsOf(target) < keptVersionsOf(current);
  const needsTime = downgrades(target) || isLowered || (earlier !== '' && keptVersionsOf(target) > 0);
  if (!needsTime) return { ...target, options };
  const upkeep = { key: upkeepOption, value: earlier || String(Date.now()) };
  return { ...target, options: [...options, upkeep].toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
}

/** Refuses to stop the calls of a mirror while it can have deleted parameters that it must create again. */
export function requireNoDowngrade({ definition, pendingCount, failedCount, phases }: MirrorRow): void {
  if (!downgrades(definition) || definition.paused || pendingCount + failedCount + phases.length === 0) return;
  const name = shellWord(definition.name);
  throw invalid(
    'name',
    'is a mirror that changes the tier of parameters, and deleted ones would stay missing. ' +
      `First run 'env-cli mirror update ${name} --no-downgrade-tier' and 'env-cli mirror wait ${name}'`,
  );
}

function downgrades(target: TargetDefinition): boolean {
  return optionOf(target)('downgrade') === 'on';
}

/** 0 for a store without this option. */
function keptVersionsOf(target: TargetDefinition): number {
  const options = Object.values(mirrorProviders).find(({ name }) => name === target.provider)?.options;
  return Number(optionOf(target)('keep_versions') || (options?.find(({ key }) => key === 'keep_versions')?.default ?? 0));
}
