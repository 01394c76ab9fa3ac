import { type BatchGetResponse, BatchGetResponseSchema, type GetResponse, GetResponseSchema } from '@env-cli/wire';

import type { Environment } from '../environments/environment.ts';
import { EnvCliError } from '../errors/error.ts';
import { readEnvironment } from './environment-fields.ts';
import { decode } from './response-reader.ts';

type GetResult = Pick<GetResponse, 'lag'> & { readonly environment: Environment };
type BatchGetResult = Omit<BatchGetResponse, 'environments'> & { readonly environments: readonly Environment[] };

/** Decodes `envcli.v1.GetResponse`. Throws MALFORMED_ANSWER. */
export function decodeGet(bytes: Buffer): GetResult {
  return decode(bytes, (reader) => {
    const response: GetResponse = { $typeName: 'envcli.v1.GetResponse', notModified: false };
    let environment: Environment | undefined;
    while (reader.hasField(reader.len)) {
      if (reader.field() !== 2) reader.mergeField(GetResponseSchema, response);
      else if (environment === undefined) environment = readEnvironment(reader);
      else throw new RangeError('a second environment');
    }
    if (environment !== undefined) return { environment, lag: response.lag };
    throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message: 'the response contains no environment' });
  });
}

/** Decodes `envcli.v1.BatchGetResponse`. Throws MALFORMED_ANSWER. */
export function decodeBatchGet(bytes: Buffer): BatchGetResult {
  return decode(bytes, (reader) => {
    const response: BatchGetResponse = {
      $typeName: 'envcli.v1.BatchGetResponse',
      environments: [],
      missing: [],
      remaining: [],
      mixed: false,
    };
    const environments: Environment[] = [];
    while (reader.hasField(reader.len)) {
      const field = reader.field();
      if (field === 2) environments.push(readEnvironment(reader));
      else if (field === 3) response.missing.push(reader.string());
      else reader.mergeField(BatchGetResponseSchema, response);
    }
    return { ...response, environments };
  });
}
