import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { PipelineResponseSchema } from '@env-cli/wire';
import * as fc from 'fast-check';

import { decodeBatchGet, decodeGet } from '../encoding/read-results.ts';
import { environmentOf } from '../environments/environment.ts';
import { decodePipelineResponse } from '../pipeline/pipeline-response.ts';
import { few, flag, natural, some, string, variable, variant } from './arbitrary-fields.ts';

const environment = some({
  namespace: string,
  name: string,
  variables: few(variable),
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
