import type { IncomingMessage } from 'node:http';

/** A recorded call. */
export interface SeenCall {
  /** The operation, such as `PutParameter`. `STS` for all calls to STS. */
  readonly operation: string;
  /** `Name`, `SecretId` or a similar field; empty if there is none. */
  readonly key: string;
  readonly body: Readonly<Record<string, unknown>>;
  /** The access key of the signature; empty if the call is not signed. */
  readonly accessKeyId: string;
  /** The region and the service of the signature. */
  readonly region: string;
  readonly service: string;
  /** The host header. */
  readonly host: string;
}

/** The operations of Lambda, which has a path for each of them. */
const lambdaOperations = [
  ['GET', /^\/2015-03-31\/functions\/?$/, 'ListFunctions'],
  ['GET', /\/functions\/([^/]+)\/configuration$/, 'GetFunctionConfiguration'],
  ['PUT', /\/functions\/([^/]+)\/configuration$/, 'UpdateFunctionConfiguration'],
  ['POST', /\/functions\/([^/]+)\/versions$/, 'PublishVersion'],
  ['GET', /\/functions\/([^/]+)\/aliases\/[^/]+$/, 'GetAlias'],
  ['PUT', /\/functions\/([^/]+)\/aliases\/[^/]+$/, 'UpdateAlias'],
] as const;

function lambdaCall(method: string, path: string): Pick<SeenCall, 'operation' | 'key'> | null {
  for (const [verb, pattern, operation] of lambdaOperations) {
    const match = verb === method ? pattern.exec(path) : null;
    if (match !== null) return { operation, key: match[1] ?? '' };
  }
  return null;
}

export function seenCall({ method = '', url = '', headers }: IncomingMessage, body: Buffer): SeenCall {
  const target = String(headers['x-amz-target'] ?? '');
  const [accessKeyId = '', , region = '', service = ''] =
    /Credential=([^,]+)/.exec(headers.authorization ?? '')?.[1]?.split('/') ?? [];
  const signed = { accessKeyId, region, service, host: headers.host ?? '' };
  const [path = '', query] = url.split('?');
  const called = target === '' ? lambdaCall(method, path) : null;
  if (called !== null)
    return {
      ...called,
      body: { ...Object.fromEntries(new URLSearchParams(query)), ...JSON.parse(body.toString() || '{}') },
      ...signed,
    };
  if (target === '')
    return { operation: 'STS', key: '', body: Object.fromEntries(new URLSearchParams(body.toString())), ...signed };
  const parsed = JSON.parse(body.toString() || '{}') as Record<string, unknown>;
  const key = parsed['Name'] ?? parsed['SecretId'] ?? parsed['ResourceId'] ?? parsed['Path'] ?? '';
  return { operation: target.slice(target.indexOf('.') + 1), key: typeof key === 'string' ? key : '', body: parsed, ...signed };
}
