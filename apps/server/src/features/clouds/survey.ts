import { defaultLimits, validateEnvironmentName, validateLabelKey } from '@env-cli/environments';
import {
  type Adoption,
  adoptionLabelOf,
  clusterSpellingOf,
  type MirrorDefinition,
  StoredNames,
  unnamedEnvironment,
} from '@env-cli/mirroring';
import { isProbeEnvironment, omitsEnvironments } from '@env-cli/outbox';
import type { CloudsSurveyRequest } from '@env-cli/wire';

import { invalid } from '../../calls/errors/refusal.ts';
import { selectorOf } from '../../calls/requests/selector.ts';
import { isSpelling } from '../mirrors/definitions/adoption.ts';
import { type OtherMirrors, type ProposedMirror, requireNoOverlap } from '../mirrors/definitions/proposed-mirror.ts';
import { terraformNotesOf } from './adoption-notes.ts';
import { settingsNotesOf } from './common-settings.ts';
import { withBestNames } from './slash-names.ts';
import type { WithStore } from './store-layout.ts';
import type { SkippedObject } from './stored-content.ts';

/** Maximum size of the names and reasons of a survey, so that its response fits into a message. */
const surveyBytesMax = 3 * 1024 * 1024;

const noAdoption: Adoption = { managed: false, encrypt: false, omittedPrefix: '', spellings: [] };

export interface Survey {
  readonly definition: MirrorDefinition;
  readonly environments: { readonly environment: string; readonly name: string; readonly keys: string[] }[];
  readonly skipped: SkippedObject[];
  readonly notes: string[];
}

/** Lists a store, and proposes the definition of a mirror that keeps its names. */
export async function surveyStore(
  { definition: requested, current }: ProposedMirror,
  { mirror, into, keepLayout }: CloudsSurveyRequest,
  otherMirrors: OtherMirrors,
  withStore: WithStore,
): Promise<Survey> {
  // The cluster accepts no target key that ends with an empty part.
  if (requested.provider === 'consul-kv' && requested.targetKey.endsWith('/'))
    throw invalid('mirror.target', 'must name its datacenter to cover all keys of Consul: add --datacenter, or use a prefix');
  const { adoption: given = noAdoption, ...plain } = current?.definition ?? requested;
  const managed = given.managed || requested.adoption?.managed === true;
  const { definition: laidOut, notes } =
    current === null
      ? await withBestNames(plain, { mirror, keepsLayout: keepLayout, adoptsManaged: managed }, otherMirrors, withStore)
      : { definition: plain, notes: [] };
  requireNoOverlap(otherMirrors, laidOut);
  const { keysByName, skipped, isUnnamed, hasPlain } = await listNames(laidOut, withStore);
  const { omittedPrefix, ...selection } =
    current === null ? selectionOf(requested, into, isUnnamed) : { omittedPrefix: given.omittedPrefix, prefix: plain.prefix };

  const spellings = new Set(given.spellings);
  const byEnvironment = Map.groupBy(keysByName.keys(), clusterSpellingOf);
  const environments: Survey['environments'] = [];
  for (const [name, keys] of keysByName) {
    const spelled = clusterSpellingOf(name);
    const environment = new StoredNames({ omittedPrefix, spellings: [name] }).inCluster(name) ?? '';
    const known = given.spellings.find((each) => clusterSpellingOf(each) === spelled);
    const rival = known === name ? undefined : (known ?? byEnvironment.get(spelled)!.find((each) => each !== name));
    const reason = nameProblemOf(
      { name, environment, rival },
      requested.prefix.startsWith(selection.prefix) ? requested.prefix : selection.prefix,
    );
    if (reason !== null) skipped.push(...keys.map((key) => ({ key, reason })));
    else {
      environments.push({ environment, name, keys: keys.toSorted() });
      if (name !== spelled && environment !== omittedPrefix) spellings.add(name);
    }
  }
  if (JSON.stringify([environments, skipped]).length > surveyBytesMax)
    throw invalid('mirror.target', `has names of more than ${surveyBytesMax} bytes: use a longer prefix`);
  const definition = {
    ...(current === null && hasPlain ? withPlainParameters(laidOut) : laidOut),
    ...selection,
    adoption: { ...given, managed, omittedPrefix, spellings: [...spellings].toSorted() },
  };
  const found = new Set(environments.flatMap(({ keys }) => keys));
  // An existing mirror ignores the options of a repeated adoption.
  const settings =
    current === null
      ? await withStore(laidOut, (objects) =>
          settingsNotesOf(definition, found, objects(isUnnamed ? unnamedEnvironment : null, false)),
        )
      : [];
  return {
    definition,
    environments: environments.toSorted((a, b) => (a.environment < b.environment ? -1 : 1)),
    skipped,
    notes: [...notes, ...settings, ...terraformNotesOf(laidOut)],
  };
}

interface Listed {
  /** By the name of the environment in the store. */
  readonly keysByName: ReadonlyMap<string, readonly string[]>;
  readonly skipped: SkippedObject[];
  readonly isUnnamed: boolean;
  readonly hasPlain: boolean;
}

function listNames(definition: MirrorDefinition, withStore: WithStore): Promise<Listed> {
  return withStore(definition, async (objects, { provider }) => {
    const listed = {
      keysByName: new Map<string, string[]>(),
      skipped: [] as SkippedObject[],
      isUnnamed: omitsEnvironments(provider),
      hasPlain: false,
    };
    for await (const { key, environment, problem, secret } of objects(null, false)) {
      listed.hasPlain ||= !secret;
      const name = listed.isUnnamed ? unnamedEnvironment : environment;
      if (name === null) listed.skipped.push({ key, reason: problem ?? 'has no environment in its name' });
      else if (listed.keysByName.has(name)) listed.keysByName.get(name)!.push(key);
      else listed.keysByName.set(name, [key]);
    }
    return listed;
  });
}

/** Readers of a store with `String` parameters may not decrypt. A plain variable that is new or returns must have that type too. */
function withPlainParameters(definition: MirrorDefinition): MirrorDefinition {
  if (definition.provider !== 'aws-ssm') return definition;
  const options = [...definition.options.filter(({ key }) => key !== 'encryption'), { key: 'encryption', value: 'secrets' }];
  return { ...definition, options: options.toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
}

/** The environments of a new mirror. */
function selectionOf(
  { name, prefix }: MirrorDefinition,
  into: string,
  isUnnamed: boolean,
): Pick<MirrorDefinition, 'prefix' | 'labels'> & { readonly omittedPrefix: string } {
  const isFolder = into === '' || into.endsWith('/');
  const [whole, folder] = isFolder ? [`${into}${name}`, into] : [into, `${into}/`];
  const omittedPrefix = isUnnamed ? whole : folder;
  if (!prefix.startsWith(omittedPrefix) && !omittedPrefix.startsWith(prefix))
    throw invalid('mirror.prefix', `selects nothing, because all adopted environments start with ${omittedPrefix}`);
  const violation = validateLabelKey(adoptionLabelOf(name));
  if (violation?.kind === 'invalid')
    throw invalid('mirror.name', `gives the label ${adoptionLabelOf(name)}, which ${violation.problem}`);
  const labels = selectorOf(adoptionLabelOf(name), 'mirror.name');
  return { omittedPrefix, labels, prefix: prefix.length > omittedPrefix.length ? prefix : omittedPrefix };
}

function nameProblemOf(
  { name, environment, rival }: { readonly name: string; readonly environment: string; readonly rival: string | undefined },
  prefix: string,
): string | null {
  if (isProbeEnvironment(name)) return 'is the probe of an interrupted test';
  if (name.startsWith('/')) return 'starts with /, and the names of this mirror do not';
  if (!isSpelling(name) || validateEnvironmentName(environment, defaultLimits) !== null)
    return 'has no valid name for an environment';
  if (!environment.startsWith(prefix)) return `is outside of the prefix ${prefix}`;
  return rival === undefined ? null : `collides: ${name} and ${rival} would both become ${environment}`;
}
