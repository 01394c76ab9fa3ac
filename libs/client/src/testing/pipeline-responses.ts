import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { PipelineResponseSchema } from '@env-cli/wire';
import * as fc from 'fast-check';

import { decodeBatchGet, decodeGet } from '../encoding/read-results.ts';
import { environmentOf } from '../environments/environment.ts';
import { decodePipelineResponse } from '../pipeline/pipeline-response.ts';

const some = <T>(fields: { [Key in keyof T]: fc.Arbitrary<T[Key]> }) => fc.record(fields, { requiredKeys: [] });
const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 3 });
const variant = <const Case, T>(name: Case, value: fc.Arbitrary<T>) => fc.record({ case: fc.constant(name), value });

const flag = fc.boolean();
const natural = fc.integer({ min: 0, max: 53 }).chain((bits) => fc.bigInt(0n, 2n ** BigInt(bits) - 1n));
const string = fc.oneof(
  fc.string({ maxLength: 40, size: 'max' }),
  fc.string({ unit: 'binary' }),
  fc.constantFrom('__proto__', 'constructor', '\ufffd', '\ufeffa', 'é', '\0', 'long'.repeat(40)),
);
const frequentFields = {
  name: string,
  value: string,
  secret: flag,
  valueBytes: natural,
  valueHash: string,
  type: fc.integer({ min: -1, max: 9 }),
  comment: string,
  modifyRevision: natural,
  origin: string,
};
const rareFields = {
  template: some({ text: string, secret: flag, sources: few(string) }),
  expireTime: some({ seconds: fc.bigInt(0n, 2n ** 32n) }),
};
const environment = some({
  namespace: string,
  name: string,
  variables: few(fc.oneof(some(frequentFields), some({ ...frequentFields, ...rareFields }))),
  labels: fc.dictionary(string, string, { maxKeys: 3 }),
  description: string,
  createRevision: natural,
  modifyRevision: natural,
  version: natural,
  home: string,
  links: some({ parents: few(string) }),
});
const anyResult = fc.oneof(
  variant('get', fc.record({ environment })),
  variant('batchGet', some({ environments: few(environment), missing: few(string), remaining: few(string) })),
  variant(
    'write',
    some({ revision: natural, changed: flag, replayed: flag, mirrorsBehind: few(string), dependents: some({ pending: flag }) }),
  ),
  variant('error', some({ code: fc.nat(16), message: string })),
);

/** Valid encodings of `envcli.v1.PipelineResponse`. */
export const pipelineResponses: fc.Arbitrary<Uint8Array> = some({
  header: some({ revision: natural, token: string }),
  results: few(some({ id: natural, result: anyResult })),
}).map((response) => toBinary(PipelineResponseSchema, create(PipelineResponseSchema, response as never)));

/** The content of a response, as the decoders of the SDK return it. */
export function decodedBySdk(bytes: Uint8Array): unknown {
  const { header, results } = decodePipelineResponse(Buffer.from(bytes));
  const decoded = results.map(({ id, result }) => {
    if (result.case === 'get') return [id, decodeGet(result.value).environment];
    return [id, result.case === 'batchGet' ? decodeBatchGet(result.value) : result];
  });
  return [header, decoded];
}

/** What {@link decodedBySdk} must return. */
export function decodedByGeneratedCode(bytes: Uint8Array): unknown {
  const { header, results } = fromBinary(PipelineResponseSchema, bytes, { readUnknownFields: false });
  const decoded = results.map(({ id, result }) => {
    if (result.case === 'get') return [id, environmentOf(result.value.environment!)];
    if (result.case !== 'batchGet') return [id, result];
    const { environments, missing, remaining } = result.value;
    return [id, { environments: environments.map(environmentOf), missing, remaining }];
  });
  return [header, decoded];
}
