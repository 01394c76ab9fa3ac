import { type MirrorDefinition, type MirrorLayout, mirrorsCollide, unnamedEnvironment } from '@env-cli/mirroring';
import { type CloudProvider, omitsEnvironments, type StoredObject } from '@env-cli/outbox';
import { forEachConcurrently, optionOf } from '@env-cli/provider-common';
import { formatCount, shellWord } from '@env-cli/support';

import type { OtherMirrors } from '../mirrors/definitions/proposed-mirror.ts';
import type { OpenStore, ReadObjects } from './store-session.ts';
import { unfitReasonOf } from './stored-content.ts';

/** Number of objects whose values decide the layout. */
const sampleObjectsMax = 200;
/** A sample ends earlier if its values reach this size, because a request can read only 8 MiB. */
const sampleBytesMax = 4 * 1024 * 1024;
/** Maximum number of environments in which an adoptable object is sought. */
const environmentsMax = 20;

interface Candidate {
  readonly layout: MirrorLayout;
  readonly template: string;
  /** Set for the default template of the store, which a definition omits. */
  readonly isDefault?: true;
}

const blobs: Candidate = { layout: 'blob', template: '{environment}', isDefault: true };
const named = (template: string): Candidate => ({ layout: 'per-variable', template });
const usual = (template: string): Candidate => ({ ...named(template), isDefault: true });
const folders = usual('{environment}/{variable}');

/** The stores that have several common layouts. The first one wins a tie, because it finds more structure. */
const candidatesOf: Readonly<Record<string, readonly Candidate[]>> = {
  'aws-ssm': [blobs, folders, named('{variable}')],
  'aws-secrets-manager': [blobs, folders, named('{variable}')],
  'azure-key-vault': [blobs, usual('{environment}--{variable:kebab}'), named('{variable:kebab}')],
  'azure-app-configuration': [named('{variable:colon}'), usual('{variable}')],
  'gcp-secret-manager': [blobs, usual('{environment}--{variable}'), named('{variable}')],
  'consul-kv': [blobs, folders],
};

/** Opens the store of a definition. */
export type WithStore = <T>(
  definition: MirrorDefinition,
  work: (objects: ReadObjects, store: OpenStore) => Promise<T>,
) => Promise<T>;

interface Sample {
  readonly candidate: Candidate;
  readonly definition: MirrorDefinition;
  /** Number of objects that the layout adopts. */
  readonly count: number;
  readonly isPartial: boolean;
}

export interface LayoutChoices {
  readonly keepsLayout: boolean;
  readonly adoptsManaged: boolean;
  /** The start of each name template. Defaults to none. */
  readonly folder?: string;
}

export interface LaidOut {
  readonly definition: MirrorDefinition;
  readonly notes: readonly string[];
}

/** Chooses the layout that adopts the most objects, alone or beside a second mirror. The notes name the others that fit. */
export async function withBestLayout(
  requested: MirrorDefinition,
  { keepsLayout, adoptsManaged, folder = '' }: LayoutChoices,
  { overlapOf }: Pick<OtherMirrors, 'overlapOf'>,
  withStore: WithStore,
): Promise<LaidOut> {
  const candidates = (candidatesOf[requested.provider] ?? [])
    .filter(({ layout }) => !keepsLayout || layout === requested.layout)
    .map((candidate) => ({ candidate, definition: withLayout(requested, candidate, folder) }));
  if (optionOf(requested)('name_template') !== '') return { definition: requested, notes: [] };
  if (candidates.length < 2) return { definition: folder === '' ? requested : candidates[0]!.definition, notes: [] };
  const free = candidates.filter(({ definition }) => overlapOf(definition) === null);
  const samples = await samplesOf(free, adoptsManaged, withStore);
  // A prefix selects the environments of only one mirror.
  const partnerOf = ({ definition }: Sample) =>
    samples.find((each) => requested.prefix === '' && !mirrorsCollide(each.definition, definition));
  const totalOf = (sample: Sample): number => sample.count + (partnerOf(sample)?.count ?? 0);
  const [best, ...others] = samples.toSorted((a, b) => totalOf(b) - totalOf(a) || b.count - a.count);
  if (best === undefined) return { definition: candidates.find(({ candidate }) => candidate !== blobs)!.definition, notes: [] };
  return { definition: best.definition, notes: others.filter((each) => each.count > 0 && each !== partnerOf(best)).map(noteOf) };
}

/** The definition with each common layout of its store. `folder` is the start of each name template, and can be empty. */
export function layoutsOf(definition: MirrorDefinition, folder: string): readonly MirrorDefinition[] {
  // The command for a second mirror names its template, because it would otherwise choose a layout again.
  return (candidatesOf[definition.provider] ?? []).map(({ layout, template }) =>
    withLayout(definition, { layout, template }, folder),
  );
}

function withLayout(definition: MirrorDefinition, { layout, template, isDefault }: Candidate, folder: string): MirrorDefinition {
  const others = definition.options.filter(({ key }) => key !== 'name_template');
  const options = isDefault && folder === '' ? others : [...others, { key: 'name_template', value: `${folder}${template}` }];
  return { ...definition, layout, options: options.toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
}

function noteOf({ candidate, count, isPartial }: Sample): string {
  const objects = `${isPartial ? 'at least ' : ''}${formatCount(count, 'object')}`;
  return candidate === blobs
    ? `The alternative --layout blob fits ${objects}, and makes a variable of each JSON field.`
    : `The alternative --name-template ${shellWord(candidate.template)} fits ${objects}.`;
}

/** Leaves out the layouts that fit no object. */
async function samplesOf(
  candidates: readonly Pick<Sample, 'candidate' | 'definition'>[],
  adoptsManaged: boolean,
  withStore: WithStore,
): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  // Each check can cost a call.
  const adoptable = new Map<string, boolean>();
  for (const { candidate, definition } of candidates) {
    await withStore(definition, async (objects, { provider }) => {
      const { fitting, isPartial } = await fittingSample(objects(null, true), provider);
      await forEachConcurrently(fitting, async (object) => {
        if (!adoptable.has(object.key)) adoptable.set(object.key, await isAdoptable(object, adoptsManaged));
      });
      const count = fitting.filter(({ key }) => adoptable.get(key)).length;
      if (fitting.length > 0) samples.push({ candidate, definition, count, isPartial });
    });
  }
  return samples;
}

/** What a mirror finds in its first environments: an object that it can adopt, only others with fitting names, or nothing. */
export function findingOf(
  definition: MirrorDefinition,
  adoptsManaged: boolean,
  withStore: WithStore,
): Promise<'adoptable' | 'obstacles' | 'nothing'> {
  return withStore(definition, async (objects, { provider }) => {
    const environments = new Set<string>();
    for await (const { environment } of objects(null, false)) {
      if (!isEnvironment(environment) || environments.has(environment)) continue;
      for (const object of (await fittingSample(objects(environment, true), provider)).fitting)
        if (await isAdoptable(object, adoptsManaged)) return 'adoptable';
      if (environments.add(environment).size === environmentsMax) break;
    }
    return environments.size > 0 ? 'obstacles' : 'nothing';
  });
}

/** The `/` at the start of a name belongs to the name template of another mirror. */
function isEnvironment(name: string | null): name is string {
  return name !== null && !name.startsWith('/');
}

export async function isAdoptable(object: StoredObject, adoptsManaged: boolean): Promise<boolean> {
  const obstacle = (await object.obstacle?.()) ?? null;
  return obstacle === null || (adoptsManaged && 'manager' in obstacle);
}

/** Those of the first objects that a mirror would write back. */
async function fittingSample(
  objects: AsyncIterable<StoredObject>,
  provider: CloudProvider,
): Promise<{ readonly fitting: readonly StoredObject[]; readonly isPartial: boolean }> {
  const isUnnamed = omitsEnvironments(provider);
  const fitting: StoredObject[] = [];
  let [seen, valueBytes] = [0, 0];
  for await (const object of objects) {
    const environment = isUnnamed ? unnamedEnvironment : object.environment;
    if (isEnvironment(environment) && misfitOf(provider, environment, object) === null) fitting.push(object);
    for (const { value } of object.variables ?? []) valueBytes += value.length;
    if (++seen === sampleObjectsMax || valueBytes >= sampleBytesMax) return { fitting, isPartial: true };
  }
  return { fitting, isPartial: false };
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
