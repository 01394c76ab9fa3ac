/**
 * Our own fake of the Cloud Functions API, for tests without access to Google Cloud. Sources of its rules:
 *
 * - [proto] comments in google/cloud/functions/v2/functions.proto of @google-cloud/functions 5.1.0;
 * - [rest] cloud.google.com/functions/docs/reference/rest/v2/projects.locations.functions/patch.
 *
 * Google does not document which variables a function has after a failed update, so the fake can do both.
 */
import type { FunctionDefinition } from '../workloads/function-definition.ts';
import { type CertificateFiles, FakeRest, type ReceivedRequest, restPageOf, RestRefused } from './fake-rest.ts';

type Fields = Record<string, any>;

const place = '/v2/projects/test-project/locations/europe-west1';
const masks = ['serviceConfig.environmentVariables', 'serviceConfig.secretEnvironmentVariables'];

export class FakeCloudFunctions extends FakeRest {
  readonly #functions = new Map<string, Fields>();
  readonly #operations = new Map<string, { readonly name: string; readonly before: Fields; result: Fields | null }>();
  #seconds = 0;
  /** What becomes of an update with these variables. Null: it is not complete yet, and the next read asks again. */
  outcomeOf: (variables: Readonly<Record<string, string>>) => 'active' | 'failed' | null = () => 'active';
  /** Whether a function has its previous variables again after a failed update. */
  isRestoredAfterFailure = false;
  unreachable: readonly string[] = [];

  static start(files: CertificateFiles | null = null): Promise<FakeCloudFunctions> {
    return new FakeCloudFunctions(files).listen();
  }

  /** Creates a function, or changes it as another program does. */
  deploy(name: string, variables: Readonly<Record<string, string>> = {}, more: Fields = {}): void {
    const before = this.#functions.get(name) ?? {};
    const config = before['serviceConfig'] ?? { availableMemory: '256M', allTrafficOnLatestRevision: true };
    const environmentVariables = { ...config.environmentVariables, ...variables };
    const state = { environment: 'GEN_2', state: 'ACTIVE' };
    this.#store(name, { ...before, ...state, serviceConfig: { ...config, environmentVariables }, ...more });
  }

  functionOf(name: string): FunctionDefinition & Fields {
    return this.#functions.get(name) as FunctionDefinition & Fields;
  }

  inspect(name: string) {
    const definition = this.functionOf(name);
    return { definition, settings: [definition['labels'], { ...definition.serviceConfig, environmentVariables: null }] };
  }

  /** The variables of a function without those that describe a mirror. */
  contentOf(name: string): Readonly<Record<string, string>> {
    const variables: Record<string, string> = this.#functions.get(name)?.['serviceConfig'].environmentVariables ?? {};
    return Object.fromEntries(Object.entries(variables).filter(([key]) => !key.startsWith('ENV_CLI_MIRROR_')));
  }

  protected override handle({ method, path, query, body }: ReceivedRequest): object {
    for (const id of this.#operations.keys()) this.#advance(id);
    if (path === `${place}/functions`) {
      const { entries, nextPageToken } = restPageOf([...this.#functions.values()], query);
      return { functions: entries, ...(nextPageToken === undefined ? {} : { nextPageToken }), unreachable: this.unreachable };
    }
    const name = path.slice(path.lastIndexOf('/') + 1);
    if (path === `${place}/operations/${name}`)
      return { name: path.slice(4), metadata: {}, ...this.#operations.get(name)?.result };
    const definition = this.#functions.get(name);
    if (definition === undefined) throw new RestRefused(404, 'NOT_FOUND', `Resource '${path}' was not found`);
    return method === 'PATCH' ? this.#update(name, definition, query.get('updateMask') ?? '', body) : definition;
  }

  #update(name: string, definition: Fields, updateMask: string, body: Fields): object {
    if (!updateMask.split(',').every((field) => masks.includes(field))) {
      throw new RestRefused(400, 'INVALID_ARGUMENT', `the fake does not know the mask ${updateMask}`);
    }
    if (definition['state'] === 'DEPLOYING') {
      throw new RestRefused(409, 'ABORTED', `An operation on function ${name} is already in progress.`);
    }
    const id = `operation-${this.#operations.size}`;
    this.#operations.set(id, { name, before: definition, result: null });
    const serviceConfig = { ...definition['serviceConfig'], ...body['serviceConfig'] };
    this.#store(name, { ...definition, serviceConfig, state: 'DEPLOYING' });
    return { name: `${place.slice(4)}/operations/${id}`, metadata: {} };
  }

  /** Ends an operation, and the deployment of its function. */
  #advance(id: string): void {
    const operation = this.#operations.get(id)!;
    const { name, before } = operation;
    if (operation.result !== null) return;
    const outcome = this.outcomeOf(this.contentOf(name));
    if (outcome === null) return;
    const message = `Container Healthcheck failed with ${JSON.stringify(this.contentOf(name))}`;
    operation.result = outcome === 'active' ? { done: true, response: {} } : { done: true, error: { code: 3, message } };
    if (outcome === 'active') this.#store(name, { ...this.#functions.get(name), state: 'ACTIVE', stateMessages: [] });
    else if (this.isRestoredAfterFailure) this.#store(name, { ...before, state: 'ACTIVE' });
    else
      this.#store(name, {
        ...this.#functions.get(name),
        state: 'FAILED',
        stateMessages: [{ type: 'HealthCheckFailed', message }],
      });
  }

  #store(name: string, fields: Fields): void {
    const updateTime = new Date(++this.#seconds * 1_000).toISOString();
    this.#functions.set(name, { ...fields, name: `${place.slice(4)}/functions/${name}`, updateTime });
  }
}
