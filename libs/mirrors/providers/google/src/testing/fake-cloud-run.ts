/**
 * Our own fake of the Cloud Run Admin API, for tests without access to Google Cloud. Sources of its rules:
 *
 * - [proto] comments in google/cloud/run/v2 of @google-cloud/run 4.2.0;
 * - [rest] cloud.google.com/run/docs/reference/rest/v2/projects.locations.services/patch;
 * - [names] cloud.google.com/run/docs/configuring/services/environment-variables;
 * - [AIP-154] google.aip.dev/154: a stale etag fails with ABORTED.
 */
import type { RunService, RunVariable } from '../workloads/run-service.ts';
import { type CertificateFiles, FakeRest, type ReceivedRequest, restPageOf, RestRefused } from './fake-rest.ts';

type Fields = Record<string, any>;

/** What becomes of a new revision. Null: it starts, and the next read asks again. */
type Outcome = 'ready' | 'failed' | null;

const place = '/v2/projects/test-project/locations/europe-west1/services';
const reserved = ['PORT', 'K_SERVICE', 'K_REVISION', 'K_CONFIGURATION'];

export class FakeCloudRun extends FakeRest {
  readonly #services = new Map<string, Fields>();
  /** What becomes of a revision with these variables. */
  outcomeOf: (name: string, variables: Readonly<Record<string, string>>) => Outcome = () => 'ready';
  unreachable: readonly string[] = [];

  static start(files: CertificateFiles | null = null): Promise<FakeCloudRun> {
    return new FakeCloudRun(files).listen();
  }

  /** Creates a service, or changes it as another program does. */
  deploy(name: string, variables: Readonly<Record<string, string>> = {}, more: Fields = {}): void {
    const before = this.#services.get(name);
    const template = before?.['template'] ?? { containers: [{ image: 'app', ports: [{ containerPort: 8_080 }], env: [] }] };
    const kept = this.envOf(name).filter((entry) => !Object.hasOwn(variables, entry.name));
    const env = [...kept, ...Object.entries(variables).map(([key, value]) => ({ name: key, value }))];
    const [first, ...others] = template.containers;
    this.#store(name, { ...before, template: { ...template, containers: [{ ...first, env }, ...others] }, ...more });
  }

  serviceOf(name: string): RunService & Fields {
    return this.#services.get(name) as RunService & Fields;
  }

  inspect(name: string) {
    const definition = this.serviceOf(name);
    return { definition, settings: [definition['labels'], { ...definition.template!.containers![0], env: null }] };
  }

  envOf(name: string, container = 0): readonly RunVariable[] {
    return this.#services.get(name)?.['template'].containers[container].env ?? [];
  }

  /** The variables of a service without those that describe a mirror. */
  contentOf(name: string): Readonly<Record<string, string>> {
    const own = this.envOf(name).filter((entry) => !entry.name.startsWith('ENV_CLI_MIRROR_'));
    return Object.fromEntries(own.map((entry) => [entry.name, entry.value ?? JSON.stringify(entry.valueSource)]));
  }

  protected override handle({ method, path, query, body }: ReceivedRequest): object {
    if (method === 'GET' && path === place) {
      const { entries, nextPageToken } = restPageOf([...this.#services.keys()], query);
      const services = entries.map((name) => this.#reconciled(name));
      return { services, ...(nextPageToken === undefined ? {} : { nextPageToken }), unreachable: this.unreachable };
    }
    const name = path.slice(place.length + 1);
    if (!path.startsWith(`${place}/`)) throw new RestRefused(403, 'PERMISSION_DENIED', `Permission denied on ${path}`);
    if (!this.#services.has(name))
      throw new RestRefused(404, 'NOT_FOUND', `Resource '${name}' of kind 'SERVICE' does not exist.`);
    return method === 'PATCH' ? this.#update(name, query, body) : this.#reconciled(name);
  }

  #update(name: string, query: URLSearchParams, body: Fields): object {
    const service = this.#services.get(name)!;
    if (query.get('updateMask') !== 'template')
      throw new RestRefused(400, 'INVALID_ARGUMENT', 'the fake knows only the mask template');
    if (body['etag'] !== service['etag']) throw new RestRefused(409, 'ABORTED', `Conflict for resource '${name}': [AIP-154]`);
    const { revision = '', containers } = body['template'];
    // The name of a revision is unique [proto].
    if (revision !== '') throw new RestRefused(409, 'ALREADY_EXISTS', `Revision named '${revision}' already exists.`);
    for (const entry of containers.flatMap((container: Fields) => container['env'] ?? [])) {
      if (reserved.includes(entry.name))
        throw new RestRefused(400, 'INVALID_ARGUMENT', `reserved: ${entry.name}=${entry.value} [names]`);
      if ((entry.value ?? '').length > 32_768) throw new RestRefused(400, 'INVALID_ARGUMENT', `${entry.value} [proto]`);
    }
    this.#store(name, { ...service, template: body['template'] });
    return { name: `${place.slice(4)}/operations/${name}`, metadata: {}, done: false };
  }

  /** A change of the definition adds 1 to the generation, and starts a new revision [proto: generation, reconciling]. */
  #store(name: string, fields: Fields): void {
    const generation = String(Number(fields['generation'] ?? '0') + 1);
    this.#services.set(name, {
      ...fields,
      name: `${place.slice(4)}/${name}`,
      generation,
      etag: `"etag ${name} ${generation}"`,
      latestCreatedRevision: `${place.slice(4)}/${name}/revisions/${name}-0000${generation}`,
      reconciling: true,
      terminalCondition: { type: 'Ready', state: 'CONDITION_RECONCILING' },
      conditions: [],
    });
  }

  /** The end of a reconciliation, as the comment of `reconciling` describes it [proto]. */
  #reconciled(name: string): object {
    const service = this.#services.get(name)!;
    const outcome = service['reconciling'] === true ? this.outcomeOf(name, this.contentOf(name)) : null;
    if (outcome === null) return service;
    const { reconciling: _reconciling, ...rest } = service;
    const message = `The user-provided container failed to start with ${JSON.stringify(this.contentOf(name))}`;
    const failed = { state: 'CONDITION_FAILED', message };
    const settled =
      outcome === 'ready'
        ? {
            terminalCondition: { type: 'Ready', state: 'CONDITION_SUCCEEDED' },
            observedGeneration: service['generation'],
            latestReadyRevision: service['latestCreatedRevision'],
          }
        : {
            terminalCondition: { ...failed, type: 'Ready', reason: 'REVISION_FAILED' },
            conditions: [{ ...failed, type: 'ConfigurationsReady', revisionReason: 'HEALTH_CHECK_CONTAINER_ERROR' }],
          };
    this.#services.set(name, { ...rest, ...settled });
    return this.#services.get(name)!;
  }
}
