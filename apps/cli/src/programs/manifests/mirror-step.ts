import type { Mirror, MirrorPreview, MirrorTarget } from '@env-cli/client';

import type { MirrorManifest } from '../../manifest-format/manifest.ts';
import { formatScope } from '../../mirrors/scope.ts';
import { formatTarget } from '../../mirrors/target.ts';
import { mirrorFields } from './mirror-manifest.ts';
import type { MirrorStep, PlanItem } from './plan.ts';

/** The step that gives a mirror the definition of its manifest. Null if there is no difference. */
export function mirrorStepOf(manifest: MirrorManifest, preview: MirrorPreview): MirrorStep | null {
  const { current, mirror } = preview;
  const items: readonly PlanItem[] =
    current === null
      ? [{ kind: 'Mirror', name: mirror.name, key: '', action: 'create', note: formatTarget(mirror) }]
      : mirrorDifferences(current, mirror);
  return items.length === 0 ? null : { manifest, items, current, preview };
}

export function mirrorDifferences(current: Mirror, wanted: Mirror): readonly PlanItem[] {
  const before = fieldsOf(current);
  const after = fieldsOf(wanted);
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((key) => before.get(key) !== after.get(key))
    .map((key) => ({
      kind: 'Mirror',
      name: wanted.name,
      key,
      action: 'update',
      note: `${before.get(key) || 'none'} → ${after.get(key) || 'none'}${lossOf(key, before.get(key), after.get(key))}`,
    }));
}

/** What a changed field destroys at the target. */
function lossOf(key: string, before = '', after = ''): string {
  if (key === 'target.keepVersions' && Number(after) < Number(before)) return ', which destroys old versions';
  return key === 'target.downgradeTier' && after === 'true' ? ', which deletes advanced parameters for 30 s or more' : '';
}

function targetFieldsOf(target: MirrorTarget): readonly (readonly [string, unknown])[] {
  if (target.provider !== 'generic') return Object.entries(target);
  return [['kind', target.kind], ...Object.entries(target.options).map(([name, value]) => [`options.${name}`, value] as const)];
}

function fieldsOf(mirror: Mirror): ReadonlyMap<string, string> {
  const fields = { regions: 'home', variables: 'all', scanIntervalMs: 'default', ...mirror };
  const { adoption = { managed: false, encrypt: false, omittedPrefix: '', spellings: [] } } = mirror;
  return new Map([
    ['scope', formatScope(mirror)],
    ...mirrorFields.map((key) => [key, String(fields[key])] as const),
    ...Object.entries(adoption).map(([key, value]) => [`adoption.${key}`, String(value)] as const),
    ...targetFieldsOf(mirror.target).map(([key, value]) => [`target.${key}`, String(value)] as const),
  ]);
}
