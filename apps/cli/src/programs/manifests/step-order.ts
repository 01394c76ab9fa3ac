import type { Environment } from '@env-cli/client';

import type { EnvironmentManifest } from '../../manifest-format/manifest.ts';
import type { EnvironmentStep } from './plan.ts';

/** Deeper chains exceed the limit of the cluster for the sources of an environment. */
const depthMax = 32;

/** Orders steps for `--split`: sources are written before their dependents, and deleted after them. Within one write, the order has no effect. */
export function inLinkOrder(
  steps: readonly EnvironmentStep[],
  manifests: readonly EnvironmentManifest[],
  stored: readonly Environment[],
): readonly EnvironmentStep[] {
  const sources = new Map(stored.map((environment) => [environment.name, storedSourcesOf(environment)]));
  const deletions = steps.filter(({ manifest }) => manifest === null);
  const deleted = sourcesFirst(deletions.toReversed(), sources).toReversed();
  for (const manifest of manifests)
    sources.set(manifest.name, [...declaredSourcesOf(manifest), ...(sources.get(manifest.name) ?? [])]);
  return [
    ...sourcesFirst(
      steps.filter(({ manifest }) => manifest !== null),
      sources,
    ),
    ...deleted,
  ];
}

function sourcesFirst(
  steps: readonly EnvironmentStep[],
  sources: ReadonlyMap<string, readonly string[]>,
): readonly EnvironmentStep[] {
  const byName = new Map(steps.map((step) => [step.condition.environment, step]));
  const visited = new Set<string>();
  const ordered: EnvironmentStep[] = [];
  const visit = (name: string, depth: number): void => {
    if (visited.has(name) || depth > depthMax) return;
    visited.add(name);
    for (const source of sources.get(name) ?? []) visit(source, depth + 1);
    const step = byName.get(name);
    if (step !== undefined) ordered.push(step);
  };
  for (const name of byName.keys()) visit(name, 0);
  return ordered;
}

function storedSourcesOf({ links, variables }: Environment): readonly string[] {
  return [...(links?.parents ?? []), ...variables.flatMap(({ template }) => template?.sources ?? [])];
}

/** Only a hint, because members parse the templates. */
function declaredSourcesOf({ parents, variables }: EnvironmentManifest): readonly string[] {
  const templates = (variables ?? []).map(({ update }) => (update !== null && 'template' in update ? update.template : ''));
  return [...(parents ?? []), ...templates.flatMap((template) => template.match(/(?<=\$\{)[a-z0-9._/-]{1,256}(?=:)/g) ?? [])];
}
