import { status } from '@grpc/grpc-js';

import { failureCodes } from '../call-counts.ts';
import { graph, member, type Panel, quantile, rate, series, stat } from './panel.ts';

const failures = failureCodes.map((code) => status[code]).join('|');
const calls = `sum(${rate('api_requests_total')})`;
/** 0 while a member reports, so that "no errors" differs from "no data". */
const zero = `0 * max(${series('raft_term')})`;

function latencies(methods: string): Panel['queries'] {
  const matcher = `method=~"(Environments|Pipeline)/(${methods})"`;
  return Object.fromEntries(
    [50, 95, 99].map((percent) => [`p${percent}`, quantile(percent / 100, [], 'api_request_duration_seconds', matcher)]),
  );
}

function shareOfCalls(matcher: string): string {
  return `sum(${rate('api_requests_total', matcher)}) / (${calls} > 0) or ${zero}`;
}

/** The first dashboard: whether the cluster works, what callers see, and the usual causes. */
export const overviewPanels: readonly Panel[] = [
  stat('Leaders', 'Without a leader, the cluster cannot write.', 'none', `sum(${series('raft_is_leader')}) or vector(0)`, [
    'red',
    1,
    'green',
  ]),
  stat(
    'Voters missing',
    'Voters that do not report, or know no leader.',
    'none',
    `clamp_min(max(${series('raft_voters')}) - sum(${series('raft_is_voter')} * ${series('raft_has_leader')}), 0)`,
    ['green', 1, 'red'],
  ),
  stat('Alarms', 'See `env-cli cluster alarms`.', 'none', `sum(max by (kind) (${series('alarms')}))`, ['green', 1, 'red']),
  stat('Failed deliveries', 'See `env-cli mirror status`.', 'short', `max(${series('outbox_dead_letters')})`, [
    'green',
    1,
    'red',
  ]),
  stat('Environments', 'In all namespaces.', 'short', `max(${series('environments')})`),
  stat(
    'Quota used',
    'At 100 %, the cluster refuses writes that add data.',
    'percentunit',
    `round(max(${series('state_bytes')} / ${series('state_quota_bytes')}), 0.001)`,
    ['green', 0.8, 'red'],
  ),

  graph('Calls', 'The SDK and the command line use the methods `Pipeline/…`.', 'ops', {
    all: `${calls} or ${zero}`,
    '{{method}}': `sum by (method) (${rate('api_requests_total')}) > 0`,
  }),
  { ...graph('Write latency', 'Includes the time that a write waits for mirrors.', 's', latencies('Write')), empty: 'No writes' },
  { ...graph('Read latency', 'All consistency levels together.', 's', latencies('Get|BatchGet|List')), empty: 'No reads' },

  graph(
    'Calls with an error',
    'A refusal is caused by the request, for example by a missing environment or right.',
    'percentunit',
    {
      'failed (cluster)': shareOfCalls(`code=~"${failures}"`),
      'refused (caller)': shareOfCalls(`code!~"OK|CANCELLED|${failures}"`),
    },
  ),
  graph('Leadership', '1 for the leader.', 'none', { [member]: series('raft_is_leader') }),
  graph('Log sync, average', 'Each write waits for it on a majority.', 's', {
    [member]: `${rate('log_sync_seconds_total')} / ${rate('log_syncs_total')}`,
  }),

  {
    ...graph('Deliveries to mirrors', 'Completed attempts.', 'ops', {
      '{{provider}} {{outcome}}': `sum by (provider, outcome) (${rate('sync_operations_total')})`,
    }),
    empty: 'No deliveries',
  },
  graph('Oldest due delivery', 'How far the slowest mirror lags.', 's', {
    age: `max(${series('outbox_oldest_due_seconds')} and ${series('raft_is_leader')} == 1)`,
  }),
  graph('Size of the state', 'The file does not shrink after deletions.', 'bytes', {
    'counted by the quota': `max(${series('state_bytes')})`,
    'largest file': `max(${series('storage_usage_bytes')})`,
  }),

  graph('Processor cores', 'All threads of a member.', 'short', { [member]: rate('process_cpu_seconds_total') }),
  graph('Memory without files', 'Compare it with the memory limit.', 'bytes', { [member]: series('process_anonymous_bytes') }),
  graph('Open watches', 'Readers can take watches from voters.', 'short', { [member]: series('watches') }),
];
