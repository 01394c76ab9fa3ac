/** Description of a metric. A histogram has the series `…_bucket`, `…_sum` and `…_count`. */
export interface MetricEntry {
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** One sentence for /metrics and docs/reference/metrics.md. */
  readonly help: string;
  /** Further sentences for the documentation. */
  readonly details?: string;
  /** The possible values of each label, for the documentation. */
  readonly labels?: Readonly<Record<string, string>>;
}

type Notes = Pick<MetricEntry, 'details' | 'labels'>;

const counter = (help: string, notes: Notes = {}): MetricEntry => ({ type: 'counter', help, ...notes });
const gauge = (help: string, notes: Notes = {}): MetricEntry => ({ type: 'gauge', help, ...notes });
const histogram = (help: string, notes: Notes = {}): MetricEntry => ({ type: 'histogram', help, ...notes });

export const metricPrefix = 'env_cli_';

const calls = {
  method:
    'methods of the API, such as `Environments/Get`; `Pipeline/Get`, `Pipeline/BatchGet` and `Pipeline/Write` for calls within a pipeline, which the SDK uses; `unknown` for all other methods',
  code: 'names of gRPC statuses',
};

/**
 * All metrics of a member by their name without the prefix. HELP and TYPE in /metrics and docs/reference/metrics.md come from this table.
 * prom-client adds metrics of the process (`process_…`, `nodejs_…`).
 */
export const metricCatalogue: Readonly<Record<string, MetricEntry>> = {
  api_requests_total: counter('Completed calls by method and gRPC status.', { labels: calls }),
  api_request_duration_seconds: histogram('Duration of calls by method and gRPC status.', {
    details: 'A stream is counted when it ends.',
    labels: calls,
  }),
  api_proposals_pending: gauge('Commands of this member’s API that wait for their result.'),
  api_proposals_failed_total: counter('Commands of this member’s API that ended without a result, by reason.', {
    labels: { reason: '`no-leader`, `too-busy`, `deadline-exceeded`, `outcome-unknown`, `stopping`' },
  }),
  access_enforced: gauge('1 while access control is on, otherwise 0.'),
  access_version: gauge(
    'Version of the access rules that this member uses. Members with different values have not applied the same changes yet.',
  ),
  access_denials_total: counter('Missing rights of callers, by right.', {
    details: 'In a dry run, the requests were executed.',
    labels: { verb: '`list`, `read`, `reveal`, `write`, …', dry_run: '`true`, `false`' },
  }),
  api_reads_waiting: gauge('Reads that wait until the state is as fresh as they require.'),
  http_requests_total: counter('Completed requests at `http.listen` by route and HTTP status.', {
    details: 'Their calls also count as calls of the API.',
    labels: {
      route: '`methods`, `values`, `health`, `vault`, `login`, `console`, `package`, `openapi`, `unknown`',
      status: 'HTTP statuses; `499` if the client left first',
    },
  }),
  client_connections: gauge('Open connections at the ports for gRPC, HTTP and metrics.'),
  client_connections_max: gauge('Limit on the connections at the ports for gRPC, HTTP and metrics.'),
  client_connections_evicted_total: counter('Connections that were closed because the member had too many.'),
  client_connections_aged_total: counter('Times that a connection reached its maximum age while the cluster had readers.'),
  heavy_callers: gauge('Callers that use so much of a resource that others can suffer.', {
    labels: { resource: '`time`, `connections`, `space`' },
  }),
  http_requests_open: gauge('Open HTTP requests, including streams and requests that wait for a change.'),
  http_web_sockets: gauge('Open WebSockets at `http.listen`. Each carries one connection of gRPC.'),
  http_unproven_evicted_total: counter('Requests and WebSockets without an identity that were ended because too many were open.'),
  http_connections: gauge('Open connections at `http.listen`.'),
  http_connections_refused_total: counter('Connections at `http.listen` that were closed because the member had too many.'),
  http_buffered_bytes: gauge('Size of the bodies of open HTTP requests and their responses.'),

  raft_has_leader: gauge('1 while this member knows a leader, otherwise 0.'),
  raft_is_leader: gauge('1 while this member is the leader, otherwise 0.'),
  raft_is_voter: gauge('1 while this member is a voter, otherwise 0.'),
  raft_voters: gauge('Voters of the cluster, including those that do not run.'),
  raft_leader_changes_total: counter('Number of times that this member gained or lost leadership.'),
  raft_term: gauge('Current term of this member.'),
  raft_commit_index: gauge('Last committed log index that this member knows.'),
  raft_applied_index: gauge('Last log index that the state of this member contains.'),
  raft_last_index: gauge('Last index of this member’s log.'),
  raft_uncommitted_bytes: gauge('Bytes of proposed entries that are not committed.'),
  raft_cache_bytes: gauge('Bytes of entries that the leader keeps in memory for followers.'),
  raft_log_bytes: gauge('Bytes of the log on disk.'),
  raft_proposals_waiting: gauge('Commands that wait until this member proposes them or forwards them to the leader.'),
  raft_proposals_uncommitted: gauge('Entries that this member proposed and has not applied.'),
  raft_reads_waiting: gauge('Reads that wait for a read index.'),
  raft_inbox_dropped_total: counter('Messages of peers that were dropped because the inbox was full.'),
  raft_handovers_total: counter('Leadership transfers that this member started because it was paused or slow.'),

  location_loss_survived: gauge('1 if a quorum remains after the loss of any one more member, zone or region, otherwise 0.', {
    details: 'It counts the voters that are connected to this member. A scope is missing if one of them has no location in it.',
    labels: { scope: '`member`, `zone`, `region`' },
  }),
  location_spread: gauge('Number of zones or regions in which this member knows voters.', {
    labels: { scope: '`zone`, `region`' },
  }),
  location_transfers_total: counter('Leadership transfers of this member to a preferred location, by outcome.', {
    labels: { outcome: '`done`, `failed`' },
  }),
  autoscaling_readers: gauge('Learners that do not become voters.', {
    details: 'Only a leader with `autoscaling.enabled` reports it.',
  }),
  autoscaling_recommended_readers: gauge('Number of readers that their load asks for.', {
    details: 'Only a leader with `autoscaling.enabled` reports it.',
  }),

  peers_connected: gauge('Connected peers.'),
  peers_dropped_messages_total: counter('Messages to peers that were dropped.', {
    details: 'The member drops a message if it has no connection to the peer, or if the queue is full.',
  }),
  peer_round_trip_seconds: histogram('Time between a heartbeat of the leader and the reply, by peer.', {
    details: 'Only the leader measures it.',
    labels: { peer: 'id of the other member' },
  }),
  snapshot_sent_bytes_total: counter('Bytes of snapshots that this member sent, including repeated ones.'),
  snapshot_received_bytes_total: counter('Bytes of snapshots that this member received.'),

  log_syncs_total: counter('Syncs of the log.'),
  log_sync_seconds_total: counter('Total duration of log syncs.'),
  log_sync_max_seconds: gauge('Longest log sync of the last minute.'),
  log_written_bytes_total: counter('Bytes written to the log.'),
  apply_transactions_total: counter('Transactions that applied log entries to the state.'),
  apply_transactions_seconds_total: counter('Total duration of the transactions that applied log entries.'),

  storage_usage_bytes: gauge('Bytes of the state on disk.'),
  storage_stalled: gauge('1 while the member refuses calls because its disk hangs.'),
  storage_map_bytes: gauge('Maximum size of the state on disk (`storage.map_size`).'),
  store_checkpoint_index: gauge('Last log index in the newest checkpoint of the state.'),
  store_write_buffer_bytes: gauge('Size of the changed environments in the write buffer of the state file.'),
  revision: gauge('Newest revision in this member’s state.'),
  compacted_revision: gauge('Oldest revision that clients can read; 0 before the first compaction.'),

  environments: gauge('Environments in all namespaces, without deleted ones.', {
    details:
      'After the first request for metrics, the member counts them once in the background. The series is missing until then. Later requests read no rows.',
  }),
  state_bytes: gauge('Size of the state as the quota counts it.', {
    details: 'It includes names, values, history and deliveries, and is the same on all members.',
  }),
  state_quota_bytes: gauge('Quota of the state (`env-cli cluster quota`).'),

  feature_level: gauge('Feature level of the cluster that this member knows; 0 before it has a state.'),
  feature_level_max: gauge('Highest feature level that this member supports.'),

  watches: gauge('Open watches on this member.'),
  watch_lag_revisions: gauge('Number of revisions between the newest one and the position of the slowest watch.'),
  dependents_resolved_total: counter('Dependents that this member changed as the leader, after the revision of their source.'),

  outbox_due_rows: gauge('Deliveries that are due, for all mirrors together.'),
  outbox_oldest_due_seconds: gauge('Age of the oldest delivery that is due.'),
  outbox_dead_letters: gauge('Environments whose delivery failed permanently, for all mirrors together.', {
    details: '`env-cli mirror status` shows the reasons.',
  }),
  outbox_deliveries_in_flight: gauge('Deliveries in progress on this member.'),
  outbox_deliveries_waiting: gauge('Deliveries that wait for another attempt on this member.'),
  outbox_calls_hanging: gauge('Calls to targets that exceeded their timeout and have not ended.'),
  outbox_gives_way: gauge('1 while mirrors give way to writes of clients on this member, otherwise 0.', {
    details: 'Deliveries then start slowly. They return to their full rate when the writes end.',
  }),
  sync_operations_total: counter('Completed delivery attempts by provider and outcome.', {
    labels: {
      provider: 'names of mirror providers, such as `file`',
      outcome: '`delivered`, `withdrawn`, `retry`, `failed`, `stopped`',
    },
  }),
  mirror_dead_letters: gauge('Environments of a mirror with a permanent failure or with reported drift.', {
    labels: { mirror: 'namespace and name, such as `default/params`' },
  }),
  mirror_oldest_due_seconds: gauge('Age of the oldest delivery of a mirror that is due.', {
    labels: { mirror: 'namespace and name, such as `default/params`' },
  }),
  mirror_drift_total: counter('Objects that other programs changed or deleted, as this member found them.', {
    details: 'Reported drift counts once for each leader.',
    labels: { mirror: 'namespace and name, such as `default/params`', outcome: '`repaired`, `reported`' },
  }),
  mirror_monthly_budget_usd: gauge('The option `cloud.monthly_budget_usd`, if it is set.'),
  mirror_monthly_cost_usd: gauge('Estimated cost of a mirror in a month, in US dollars.', {
    details:
      'Only the leader reports it, without a call to the store. A mirror is missing if a price is not known. A new leader reports it within seconds.',
    labels: { mirror: 'namespace and name, such as `default/params`', provider: 'names of mirror providers' },
  }),

  secrets_seals_total: counter('Secrets that this member encrypted.'),
  secrets_seals_in_hand: gauge('Encryptions with the current data key that this member has reserved and not used.'),
  secrets_seals_left: gauge('Remaining encryptions with the newest data key, not counting reserved ones.', {
    details: 'A new key allows 4,294,967,296 encryptions. The cluster replaces the key when a quarter is left.',
  }),
  secrets_data_keys: gauge('Data keys of the cluster, including old ones; at most 4,096.'),
  key_holder_up: gauge('Whether a holder returned the master key in its last check; one series per key service.', {
    details:
      'Each member checks its key services a minute after its start and then once a day, or once an hour after a failure. The log names the problem. If no holder works, no member can start.',
    labels: { holder: 'the name of the key service' },
  }),
  secrets_newest_data_key: gauge('Id of the newest data key.'),
  secrets_sealing_data_key: gauge('Id of the data key with which this member encrypts.', {
    details: 'After a rotation, the member uses the previous key for a few seconds.',
  }),
  secrets_resealed_data_key: gauge('Id of the oldest data key that can still encrypt current secrets.', {
    details: 'While it is lower than the newest id, the leader encrypts older secrets again.',
  }),
  secrets_resealed_total: counter('Secrets that this member, as the leader, encrypted again with a newer data key.'),

  channels_running: gauge('Channels to which this member sends notifications. Only the leader does.'),
  channels_failing: gauge('Channels of this leader whose last attempt has failed. `env-cli channel list` has the causes.'),
  channel_messages_total: counter('Attempts to send a message to a channel. Tests do not count.', {
    labels: { outcome: '`delivered` or `failed`' },
  }),

  audit_records_total: counter('Records of the audit log. Equal events of a minute share a record.'),
  audit_lost_total: counter('Events that are missing in the audit log, because its disk was full or too slow.'),
  audit_failed: gauge('1 while this member cannot write its audit log, otherwise 0.'),
  audit_unanchored_seconds: gauge(
    'Age of the last anchor of this member’s audit log in the cluster; 0 if there are no newer records.',
  ),
  audit_files_deleted_early_total: counter(
    'Audit files that were deleted before `audit.keep_time`, because of `audit.keep_size`.',
  ),
  audit_exported_total: counter('Audit records that the OTLP receiver accepted.', {
    details: 'The `audit_export…` metrics exist only with `audit.otlp_endpoint`.',
  }),
  audit_export_lag_seconds: gauge('Age of the oldest audit record that was not sent to the OTLP receiver; 0 if all were sent.'),
  audit_export_failures_total: counter('Requests to the OTLP receiver that failed. The member sends their records again.'),
  audit_export_rejected_total: counter('Audit records that the OTLP receiver rejected, and that are not sent again.'),
  audit_export_lost_total: counter('Audit records that were deleted or damaged before the OTLP receiver accepted them.'),

  traces_exported_spans_total: counter('Spans that the receiver of traces accepted.', {
    details: 'The `traces_…` metrics exist only with `observability.tracing_endpoint`.',
  }),
  traces_dropped_spans_total: counter('Spans that did not fit into the queue, or that the receiver rejected.'),
  traces_export_failures_total: counter('Requests to the receiver of traces that failed. The member sends their spans again.'),
  traces_skipped_total: counter('Calls and deliveries that were not traced because of the limits for a second.'),

  issuer_keys_age_seconds: gauge('Time since this member loaded the keys of an issuer of access tokens.', {
    details:
      'Members load them every 10 minutes, and use them for at most a day. Keys in the settings of the issuer have the age 0.',
    labels: { issuer: 'the name of the issuer' },
  }),

  tls_certificate_end_timestamp_seconds: gauge(
    'Earliest expiry time of the certificates with the same use, in seconds since 1970.',
    {
      details: 'A series exists only if there are such certificates.',
      labels: {
        use: '`shown to clients`, `shown to members` and `shown to regions` (own certificates), `authority` (trusted CAs), `client` and `member` (connected clients and peers)',
      },
    },
  ),

  alarms: gauge('Active alarms of the cluster by kind.', {
    labels: { kind: 'kinds of [alarms](../operate/operating.md#alarms)' },
  }),
  alarm_subjects: gauge('1 for each member, mirror or region that an active alarm concerns.', {
    labels: {
      kind: 'kinds of the alarms of [a cluster](../operate/operating.md#alarms) and of [a federation](../regions/federation.md#alarms)',
      subject: '`member ID`, `mirror NAMESPACE/NAME` or `region NAME`',
    },
  }),
  integrity_agreed_index: gauge('Last log index at which a majority reported the same state hashes.'),
  integrity_scrubs_total: counter('Completed scrubs of the whole state.'),
  integrity_scrubbed_rows: gauge('Rows that the last scrub read.'),
  integrity_scrub_seconds: gauge('Duration of the last scrub.'),

  region_lag_seconds: gauge('How far the oldest copy in this region is behind its home.', {
    details:
      'Only the leader has the gauges `env_cli_region_…`. Copies with a wanted delay or a running fill do not count. The value is the age of the last heartbeat whose revision the copy has reached, so it has a precision of 0.25 s.',
    labels: { region: 'the name of the home' },
  }),
  region_feed_position: gauge('Revision of a home that the oldest copy in this region has reached.', {
    labels: { region: 'the name of the home' },
  }),
  region_silence_seconds: gauge('Time since the last heartbeat of another region, or since this member became the leader.', {
    labels: { region: 'the name of the other region' },
  }),
  region_phi: gauge('Suspicion that no region hears another one, from 0 to 100. It counts as lost from 8 on.', {
    labels: { region: 'the name of the other region' },
  }),
  region_conflicts: gauge('Lost writes that this region keeps.', {
    details: 'A shared environment counts once. The count ends at 1,000 conflicts or 16 MiB.',
  }),
  region_alarms: gauge('Problems of the federation by kind, without those of the copies in other regions.', {
    labels: { kind: 'kinds of [alarms](../regions/federation.md#alarms)' },
  }),
  region_differences_total: counter('Differences that a comparison of a copy with its home found. A fill repairs them.'),

  backup_streams: gauge('Backups that this member is creating or sending to clients.'),
  backup_streams_total: counter('Completed backups for clients by outcome.', { labels: { outcome: '`sent`, `failed`' } }),
  backup_scheduled_total: counter('Scheduled backups that this member started as the leader, by outcome.', {
    labels: { outcome: '`taken`, `failed`' },
  }),
  backup_last_timestamp_seconds: gauge('Time of the newest scheduled backup that this member knows, in seconds since 1970.', {
    details: 'It is 0 if the member knows none. With a directory and an object store, it is the earlier of their times.',
  }),
  backup_interval_seconds: gauge('Time between two scheduled backups (`backup.interval`).'),
  backup_last_bytes: gauge('Size of this member’s last scheduled backup.'),

  process_anonymous_bytes: gauge('Resident memory without pages of files.', {
    details:
      'Compare this value with a memory limit, because the system can drop the pages of the state. It exists only on Linux.',
  }),
  event_loop_delay_seconds: gauge('Delay of the event loop of a thread in the last minute.', {
    labels: { thread: '`api`, `consensus`, `apply`', quantile: '`0.99` for the worst period of 10 s, and `1` for the maximum' },
  }),
};

/** Returns the catalogue name of a series. Null if the catalogue does not contain it. */
export function metricNameOf(series: string): string | null {
  const [name = ''] = series.split('{');
  if (name in metricCatalogue) return name;
  const histogramName = name.replace(/_(bucket|sum|count)$/, '');
  return metricCatalogue[histogramName]?.type === 'histogram' ? histogramName : null;
}
