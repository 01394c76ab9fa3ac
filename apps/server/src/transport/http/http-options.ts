import { readFileSync, statSync } from 'node:fs';

import { shellWord, shownPath } from '@env-cli/support';
import { isKeyFilePrivate } from '@env-cli/system';

import { StartRefused } from '../../base/options/exit-codes.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { tlsPathsOf } from '../../base/tls/tls-options.ts';

/** The registration of the console at an issuer. */
interface WebClient {
  readonly clientId: string;
  readonly clientSecret: string;
}

export interface HttpOptions {
  readonly publicUrl: URL | null;
  /** By the name of the issuer, so that no issuer receives the secret of another one. */
  readonly clients: ReadonlyMap<string, WebClient>;
}

const fileBytesMax = 64 * 1024;

/** Throws {@link StartRefused} if the options of the section `http` cannot be used. */
export function httpOptionsOf(options: OptionValues): HttpOptions {
  const { 'http.listen': address, 'http.public_url': url, 'http.client_secret_file': file } = options;
  const publicUrl = url === '' ? null : new URL(url);
  const hasTls = tlsPathsOf(options) !== null || options['http.plain_from_proxy'];
  if (options['http.plain_from_proxy'] && publicUrl?.protocol !== 'https:')
    throw new StartRefused(
      'options',
      'http.plain_from_proxy needs the address of the proxy. Set http.public_url to https://HOST',
    );
  if (options['http.plain_from_proxy'] && options['http.trusted_proxies'].length === 0)
    throw new StartRefused(
      'options',
      'http.plain_from_proxy serves only trusted proxies. Set http.trusted_proxies, for example to 127.0.0.1 for one on this machine',
    );
  if (publicUrl !== null && address === null) throw new StartRefused('options', 'http.public_url needs a port. Set http.listen');
  if (publicUrl !== null && publicUrl.pathname !== '/')
    throw new StartRefused('options', 'http.public_url has a path. Remove it, and give the console a host of its own');
  if (hasTls && publicUrl?.protocol === 'http:')
    throw new StartRefused('options', 'http.public_url would expose logins without encryption. Use https://');
  if (file !== '' && (publicUrl === null || !hasTls))
    throw new StartRefused('options', 'http.client_secret_file has no effect without a login. Set http.public_url, and use TLS');
  return { publicUrl, clients: file === '' ? new Map() : clientsIn(file) };
}

function clientsIn(path: string): ReadonlyMap<string, WebClient> {
  const clients = new Map<string, WebClient>();
  for (const [at, line] of textOf(path).split('\n').entries()) {
    const [issuer = '', clientId = '', clientSecret = '', ...rest] = line.trim().split(/\s+/);
    if (issuer === '') continue;
    if (clientSecret === '' || rest.length > 0 || clients.has(issuer))
      throw refused(path, `has an invalid line ${at + 1}. Write one line for each issuer: ISSUER CLIENT_ID SECRET`);
    clients.set(issuer, { clientId, clientSecret });
  }
  return clients;
}

function textOf(path: string): string {
  try {
    const stat = statSync(path);
    if (!stat.isFile() || stat.size > fileBytesMax)
      throw refused(path, `is not a file of at most ${fileBytesMax} bytes. Check the path`);
    if (!isKeyFilePrivate(stat)) throw refused(path, `can be read by other users. Run chmod 0600 ${shellWord(path)}`);
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (error instanceof StartRefused) throw error;
    throw refused(
      shownPath(path),
      `cannot be read (${(error as NodeJS.ErrnoException).code}). Check the path and its permissions`,
    );
  }
}

function refused(path: string, problem: string): StartRefused {
  return new StartRefused('keys', `http.client_secret_file: ${path} ${problem}`);
}
