/** The refusals of a member that would give rights to callers without a grant. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { restoredFileName } from '@env-cli/store-lmdb';

import { StartRefused } from '../base/options/exit-codes.ts';
import type { OptionValues } from '../base/options/table.ts';
import { tlsPathsOf } from '../base/tls/tls-options.ts';
import { firstEntryFile } from '../member/bootstrap/first-entry.ts';
import { knownClusterOf } from '../member/bootstrap/known-cluster.ts';

/**
 * Refuses a member whose ports for gRPC and for peers would have no TLS. Neither loopback nor access control closes them:
 * a proxy and every local user reach loopback, and a peer gets the whole state.
 */
export function refuseAnonymousCallers(options: OptionValues): void {
  if (options['server.insecure'] || options['server.standalone'] || tlsPathsOf(options) !== null) return;
  const lines = [
    'this member has no TLS, so it cannot identify its callers. Every user of this machine, and anyone behind a proxy, could read and change all secrets.',
    '  For one server with logins, use --standalone --http-public-url https://HOST (docs/guide/one-server.md).',
    '  For a cluster, add --tls-ca, --tls-cert and --tls-key (docs/security/encryption.md).',
    '  To serve callers without an identity, add --insecure. With --http-local-only, HTTP still refuses what a proxy passes on.',
  ];
  throw new StartRefused('options', lines.join('\n'));
}

/** Refuses to bootstrap a cluster with TLS in which access control would be off. An existing or restored cluster keeps its mode. */
export function refuseOpenBootstrap(options: OptionValues): void {
  const hasChosen = options['security.first_admin'] !== '' || options['server.standalone'] || options['bootstrap.access_off'];
  if (hasChosen || tlsPathsOf(options) === null || !wouldBootstrap(options)) return;
  const lines = [
    'this new cluster has no first administrator, so every certificate could read and change all secrets, whatever its role.',
    '  On all members, add --first-admin NAME, with the user name in your certificate (docs/guide/access.md).',
    '  To give every certificate all rights, add --access-off.',
  ];
  throw new StartRefused('options', lines.join('\n'));
}

function wouldBootstrap(options: OptionValues): boolean {
  const dataDir = options['server.data_dir'];
  if (!options['server.bootstrap'] || [firstEntryFile, restoredFileName].some((name) => existsSync(join(dataDir, name))))
    return false;
  // Without a permit, the member reports that its disk is lost.
  return knownClusterOf(options['server.cluster_id'])?.permitsBootstrap(dataDir) ?? true;
}
