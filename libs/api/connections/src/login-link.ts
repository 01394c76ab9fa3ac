import { shellWord } from '@env-cli/support';

import { decodeCertificates, encodeCertificates } from './connection-line.ts';

/** A URL that gives one login (docs/operate/people.md). Its secret is in the fragment, which browsers send to no server. */
export interface LoginLink {
  /** `https://HOST` of the console, or the gRPC addresses of a cluster without one. */
  readonly endpoint: string;
  readonly secret: string;
  /** Certificates (PEM). Empty for the CAs of the system. */
  readonly ca: string;
}

const consolePath = '/ui/invite';
const grpcScheme = 'envcli://';
const address = String.raw`(?:[\w.-]{1,253}|\[[\da-fA-F:.]{2,45}\])(?::\d{1,5})?`;
const place = `(?:(https://${address})${consolePath}|${grpcScheme}(${address}(?:,${address}){0,15})/)`;
/** It has no character that a shell would interpret. */
const fragment = String.raw`#(envcli_[\dA-Za-z]{60})(?:\.([\w-]{1,16384}))?`;
const pattern = new RegExp(String.raw`^[([]?${place}(?:\?[^#]*)?${fragment}[.,;:!)\]]*(?:[?&].*)?$`);

export function formatLoginLink({ endpoint, secret, ca }: LoginLink): string {
  const base = endpoint.startsWith('https://') ? `${endpoint}${consolePath}` : `${grpcScheme}${endpoint}/`;
  return `${base}#${secret}${ca === '' ? '' : `.${encodeCertificates(ca)}`}`;
}

/** Ignores the spaces, quotes, punctuation and tracking queries that messages add to a URL. Null if the text is no login link. */
export function parseLoginLink(text: string): LoginLink | null {
  const [, origin, addresses, secret, ca = ''] = pattern.exec(text.replaceAll(/[\s<>"'`]/g, '')) ?? [];
  if (secret === undefined) return null;
  try {
    return { endpoint: origin ?? addresses!, secret, ca: decodeCertificates(ca) };
  } catch {
    return null;
  }
}

/** Browsers offer passkeys only to a site with a name. */
export function hasHostName({ hostname }: { readonly hostname: string }): boolean {
  return !/^[\d.]+$|^\[/.test(hostname);
}

/** How to pass a new login link on, and how to use it. */
export function loginLinkAdvice(url: string, name: string): string {
  const use = url.startsWith(grpcScheme)
    ? "The members have no http.public_url, so it works only with 'env-cli login LINK'."
    : "Open it in a browser, or run 'env-cli login LINK'.";
  return `Anyone who has it can become ${name}. ${use}`;
}

/** How to get the command line from a server. Empty if the endpoint is no URL. */
export function installAdvice(server: Pick<LoginLink, 'endpoint' | 'ca'> | null): string[] {
  const { endpoint = '', ca = '' } = server ?? {};
  if (!endpoint.startsWith('https://')) return [];
  const command = `npm install -g ${shellWord(`${endpoint.split(',')[0]}/env-cli.tgz`)}`;
  const trust = ca === '' ? '' : " If npm does not trust the server's CA, add --cafile FILE.";
  return [`If a machine lacks the command line, run '${command}'. With npm 12, add --allow-remote=root.${trust}`];
}
