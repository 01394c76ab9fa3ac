import { create } from '@bufbuild/protobuf';
import { Clouds as Service, CloudsAdoptRequestSchema, CloudsSurveyRequestSchema } from '@env-cli/wire';

import type { Calls } from '../calls/calls.ts';
import type { CallOptions } from '../calls/options.ts';
import { numberOf } from '../encoding/numbers.ts';
import type { Environments } from '../environments/environments.ts';
import { EnvCliError } from '../errors/error.ts';
import { type Mirror, type MirrorDefinition, mirrorOf, wireMirror } from '../mirrors/mirror.ts';
import type { MirrorTestAnswer } from '../mirrors/mirror-test.ts';
import type { Mirrors } from '../mirrors/mirrors.ts';
import { type SkippedObject, skippedObjectOf } from './cloud.ts';

/** `timeoutMs` applies to each call. Those that read the store default to 15 minutes. */
export interface CloudAdoptOptions extends CallOptions {
  /** Whether to make the changes. Defaults to false. */
  readonly apply?: boolean;
  /** The folder for the environments. If the names of the objects contain none, the only environment, which defaults to the mirror's name. */
  readonly into?: string;
  /** Only environments whose names in the cluster start with this prefix. */
  readonly prefix?: string;
  /** Names of objects, or of environments in the cluster, that are left alone. */
  readonly exclude?: readonly string[];
  /** Whether the values of the store replace other values of the cluster. Defaults to false: they are a problem. */
  readonly overwrite?: boolean;
  /** With `overwrite`: whether an empty value or a placeholder may replace a secret. Defaults to false. Members of 0.5.0 always allow it, and refuse this option. */
  readonly allowEmpty?: boolean;
  /** Whether variables that only the cluster has are written to the store. Defaults to false: they are a problem. */
  readonly merge?: boolean;
  /** Whether objects that another system manages are adopted too. Defaults to false. */
  readonly managed?: boolean;
  /** Whether a new mirror has the region policy `follow-home`. Defaults to false. */
  readonly followHome?: boolean;
  /** Whether the plan checks the permissions with a temporary object in the store. Defaults to true. */
  readonly probe?: boolean;
  /** The reason for the imports, shown in the history. */
  readonly reason?: string;
  /** Called at the start of a stage and after each environment, with numbers of objects. */
  readonly onProgress?: (progress: { readonly stage: 'plan' | 'import'; readonly done: number; readonly total: number }) => void;
}

export interface AdoptedEnvironment {
  readonly environment: string;
  /** The name in the store. `_` if the names of the objects contain none. */
  readonly storedName: string;
  /** Number of objects that the mirror adopts. */
  readonly adoptedCount: number;
  /** Number of objects that it already owns. */
  readonly ownedCount: number;
  /** Number of objects that it creates for variables that only the cluster has. */
  readonly createdCount: number;
  /** The variables of the cluster that get the value of the store. */
  readonly replacedVariables: readonly string[];
  /** The other mirrors that deliver the imported values too. */
  readonly otherMirrors: readonly string[];
}

/** The plan or the result of an adoption. It contains no values. */
export interface CloudAdoption {
  readonly mirror: Mirror;
  /** Whether the mirror was stored, and the environments without a problem were imported. */
  readonly applied: boolean;
  /** Sorted by name. */
  readonly environments: readonly AdoptedEnvironment[];
  /** The objects that are left alone, sorted by key. */
  readonly skipped: readonly SkippedObject[];
  /** What prevents the adoption, as sentences. */
  readonly problems: readonly string[];
  /** The check of the permissions. Null if there was none. */
  readonly test: MirrorTestAnswer | null;
}

interface Services {
  readonly calls: Calls;
  readonly mirrors: Mirrors;
  readonly environments: Environments;
}

interface Found {
  readonly environment: string;
  readonly name: string;
  readonly keys: readonly string[];
}

interface Survey {
  /** The mirror as the cluster would show it. */
  readonly proposed: Mirror;
  /** The same for requests, in which an empty prefix of the target would select the default of the members. */
  readonly mirror: Mirror;
  readonly current: Mirror | null;
  readonly found: readonly Found[];
  readonly skipped: readonly SkippedObject[];
}

/** Parameter Store needs 7 minutes for the tags of the largest environment. */
const storeMsDefault = 900_000;

/** Refusals that concern one environment. Any other error ends the adoption. */
const environmentCodes: readonly string[] = ['FAILED_PRECONDITION', 'INVALID_ARGUMENT', 'PERMISSION_DENIED', 'ABORTED'];

export async function adopt(
  services: Services,
  requested: Pick<MirrorDefinition, 'name' | 'target'>,
  options: CloudAdoptOptions,
): Promise<CloudAdoption> {
  const { mirrors } = services;
  const survey = await surveyOf(services, requested, options);
  const { proposed, mirror, current } = survey;
  const plan = await visit(services, survey, 'plan', options);
  const hasWork = plan.environments.length > 0;
  const test = hasWork && options.probe !== false ? await mirrors.test(mirror, options) : null;
  const problems = [...plan.problems, ...problemsOfTest(test)];
  if (options.apply !== true || !hasWork || problems.length > 0)
    return { mirror: proposed, applied: false, ...plan, problems, test };
  // An existing mirror must know the spelling of an environment before it selects it. A new one must only see the imported values.
  if (current !== null && hasNewAdoption(mirror, current)) await mirrors.update(mirror, options);
  const result = await visit(services, survey, 'import', options);
  if (current === null) await mirrors.create(mirror, options);
  else if (current.failedCount > 0) await mirrors.retry(mirror.name, options);
  return { mirror: proposed, applied: true, ...result, test };
}

function hasNewAdoption({ adoption }: Mirror, { adoption: before }: Mirror): boolean {
  return adoption?.managed !== (before?.managed ?? false) || adoption.spellings.length !== (before?.spellings.length ?? 0);
}

async function surveyOf(
  { calls, environments }: Services,
  { name, target }: Pick<MirrorDefinition, 'name' | 'target'>,
  options: CloudAdoptOptions,
): Promise<Survey> {
  const { into = '', prefix = '', managed = false, followHome = false, exclude = [], timeoutMs = storeMsDefault } = options;
  const policies = { drift: 'report', adoption: { managed }, regions: followHome ? 'follow-home' : 'home' } as const;
  const request = create(CloudsSurveyRequestSchema, {
    mirror: wireMirror(calls.namespace(options), { name, target, prefix, ...policies }),
    into,
    keepLayout: 'layout' in target,
  });
  const response = await calls.unary(Service.method.survey, request, calls.bounds(options, timeoutMs), {
    repeatable: 'repeatable',
    began: -1,
  });
  const proposed = mirrorOf(response.mirror!);
  const isWholeStore = 'prefix' in target && 'prefix' in proposed.target && proposed.target.prefix === '';
  const mirror = { ...proposed, target: { ...proposed.target, ...(isWholeStore && { prefix: target.prefix }) } };

  const skipped = response.skipped.map(skippedObjectOf);
  const known = new Set([
    ...skipped.map(({ key }) => key),
    ...response.environments.flatMap(({ environment, keys }) => [environment, ...keys]),
  ]);
  const unknown = exclude.find((each) => !known.has(each));
  if (unknown !== undefined)
    throw new EnvCliError({
      reason: 'INVALID_FIELD',
      message: `the store has no object or environment ${unknown} to exclude`,
      next: 'Use a whole name.',
    });
  const found = response.environments.map((each): Found => {
    const isExcluded = (key: string): boolean => exclude.includes(key) || exclude.includes(each.environment);
    skipped.push(...each.keys.filter(isExcluded).map((key) => ({ key, reason: 'is excluded' })));
    return { environment: each.environment, name: each.name, keys: each.keys.filter((key) => !isExcluded(key)) };
  });
  if (response.current !== undefined) return { proposed, mirror, current: mirrorOf(response.current), found, skipped };
  // An environment can have the label from an earlier mirror with this name. The new one would write it to the store.
  const labelled = environments.list({ ...options, prefix: mirror.prefix, selector: mirror.selector, namesOnly: true });
  for await (const each of labelled)
    if (!found.some(({ environment }) => environment === each.name)) found.push({ environment: each.name, name: '', keys: [] });
  return { proposed, mirror, current: null, found: found.toSorted((a, b) => (a.environment < b.environment ? -1 : 1)), skipped };
}

/** Plans or imports the environments, one after the other. */
async function visit(
  { calls }: Services,
  survey: Survey,
  stage: 'plan' | 'import',
  options: CloudAdoptOptions,
): Promise<Pick<CloudAdoption, 'environments' | 'skipped' | 'problems'>> {
  const {
    overwrite = false,
    allowEmpty = false,
    merge = false,
    reason = `adopted by mirror ${survey.mirror.name}`,
    timeoutMs = storeMsDefault,
  } = options;
  const fields = {
    mirror: wireMirror(calls.namespace(options), survey.mirror),
    apply: stage === 'import',
    overwrite,
    allowEmpty,
    merge,
    reason,
  };
  const [environments, problems, skipped]: [AdoptedEnvironment[], string[], SkippedObject[]] = [[], [], [...survey.skipped]];
  const total = survey.found.reduce((sum, { keys }) => sum + keys.length, 0);
  let done = 0;
  options.onProgress?.({ stage, done, total });
  for (const { environment, name: storedName, keys } of survey.found) {
    const request = create(CloudsAdoptRequestSchema, { ...fields, environment, keys: [...keys] });
    try {
      const response = await calls.unary(Service.method.adopt, request, calls.bounds(options, timeoutMs), {
        repeatable: 'repeatable',
        began: -1,
      });
      const { adoptedCount, ownedCount, createdCount, replacedVariables, otherMirrors } = response;
      const counts = {
        adoptedCount: numberOf(adoptedCount),
        ownedCount: numberOf(ownedCount),
        createdCount: numberOf(createdCount),
      };
      if (adoptedCount + ownedCount + createdCount > 0n)
        environments.push({ environment, storedName, ...counts, replacedVariables, otherMirrors });
      skipped.push(...response.skipped.map(skippedObjectOf));
      problems.push(...response.conflicts.map((conflict) => `${environment}: ${conflict}.`));
    } catch (error) {
      if (!(error instanceof EnvCliError) || !environmentCodes.includes(error.code)) throw error;
      problems.push(`${environment}: ${error.message.replace(/\.?$/, '.')}`);
    }
    done += keys.length;
    options.onProgress?.({ stage, done, total });
  }
  return { environments, problems, skipped: skipped.toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
}

function problemsOfTest(test: MirrorTestAnswer | null): readonly string[] {
  return (test?.steps ?? [])
    .filter(({ result }) => result === 'failed')
    .map(({ action, missingPermissions, detail }) => {
      const cause = missingPermissions.length === 0 ? detail : `allow ${missingPermissions.join(', ')}`;
      return `The members cannot ${action} an object in the store: ${cause}.`;
    });
}
