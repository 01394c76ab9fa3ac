import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';

import { environmentName, environmentsCount, randomValues, valuesCount, variableBytes } from './payload.ts';
import { isWrite, type UnaryOperation } from './workloads.ts';

/** A unary method and its encoded requests. */
export interface UnaryRequests {
  /** `/envcli.v1.Environments/Get`. */
  readonly method: string;
  /** A length (u32, big-endian) precedes each request. */
  readonly requests: readonly Buffer[];
}

/** Calls over HTTP/2 with TLS, as etcd/unary/https.go reads them. */
export interface HttpsRequests {
  readonly ca: string;
  readonly method: 'GET' | 'POST' | 'PATCH';
  /** If it has addresses, each call opens a new connection to the next one. */
  readonly connectsTo?: readonly string[];
  readonly headers: Readonly<Record<string, string>>;
  readonly requests: readonly HttpsRequest[];
}

/** `body` and `expected` are in base64. */
type HttpsRequest = Readonly<Record<'path' | 'body' | 'expected', string>>;

/** The call fails unless its response contains `expected`. */
export function httpsRequest(request: { path: string; body?: string | Buffer; expected?: string }): HttpsRequest {
  const { path, body = '', expected = '' } = request;
  return { path, body: Buffer.from(body).toString('base64'), expected: Buffer.from(expected).toString('base64') };
}

export function environmentsMethod(name: 'Write' | 'Get'): ServiceDefinition[string] {
  const definitions = loadSync('envcli/v1/environments.proto', { includeDirs: ['proto'], keepCase: true, longs: Number });
  return (definitions['envcli.v1.Environments'] as ServiceDefinition)[name]!;
}

/** Number of write requests: two for each environment, with different values. */
const writesCount = environmentsCount * 2;

/** Creates the requests of an operation. */
export function unaryRequests(operation: UnaryOperation): UnaryRequests {
  const writes = isWrite(operation);
  const method = environmentsMethod(writes ? 'Write' : 'Get');
  const values = randomValues(valuesCount, variableBytes);
  const declared = operation === 'write-plain' ? { secret: false } : {};
  const message = (n: number): object =>
    writes
      ? {
          operations: [
            {
              environment: environmentName(0, n),
              // The factor 61 gives different values to adjacent environments and to the two requests for the same environment.
              set: { variables: [{ name: 'VALUE', value: values[(n * 61) % valuesCount], ...declared }], create_if_absent: true },
            },
          ],
        }
      : { name: environmentName(0, n), options: { consistency: operation === 'strong' ? 1 : 3 } };
  const length = writes ? writesCount : environmentsCount;
  const requests = Array.from({ length }, (_, n) => withLength(method.requestSerialize(message(n))));
  return { method: method.path, requests };
}

/** The same writes as `write-plain` for etcd. Its keys have 16 bytes, as with its own load generator. */
export function etcdPutRequests(): UnaryRequests {
  const values = randomValues(valuesCount, variableBytes);
  const requests = Array.from({ length: writesCount }, (_, n) => {
    const request = new BinaryWriter();
    request.tag(1, WireType.LengthDelimited).string(String(n % environmentsCount).padStart(16, '0'));
    request.tag(2, WireType.LengthDelimited).string(values[(n * 61) % valuesCount]!);
    return withLength(request.finish());
  });
  return { method: '/etcdserverpb.KV/Put', requests };
}

export function withLength(request: Uint8Array): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(request.length);
  return Buffer.concat([length, request]);
}
