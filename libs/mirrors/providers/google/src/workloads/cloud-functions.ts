import { type ReadCalls, TargetDenial, TargetError, type WriteCalls } from '@env-cli/outbox';
import type { PlatformWorkload, VariableChanges, WorkloadPlatform } from '@env-cli/provider-common';

import { notFound } from '../failure.ts';
import type { GoogleSettings } from '../google-settings.ts';
import { RestApi } from '../rest-api.ts';
import { type FunctionDefinition, functionRolloutOf, functionVariablesOf } from './function-definition.ts';
import { type GoogleWorkloadTarget, serviceNameOf } from './google-workloads.ts';
import { type Operation, requireAll, requireStarted } from './operation.ts';
import { lastPartOf } from './run-service.ts';

/** Time between two checks of a deployment by another program, in milliseconds. */
const deploymentCheckMs = 10_000;
/** Number of functions that the mirror asks for in a page. */
const pageSize = 100;
/** Maximum number of functions whose last update is remembered. */
const updatesMax = 1_000;

/** The last update of a function by this process. */
interface Update {
  readonly operation: string;
  /** The version of the function before the update. */
  readonly replaced: string;
  /** All variables of the function, as the update requests them. */
  readonly variables: PlatformWorkload['variables'];
  state: 'running' | 'succeeded' | 'failed';
  /** The version after the update. Null: not read yet. */
  version: string | null;
}

interface DescribedFunction extends PlatformWorkload {
  readonly definition: FunctionDefinition;
}

interface FunctionPage {
  readonly functions?: readonly FunctionDefinition[];
  readonly nextPageToken?: string;
  readonly unreachable?: readonly string[];
}

/**
 * The functions of the second generation in a project and region.
 *
 * An update starts a build, and its operation ends after some minutes. Google does not document which variables a function has until then, and after a
 * failed update. The mirror therefore follows the operation, and describes a function as the update requests it. Otherwise it could repeat a failing
 * update without end.
 */
export class CloudFunctions implements WorkloadPlatform<DescribedFunction> {
  readonly noun = 'function';
  readonly #target: GoogleWorkloadTarget;
  readonly #api: RestApi;
  readonly #updates = new Map<string, Update>();

  constructor(target: GoogleWorkloadTarget, settings: GoogleSettings) {
    this.#target = target;
    this.#api = new RestApi('cloudfunctions', target, settings);
  }

  async describe(name: string, calls: ReadCalls): Promise<DescribedFunction | null> {
    const update = this.#updates.get(name) ?? null;
    // Before the function, so that the function has the result of an operation that has ended.
    if (update?.state === 'running') update.state = await this.#stateOf(update, calls);
    const definition = await this.#find(name, calls);
    if (definition === null) return null;
    if (definition.environment === 'GEN_1') {
      throw new TargetError('refused', `${name} is a function of the first generation, which cannot be a target`);
    }
    const { updateTime: version = '' } = definition;
    const described = (variables: PlatformWorkload['variables'], rest: Pick<PlatformWorkload, 'replaced' | 'rollout'>) => {
      const references = new Set([...variables].filter(([, value]) => value === null).map(([key]) => key));
      return { definition, version, variables, references, ...rest };
    };
    const rollout = functionRolloutOf(definition);
    if (update === null) return described(functionVariablesOf(definition), { replaced: null, rollout });
    const { replaced } = update;
    if (update.state === 'running') {
      return described(update.variables, {
        replaced,
        rollout: { state: 'progressing', progress: 'Google builds and deploys it' },
      });
    }
    update.version ??= version;
    // No version is empty, so an empty one says that another program made the last change.
    if (update.version !== version) return described(functionVariablesOf(definition), { replaced: '', rollout });
    if (update.state === 'succeeded') return described(functionVariablesOf(definition), { replaced, rollout });
    return described(update.variables, { replaced, rollout: { state: 'failed', progress: 'its build or deployment failed' } });
  }

  async change(name: string, workload: DescribedFunction, changes: VariableChanges, calls: WriteCalls): Promise<void> {
    const { definition, version, rollout } = workload;
    if (rollout.state === 'progressing') {
      throw new TargetError('in-progress', `the function ${name} is being deployed`, deploymentCheckMs);
    }
    const variables = new Map([...workload.variables].filter(([each]) => !changes.remove.has(each)));
    for (const [each, value] of changes.set) variables.set(each, value);
    const { secretEnvironmentVariables: secrets = [] } = definition.serviceConfig ?? {};
    const kept = secrets.filter(({ key }) => variables.get(key) === null);
    const environmentVariables = Object.fromEntries([...variables].filter(([, value]) => value !== null));
    const serviceConfig =
      kept.length === secrets.length ? { environmentVariables } : { environmentVariables, secretEnvironmentVariables: kept };
    const call = {
      method: 'PATCH',
      path: `${this.#parent}/${lastPartOf(definition.name)}`,
      query: {
        updateMask: Object.keys(serviceConfig)
          .map((field) => `serviceConfig.${field}`)
          .join(','),
      },
      body: { name: definition.name, serviceConfig },
      doing: `changing the function ${name}`,
    } as const;
    // If the response is lost, the mirror does not know the operation.
    this.#updates.delete(name);
    const { response } = await calls
      .write((signal) => this.#api.attempt<Operation>(call, signal), 'write')
      .catch((error: unknown) => Promise.reject(withAccounts(error, definition)));
    requireStarted(response!, call.doing);
    this.#updates.set(name, { operation: response!.name, replaced: version, variables, state: 'running', version: null });
    if (this.#updates.size > updatesMax) this.#updates.delete(this.#updates.keys().next().value!);
  }

  async *list(calls: ReadCalls): AsyncGenerator<{ readonly name: string; readonly variables: PlatformWorkload['variables'] }> {
    let pageToken = '';
    do {
      const query = { pageSize: String(pageSize), ...(pageToken === '' ? {} : { pageToken }) };
      const call = { method: 'GET', path: this.#parent, query, doing: 'listing the functions' } as const;
      const { response } = await calls.read((signal) => this.#api.attempt<FunctionPage>(call, signal));
      requireAll(response!);
      for (const definition of response!.functions ?? []) {
        if (definition.environment !== 'GEN_1')
          yield { name: this.#keyOf(lastPartOf(definition.name)), variables: functionVariablesOf(definition) };
      }
      pageToken = response!.nextPageToken ?? '';
    } while (pageToken !== '');
  }

  async close(): Promise<void> {}

  get #parent(): string {
    const { project, location } = this.#target;
    return `v2/projects/${project}/locations/${location}/functions`;
  }

  /**
   * Versions up to 0.5.0 spelled the whole template as the name of a service, and their mirrors must keep their functions. That spelling hides no
   * other target: two such functions of the second generation would need the same service.
   */
  async #find(name: string, calls: ReadCalls): Promise<FunctionDefinition | null> {
    let found: FunctionDefinition | null = null;
    for (const each of new Set([serviceNameOf(name), name])) {
      const call = {
        method: 'GET',
        path: `${this.#parent}/${each}`,
        doing: `reading the function ${name}`,
        expected: [notFound],
      } as const;
      const { response } = await calls.read((signal) => this.#api.attempt<FunctionDefinition>(call, signal));
      if (response !== null && response.environment !== 'GEN_1') return response;
      found ??= response;
    }
    return found;
  }

  /** The name of a function in the spelling of the template that finds it. */
  #keyOf(name: string): string {
    for (const [index, names] of this.#target.serviceNames.entries()) {
      const environment = names.environmentOf(name) ?? '';
      if (names.key(environment, '') === name) return this.#target.names[index]!.key(environment, '');
    }
    return name;
  }

  async #stateOf({ operation }: Update, calls: ReadCalls): Promise<Update['state']> {
    const call = { method: 'GET', path: `v2/${operation}`, doing: 'reading an operation', expected: [notFound] } as const;
    const { response } = await calls.read((signal) => this.#api.attempt<Operation>(call, signal));
    // Google forgets operations after some time. The state of the function then says whether it works.
    if (response === null) return 'succeeded';
    if (response.done !== true) return 'running';
    return response.error === undefined ? 'succeeded' : 'failed';
  }
}

/** Google denies an update with the same code if the member must not act as one of the function's accounts. */
function withAccounts(error: unknown, { serviceConfig, buildConfig }: FunctionDefinition): unknown {
  if (!(error instanceof TargetDenial)) return error;
  const accounts = [serviceConfig?.serviceAccountEmail, buildConfig?.serviceAccount];
  const [runs, builds] = accounts.map((account) => lastPartOf(account || 'the default account of the project'));
  const needs = `An update also needs roles/iam.serviceAccountUser on the accounts that run the function (${runs}) and build it (${builds})`;
  return new TargetDenial(new TargetError(error.class, `${error.message}. ${needs}`), error.permission);
}
