import { readFileSync } from 'node:fs';

import type { TlsOptions } from '@env-cli/client';
import { HttpClient } from '@env-cli/http';

import { ports } from '../names.ts';

const timeoutMs = 5_000;
const responseBytesMax = 4 * 2 ** 20;

/** Returns the metrics of the member `servername` at the address `host`, each as the sum of its series. */
export async function memberMetrics(
  place: { readonly host: string; readonly servername: string },
  tls: Required<TlsOptions>,
): Promise<Record<string, number>> {
  const [ca, cert, key] = [tls.caFile, tls.certFile, tls.keyFile].map((path) => readFileSync(path, 'utf8'));
  const url = `https://${place.host.includes(':') ? `[${place.host}]` : place.host}:${ports.metrics}/metrics`;
  // The operator reaches pods directly, whatever its proxy is.
  const client = new HttpClient({ env: {} });
  const { status, body } = await client
    .send({ url, tls: { ca, cert, key, serverName: place.servername }, timeoutMs, responseBytesMax })
    .finally(() => client.close());
  if (status !== 200) throw new Error(`/metrics returned HTTP ${status}`);
  const sums: Record<string, number> = {};
  for (const [, name, value] of body.toString().matchAll(/^(env_cli_\w+)(?:\{.*\})? (-?\d\S*)$/gm))
    sums[name!] = (sums[name!] ?? 0) + Number(value);
  return sums;
}
