import { randomUUID } from 'node:crypto';

import type { MirrorLayout } from '@env-cli/mirroring';
import type { AccountInUse, InspectedObject } from '@env-cli/outbox/testing';
import { externalChange, type StoreUnderTest } from '@env-cli/provider-common/testing';

import { jsonTypes, jsonVariables, seededValues } from '../../../../../../test/support/adoption-rules.ts';
import { openConsulTarget, openNomadTarget } from '../hashicorp-provider.ts';
import { consulDefinition, consulTargetOf, type HashicorpTarget, nomadDefinition, nomadTargetOf } from '../hashicorp-target.ts';
import { stampItem } from '../nomad-store.ts';

/** Another program that uses a server over its HTTP API. */
class RawApi {
  readonly #address: string;
  readonly #headers: Readonly<Record<string, string>>;

  constructor(address: string, headers: Readonly<Record<string, string>>) {
    this.#address = address;
    this.#headers = headers;
  }

  async send(
    method: string,
    path: string,
    body?: string,
  ): Promise<{ readonly status: number; readonly body: unknown; readonly text: string }> {
    const response = await fetch(`${this.#address}${path}`, {
      method,
      headers: this.#headers,
      ...(body === undefined ? {} : { body }),
    });
    const text = await response.text();
    return { status: response.status, text, body: response.ok && text !== '' ? JSON.parse(text) : null };
  }
}

type Contents = Readonly<Record<string, Readonly<Record<string, string>>>>;

function selected(all: Contents, environments: readonly string[]): Contents {
  return Object.fromEntries(
    Object.entries(all).filter(([name, variables]) => environments.includes(name) && Object.keys(variables).length > 0),
  );
}

/** Keys below their own prefix in Consul. */
export function consulUnderTest(address: string, token: string, layout: MirrorLayout): StoreUnderTest {
  const values = { prefix: `env-cli-test/${randomUUID().slice(0, 8)}` };
  const definition = consulDefinition(layout, values);
  const { prefix, names } = consulTargetOf(definition);
  const api = new RawApi(address, { 'X-Consul-Token': token });
  const all = async () => {
    const { body } = await api.send('GET', `/v1/kv/${prefix}?recurse`);
    const found: Record<string, Record<string, string>> = {};
    for (const { Key, Value } of (body ?? []) as { readonly Key: string; readonly Value: string | null }[]) {
      if (Key.startsWith(`${prefix}.env-cli/`)) continue;
      const environment = names.environmentOf(Key)!;
      const value = Buffer.from(Value ?? '', 'base64').toString();
      const variables = layout === 'blob' ? jsonVariables(value) : { [Key.slice(Key.lastIndexOf('/') + 1)]: value };
      found[environment] = { ...found[environment], ...variables };
    }
    return found;
  };
  const contents = async (environments: readonly string[]) => selected(await all(), environments);
  return {
    definition,
    definitionWith: (options, otherLayout) => consulDefinition(otherLayout, { ...values, ...options }),
    acceptsEmptyValues: true,
    foldingTemplate: '{environment}/{variable:kebab}',
    writeCallsPerKey: 1,
    keysPerWriteCall: 32,
    inUse: consulInUse(api, consulTargetOf(definition)),
    open: (mirror, context) => openConsulTarget(mirror, context, { CONSUL_HTTP_ADDR: address, CONSUL_HTTP_TOKEN: token }),
    contents,
    changeExternally: externalChange({ layout, names, contents, put: (key, value) => api.send('PUT', `/v1/kv/${key}`, value) }),
    close: async () => {
      await api.send('DELETE', `/v1/kv/${prefix}?recurse`);
    },
  };
}

function consulInUse(api: RawApi, { prefix, names, layout }: HashicorpTarget): AccountInUse {
  const keysOf = async (environment: string) =>
    (await api.send('GET', `/v1/kv/${names.key(environment, '')}?keys`)).body as string[];
  const entryOf = async (key: string) => {
    const { body, text } = await api.send('GET', `/v1/kv/${key}`);
    const [{ Value, ModifyIndex }] = body as [{ Value: string; ModifyIndex: number }];
    return { value: Buffer.from(Value, 'base64').toString(), index: ModifyIndex, flags: /"Flags": ?(\d+)/.exec(text)![1] };
  };
  return {
    seed: async (environment, variables) => {
      for (const [key, value] of seededValues(layout, (name) => names.key(environment, name), variables)) {
        await api.send('PUT', `/v1/kv/${key}?flags=18446744073709551557`, value);
      }
    },
    inspect: async (environment) => {
      const found: Record<string, InspectedObject> = {};
      for (const key of await keysOf(environment)) {
        const { flags, ...content } = await entryOf(key);
        const stamp = await api.send('GET', `/v1/kv/${prefix}.env-cli/${key.slice(prefix.length)}`);
        found[key] = { properties: [flags, jsonTypes(content.value)], hasStamp: stamp.status === 200, content };
      }
      return found;
    },
    manage: async (environment) => {
      const { ID } = (await api.send('PUT', '/v1/session/create', '{}')).body as { ID: string };
      for (const key of await keysOf(environment))
        await api.send('PUT', `/v1/kv/${key}?acquire=${ID}`, (await entryOf(key)).value);
      return { writesValue: true };
    },
    addOddObjects: async (environment) => {
      for (const name of ['', '.lock', 'two%20words', 'hosts/0']) await api.send('PUT', `/v1/kv/${prefix}${environment}/${name}`);
    },
  };
}

/** Variables below their own prefix in Nomad. */
export function nomadUnderTest(address: string): StoreUnderTest {
  const values = { prefix: `env-cli-test/${randomUUID().slice(0, 8)}` };
  const definition = nomadDefinition(values);
  const { prefix, names } = nomadTargetOf(definition);
  const api = new RawApi(address, {});
  const itemsAt = async (path: string) => {
    const { body } = await api.send('GET', `/v1/var/${path}`);
    return ((body ?? {}) as { readonly Items?: Readonly<Record<string, string>> }).Items ?? {};
  };
  const paths = async () => {
    const { body } = await api.send('GET', `/v1/vars?prefix=${prefix}&per_page=1000`);
    return ((body ?? []) as { readonly Path: string }[]).map(({ Path }) => Path);
  };
  const put: StoreUnderTest['changeExternally'] = async (environment, variables) => {
    const path = names.key(environment, '');
    await api.send('PUT', `/v1/var/${path}`, JSON.stringify({ Path: path, Items: { ...(await itemsAt(path)), ...variables } }));
  };
  return {
    definition,
    definitionWith: (options) => nomadDefinition({ ...values, ...options }),
    acceptsEmptyValues: true,
    foldingTemplate: '{environment}',
    writeCallsPerKey: 1,
    open: (mirror, context) => openNomadTarget(mirror, context, { NOMAD_ADDR: address }),
    contents: async (environments) => {
      const found: Record<string, Readonly<Record<string, string>>> = {};
      for (const path of await paths()) {
        const { [stampItem]: _stamp, ...items } = await itemsAt(path);
        found[names.environmentOf(path)!] = items;
      }
      return selected(found, environments);
    },
    changeExternally: put,
    inUse: {
      seed: put,
      inspect: async (environment) => {
        const { body } = await api.send('GET', `/v1/var/${names.key(environment, '')}`);
        const { CreateIndex, Items } = body as { CreateIndex: number; Items: Record<string, string> };
        return { [environment]: { properties: CreateIndex, hasStamp: stampItem in Items, content: { ...Items } } };
      },
      addOddObjects: (environment) => put(`${environment}/~Odd`, { 'two words': '', [stampItem]: 'null' }),
    },
    close: async () => {
      for (const path of await paths()) await api.send('DELETE', `/v1/var/${path}`);
    },
  };
}
