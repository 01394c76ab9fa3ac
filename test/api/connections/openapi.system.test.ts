import { join } from 'node:path';

import { openapiJson } from '@env-cli/wire/openapi';
import { expect, test } from '@jest/globals';

import { apiServices } from '../../../apps/server/src/calls/rights/rules.ts';
import { loadExample } from '../../../apps/trial/src/example.ts';
import { useCluster } from '../../kit/cluster.ts';

interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly pattern?: string;
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
}

interface Operation {
  readonly parameters: readonly { readonly name: string; readonly schema: Schema }[];
  readonly responses: { readonly 200: { readonly content: Readonly<Record<string, { readonly schema: Schema }>> } };
}

const { paths, components } = JSON.parse(openapiJson) as {
  readonly paths: Readonly<Record<string, Readonly<Record<'get' | 'post', Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
};
const { client, folder, origins } = await useCluster({ http: true });
await loadExample(client, { mirrorDirectory: join(folder, 'example') });

/** The places at which a value has another form than its schema, or has no schema. */
function misfitsOf(value: unknown, schema: Schema | undefined, place = ''): string[] {
  if (schema?.$ref !== undefined) return misfitsOf(value, components.schemas[schema.$ref.split('/').at(-1)!], place);
  if (schema?.type?.replace('integer', 'number') !== (Array.isArray(value) ? 'array' : typeof value)) return [place];
  if (typeof value === 'string')
    return schema.enum?.includes(value) !== false && new RegExp(schema.pattern ?? '').test(value) ? [] : [place];
  return Object.entries(value as object).flatMap(([key, part]) =>
    misfitsOf(part, schema.items ?? schema.properties?.[key] ?? schema.additionalProperties, `${place}/${key}`),
  );
}

test('the OpenAPI document has each method without a stream of requests, and the comments of the protos', () => {
  const methods = apiServices.flatMap((service) => service.methods).filter(({ proto }) => !proto.clientStreaming);
  expect(Object.keys(paths).toSorted()).toEqual([
    ...methods.map(({ parent, name }) => `/${parent.typeName}/${name}`).toSorted(),
    '/v1/environments/{name}',
  ]);
  expect(components.schemas['ListRequest']?.properties?.['namesOnly']?.description).toBe('Omits the variables.');
  expect(openapiJson).not.toContain('buf:lint');
  expect(misfitsOf({ version: 1, other: '' }, components.schemas['Environment'])).toEqual(['/version', '/other']);
});

test.each<[string, object, number]>([
  ['Environments/Get', { name: 'payments/prod' }, 200],
  ['Environments/List', { delimiter: '/', pageSize: 2 }, 200],
  ['Environments/History', { name: 'payments/prod' }, 200],
  ['Environments/Write', { operations: [{ environment: 'new', create: {} }] }, 200],
  ['Mirrors/Status', { name: 'prod-json' }, 200],
  ['Cluster/Status', { allMembers: true }, 200],
  ['Access/WhoAmI', {}, 200],
  ['Environments/Get', { name: 'absent' }, 404],
  ['Environments/Get', { unknown: 1 }, 400],
])('the response to %s with %j fits the OpenAPI document', async (method, request, status) => {
  const path = `/envcli.v1.${method}`;
  const response = await fetch(`${origins[0]}${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(request),
  });
  const schema = response.ok ? paths[path]?.post.responses[200].content['application/json']?.schema : components.schemas['Error'];
  expect([response.status, misfitsOf(await response.json(), schema)]).toEqual([status, []]);
});

test('the values route accepts each documented choice, and returns a documented type', async () => {
  const { parameters, responses } = paths['/v1/environments/{name}']!.get;
  const queries = parameters.flatMap(({ name, schema }) => (schema.enum ?? []).map((word) => `${name}=${word}`));
  expect(queries).toContain('format=dotenv');
  for (const query of queries) {
    const response = await fetch(`${origins[0]}/v1/environments/ledger%2Fprod?${query}`, {
      headers: { 'x-env-cli': 'true' },
    });
    const type = response.headers.get('content-type')!.split(';')[0]!;
    const body = await (type === 'application/json' ? response.json() : response.text());
    expect([query, response.status, misfitsOf(body, responses[200].content[type]?.schema)]).toEqual([query, 200, []]);
  }
});

test('the variable of a reveal reaches the audit file and returns to the SDK', async () => {
  await client.environments.get('web/prod', { view: 'full', variables: ['COOKIE_KEY'] });
  const found = [];
  for await (const { records } of client.access.audit({ verb: 'reveal', environment: 'web/prod' })) found.push(...records);
  expect(found).toContainEqual(expect.objectContaining({ variables: ['COOKIE_KEY'] }));
});
