import type { ReadCalls, WriteCalls } from '@env-cli/outbox';
import { markerPrefix } from '@env-cli/provider-common';

import type { ApiRequest, ApiResponse, PlatformApi } from '../store/platform-api.ts';
import type { ListedVariable, Options, VariableList, WantedVariable } from '../store/platform.ts';
import { sealedBoxOf } from './sealed-box.ts';

interface GithubVariable extends ListedVariable {
  readonly visibility: string | undefined;
}

interface Row {
  readonly name: string;
  readonly value?: string;
  readonly updated_at: string;
  readonly visibility?: string;
}

interface PublicKey {
  readonly key_id: string;
  readonly key: string;
}

const pageSizes = { secrets: 100, variables: 30, repositories: 100 } as const;
type Collection = 'secrets' | 'variables';

/** The secrets and the variables of a repository, of one of its environments, or of an organization. */
export class GithubVariables implements VariableList<GithubVariable> {
  readonly #api: PlatformApi;
  readonly #options: Options;
  readonly #path: string;
  /** Read again after each list, because GitHub can replace it. */
  #publicKey: PublicKey | null = null;

  constructor(api: PlatformApi, options: Options) {
    const { repository, environment, organization } = options;
    this.#api = api;
    this.#options = options;
    const part = environment ? `environments/${encodeURIComponent(environment)}` : 'actions';
    this.#path = organization ? `/orgs/${organization}/actions` : `/repos/${repository}/${part}`;
  }

  async list(calls: ReadCalls): Promise<readonly GithubVariable[]> {
    this.#publicKey = null;
    return [...(await this.#listOf('secrets', calls)), ...(await this.#listOf('variables', calls))];
  }

  async put({ name, isSecret, value }: WantedVariable, existing: GithubVariable | null, calls: WriteCalls): Promise<void> {
    const content = isSecret ? await this.#sealed(value!, calls) : { name, value };
    const body = { ...content, ...(this.#options['organization'] && (await this.#accessOf(name, existing, calls))) };
    const collection = isSecret ? 'secrets' : 'variables';
    const method = isSecret ? 'PUT' : existing === null ? 'POST' : 'PATCH';
    await this.#api.write(
      method,
      { ...this.#request(collection, method === 'POST' ? '' : `/${name}`, `writing ${name}`), body },
      calls,
    );
  }

  async remove({ name, isSecret }: GithubVariable, calls: WriteCalls): Promise<void> {
    await this.#api.write('DELETE', this.#request(isSecret ? 'secrets' : 'variables', `/${name}`, `deleting ${name}`), calls);
  }

  async #listOf(collection: Collection, calls: ReadCalls): Promise<GithubVariable[]> {
    const rows = await this.#readAll<Row>(this.#request(collection, '', `listing the ${collection}`), collection, calls);
    return rows.map(({ name, value = null, updated_at, visibility }) => ({
      name: name.toUpperCase(),
      isSecret: collection === 'secrets',
      value,
      note: '',
      changedMs: Date.parse(updated_at),
      visibility,
    }));
  }

  /** The repositories of an organization that can use a variable. Those of an existing one stay. */
  async #accessOf(name: string, existing: GithubVariable | null, calls: ReadCalls): Promise<object> {
    // No workflow needs the record of a mirror.
    if (existing === null) return { visibility: name.startsWith(markerPrefix) ? 'selected' : this.#options['visibility'] };
    const { isSecret, visibility } = existing;
    if (!isSecret) return {};
    if (visibility !== 'selected') return { visibility };
    // Without these ids, the write of a secret would take it from all of its repositories.
    const request = this.#request('secrets', `/${name}/repositories`, `listing the repositories of ${name}`);
    const repositories = await this.#readAll<{ readonly id: number }>(request, 'repositories', calls);
    return { visibility, selected_repository_ids: repositories.map(({ id }) => id) };
  }

  #readAll<Item>(request: ApiRequest, field: keyof typeof pageSizes, calls: ReadCalls): Promise<Item[]> {
    const pathOf = (number: number): string => `${request.path}?per_page=${pageSizes[field]}&page=${number}`;
    const pageOf = ({ body }: ApiResponse, number: number) => ({
      items: body[field],
      total: body.total_count,
      next: number * pageSizes[field] < body.total_count ? pathOf(number + 1) : null,
    });
    return this.#api.readAll({ ...request, path: pathOf(1) }, pageOf, calls);
  }

  async #sealed(value: string, calls: ReadCalls): Promise<object> {
    const request = this.#request('secrets', '/public-key', 'reading the public key');
    const { key, key_id } = (this.#publicKey ??= (await this.#api.read<PublicKey>(request, calls)).body);
    return { key_id, encrypted_value: await sealedBoxOf(value, key) };
  }

  #request(collection: Collection, rest: string, doing: string): ApiRequest {
    const name = this.#options['environment'] ? 'Environments' : collection === 'secrets' ? 'Secrets' : 'Variables';
    return { path: `${this.#path}/${collection}${rest}`, doing, permission: `${name}: read and write` };
  }
}
