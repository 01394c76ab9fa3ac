import { create } from '@bufbuild/protobuf';
import {
  adoptionCallMsMax,
  type AdoptionCalls,
  type AdoptionChoices,
  type AdoptionListener,
  type AdoptionReport,
  executeAdoption,
  planAdoption,
  probeAdoption,
  UnknownExclusion,
} from '@env-cli/adoption';
import {
  Clouds as Service,
  Mirrors as MirrorsService,
  MirrorsCreateRequestSchema,
  MirrorsTestRequestSchema,
  MirrorsUpdateRequestSchema,
} from '@env-cli/wire';

import type { Calls } from '../calls/calls.ts';
import type { CallOptions } from '../calls/options.ts';
import type { Environments } from '../environments/environments.ts';
import { EnvCliError } from '../errors/error.ts';
import { type Mirror, type MirrorDefinition, mirrorOf, wireMirror } from '../mirrors/mirror.ts';
import { type MirrorTestAnswer, mirrorTestOf } from '../mirrors/mirror-test.ts';
import type { Mirrors } from '../mirrors/mirrors.ts';
import type { SkippedObject } from './cloud.ts';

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
  /** With `overwrite`: whether an empty value or a placeholder may replace a secret. Defaults to false. */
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
  /** What a user should know, such as other layouts that fit, as sentences. */
  readonly notes: readonly string[];
  /** The command line that plans a second mirror, for objects whose names do not fit this one. It lacks `exclude`. Empty if there are none. */
  readonly restCommand: string;
  /** The check of the permissions. Null if there was none. */
  readonly test: MirrorTestAnswer | null;
}

interface Services {
  readonly calls: Calls;
  readonly mirrors: Mirrors;
  readonly environments: Environments;
}

export async function adopt(
  services: Services,
  { name, target }: Pick<MirrorDefinition, 'name' | 'target'>,
  options: CloudAdoptOptions,
): Promise<CloudAdoption> {
  const namespace = services.calls.namespace(options);
  const choices: AdoptionChoices = {
    namespace,
    name,
    target: wireMirror(namespace, { name, target }).target!,
    keepLayout: 'layout' in target,
    into: options.into ?? '',
    prefix: options.prefix ?? '',
    exclude: options.exclude ?? [],
    overwrite: options.overwrite ?? false,
    allowEmpty: options.allowEmpty ?? false,
    merge: options.merge ?? false,
    managed: options.managed ?? false,
    followHome: options.followHome ?? false,
    reason: options.reason,
  };
  const calls = adoptionCallsOf(services, options);
  const listener: AdoptionListener = (progress) => options.onProgress?.(progress);
  const plan = await planAdoption(calls, choices, listener).catch((error: unknown) => {
    if (!(error instanceof UnknownExclusion)) throw error;
    throw new EnvCliError({ reason: 'INVALID_FIELD', message: error.message, next: 'Use a whole name.' });
  });
  const hasWork = plan.environments.length > 0;
  const probe = hasWork && options.probe !== false ? await probeAdoption(calls, plan) : null;
  const planned: AdoptionReport = { ...plan, problems: [...plan.problems, ...(probe?.problems ?? [])] };
  const applied = options.apply === true && hasWork && planned.problems.length === 0;
  const { environments, problems, skipped } = applied ? await executeAdoption(calls, plan, listener) : planned;
  const test = probe && mirrorTestOf(probe.test);
  const { proposed, restCommand } = plan.survey;
  return { mirror: mirrorOf(proposed), applied, environments, problems, skipped, notes: plan.notes ?? [], restCommand, test };
}

function adoptionCallsOf({ calls, mirrors, environments }: Services, options: CallOptions): AdoptionCalls {
  const inStore = () => calls.bounds(options, options.timeoutMs ?? adoptionCallMsMax);
  const [once, repeatable] = [
    { repeatable: 'once', began: null },
    { repeatable: 'repeatable', began: null },
  ] as const;
  return {
    survey: (request) => calls.unary(Service.method.survey, request, inStore(), { ...repeatable, began: -1 }),
    adopt: (request) => calls.unary(Service.method.adopt, request, inStore(), { ...repeatable, began: -1 }),
    selectedBy: async ({ prefix, selector }) => {
      const names: string[] = [];
      for await (const { name } of environments.list({ ...options, prefix, selector, namesOnly: true })) names.push(name);
      return names;
    },
    test: (definition) => {
      const request = create(MirrorsTestRequestSchema, { namespace: definition.namespace, name: definition.name, definition });
      return calls.unary(MirrorsService.method.test, request, inStore(), repeatable);
    },
    create: (mirror) =>
      calls.unary(MirrorsService.method.create, create(MirrorsCreateRequestSchema, { mirror }), calls.bounds(options), once),
    update: (mirror) =>
      calls.unary(
        MirrorsService.method.update,
        create(MirrorsUpdateRequestSchema, { mirror }),
        calls.bounds(options),
        repeatable,
      ),
    retry: ({ name }) => mirrors.retry(name, options),
    refusalOf: (error) => (error instanceof EnvCliError ? error : null),
  };
}
