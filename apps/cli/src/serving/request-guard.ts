import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';

import { isLoopbackHost } from '@env-cli/support';

/** Browsers and proxies add these headers. */
const foreignHeaders = ['origin', 'forwarded', 'x-forwarded-for'] as const;

const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest();

/**
 * Returns why a request gets no values, or null.
 *
 * A program that was tricked into fetching a URL sends no special header. A web page can send one after it has pointed its own name to this
 * machine (DNS rebinding), but then `Host` contains that name. No page knows the password, so any name is allowed with one.
 */
export function requestProblem(headers: IncomingHttpHeaders, password: string | null): string | null {
  const foreign = foreignHeaders.find((name) => headers[name] !== undefined);
  if (foreign !== undefined)
    return `the request has the header ${foreign}. Call the agent directly, not from a browser or through a proxy`;
  const given = String(headers['x-env-cli-agent'] ?? '');
  if (password !== null)
    return timingSafeEqual(digestOf(given), digestOf(password)) ? null : 'send the password in the header X-Env-Cli-Agent';
  if (!isLoopbackHost((headers.host ?? '').replace(/:\d+$/, '')))
    return 'the header Host must be localhost or a loopback address';
  return given === 'true' ? null : "send the header 'X-Env-Cli-Agent: true'";
}
