import { type Inputs, members } from './alert-cases.ts';

type AlertSummary = readonly [alert: string, summary: string, labels: Readonly<Record<string, string>>, inputs: Inputs];

const subject = (kind: string, name: string, labels = ''): Inputs => ({
  [`alarm_subjects{kind="${kind}",subject="${name}"${labels}}`]: 1,
});
const certificate = (instance: string, days: number): Inputs => ({
  [`tls_certificate_end_timestamp_seconds{use="authority",instance="${instance}"}`]: days * 86_400,
});

/** The summary and the labels of the only alert that fires after 30 minutes. */
export const alertSummaries: readonly AlertSummary[] = [
  [
    'OneLossLeft',
    'the cluster stops if it loses one more voter. 2 does not work. main-3 does not work.',
    {},
    { ...members(5, [1, 1, 0, 1]), 'up{role="voter",instance="4",pod="main-3"}': 0, 'up{role="voter",store="other"}': 0 },
  ],
  [
    'LocationNeeded',
    'the loss of one zone can stop the cluster.',
    { scope: 'zone' },
    { 'location_spread{scope="zone"}': 3, 'location_loss_survived{scope="zone"}': 0 },
  ],
  [
    'DiskSlow',
    'a sync of the log of two:9090 takes more than 100 ms on average.',
    { instance: 'two:9090' },
    { 'log_sync_seconds_total{instance="two:9090"}': '0+20x30', 'log_syncs_total{instance="two:9090"}': '0+100x30' },
  ],
  [
    'AlarmActive',
    'the alarm state-rotten is active. It concerns the member 3.',
    { kind: 'state-rotten' },
    {
      'alarms{kind="state-rotten"}': 1,
      ...subject('state-rotten', 'member 3', ',instance="1"'),
      ...subject('state-rotten', 'member 3', ',instance="2"'),
      ...subject('state-rotten', 'member 1', ',store="other"'),
      ...subject('mirror-fenced', 'mirror shop/a'),
    },
  ],
  ['AlarmActive', 'the alarm space-low is active.', { kind: 'space-low' }, { 'alarms{kind="space-low"}': 1 }],
  [
    'CertificateEnds',
    'a certificate (authority) ends within 14 days. one reports it.',
    { use: 'authority' },
    { ...certificate('one', 13), ...certificate('two', 15) },
  ],
  [
    'MirrorFails',
    'the mirror shop/a has a permanent failure or reported drift.',
    { mirror: 'shop/a' },
    { 'mirror_dead_letters{mirror="shop/a"}': 1, 'mirror_dead_letters{mirror="shop/b"}': 0 },
  ],
  [
    'MirrorLate',
    'a delivery of the mirror shop/a has waited for more than 15 minutes.',
    { mirror: 'shop/a' },
    {
      raft_is_leader: 1,
      'mirror_oldest_due_seconds{mirror="shop/a"}': 1_000,
      'mirror_oldest_due_seconds{mirror="shop/b"}': 1,
    },
  ],
  [
    'CostOverBudget',
    'the mirrors cost about 120.50 USD a month, which exceeds the budget. The mirror shop/b costs most.',
    {},
    {
      mirror_monthly_budget_usd: 100,
      'mirror_monthly_cost_usd{mirror="shop/a"}': 20,
      'mirror_monthly_cost_usd{mirror="shop/b"}': 100.5,
    },
  ],
  ['RegionSilent', 'the region eu sends no heartbeats.', { region: 'eu' }, { 'region_silence_seconds{region="eu"}': 60 }],
  [
    'RegionLags',
    'a copy is more than 30 seconds behind its home eu.',
    { region: 'eu' },
    { 'region_lag_seconds{region="eu"}': 60 },
  ],
  [
    'RegionNoHome',
    'a placement accepts no writes (no-home). It concerns the region eu.',
    { kind: 'no-home' },
    { 'region_alarms{kind="no-home"}': 1, ...subject('no-home', 'region eu') },
  ],
  [
    'RegionAlarm',
    'the federation has the alarm clock-skew. It concerns the region us.',
    { kind: 'clock-skew' },
    { 'region_alarms{kind="clock-skew"}': 1, ...subject('clock-skew', 'region us') },
  ],
];
