import { HttpClient } from '@env-cli/http';

/** Size of a document of an issuer. A set with 100 keys has less than 100 KiB. */
const responseBytesMax = 1_048_576;
const timeoutMs = 10_000;
/** The API server of Kubernetes refuses a request for its keys that accepts only `application/json`. */
const headers = { accept: 'application/json, application/jwk-set+json' };

/**
 * Loads a JSON document. Rejects after 10 seconds, above 1 MiB and for a redirect, which could lead to another server.
 *
 * `ca` contains trusted certificates as PEM. If it is empty, the CAs of Node.js are trusted.
 */
export async function loadJson(url: string, ca: string): Promise<unknown> {
  const failed = (problem: string): Error => new Error(`${url}: ${problem}`);
  // Keys that another machine could replace on their way would admit any token.
  if (!/^https:/i.test(url)) throw failed('the address must start with https://');
  const client = new HttpClient({ env: process.env, names: { ca: 'the settings of the issuer' } });
  const { status, body } = await client
    .send({ url, headers, tls: { ca }, timeoutMs, responseBytesMax })
    .catch((error: Error) => Promise.reject(failed(error.message)))
    .finally(() => client.close());
  if (status !== 200) throw failed(`the server returned the status ${status}`);
  try {
    return JSON.parse(body.toString());
  } catch {
    throw failed('the document is not JSON');
  }
}
