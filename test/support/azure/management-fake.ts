/**
 * Our own fake of Azure Resource Manager with one resource group. It is written from the documentation of Microsoft. The sources of its rules:
 *
 * - paths, `api-version`, `value` and `nextLink`: "Azure REST API reference"
 * - names of subscriptions, groups and resources ignore case: "Naming rules and restrictions for Azure resources"
 * - the codes `ResourceNotFound`, `ResourceGroupNotFound`, `RequestDisallowedByPolicy` and `SubscriptionNotFound`:
 *   "Troubleshoot common Azure deployment errors"
 */
import { AppServiceFake } from './app-service-fake.ts';
import { ContainerInstancesFake, type GroupDefinition } from './container-instances-fake.ts';
import { azureError, type FakeRequest, type FakeResource, type FakeResponse, pageOf } from './fake-http.ts';

/** The resources of one subscription. */
export class ManagementFake {
  readonly subscription = 'aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee';
  /** By resource group. A group exists from its first resource on. */
  readonly #resources = new Map<string, FakeResource[]>();
  readonly #deniedGroups = new Set<string>();

  /** Starts or ends an Azure Policy that denies all writes in a resource group. */
  denyWrites(group: string, isDenied: boolean): void {
    if (isDenied) this.#deniedGroups.add(group);
    else this.#deniedGroups.delete(group);
  }

  /** An app by its name. It is created with these settings if it does not exist. */
  app(
    group: string,
    name: string,
    settings: Readonly<Record<string, string>> = {},
    slots: readonly string[] = [],
  ): AppServiceFake {
    const found = this.#groupOf(group).find((each) => each instanceof AppServiceFake && each.name === name);
    return (found as AppServiceFake | undefined) ?? this.#created(group, new AppServiceFake(name, settings, slots));
  }

  /** Creates a container group. */
  containers(group: string, name: string, definition: GroupDefinition): ContainerInstancesFake {
    return this.#created(group, new ContainerInstancesFake(name, definition));
  }

  handle(request: FakeRequest): FakeResponse {
    const pattern = /^\/subscriptions\/([^/]+)\/resourceGroups\/([^/]+)\/providers\/([^/]+\/[^/]+)(?:\/([^/]+)(.*))?$/;
    const [, subscription = '', group = '', kind = '', name = '', path = ''] = pattern.exec(request.path) ?? [];
    if (!request.query.has('api-version')) return azureError(400, 'MissingApiVersionParameter', 'The api-version is required.');
    if (subscription.toLowerCase() !== this.subscription)
      return azureError(404, 'SubscriptionNotFound', `The subscription ${subscription} could not be found.`);
    const resources = this.#resources.get(decodeURIComponent(group).toLowerCase())?.filter((each) => each.kind === kind);
    if (resources === undefined) return azureError(404, 'ResourceGroupNotFound', `Resource group ${group} could not be found.`);
    if (name === '')
      return pageOf(
        resources.map(({ listed }) => listed),
        request,
      );
    const resource = resources.find((each) => each.name === name.toLowerCase());
    if (resource === undefined) return azureError(404, 'ResourceNotFound', `The Resource ${kind}/${name} was not found.`);
    if (request.method === 'PUT' && this.#deniedGroups.has(group))
      return azureError(403, 'RequestDisallowedByPolicy', `Resource ${name} was disallowed by policy.`);
    return resource.handle(request, path);
  }

  #created<Resource extends FakeResource>(group: string, resource: Resource): Resource {
    this.#groupOf(group).push(resource);
    return resource;
  }

  #groupOf(group: string): FakeResource[] {
    const resources = this.#resources.get(group) ?? [];
    this.#resources.set(group, resources);
    return resources;
  }
}
