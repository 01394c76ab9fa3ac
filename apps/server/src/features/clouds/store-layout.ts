import { type MirrorDefinition, type MirrorLayout, unnamedEnvironment } from '@env-cli/mirroring';
import type { CloudProvider, StoredObject } from '@env-cli/outbox';
import { optionOf } from '@env-cli/provider-common';

import type { OpenStore, ReadObjects } from './store-session.ts';
import { unfitReasonOf } from './stored-content.ts';

/** Number of objects whose values decide the layout. */
const sampleObjectsMax = 200;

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
  'azure-app-configuration': [usual, { ...usual, template: '{variable:colon}' }],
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
  keepsLayout: boolean,
  withStore: WithStore,
): Promise<MirrorDefinition> {
  const candidates = (candidatesOf[requested.provider] ?? []).filter(({ layout }) => !keepsLayout || layout === requested.layout);
  if (candidates.length < 2 || optionOf(requested)('name_template') !== '') return requested;
  let best = { definition: requested, score: 0 };
  for (const { layout, template, weight } of candidates) {
    const options = template === '' ? requested.options : [...requested.options, { key: 'name_template', value: template }];
    const definition = { ...requested, layout, options: options.toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
    const score = weight * (await withStore(definition, (objects, { provider }) => countFitting(objects, provider)));
    if (score > best.score) best = { definition, score };
  }
  return best.definition;
}

async function countFitting(objects: ReadObjects, provider: CloudProvider): Promise<number> {
  const isUnnamed = omitsEnvironments(provider);
  let [seen, fitting] = [0, 0];
  for await (const object of objects(null, true)) {
    const environment = isUnnamed ? unnamedEnvironment : object.environment;
    if (environment !== null && misfitOf(provider, environment, object) === null) fitting++;
    if (++seen === sampleObjectsMax) break;
  }
  return fitting;
}

/** Whether the keys of all environments are the same. */
export function omitsEnvironments(provider: CloudProvider): boolean {
  const keyIn = (environment: string) =>
    provider.render(environment, [{ name: 'A', value: Uint8Array.of(0x30), secret: false }])[0]?.key;
  return keyIn('a') === keyIn('b');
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
