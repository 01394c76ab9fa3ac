import { cipherNames } from '@env-cli/encryption';

import { token } from '../providers.ts';
import {
  hostName,
  optionalPath,
  optionalStoreUrl,
  optionalString,
  size,
  trustDomains,
  address,
  type Address,
  addressesByRegion,
  addressList,
  duration,
  flag,
  initialMembers,
  integer,
  ipRanges,
  locationName,
  locations,
  names,
  oneOf,
  optionalAddress,
  optionalBaseUrl,
  optionalInteger,
  type OptionKind,
  path,
  patternsByRegion,
  percentage,
  regionName,
} from './kinds.ts';

/** An option of a member. */
export interface Option<T> {
  readonly kind: OptionKind<T>;
  readonly default: T;
  /** The flag, without its dashes. */
  readonly flag: string;
  /** Short sentences for help and documentation. `docs/PAGE.md` becomes a link. */
  readonly text: string;
}

function option<T>(flagName: string, kind: OptionKind<T>, defaultValue: T, text: string): Option<T> {
  return { kind, default: defaultValue, flag: flagName, text };
}

/** An id of Microsoft Entra and of Azure. */
const azureId = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** With fewer ticks, one late heartbeat would cause an election. */
export const electionTicksMin = 3;

const loopback = (port: number): Address => ({ host: '127.0.0.1', port });

/**
 * All options of a member. The key is the place in a TOML file. `ENV_CLI_` and the key in capitals is the environment variable. Flags,
 * help, `--print-config` and docs/reference/configuration.md are generated from this table.
 */
export const optionTable = {
  'server.member_id': option(
    'member-id',
    integer(1, 0xffff_ffff),
    1,
    'Id of this member. Ids are never reused. If a member loses its disk, replace it with a member that has a new id.',
  ),
  'server.data_dir': option(
    'data-dir',
    path,
    '.data/member',
    'Directory for the log and the state. The member creates it with mode 0700 if it does not exist.',
  ),
  'server.standalone': option(
    'standalone',
    flag,
    false,
    'Runs one server behind a reverse proxy, with access control, encryption and backups (docs/guide/one-server.md). It needs only `http.public_url`. It changes the defaults of other options, which `--print-config` shows. Certificates add the ports for gRPC and for peers. The HTTP port uses them only with `--http-plain-from-proxy=false`. If it is open to other machines, a member with certificates requires a value for that option.',
  ),
  'server.start_empty': option(
    'start-empty',
    optionalString(/^[0-9a-f]{8}$/, 'the first 8 digits of a cluster id'),
    '',
    'A lone member with an empty data directory and without `cluster_id` does not start while backups exist. This option names the cluster whose backups it ignores, so it has no effect after a later loss.',
  ),
  'server.listen': option('listen', address, loopback(7371), 'Address of the API for clients.'),
  'server.advertise': option(
    'advertise',
    optionalAddress,
    null,
    'API address that clients and other members use for this member. If it is empty, they use the value of `listen`.',
  ),
  'server.peer_listen': option('peer-listen', address, loopback(7381), 'Address for connections from other members.'),
  'server.bootstrap': option(
    'bootstrap',
    flag,
    false,
    'Bootstraps a new cluster that consists of `members`. Set the option on each of these members. It has no effect on a data directory that already belongs to a cluster.',
  ),
  'server.join': option(
    'join',
    flag,
    false,
    'Joins a running cluster after `env-cli member add` has added this member. It has no effect on a data directory that already belongs to a cluster.',
  ),
  'server.members': option(
    'members',
    initialMembers,
    [],
    'Ids and peer addresses of members. With `bootstrap`, list all members of the new cluster. With `join`, list this member and some members of the running cluster.',
  ),
  'server.cluster_id': option(
    'cluster-id',
    optionalString(/^([0-9a-f]{2}){16}$/, 'the 32 hexadecimal digits that `env-cli cluster status` prints'),
    '',
    'Id of the cluster that this member belongs to. With this option, the member never bootstraps another cluster and refuses the data directory of another one. `env-cli cluster init` sets it. Otherwise, set it after the first start.',
  ),
  'server.insecure': option(
    'insecure',
    flag,
    false,
    'Allows the member to run without TLS, on any address. Calls are then neither encrypted nor authenticated. Without this option, a member needs certificates or `standalone`.',
  ),
  'server.default_deadline': option(
    'default-deadline',
    duration(1, 3_600_000),
    10_000,
    'Timeout of calls for which the client sets no deadline.',
  ),
  'server.drain_timeout': option(
    'drain-timeout',
    duration(0, 600_000),
    5_000,
    'Time that running calls have to finish after the member receives a stop signal.',
  ),
  'server.connections_max': option(
    'connections-max',
    optionalInteger(1, 10_000_000),
    null,
    'Maximum number of connections at the ports for gRPC, HTTP and metrics together. If the option is empty, the member derives it from its limits on open files and memory. At the limit, each new connection replaces one of the caller that has the most.',
  ),
  'server.connection_age_max': option(
    'connection-age-max',
    duration(0, 86_400_000),
    300_000,
    'While the cluster has readers, the member asks each client to connect again, at a random time between half of this age and this age. New readers get their clients in this way. Running calls continue. A value of 0 turns this off.',
  ),
  'server.watch_progress_interval': option(
    'watch-progress-interval',
    duration(100, 3_600_000),
    10_000,
    'Interval at which the member reports the current revision to a watch without changes.',
  ),
  'server.reconnect_time': option(
    'reconnect-time',
    duration(0, 3_600_000),
    120_000,
    'Time that clients need to reconnect. Lists of instances are incomplete for this time after a member restarts or is removed (docs/environments/instances.md).',
  ),
  'server.level_raise_after': option(
    'level-raise-after',
    duration(0, 365 * 86_400_000),
    600_000,
    'Delay before the leader raises the feature level (docs/guide/upgrading.md). During this time all members must be connected and support the higher level. After a raise, no member can return to an earlier version. The value must be the same on all members.',
  ),
  // The variables of this section must stay outside the prefixes of version 0.8.0, because the operator also sets them for its members.
  'bootstrap.access_off': option(
    'access-off',
    flag,
    false,
    'Allows a new cluster with TLS to start without `security.first_admin`. Every certificate then has all rights until you switch access control on (docs/guide/access.md). It has no effect on an existing or restored cluster, or together with `security.first_admin`.',
  ),
  'http.listen': option(
    'http-listen',
    optionalAddress,
    null,
    'Address of the HTTP API and the console (docs/programs/http.md). It has the TLS settings of the API, unless `http.plain_from_proxy` is set. If the option is empty, the member opens no such port.',
  ),
  'http.public_url': option(
    'http-public-url',
    optionalBaseUrl('https://env.example.com'),
    '',
    'Address at which clients and browsers reach the HTTP port, without a path. With TLS at the member or at its proxy, it turns on the login (docs/security/console-login.md).',
  ),
  'http.trusted_proxies': option(
    'http-trusted-proxies',
    ipRanges,
    [],
    'Proxies whose header `X-Forwarded-For` names the client. Their certificates never identify a caller.',
  ),
  'http.plain_from_proxy': option(
    'http-plain-from-proxy',
    flag,
    false,
    'The HTTP port has no TLS, because a proxy ends it (docs/operate/reverse-proxy.md). The member then serves only requests that come from `http.trusted_proxies` with `X-Forwarded-Proto: https`, and each caller needs a token. `security.client_certificates` does not apply to this port.',
  ),
  'http.local_only': option(
    'http-local-only',
    flag,
    false,
    'With `server.insecure`, the HTTP port without TLS refuses requests that have the headers of a reverse proxy (docs/programs/http.md). The trial sets this option.',
  ),
  'http.client_secret_file': option(
    'http-client-secret-file',
    optionalPath,
    '',
    'File for issuers that require a secret from the console. Each line contains `ISSUER CLIENT_ID SECRET`. It needs mode 0600, and is read at the start.',
  ),
  'distributed.enabled': option(
    'distributed',
    flag,
    true,
    'Whether the cluster can have other members and regions. Without this option, the member runs alone and refuses `env-cli member add`.',
  ),
  'distributed.consistency_level': option(
    'consistency-level',
    oneOf('strong', 'eventual'),
    'strong',
    'Consistency of reads that do not set a level.',
  ),
  'distributed.heartbeat_interval': option(
    'heartbeat-interval',
    duration(10, 60_000),
    100,
    'Interval of the heartbeats that the leader sends. The value must be the same on all members.',
  ),
  'distributed.election_ticks': option(
    'election-ticks',
    integer(electionTicksMin, 1_000),
    10,
    'Number of missed heartbeats after which a follower starts an election. The actual number is random, between this value and twice this value. If the default would exceed `election_timeout_max`, the member lowers it and logs the result.',
  ),
  'distributed.election_timeout_max': option(
    'election-timeout-max',
    duration(1_000, 86_400_000),
    10_000,
    'Limit for the election timeout, which is `heartbeat_interval` times `election_ticks`. The member does not start with a longer one. After the machine of the leader fails, the cluster accepts no writes for one to two election timeouts. Raise the limit only if that is acceptable.',
  ),
  'distributed.slow_leader_timeout': option(
    'slow-leader-timeout',
    duration(100, 3_600_000),
    8_000,
    'Time after which a slow leader transfers leadership. A leader is slow if its consensus thread or its log disk repeatedly needs more than half an election timeout. The disk counts only if a quorum of other members is twice as fast.',
  ),
  'distributed.snapshot_bytes_per_second': option(
    'snapshot-bytes-per-second',
    size(64 * 2 ** 10, 2 ** 40),
    64 * 2 ** 20,
    'Maximum rate at which this member sends snapshots, for all receivers together. The limit reserves network and disk bandwidth for the log.',
  ),
  'distributed.region': option(
    'region',
    regionName,
    '',
    'Name of this cluster in a federation of regions. It is the same on all members, and cannot change after the cluster has joined. Without a name, the member does not connect to other regions.',
  ),
  'distributed.region_listen': option(
    'region-listen',
    address,
    loopback(7361),
    'Address for other regions. It always requires mutual TLS.',
  ),
  'distributed.region_advertise': option(
    'region-advertise',
    addressList,
    [],
    'Addresses at which other regions reach this one. Set the same list on all members. The default is the host of the peer address of each member, with the port of `region_listen`.',
  ),
  'distributed.regions': option(
    'regions',
    addressesByRegion,
    new Map(),
    'Addresses at which this member reaches other regions, for example through a gateway. They replace the addresses that these regions advertise.',
  ),
  'distributed.region_ca_file': option(
    'region-ca',
    optionalPath,
    '',
    'PEM file with the CAs that sign the certificates of regions. Do not use the CA of members or clients.',
  ),
  'distributed.region_cert_file': option(
    'region-cert',
    optionalPath,
    '',
    'PEM file with the certificate of this region, which contains its name and jurisdictions. `env-cli certs region` creates it. The member loads a renewed one within a second.',
  ),
  'distributed.region_key_file': option(
    'region-key',
    optionalPath,
    '',
    'PEM file with the private key of `region_cert_file`. Other users must not be able to read it.',
  ),
  'distributed.region_principals': option(
    'region-principals',
    patternsByRegion,
    new Map(),
    'Principals and groups that this region accepts in the calls that another region forwards. A pattern is a name, or the start of names followed by `*`.',
  ),
  'distributed.gossip_interval': option(
    'gossip-interval',
    duration(100, 60_000),
    5_000,
    'Interval at which this region exchanges addresses and heartbeats with other regions. Set the same value in all regions.',
  ),
  'distributed.replication_factor': option(
    'replication-factor',
    optionalInteger(1, 16),
    null,
    'Number of copies of each environment. In a federation, it is the default number of regions of a new placement. In a single cluster, each voter has a copy: with fewer voters, the log and `env-cli cluster status` warn. Set the same value on all members.',
  ),
  'storage.map_size': option(
    'map-size',
    size(64 * 2 ** 20, 2 ** 43),
    2 ** 36,
    'Address space that a member reserves for the state file. It must be at least twice the quota. It does not limit the size of the file. Unused address space needs no memory, but counts towards ulimit -v.',
  ),
  'storage.log_segment_size': option('log-segment-size', size(2 ** 20, 2 ** 32), 64 * 2 ** 20, 'Size of one log file.'),
  'storage.reserve_size': option(
    'reserve-size',
    size(2 ** 20, 2 ** 34),
    16 * 2 ** 20,
    'Disk space that the member reserves. If the disk is full, the member uses it to stop gracefully and to start again.',
  ),
  'storage.hash_check_interval': option(
    'hash-check-interval',
    duration(100, 86_400_000),
    10_000,
    'Interval at which all members compare the hashes of their states. Without writes, there is no comparison.',
  ),
  'storage.scrub_interval': option(
    'scrub-interval',
    duration(1_000, 30 * 86_400_000),
    3_600_000,
    'Pause between two scrubs. A scrub slowly reads the whole state to find data that the disk has lost or changed.',
  ),
  'storage.write_buffer_threshold': option(
    'write-buffer-threshold',
    size(0, 2 ** 43),
    32 * 2 ** 20,
    'Size of all environments from which the member sorts frequent, scattered changes in a write buffer, which needs fewer disk writes. 0B is for tests: it also buffers single changes.',
  ),
  'storage.history_keep_time': option(
    'history-keep-time',
    duration(0, 3_650 * 86_400_000),
    0,
    'Age at which the leader deletes changes from the history (docs/operate/operating.md). Use the same value on all members. 0s keeps the whole history.',
  ),
  'location.region': option(
    'location-region',
    locationName,
    '',
    'The region in which this member runs. The members of one cluster can run in several regions: see docs/regions/stretched-cluster.md.',
  ),
  'location.zone': option('location-zone', locationName, '', 'The zone in which this member runs, within its region.'),
  'location.leader_preference': option(
    'leader-preference',
    locations,
    [],
    'The locations in which the leader should run, the best one first. Set the same list on all members. Without a list, leadership stays where an election puts it.',
  ),
  'location.recovery_threshold': option(
    'recovery-threshold',
    integer(10, 100_000),
    300,
    'Number of heartbeats for which a voter in a better location must be connected and current before it receives leadership. The number doubles after each failed transfer and each repeated loss of that location, up to 64 times this value.',
  ),

  'backup.directory': option(
    'backup-dir',
    optionalPath,
    '',
    'Directory for scheduled backups, which the leader writes. It can be shared by all members or exist on each machine. Without it and backup.url, there are no scheduled backups.',
  ),
  'backup.url': option(
    'backup-url',
    optionalStoreUrl,
    '',
    'Object store for scheduled backups, instead of backup.directory or in addition to it (docs/guide/backup.md). The leader uses the credentials in the variables ENV_CLI_BUCKET_*, or else those of the machine, but never a stored key. The cluster needs a master key.',
  ),
  'backup.s3_encryption': option(
    'backup-s3-encryption',
    oneOf('default', 'AES256', 'aws:kms', 'aws:kms:dsse'),
    'default',
    'Server-side encryption that uploads to S3 request. With `default`, they send no header, and the bucket decides.',
  ),
  'backup.s3_kms_key': option(
    'backup-s3-kms-key',
    optionalString(/^[\w:/.-]{1,2048}$/, 'the ARN or the id of a KMS key'),
    '',
    'KMS key for backup.s3_encryption. Without it, S3 uses the key that AWS manages, and not the default key of the bucket.',
  ),
  'backup.jurisdictions': option(
    'backup-jurisdictions',
    names,
    [],
    'Jurisdictions of the object store of backup.url. A region uploads no backup while it has data of a placement that must stay elsewhere.',
  ),
  'backup.interval': option(
    'backup-interval',
    duration(1_000, 365 * 86_400_000),
    86_400_000,
    'Time between two scheduled backups. The leader counts it from the newest backup in the directory or object store.',
  ),
  'backup.change_pause': option(
    'backup-change-pause',
    duration(1_000, 86_400_000),
    60_000,
    'A `standalone` member also writes a backup after each change. This is the least time between two of them. A large backup lengthens it to a second for each MiB.',
  ),
  'backup.copied': option(
    'backups-copied',
    flag,
    false,
    'Confirms that `backup.directory` is on another machine, or is regularly copied to one. `env-cli doctor` then accepts backups without `backup.url`.',
  ),
  'backup.keep_count': option(
    'backup-keep-count',
    integer(0, 100_000),
    14,
    'Number of backups of the cluster that the directory and the object store each keep. Older ones are deleted after a new backup was verified. Backups between the intervals do not displace the others. 0 keeps all backups.',
  ),
  'backup.keep_time': option(
    'backup-keep-time',
    duration(0, 3_650 * 86_400_000),
    0,
    'Maximum age of scheduled backups. Older ones are deleted after a new backup was verified. The newest backup is never deleted. 0s keeps all backups.',
  ),
  'security.master_key_file': option(
    'master-key-file',
    optionalPath,
    '',
    'File with the master key, which encrypts the data keys (docs/security/encryption.md). It contains 32 bytes, or one key per line in base64 with the newest key last. It needs mode 0600 and must be the same on all members.',
  ),
  'security.master_key_command': option(
    'master-key-command',
    optionalPath,
    '',
    'Program that encrypts and decrypts the data keys, instead of a master key file (docs/security/encryption.md).',
  ),
  'security.master_key_kms': option(
    'master-key-kms',
    names,
    [],
    'Keys in key services that hold the master key, such as aws:arn:aws:kms:eu-west-1:111122223333:key/ID or vault:transit/KEY (docs/security/encryption.md). A new cluster needs all of them once, and each start needs one of them.',
  ),
  'security.recovery_key_file': option(
    'recovery-key-file',
    optionalPath,
    '',
    'File with a recovery key, for a start without the key services that hold the master key. It needs mode 0600.',
  ),
  'security.plain_secrets': option(
    'plain-secrets',
    flag,
    false,
    'Stores secrets unencrypted on the disks of all members. Use it only for trials without a master key.',
  ),
  'security.tls_ca_file': option(
    'tls-ca',
    optionalPath,
    '',
    'Certificates (PEM) of the trusted CAs. Together with the certificate and its key, this option turns on TLS. The member then rejects connections without a certificate of these CAs.',
  ),
  'security.client_certificates': option(
    'client-certificates',
    oneOf('required', 'optional'),
    'required',
    'Whether clients need a certificate of a trusted CA to connect. With `optional`, clients without one need an access token (docs/security/identities.md). Members always need a certificate.',
  ),
  'security.client_ca_file': option(
    'client-ca',
    optionalPath,
    '',
    'Certificates (PEM) of the CAs that sign the certificates of clients. By default, the CAs of --tls-ca sign them too. With this option, those sign only the certificates of members.',
  ),
  'security.spiffe_bundles': option(
    'spiffe-bundles',
    trustDomains,
    new Map<string, string>(),
    'SPIFFE trust domains whose workloads can connect, each with the file (PEM) of its CAs (docs/security/identities.md). The member reloads a changed file within a second.',
  ),
  'security.tls_cert_file': option(
    'tls-cert',
    optionalPath,
    '',
    'Certificate of this member (PEM), followed by intermediate certificates. Its subject alternative names must contain URI:env-cli://member/N, where N is the member id. The member reloads a changed file within a second.',
  ),
  'security.tls_key_file': option('tls-key', optionalPath, '', 'Private key (PEM) of the certificate. It needs mode 0600.'),
  'security.first_admin': option(
    'first-admin',
    optionalString(/^[A-Za-z0-9._@+-]{1,128}$/, 'the name in a client certificate'),
    '',
    'Starts a new cluster with access control on and this user as its administrator. Set it on all members. Needs TLS. A new cluster with TLS needs this option or `bootstrap.access_off`. It has no effect on a cluster that has had access rules.',
  ),
  'security.people': option(
    'people',
    flag,
    true,
    "Whether this member accepts the cluster's own people. Turn it off on all members to allow only certificates and issuers.",
  ),
  'security.revocation_lag_max': option(
    'revocation-lag-max',
    duration(0, 365 * 86_400_000),
    0,
    'Time without contact to the leader after which the member reveals no secrets, because it may not know revoked rights (docs/guide/access.md). 0s: the member always reveals them.',
  ),
  'security.data_key_age_max': option(
    'data-key-age-max',
    duration(60_000, 3_650 * 86_400_000),
    90 * 86_400_000,
    'Maximum age of the data key that encrypts new secrets. After that, the cluster creates a new data key.',
  ),
  'security.cipher': option(
    'cipher',
    oneOf('auto', ...cipherNames),
    'auto',
    'Cipher of new data keys (docs/security/encryption.md). With `auto`, a cluster keeps its cipher, and a new cluster uses `chacha20-poly1305`, which is faster. Set the same value on all members.',
  ),
  'audit.keep_time': option(
    'audit-keep-time',
    duration(3_600_000, 3_650 * 86_400_000),
    90 * 86_400_000,
    'Time after which the member deletes records of its audit log (docs/security/audit.md).',
  ),
  'audit.keep_size': option(
    'audit-keep-size',
    size(64 * 2 ** 20, 2 ** 43),
    10 * 2 ** 30,
    'Maximum size of the audit log of this member. Above it, the member deletes the oldest records, even before `keep_time`.',
  ),
  'audit.required': option(
    'audit-required',
    flag,
    true,
    'Whether the member refuses to reveal secrets while it cannot write its audit log. Without this option, it reveals them and counts the lost records.',
  ),
  'audit.otlp_endpoint': option(
    'audit-otlp-endpoint',
    optionalBaseUrl('https://logs.example.com:4318'),
    '',
    'Receiver of OTLP over HTTP, such as an OpenTelemetry Collector. The member sends the records of its audit log to it (docs/security/audit.md). The member adds the path /v1/logs. If the option is empty, records are not sent.',
  ),
  'audit.otlp_headers_file': option(
    'audit-otlp-headers-file',
    optionalPath,
    '',
    'File with headers for `otlp_endpoint`, such as an API key. Each line contains one header as `Name: value`. It needs mode 0600.',
  ),
  'audit.otlp_ca_file': option(
    'audit-otlp-ca-file',
    optionalPath,
    '',
    'Certificates (PEM) of the CAs that are trusted for `otlp_endpoint`. If the option is empty, the member trusts the public CAs of Node.js.',
  ),
  'mirrors.enabled': option('mirrors', flag, true, 'Whether this member delivers to mirrors while it is the leader.'),
  'mirrors.deliveries_max': option(
    'mirror-deliveries-max',
    integer(1, 1_000_000),
    10_000,
    'Maximum number of concurrent deliveries, for all mirrors together. A low limit on open files reduces it.',
  ),
  'mirrors.scan_interval': option(
    'mirror-scan-interval',
    duration(1_000, 7 * 86_400_000),
    600_000,
    'Average time between two scans of a target for changes that the mirror did not make. A mirror can have its own, with `--scan-interval`.',
  ),
  'mirrors.tokens_dir': option(
    'mirror-tokens-dir',
    optionalPath,
    '',
    'Directory with the tokens for mirrors to CI and hosting platforms, one file for each server. A server secret with the name of a file wins. If the option is empty, it is `tokens` in the data directory.',
  ),
  'mirrors.default_directory': option(
    'default-mirror',
    optionalPath,
    '',
    'Directory of the default mirror, which is created together with a new cluster. This mirror is named `files` and writes the environments of the namespace `default` as dotenv files. If the option is empty, there is no default mirror.',
  ),
  'cloud.enabled': option(
    'cloud',
    flag,
    true,
    'Whether this member accepts mirrors to cloud providers. While it is the leader, it also delivers to them.',
  ),
  'cloud.default_provider': option(
    'default-provider',
    oneOf('none', 'aws', 'azure', 'gcp'),
    'none',
    'Cloud of `env-cli mirror create` and `env-cli cloud` if their flags name no provider. `aws` selects Parameter Store, `azure` Key Vault, and `gcp` Secret Manager. Set the same value on all members.',
  ),
  'cloud.imitated': option(
    'cloud-imitated',
    flag,
    false,
    'Whether clients say that the cloud stores of this member are local imitations. It changes no endpoint. The trial with `--clouds` sets it.',
  ),
  'cloud.monthly_budget_usd': option(
    'cloud-budget-usd',
    optionalInteger(0, 1_000_000_000),
    null,
    'Monthly cost of all mirrors in US dollars above which the alert `EnvCliCostOverBudget` fires (docs/operate/alerts.md). Deliveries continue.',
  ),
  'cloud.providers.aws.region': option(
    'aws-region',
    optionalString(/^(?=.{1,63}$)[a-z]+(-[a-z0-9]+)+-\d+$/, 'a region such as eu-west-1'),
    '',
    'Default region of mirrors to AWS.',
  ),
  'cloud.providers.aws.account_id': option(
    'aws-account-id',
    optionalString(/^\d{12}$/, 'the 12 digits of an account'),
    '',
    'Default account of mirrors to AWS. It applies to mirrors without an account and without a role. The credentials must belong to this account.',
  ),
  'cloud.providers.aws.access_key_id_env': option(
    'aws-access-key-id-env',
    optionalString(/^[A-Za-z_][A-Za-z0-9_]{0,255}$/, 'the name of an environment variable'),
    '',
    'Name of the environment variable with the access key id. If it is empty, the member uses the default credential chain of the AWS SDK: variables, profiles, SSO, container, instance.',
  ),
  'cloud.providers.aws.secret_access_key_env': option(
    'aws-secret-access-key-env',
    optionalString(/^[A-Za-z_][A-Za-z0-9_]{0,255}$/, 'the name of an environment variable'),
    '',
    'Name of the environment variable with the secret access key. Set it together with `access_key_id_env`.',
  ),
  'cloud.providers.aws.session_token_env': option(
    'aws-session-token-env',
    optionalString(/^[A-Za-z_][A-Za-z0-9_]{0,255}$/, 'the name of an environment variable'),
    '',
    'Name of the environment variable with the session token of temporary credentials.',
  ),
  'cloud.providers.aws.ssm_parameter_prefix': option(
    'aws-ssm-parameter-prefix',
    optionalString(/^\/[A-Za-z0-9_./-]{0,511}$/, 'a path such as /env-cli/'),
    '/env-cli/',
    'Default path prefix of mirrors to Parameter Store.',
  ),
  'cloud.providers.aws.secrets_manager_prefix': option(
    'aws-secrets-manager-prefix',
    optionalString(/^[A-Za-z0-9_+=.@/-]{1,512}$/, 'a prefix of names such as env-cli/'),
    'env-cli/',
    'Default name prefix of mirrors to Secrets Manager.',
  ),
  'cloud.providers.gcp.project_id': option(
    'gcp-project-id',
    optionalString(/^([a-z0-9.-]{1,100}:)?[a-z][a-z0-9-]{4,28}[a-z0-9]$/, 'the ID of a project, and not its number'),
    '',
    'Default project of mirrors to Google Cloud.',
  ),
  'cloud.providers.gcp.credentials_file': option(
    'gcp-credentials-file',
    optionalPath,
    '',
    'File with Google Cloud credentials: a service account key or workload identity federation. If it is empty, the member uses Application Default Credentials.',
  ),
  'cloud.providers.gcp.secret_manager_prefix': option(
    'gcp-secret-manager-prefix',
    optionalString(/^[A-Za-z0-9_-]{1,128}$/, 'letters, digits, _ and -, such as env-cli-'),
    'env-cli-',
    'Default name prefix of mirrors to Google Secret Manager.',
  ),
  'cloud.providers.azure.tenant_id': option(
    'azure-tenant-id',
    optionalString(azureId, 'the id of a Microsoft Entra tenant in lower case'),
    '',
    'Default tenant of the identities of mirrors to Azure. A client secret needs it.',
  ),
  'cloud.providers.azure.subscription_id': option(
    'azure-subscription-id',
    optionalString(azureId, 'the id of a subscription in lower case'),
    '',
    'Default subscription of mirrors to apps and container groups, and of the account of the Azure CLI. Other mirrors do not need it.',
  ),
  'cloud.providers.azure.client_id_env': option(
    'azure-client-id-env',
    optionalString(/^[A-Za-z_][A-Za-z0-9_]{0,255}$/, 'the name of an environment variable'),
    '',
    'Name of the environment variable with the client id. If it is empty, the member uses the default credential chain of the Azure SDK: variables, workload identity, managed identity, developer tools.',
  ),
  'cloud.providers.azure.client_secret_env': option(
    'azure-client-secret-env',
    optionalString(/^[A-Za-z_][A-Za-z0-9_]{0,255}$/, 'the name of an environment variable'),
    '',
    'Name of the environment variable with the client secret. Set it together with `client_id_env`.',
  ),
  'cloud.providers.azure.key_vault_name': option(
    'azure-key-vault-name',
    optionalString(/^[A-Za-z][A-Za-z0-9.-]{2,253}$/, 'the name of a vault such as payments-prod'),
    '',
    'Default vault of mirrors to Key Vault.',
  ),
  'autoscaling.enabled': option(
    'autoscaling',
    flag,
    false,
    'Whether this member recommends a number of readers while it is the leader (docs/operate/operating.md). It starts and stops no members. On Kubernetes, set `autoscaling` in the Store instead.',
  ),
  'autoscaling.min_replicas': option('autoscaling-min-replicas', integer(1, 10), 2, 'Lowest recommended number of readers.'),
  'autoscaling.max_replicas': option('autoscaling-max-replicas', integer(1, 10), 10, 'Highest recommended number of readers.'),
  'autoscaling.target_cpu_utilization': option(
    'autoscaling-target-cpu',
    percentage(1_000),
    70,
    'Intended average processor load of a reader, in percent of one core.',
  ),
  'autoscaling.target_memory_utilization': option(
    'autoscaling-target-memory',
    percentage(100),
    80,
    'Intended average memory of a reader, in percent of the limit of its container or of its machine. On Linux, pages of files do not count.',
  ),
  'autoscaling.scale_up_cooldown': option(
    'autoscaling-up-cooldown',
    duration(0, 86_400_000),
    60_000,
    'Time for which the load must be too high before the recommendation rises.',
  ),
  'autoscaling.scale_down_cooldown': option(
    'autoscaling-down-cooldown',
    duration(0, 86_400_000),
    600_000,
    'Time for which the load must be too low before the recommendation falls.',
  ),
  'observability.enabled': option('observability', flag, true, 'Whether this member serves /metrics, /livez and /readyz.'),
  'observability.metrics_host': option(
    'metrics-host',
    hostName,
    '127.0.0.1',
    'Host for /metrics, /livez and /readyz. If the member has a certificate and the address is not loopback, it serves them with TLS.',
  ),
  'observability.metrics_port': option('metrics-port', integer(0, 65_535), 9_090, 'Port for /metrics, /livez and /readyz.'),
  'observability.tracing_endpoint': option(
    'tracing-endpoint',
    optionalBaseUrl('https://logs.example.com:4318'),
    '',
    'Receiver of traces (docs/operate/observability.md). A path that ends in /api/traces selects the Thrift format of Jaeger, and any other path OTLP over HTTP. Without a path, the member adds /v1/traces. If the option is empty, tracing is off.',
  ),
  'observability.tracing_sample_one_in': option(
    'tracing-sample-one-in',
    integer(0, 1_000_000_000),
    1_000,
    'Of this many calls without `traceparent`, the member traces one at random. 1 selects all of them, and 0 none.',
  ),
  'observability.tracing_slow_after': option(
    'tracing-slow-after',
    duration(1, 3_600_000),
    1_000,
    'A call or a delivery that takes this long is traced even if it was not sampled.',
  ),
  'observability.tracing_headers_file': option(
    'tracing-headers-file',
    optionalPath,
    '',
    'File with headers for `tracing_endpoint`, such as an API key. Each line contains one header as `Name: value`. It needs mode 0600.',
  ),
  'observability.tracing_ca_file': option(
    'tracing-ca-file',
    optionalPath,
    '',
    'Certificates (PEM) of the CAs that are trusted for `tracing_endpoint`. If the option is empty, the member trusts the public CAs of Node.js.',
  ),
  'observability.log_level': option(
    'log-level',
    oneOf('trace', 'debug', 'info', 'warn', 'error', 'fatal'),
    'info',
    'Minimum level of log messages. The log never contains values of variables.',
  ),
  'observability.log_format': option(
    'log-format',
    oneOf('auto', 'json', 'text'),
    'auto',
    'Format of the log. `json` writes one object per line. `text` writes readable lines. `auto` is `text` on a terminal and `json` otherwise.',
  ),
} as const satisfies Record<string, Option<unknown>>;

export type OptionKey = keyof typeof optionTable;

/** The effective value of each option. */
export type OptionValues = { readonly [Key in OptionKey]: (typeof optionTable)[Key] extends Option<infer T> ? T : never };

/** Options in the order of the table. */
export const optionKeys = Object.keys(optionTable) as OptionKey[];

export function optionOf(key: OptionKey): Option<unknown> {
  return optionTable[key];
}

/** The environment variable of an option. */
export function variableOf(key: OptionKey): string {
  return `ENV_CLI_${key.replaceAll('.', '_').toUpperCase()}`;
}

export const OPTIONS = token<OptionValues>('options');
