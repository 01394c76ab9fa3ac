import type { BucketAddress } from '@env-cli/provider-common';

/** An object or a prefix in an object store. */
export interface StoreUrl extends BucketAddress {
  readonly scheme: 's3' | 'azblob' | 'gs';
  /** The segments of the key. */
  readonly path: readonly string[];
}

export const storeUrlForms =
  's3://BUCKET/PREFIX, azblob://ACCOUNT/CONTAINER/PREFIX or gs://BUCKET/PREFIX without credentials, ' +
  'optionally with ?endpoint=https://HOST and, for S3, &region=NAME';

/** With the name of a backup, a key stays below the 1,024 bytes that all stores allow. */
const urlLengthMax = 900;

/** Keys have only characters that need no escaping, so that all tools read a URL in the same way. */
const pattern = /^(s3|azblob|gs):\/\/([a-z0-9][a-z0-9._-]{1,221})((?:\/[\w.=:+-]+)*)\/?(?:\?([^#\s]+))?$/;

/** Distinguishes a URL from a path, also from one with a drive letter. */
export function isUrl(text: string): boolean {
  return /^[a-z][a-z0-9+.-]+:\/\//i.test(text);
}

/** Null if the URL has none of the {@link storeUrlForms}. Do not print such a URL, because it can contain a credential. */
export function parseStoreUrl(text: string): StoreUrl | null {
  const match = text.length > urlLengthMax ? null : pattern.exec(text);
  if (match === null) return null;
  const scheme = match[1] as StoreUrl['scheme'];
  const path = match[3]!.split('/').slice(1);
  if (path.includes('.') || path.includes('..')) return null;
  const bucket = scheme === 'azblob' ? `${match[2]}/${path.shift() ?? ''}` : match[2]!;
  if (scheme === 'azblob' && !/^[a-z0-9]{3,24}\/[a-z0-9-]{3,63}$/.test(bucket)) return null;

  const query = new URLSearchParams(match[4]);
  const known = scheme === 's3' ? ['endpoint', 'region'] : ['endpoint'];
  if (query.size !== known.filter((name) => query.get(name)).length) return null;
  const endpoint = query.get('endpoint') ?? '';
  const region = query.get('region') ?? '';
  if (!/^[A-Za-z0-9-]{0,63}$/.test(region) || (endpoint !== '' && !isEndpoint(endpoint, scheme))) return null;
  return { scheme, bucket, path, endpoint: endpoint.replace(/\/$/, ''), region };
}

export function formatStoreUrl({ scheme, bucket, path, endpoint, region }: StoreUrl): string {
  const query = [endpoint && `endpoint=${endpoint}`, region && `region=${region}`].filter(Boolean).join('&');
  return `${scheme}://${[bucket, ...path].join('/')}${query && `?${query}`}`;
}

/** Tokens need TLS. S3 sends only signatures, and a local emulator of Google gets no token. */
function isEndpoint(text: string, scheme: StoreUrl['scheme']): boolean {
  if (!/^https?:\/\/[\w.:[\]/-]+$/.test(text) || !URL.canParse(text)) return false;
  const { protocol, hostname } = new URL(text);
  return protocol === 'https:' || scheme === 's3' || (scheme === 'gs' && ['127.0.0.1', '[::1]', 'localhost'].includes(hostname));
}
