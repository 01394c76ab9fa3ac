import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

import { fileDefinition, problemOfFileTarget } from '@env-cli/provider-file';

import { checkAddresses } from '../base/addresses.ts';
import { StartRefused } from '../base/options/exit-codes.ts';
import { forbiddenFolders } from '../base/options/forbidden-folders.ts';
import { showDuration } from '../base/options/kinds.ts';
import { checkStandalone, ownKeyFileOf } from '../base/options/standalone.ts';
import type { OptionValues } from '../base/options/table.ts';
import { receiverOptionsOf } from '../base/otlp/receiver-options.ts';
import { signals } from '../base/otlp/signals.ts';
import { regionCertificateOf } from '../base/tls/region-certificate.ts';
import { checkTls } from '../base/tls/tls-options.ts';
import { masterKeySourcesOf } from '../calls/secrets/master-key-options.ts';
import { httpOptionsOf } from '../transport/http/http-options.ts';
import { refuseAnonymousCallers } from './open-access.ts';

/** Refuses options that contradict each other. Needs no open file and no port. */
export async function checkOptions(options: OptionValues): Promise<void> {
  checkStandalone(options);
  checkSize(options);
  checkTls(options);
  refuseAnonymousCallers(options);
  checkAddresses(options);
  httpOptionsOf(options);
  regionCertificateOf(options);
  checkMasterKey(options);
  checkElectionTimeout(options);
  for (const signal of Object.values(signals)) receiverOptionsOf(options, signal);
  const {
    'server.members': members,
    'server.member_id': memberId,
    'server.bootstrap': bootstraps,
    'server.join': joins,
  } = options;
  if (bootstraps && joins) {
    const problem =
      'server.bootstrap and server.join exclude each other. Use bootstrap for a new cluster and join for a running one';
    throw new StartRefused('options', problem);
  }
  if (joins && !members.some((member) => member.memberId !== memberId)) {
    throw new StartRefused(
      'options',
      'server.join needs server.members: the ids and peer addresses of this member and of members of the cluster',
    );
  }
  if (options['server.bootstrap'] && members.length > 0 && !members.some((member) => member.memberId === memberId)) {
    throw new StartRefused(
      'options',
      `server.members does not contain member ${memberId} itself. List all members of the new cluster, including this one`,
    );
  }
  const directory = options['mirrors.default_directory'];
  if (directory === '') return;
  const target = fileDefinition(resolve(directory), 'dotenv');
  const problem = await problemOfFileTarget(target, forbiddenFolders(options['server.data_dir']));
  if (problem !== null) throw new StartRefused('options', `mirrors.default_directory: ${problem}`);
}

/** Refuses options that ask for an impossible number of members. */
function checkSize(options: OptionValues): void {
  const { 'autoscaling.min_replicas': fewest, 'autoscaling.max_replicas': most } = options;
  if (fewest > most)
    throw new StartRefused(
      'options',
      `autoscaling.min_replicas ${fewest} exceeds autoscaling.max_replicas ${most}. Change one of them`,
    );
  if (options['distributed.enabled']) return;
  const excluded = {
    'server.join': options['server.join'],
    'other members in server.members': options['server.members'].length > 1,
    'distributed.region': options['distributed.region'] !== '',
  };
  for (const [what, isSet] of Object.entries(excluded))
    if (isSet) throw new StartRefused('options', `distributed.enabled = false excludes ${what}. Remove one of these options`);
}

/**
 * Requires a confirmation of long election timeouts. A long heartbeat interval looks harmless but can leave the cluster without a
 * leader for minutes.
 */
function checkElectionTimeout(options: OptionValues): void {
  const {
    'distributed.heartbeat_interval': heartbeatMs,
    'distributed.election_ticks': ticks,
    'distributed.election_timeout_max': timeoutMsMax,
  } = options;
  const timeoutMs = heartbeatMs * ticks;
  if (timeoutMs <= timeoutMsMax) return;
  const timeout = showDuration(timeoutMs);
  const what = `distributed.heartbeat_interval ${showDuration(heartbeatMs)} times distributed.election_ticks ${ticks} is an election timeout of ${timeout}`;
  const effect = `After the leader fails, the cluster accepts no writes for ${timeout} to ${showDuration(2 * timeoutMs)}`;
  const next =
    'Set a shorter heartbeat_interval on all members (the default, 100ms, suits most networks). ' +
    `To keep this value, for example in a cluster that already runs with it, confirm it: distributed.election_timeout_max = "${timeout}"`;
  throw new StartRefused('options', `${what}. ${effect}. ${next}`);
}

/** Refuses sources of the master key that exclude each other, and a key file that cannot be read. */
function checkMasterKey(options: OptionValues): void {
  const { 'security.master_key_file': file, 'security.master_key_command': command, 'security.plain_secrets': plain } = options;
  const usesHolders = options['security.master_key_kms'].length > 0 || options['security.recovery_key_file'] !== '';
  const given = [
    ...(file === '' ? [] : ['security.master_key_file']),
    ...(command === '' ? [] : ['security.master_key_command']),
    ...(plain ? ['security.plain_secrets'] : []),
  ];
  if (given.length > 1) throw new StartRefused('options', `${given.join(' and ')} exclude each other. Keep one of them`);
  if (plain && usesHolders) {
    const problem = 'security.plain_secrets excludes security.master_key_kms and security.recovery_key_file. Remove it';
    throw new StartRefused('options', problem);
  }
  // The first start creates this file, and each later one explains its absence.
  if (options['server.standalone'] && file === ownKeyFileOf(options['server.data_dir']) && !existsSync(file)) return;
  masterKeySourcesOf(options, new Uint8Array());
}
