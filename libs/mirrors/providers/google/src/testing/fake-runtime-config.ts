/**
 * Our own fake of Runtime Config, for tests without access to Google Cloud. Sources of its rules:
 *
 * - [proto] comments in google/cloud/runtimeconfig/v1beta1 of github.com/googleapis/googleapis;
 * - [rest] cloud.google.com/deployment-manager/runtime-configurator/reference/rest.
 */
import { FakeRest, type ReceivedRequest, restPageOf, RestRefused } from './fake-rest.ts';

interface Config {
  description: string;
  readonly variables: Map<string, string>;
  /** The variables that have bytes in `value` instead of a `text` [proto]. Each character stands for a byte. */
  withBytes?: Set<string>;
}

const project = 'projects/test-project';

export class FakeRuntimeConfig extends FakeRest {
  readonly configs = new Map<string, Config>();

  static start(): Promise<FakeRuntimeConfig> {
    return new FakeRuntimeConfig().listen();
  }

  /** Changes variables as another program does. */
  put(name: string, variables: Readonly<Record<string, string>>): void {
    const config = this.configs.get(name) ?? { description: 'made by hand. ', variables: new Map<string, string>() };
    for (const [key, value] of Object.entries(variables)) config.variables.set(key, value);
    this.configs.set(name, config);
  }

  protected override handle({ method, path, query, body }: ReceivedRequest): object {
    const [, start, name = '', isVariables, variable = ''] =
      /^\/v1beta1\/(projects\/[^/]+)\/configs(?:\/([^/]+))?(?:\/(variables)(?:\/(.+))?)?$/.exec(decodeURIComponent(path)) ?? [];
    if (start !== project) throw new RestRefused(403, 'PERMISSION_DENIED', `Permission denied on ${path}`);
    if (name === '') return method === 'POST' ? this.#create(body) : this.#list(query);
    const config = this.configs.get(name);
    if (config === undefined) throw new RestRefused(404, 'NOT_FOUND', `Requested entity was not found: ${name}`);
    if (isVariables !== undefined) return changedVariable(name, config, { method, variable, query, body });
    if (method === 'PUT') config.description = body.description;
    if (method === 'DELETE') this.configs.delete(name);
    return method === 'DELETE' ? {} : { name: `${project}/configs/${name}`, description: config.description };
  }

  #create({ name: fullName, description }: { readonly name: string; readonly description: string }): object {
    const name = fullName.slice(`${project}/configs/`.length);
    // RFC 1035, less than 64 bytes [proto].
    if (!/^[A-Za-z][A-Za-z0-9-]{0,62}$/.test(name)) throw new RestRefused(400, 'INVALID_ARGUMENT', `${fullName} [proto]`);
    if (this.configs.has(name)) throw new RestRefused(409, 'ALREADY_EXISTS', `${fullName} exists`);
    this.configs.set(name, { description, variables: new Map() });
    return { name: fullName, description };
  }

  #list(query: URLSearchParams): object {
    const { entries, ...next } = restPageOf([...this.configs], query);
    return { configs: entries.map(([name, { description }]) => ({ name: `${project}/configs/${name}`, description })), ...next };
  }
}

function changedVariable(
  config: string,
  { variables, withBytes }: Config,
  { method, variable, query, body }: Pick<ReceivedRequest, 'method' | 'query' | 'body'> & { readonly variable: string },
): object {
  const prefix = `${project}/configs/${config}/variables/`;
  if (method === 'GET') {
    const { entries, ...next } = restPageOf([...variables], query);
    // Without `returnValues`, a list contains only names [rest].
    const isWithValues = query.get('returnValues') === 'true';
    return {
      variables: entries.map(([name, text]) => ({
        name: `${prefix}${name}`,
        ...(isWithValues && (withBytes?.has(name) ? { value: btoa(text) } : { text })),
      })),
      ...next,
    };
  }
  const name = method === 'POST' ? body.name.slice(prefix.length) : variable;
  if (method === 'DELETE') return variables.delete(name) ? {} : refuse(404, 'NOT_FOUND', name);
  if ((method === 'POST') === variables.has(name)) return refuse(409, method === 'POST' ? 'ALREADY_EXISTS' : 'NOT_FOUND', name);
  const text = body.text ?? atob(body.value);
  // A value has less than 4,096 bytes [proto].
  if (Buffer.byteLength(text) > 4_095) return refuse(400, 'INVALID_ARGUMENT', text);
  if (body.value === undefined) withBytes?.delete(name);
  variables.set(name, text);
  return body;
}

function refuse(status: number, code: string, message: string): never {
  throw new RestRefused(status, code, message);
}
