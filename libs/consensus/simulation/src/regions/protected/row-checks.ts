import { isDeepStrictEqual } from 'node:util';

import { requestsAfter, revertsIn } from '@env-cli/environments';
import { ByteReader, decodeUtf8, hexOf } from '@env-cli/support';

import type { Cluster } from '../cluster.ts';
import { namespace } from '../commands.ts';
import { demand } from '../invariants.ts';
import type { RegionModel } from './region-model.ts';
import { isApproved } from './request-checks.ts';

/** Compares the open requests and the reverts of a cluster with its model. */
export function checkWaiting({ first: { tables }, name }: Cluster, model: RegionModel): void {
  const open = [...requestsAfter(tables, 'open')].map(({ number, dueMs }) => `${number} at ${dueMs}`);
  const expected = [...model.requests].map(([number, each]) => `${number} at ${isApproved(each) ? each.runMs : each.expireMs}`);
  demandEqual(open, expected, 'an open request is due at its time if it is approved, and otherwise at its expiry', name);
  const reverts = [...revertsIn(tables, { namespace, scope: '' })].flatMap(({ environment, reverts: all }) =>
    all.map(({ variable, endMs, dueMs }) => {
      const value = model.temporaryValues.find((each) => each.environment === environment && each.variable === variable);
      return `${environment} ${variable} ${value?.isPostponed ? endMs : dueMs}`;
    }),
  );
  const values = model.temporaryValues.map(({ environment, variable, endMs }) => `${environment} ${variable} ${endMs}`);
  demandEqual(reverts, values, 'exactly the temporary values have reverts', name);
}

/** Checks that the table `requests` has exactly the counters and index rows that follow from its requests and reverts. */
export function checkRows({ first: { tables }, name }: Cluster): void {
  const rows = new Map(
    tables.range('requests', { limit: tables.size('requests') + 1 }).map(({ key, value }) => [decodeUtf8(key), value]),
  );
  const numberAt = (key: string): number => (rows.has(key) ? new ByteReader(rows.get(key)!).varint() : 0);
  const [open, closed] = [[...requestsAfter(tables, 'open')], [...requestsAfter(tables, 'closed')]];
  // Null stands for any value.
  const expected = new Map<string, number | null>();
  const add = (key: string, count: number): unknown => expected.set(key, (expected.get(key) ?? 0) + count);
  for (const { number, dueMs, author } of open) {
    for (const key of [`qo${padded(number)}`, `qw${padded(number)}`, `qd${padded(dueMs)}${padded(number)}`])
      expected.set(key, null);
    for (const key of ['qn', `qa${author.principal}`]) add(key, 1);
  }
  if (open.some(({ outdated }) => outdated !== undefined)) expected.set('qx', null);
  const closedCount = Math.max(numberAt('qc'), closed.length);
  for (const [at, { number }] of closed.toSorted((a, b) => a.version - b.version).entries()) {
    expected.set(`qz${padded(number)}`, null).set('qc', closedCount);
    expected.set(`qe${padded(closedCount - closed.length + at + 1)}`, number);
  }
  for (const { number, submission, version } of [...open, ...closed]) {
    expected.set(`qs${hexOf(submission)}`, number);
    demand(number <= numberAt('nl') && version <= numberAt('nv'), 'the counters are above each request', `${number} in ${name}`);
  }
  for (const { environment, reverts } of revertsIn(tables, { namespace, scope: '' })) {
    const [subject, dueMs] = [`${namespace}\0${environment}`, Math.min(...reverts.map((each) => each.dueMs))];
    expected.set(`vr${subject}`, null).set(`vd${padded(dueMs)}${subject}`, null);
    add('vn', reverts.length);
  }
  demandEqual(
    [...rows.keys()]
      .filter((key) => !key.startsWith('n'))
      .map((key) => `${key}=${expected.get(key) === null ? null : numberAt(key)}`),
    [...expected].map(([key, value]) => `${key}=${value}`),
    'the rows of requests agree with each other',
    name,
  );
}

function padded(number: number): string {
  return String(number).padStart(16, '0');
}

function demandEqual(actual: readonly string[], expected: readonly string[], rule: string, region: string): void {
  if (isDeepStrictEqual(actual.toSorted(), expected.toSorted())) return;
  const [further, missing] = [
    actual.filter((each) => !expected.includes(each)),
    expected.filter((each) => !actual.includes(each)),
  ];
  demand(false, rule, `${region} has [${further.join()}], and lacks [${missing.join()}]`);
}
