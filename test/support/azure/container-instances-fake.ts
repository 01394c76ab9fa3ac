/**
 * Our own fake of the container groups of Azure Container Instances. It is written from the documentation of Microsoft and from the types of
 * `@azure/arm-containerinstance` 9.1. Nothing here was compared with a real container group. The sources of its rules:
 *
 * - paths and fields: "Container Groups - Create Or Update" in the REST reference
 * - a write replaces the group and restarts its containers, some properties cannot change: "Update containers in Azure Container Instances"
 * - the code of a refused change: MicrosoftDocs/azure-docs#31168
 * - values that are never returned, and a write without them fails: Azure/azure-libraries-for-java#856
 * - `provisioningState` and the states of groups and containers: "Azure Container Instances states"
 * - 409 during another operation: "Container group remains in transitioning state"
 * - names of variables: Azure/azure-rest-api-specs#19173
 * - properties that Azure returns and refuses in a write: Azure/terraform-provider-azapi#993
 * - a list has no `instanceView`: cloud-custodian/cloud-custodian#4533
 */
import { azureError, type FakeRequest, type FakeResource, type FakeResponse } from './fake-http.ts';

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly secureValue?: string;
  readonly secureValueReference?: string;
}

interface Container {
  readonly name: string;
  readonly properties: { readonly image: string; readonly environmentVariables?: readonly Variable[] } & Readonly<
    Record<string, unknown>
  >;
}

/** A container group as a client creates it. */
export interface GroupDefinition {
  readonly location?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly properties: {
    readonly osType?: string;
    readonly restartPolicy?: string;
    readonly containers: readonly Container[];
    readonly imageRegistryCredentials?: readonly { readonly server: string; readonly password?: string }[];
  } & Readonly<Record<string, unknown>>;
}

/** The properties that a write cannot change. */
const fixed = ['osType', 'restartPolicy'] as const;

/** Properties in every response that a write must not contain. */
const returnedOnly = { provisioningTimeoutInSeconds: 1_800, isCustomProvisioningTimeout: false, isCreatedFromStandbyPool: false };

export class ContainerInstancesFake implements FakeResource {
  readonly kind = 'Microsoft.ContainerInstance/containerGroups';
  readonly name: string;
  definition: GroupDefinition;
  state: 'Running' | 'Stopped' | 'Failed' = 'Running';
  restarts = 0;
  /** Number of reads until an operation is complete. */
  pendingReads = 0;
  /** Whether the program of a container runs with these variables. Otherwise it crashes again and again. */
  runsWith: (variables: Readonly<Record<string, string>>) => boolean = () => true;
  /** The clock of Azure, in milliseconds since 1970. */
  nowMs: () => number = () => Date.now();
  #pending = 0;
  #startedMs = 0;

  constructor(name: string, definition: GroupDefinition) {
    this.name = name;
    this.definition = definition;
  }

  get listed(): object {
    return this.#shown(false);
  }

  /** The variables as the program in a container sees them. */
  variables(container = this.definition.properties.containers[0]!.name): Readonly<Record<string, string>> {
    const found = this.definition.properties.containers.find(({ name }) => name === container)!;
    const variables = found.properties.environmentVariables ?? [];
    return Object.fromEntries(variables.map(({ name, value, secureValue }) => [name, value ?? secureValue!]));
  }

  /** Changes variables of the first container as a person does who knows all values of the group. */
  put(variables: Readonly<Record<string, string>>): void {
    const { properties } = this.definition;
    const [first, ...others] = properties.containers;
    const kept = (first!.properties.environmentVariables ?? []).filter(({ name }) => !Object.hasOwn(variables, name));
    const environmentVariables = [...kept, ...Object.entries(variables).map(([name, value]) => ({ name, value }))];
    const changed = { ...first!, properties: { ...first!.properties, environmentVariables } };
    this.#replace({ ...this.definition, properties: { ...properties, containers: [changed, ...others] } });
  }

  handle({ method, body }: FakeRequest): FakeResponse {
    if (method === 'GET') return { status: 200, body: this.#shown(true) };
    if (method !== 'PUT') return azureError(405, 'MethodNotAllowed', `the fake does not allow ${method}`);
    if (this.#pending > 0)
      return azureError(409, 'ContainerGroupTransitioning', `The container group ${body} is still transitioning.`);
    const definition = JSON.parse(body) as GroupDefinition;
    if (Object.keys(returnedOnly).some((name) => name in definition.properties))
      return azureError(400, 'CustomProvisioningTimeoutInSecondsNotSuppported', `The container group ${body} is invalid.`);
    const before = this.definition.properties;
    if (fixed.some((field) => definition.properties[field] !== before[field]))
      return azureError(400, 'InvalidContainerGroupUpdate', `The updates on container group ${body} are invalid.`);
    for (const { environmentVariables = [] } of definition.properties.containers.map((each) => each.properties)) {
      const invalid = environmentVariables.some(
        ({ name, ...value }) => !/^[A-Za-z_]\w*$/.test(name) || Object.keys(value).length !== 1,
      );
      if (invalid) return azureError(400, 'InvalidContainerEnvironmentVariable', `${body} is invalid.`);
    }
    this.#replace(definition);
    return { status: 200, body: this.#shown(true) };
  }

  #replace(definition: GroupDefinition): void {
    this.definition = definition;
    this.restarts++;
    this.#pending = this.pendingReads;
    this.#startedMs = this.nowMs();
  }

  #shown(withView: boolean): object {
    const { containers, imageRegistryCredentials, ...properties } = this.definition.properties;
    const isPending = withView && this.#pending > 0 && this.#pending-- > 0;
    return {
      ...this.definition,
      id: `/containerGroups/${this.name}`,
      name: this.name,
      type: this.kind,
      properties: {
        ...properties,
        ...returnedOnly,
        provisioningState: isPending ? 'Creating' : 'Succeeded',
        ...(imageRegistryCredentials === undefined
          ? {}
          : { imageRegistryCredentials: imageRegistryCredentials.map(({ password: _password, ...shown }) => shown) }),
        containers: containers.map((each) => this.#shownContainer(each, withView)),
        ...(withView ? { instanceView: { state: this.state, events: [] } } : {}),
      },
    };
  }

  #shownContainer({ name, properties }: Container, withView: boolean): object {
    const environmentVariables = (properties.environmentVariables ?? []).map(({ secureValue: _value, ...shown }) => shown);
    const runs = this.runsWith(this.variables(name));
    const startTime = new Date(runs ? this.#startedMs : this.nowMs()).toISOString();
    const instanceView = { restartCount: runs ? 0 : 1, currentState: { state: 'Running', startTime } };
    return { name, properties: { ...properties, environmentVariables, ...(withView ? { instanceView } : {}) } };
  }
}
