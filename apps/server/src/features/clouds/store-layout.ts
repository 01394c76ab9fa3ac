import { type MirrorDefinition, type MirrorLayout, unnamedEnvironment } from '@env-cli/mirroring';
import { type CloudProvider, omitsEnvironments, type StoredObject } from '@env-cli/outbox';
import { forEachConcurrently, optionOf } from '@env-cli/provider-common';

import type { OpenStore, ReadObjects } from './store-session.ts';
import { unfitReasonOf } from './stored-content.ts';

/** Number of objects whose values decide the layout. */
const sampleObjectsMax = 200;
/** A sample ends earlier if its values reach this size, because a request can read only 8 MiB. */
const sampleBytesMax = 4 * 1024 * 1024;

/** `weight` prefers a layout that finds more structure: almost any object fits a template without an environment. */
interface Candidate {
  readonly layout: MirrorLayout;
  /** Empty for the default of the store. */
  readonly template: string;
  readonly weight: number;
}

const blobs: Candidate = { layout: 'blob', template: '', weight: 2.5 };
const usual: Candidate = { layout: 'per-variable', template: '', weight: 1.25 };
const unnamed: Candidate = { layout: 'per-variable', template: '{variable}', weight: 1 };

/** The stores that have several common layouts. The first one wins a tie. */
const candidatesOf: Readonly<Record<string, readonly Candidate[]>> = {
  'aws-ssm': [usual, blobs, unnamed],
  'aws-secrets-manager': [usual, blobs, unnamed],
  'azure-key-vault': [usual, blobs, { ...unnamed, template: '{variable:kebab}' }],
  'azure-app-configuration': [{ ...usual, template: '{variable:colon}' }, usual],
  'gcp-secret-manager': [usual, blobs, unnamed],
  'consul-kv': [usual, blobs],
};

/** Opens the store of a definition. */
export type WithStore = <T>(
  definition: MirrorDefinition,
  work: (objects: ReadObjects, store: OpenStore) => Promise<T>,
) => Promise<T>;

/** Chooses the layout and the name template that fit the objects of a store best. */
export async function withBestLayout(
  requested: MirrorDefinition,
  { keepsLayout, adoptsManaged }: { readonly keepsLayout: boolean; readonly adoptsManaged: boolean },
  withStore: WithStore,
): Promise<MirrorDefinition> {
  const candidates = (candidatesOf[requested.provider] ?? []).filter(({ layout }) => !keepsLayout || layout === requested.layout);
  if (candidates.length < 2 || optionOf(requested)('name_template') !== '') return requested;
  const samples: { readonly definition: MirrorDefinition; readonly weight: number; readonly keys: readonly string[] }[] = [];
  const leftAlone = new Set<string>();
  for (const { layout, template, weight } of candidates) {
    const options = template === '' ? requested.options : [...requested.options, { key: 'name_template', value: template }];
    const definition = { ...requested, layout, options: options.toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
    await withStore(definition, async (objects, { provider }) => {
      const fitting = await fittingSample(objects, provider);
      samples.push({ definition, weight, keys: fitting.map(({ key }) => key) });
      // Services keep their credentials as JSON, which must not decide the layout of the other objects. Each check can cost a call.
      if (layout !== 'blob' || adoptsManaged) return;
      await forEachConcurrently(fitting, async (object) => {
        if (await object.obstacle?.()) leftAlone.add(object.key);
      });
    });
  }
  const scores = samples.map(({ weight, keys }) => weight * keys.filter((key) => !leftAlone.has(key)).length);
  return samples[scores.indexOf(Math.max(...scores))]!.definition;
}

/** Those of the first objects that a mirror would write back. */
async function fittingSample(objects: ReadObjects, provider: CloudProvider): Promise<readonly StoredObject[]> {
  const isUnnamed = omitsEnvironments(provider);
  const fitting: StoredObject[] = [];
  let [seen, valueBytes] = [0, 0];
  for await (const object of objects(null, true)) {
    const environment = isUnnamed ? unnamedEnvironment : object.environment;
    if (environment !== null && misfitOf(provider, environment, object) === null) fitting.push(object);
    for (const { value } of object.variables ?? []) valueBytes += value.length;
    if (++seen === sampleObjectsMax || valueBytes >= sampleBytesMax) break;
  }
  return fitting;
}

/** Why a mirror would not write the variables of an object back to it, as a phrase after the key; null if it would. */
export function misfitOf(provider: CloudProvider, environment: string, object: StoredObject): string | null {
  const unfit = unfitReasonOf(object);
  if (unfit !== null) return unfit;
  const [rendered] = provider.render(
    environment,
    object.variables!.map((variable) => ({ ...variable, secret: object.secret })),
  );
  if (rendered?.key !== object.key)
    return `does not fit the names of the mirror, which would write ${rendered?.key ?? 'nothing'} instead`;
  const { content } = rendered;
  return content.kind === 'value' ? null : `cannot be written by the mirror: ${content.refusals[0]?.reason ?? content.reason}`;
}
