import { join, resolve, sep } from 'node:path';

import { isLoopbackHost } from '@env-cli/support';

import { StartRefused } from './exit-codes.ts';
import { address } from './kinds.ts';
import type { OptionKey, OptionValues } from './table.ts';

/** The origin of a value that `server.standalone` has chosen. */
export const standaloneOrigin = 'default of --standalone';

/** Holds the master key of a standalone member on platforms that offer no files. */
export const masterKeyVariable = 'ENV_CLI_MASTER_KEY';

/** The image sets it. A port on the loopback address of a container cannot be published, and its proxy has another address. */
export const imageVariable = 'ENV_CLI_IN_IMAGE';

const loopbackRanges = '127.0.0.0/8,::1';
const privateRanges = `${loopbackRanges},10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7`;

/** The key file that a standalone member creates. */
export function ownKeyFileOf(dataDir: string): string {
  return join(resolve(dataDir), 'master.key');
}

/** Whether the member has no port for gRPC and none for peers. Without certificates, they would admit every local user. */
export function isHttpOnly(options: OptionValues): boolean {
  return options['server.standalone'] && options['security.tls_cert_file'] === '';
}

/** The values that a standalone member uses for options that are not set, as a user would write them. */
export function standaloneDefaults(
  options: OptionValues,
  isSet: (key: OptionKey) => boolean,
  env: Readonly<Record<string, string | undefined>>,
): Partial<Record<OptionKey, string | boolean>> {
  const isInImage = Boolean(env[imageVariable]);
  const dataDir = resolve(options['server.data_dir']);
  const hasKeyOption = (['security.master_key_file', 'security.master_key_command'] as const).some((key) => options[key] !== '');
  const hasKeyVariable = Boolean(env[masterKeyVariable]);
  if (hasKeyOption && hasKeyVariable)
    throw new StartRefused('options', `${masterKeyVariable} and an option both name the master key. Remove one of them`);
  const portOption = (['server.listen', 'server.peer_listen'] as const).find(isSet);
  if (portOption !== undefined && isHttpOnly(options))
    throw new StartRefused(
      'options',
      `${portOption} has no effect, because a standalone member without certificates has only its HTTP port. Use --http-listen`,
    );
  const needsKey = !hasKeyOption && !hasKeyVariable && options['security.master_key_kms'].length === 0;
  const isPlain = isPlainFromProxy(options, isSet, isInImage);
  const url = URL.parse(options['http.public_url']);
  const advertised =
    isHttpOnly(options) && url !== null && !isSet('server.advertise') ? `${url.hostname}:${url.port || 443}` : null;
  if (advertised !== null && !address.schema.safeParse(advertised).success)
    throw new StartRefused(
      'options',
      'the host of http.public_url can have only letters, digits, . and -, and at most 253 of them. Choose another host name',
    );
  return {
    'server.bootstrap': true,
    'http.listen': `${isInImage ? '0.0.0.0' : '127.0.0.1'}:7391`,
    'security.client_certificates': 'optional',
    'observability.enabled': isSet('observability.metrics_port'),
    // A small disk must not fill up with the audit log.
    'audit.keep_size': '1GiB',
    ...(isPlain && { 'http.plain_from_proxy': true, 'http.trusted_proxies': isInImage ? privateRanges : loopbackRanges }),
    ...(advertised !== null && { 'server.advertise': advertised }),
    ...(needsKey && { 'security.master_key_file': ownKeyFileOf(dataDir) }),
    ...(options['backup.url'] === '' && { 'backup.directory': `${dataDir}-backups` }),
  };
}

/** Whether the proxy connects without TLS. Certificates alone do not change that, because the proxy would then reach no member. */
function isPlainFromProxy(options: OptionValues, isSet: (key: OptionKey) => boolean, isInImage: boolean): boolean {
  if (isSet('http.plain_from_proxy')) return options['http.plain_from_proxy'];
  const host = options['http.listen']?.host;
  if (isHttpOnly(options) || host === undefined || isLoopbackHost(host) || isInImage) return true;
  throw new StartRefused(
    'options',
    'http.listen is open to other machines, and the member has certificates. ' +
      'Add --http-plain-from-proxy if the proxy connects without TLS, or --http-plain-from-proxy=false if it connects with TLS',
  );
}

/** Refuses options that take away a promise of `server.standalone`. */
export function checkStandalone(options: OptionValues): void {
  if (!options['server.standalone']) return;
  const url = options['http.public_url'];
  if (!url.startsWith('https:'))
    throw new StartRefused(
      'options',
      '--standalone needs the HTTPS address of its reverse proxy. Add --http-public-url https://HOST (docs/guide/one-server.md)',
    );
  if (isHttpOnly(options) && !options['http.plain_from_proxy'])
    throw new StartRefused(
      'options',
      'http.plain_from_proxy is off, but the member has no certificate for its proxy. Remove this option, or set --tls-ca, --tls-cert and --tls-key',
    );
  const folder = options['backup.directory'];
  const excluded = {
    'server.join': options['server.join'],
    'other members in server.members': options['server.members'].length > 1,
    'security.plain_secrets': options['security.plain_secrets'],
    'an empty backup.directory without backup.url': folder === '' && options['backup.url'] === '',
  };
  for (const [what, isSet] of Object.entries(excluded))
    if (isSet) throw new StartRefused('options', `--standalone excludes ${what}. Remove one of these options`);
  if (folder !== '' && `${resolve(folder)}${sep}`.startsWith(`${resolve(options['server.data_dir'])}${sep}`))
    throw new StartRefused(
      'options',
      'backup.directory is inside the data directory, so both would be lost together. Name another folder with --backup-dir',
    );
}
