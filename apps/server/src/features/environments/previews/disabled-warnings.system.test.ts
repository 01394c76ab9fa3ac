import assert from 'node:assert/strict';

import { toRevision } from '@env-cli/keyspace';
import { disabledByOthers, encodeStatus, synced } from '@env-cli/mirroring';
import { Environments } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { internalProposal } from '../../../calls/requests/internal-proposal.ts';
import { type Operation, remove, set, unset } from '../../../testing/linked-api.ts';
import { ProtectedApi } from '../../../testing/protected-api.ts';

const prod = 'app/prod';
const leaked = { value: 'zebra', secret: true };
let app: ProtectedApi;

beforeAll(async () => {
  app = await ProtectedApi.start();
  const { member } = app.api;
  await app.write([set(prod, { KEY: leaked, POOL: '10' })]);
  const revision = toRevision(member.revision);
  const target = {
    provider: 'gcp-secret-manager',
    targetKey: 'gcp-secret-manager/x',
    options: [],
    layout: 'per-variable',
  } as const;
  const rules = { labels: [], onLeave: 'delete', onDrift: 'overwrite', deleteShareMaxPercent: 50, paused: false } as const;
  const definition = { name: 'm', prefix: 'app/p', ...target, ...rules };
  const hold = disabledByOthers({ mirror: 'default/m', environment: prod });
  const { state } = hold;
  const detail = encodeStatus({ ...hold, variables: [{ ...hold, variable: 'KEY' }], others: synced.others });
  const report = { mirror: 1, environment: prod, revision, enqueuedIndex: 0, term: member.view().term, status: state, detail };
  for (const body of [
    { kind: 'create-mirror', definition },
    { kind: 'delivery-failed', ...report },
  ] as const)
    assert.notEqual((await member.propose(internalProposal(body, { principal: 'root' }), Infinity)).result.kind, 'refused');
});
afterAll(() => app.close());

const rename = [unset(prod, 'KEY'), set(prod, { NEW: leaked })];
const copy = `copy of ${prod} at revision 1`;

test.each<[string, (Operation | Operation[])[], string[], string?, string?]>([
  ['a rename', rename, ['NEW']],
  ['a move', [set('app/prod2', { KEY: leaked, POOL: '10' }), remove(prod)], ['KEY']],
  ['a copy', [set('app/prod2', { KEY: leaked, POOL: '10' })], ['KEY'], copy],
  ['a copy that no mirror selects', [set('app/test', { KEY: leaked })], [], copy],
  ['a rename with a new value', [unset(prod, 'KEY'), set(prod, { NEW: 'tiger' })], []],
  ['the rename of another variable', [unset(prod, 'POOL'), set(prod, { SIZE: '10' })], []],
  ['a guess of an editor', rename, [], '', 'eve'],
])('a disabled value that would reach a mirror under a new name needs a confirmation: %s', async (...row) => {
  const [, operations, expected, reason = '', caller = 'max'] = row;
  const request = { write: { operations: operations.flat(), reason }, warningsOnly: true };
  const { warnings } = (await app.api.calls.call(Environments.method.preview, request, caller)).consequences!;
  const found = warnings.filter(({ code, needsConfirmation }) => code === 'MIRROR_CHANGES' && needsConfirmation);
  expect(found.flatMap(({ variables }) => variables)).toEqual(expected);
  expect(JSON.stringify(warnings)).not.toContain('zebra');
});
