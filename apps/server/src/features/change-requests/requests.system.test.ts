import { requestLimits } from '@env-cli/environments';
import { tableNames } from '@env-cli/keyspace';
import { ChangeRequests, type ChangeRequestsListRequest, Cluster, RequestState, View } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { textOf } from '../../testing/guarded-api.ts';
import { child, grant, remove, set } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const hourMs = 3_600_000;
const pool = [set('app/prod', { POOL: '40' })];
const rollback = [{ environment: 'app/prod', action: { case: 'restore', value: { revision: 1n } } }] as const;
let app: ProtectedApi;

const valuesOf = (value: string) => Object.fromEntries(['A', 'B', 'C', 'D'].map((name) => [name, { value, secret: false }]));
const poolOf = async (name = 'app/prod'): Promise<string | undefined> => (await app.values(name))['POOL'];
const emergency = (values: Parameters<typeof set>[1]) =>
  app.write([set('app/prod', values)], { emergency: true, reason: 'outage' });
const close = (caller: string, number: bigint, reason = '') =>
  app.api.calls.call(ChangeRequests.method.close, { number, reason }, caller);
const list = (caller: string, fields: Partial<Omit<ChangeRequestsListRequest, '$typeName'>> = {}) =>
  app.api.calls.call(ChangeRequests.method.list, fields, caller);

beforeEach(async () => {
  app = await ProtectedApi.start();
  await app.write([set('app/prod', { POOL: '10', TOKEN: { value: 'tiger', secret: true } }), set('app/dev', { POOL: '1' })]);
  await app.protect('app/prod');
});
afterEach(() => app.close());

describe('a request runs once, after its approvals', () => {
  test('the history names the author, the request and the approver', async () => {
    const number = await app.submit('eve', pool, { reason: 'more load' });
    await app.work();
    expect([await app.stateOf(number), await poolOf()]).toEqual(['WAITING', '10']);
    expect(await app.approve('lea', number)).toMatchObject({ state: RequestState.APPROVED, approvalsMissing: 0 });
    await Promise.all([app.work(), app.work()]);
    const [, , change, ...others] = await app.api.watched('root');
    expect([change, others]).toMatchObject([{ principal: 'eve', reason: 'request 1, approved by lea: more load' }, []]);
    expect((await app.show('vic', number)).request).toMatchObject({ state: RequestState.APPLIED, revision: change!.revision });
  });

  test('a review has the new values of all named environments, also if the earlier ones exceed the size of a response', async () => {
    const names = ['a', 'b', 'c', 'd', 'e'].map((name) => `app/big-${name}`);
    for (const name of names) await app.write([set(name, valuesOf('x'.repeat(240_000)))]);
    const number = await app.submit('eve', [...names.map((name) => set(name, valuesOf('small'))), ...pool]);
    const { preview, notApprovable } = await app.show('lea', number);
    expect([preview!.truncated, notApprovable]).toEqual([true, '']);
    expect(preview!.changes.flatMap(({ variables }) => variables.map(({ after }) => String(after!.value))).toSorted()).toEqual([
      '40',
      ...Array.from({ length: 20 }, () => 'small'),
    ]);
  });

  test('one approver counts once, however often it approves', async () => {
    await app.protect('app/prod', { approvals: 2 });
    const number = await app.submit('eve', pool);
    await app.approve('lea', number);
    expect(await app.approve('lea', number)).toMatchObject({ approvalsMissing: 1, approvers: ['leo'] });
    await app.approve('leo', number);
    await app.work();
    expect(await poolOf()).toBe('40');
  });

  test('an author that the protection does not list needs one more approval', async () => {
    const number = await app.submit('ed', pool);
    expect(await app.approve('lea', number)).toMatchObject({ state: RequestState.WAITING, approvalsMissing: 1 });
    await app.protect('app/prod', { approvers: ['lea'] });
    expect(await app.refused(() => app.submit('ed', pool))).toMatch(/^too-few-approvers: a request of ed needs 2 approvals/);
  });

  test('each protection of a request needs its own approvers', async () => {
    await app.protect('app/dev', { approvers: ['leo'] });
    await app.protect('app/prod', { approvers: ['lea'] });
    const number = await app.submit('eve', [...pool, set('app/dev', { POOL: '2' })]);
    expect(await app.approve('lea', number)).toMatchObject({ state: RequestState.WAITING, approvers: ['leo'] });
    await app.approve('leo', number);
    await app.work();
    expect([await poolOf(), await poolOf('app/dev')]).toEqual(['40', '2']);
  });

  test('under self-approval, the author and any writer can approve, and a viewer cannot', async () => {
    await app.protect('app/dev', { selfApproval: true });
    const number = await app.submit('ed', [set('app/dev', { KEY: { value: 'x', secret: true } })]);
    expect(await app.refused(() => app.approve('vic', number))).toMatch(/^access-denied/);
    await app.approve('ed', number);
    await app.work();
    expect(await app.stateOf(number)).toBe('APPLIED');
  });

  test('a creation, a link grant, a rollback and a deletion run as requests', async () => {
    await app.protect('app/new');
    await emergency({ POOL: '11' });
    for (const operations of [[set('app/new', { A: '1' })], [grant('app/prod')], rollback, [remove('app/new')]]) {
      const number = await app.submit('max', operations);
      await app.approve('lea', number);
      await app.work();
      expect(await app.stateOf(number)).toBe('APPLIED');
    }
    expect(await poolOf()).toBe('10');
  });

  test('a repeated submission returns the first request, also after it has run, and only to its author', async () => {
    const submit = async (caller: string): Promise<bigint | undefined> =>
      (
        await app.api.calls.call(
          ChangeRequests.method.submit,
          { write: { operations: pool }, submissionId: Uint8Array.of(7) },
          caller,
        )
      ).request?.number;
    expect([await submit('eve'), await submit('eve'), await submit('max')]).toEqual([1n, 1n, 2n]);
    await app.approve('lea', 1n);
    await app.work();
    expect(await submit('eve')).toBe(1n);
    expect((await app.approve('lea', 1n)).state).toBe(RequestState.APPLIED);
  });

  test('a write that changes nothing stores no request, unless that would confirm a guessed secret', async () => {
    expect(await app.submit('eve', [set('app/prod', { POOL: '10' })])).toBe(0n);
    expect(await app.submit('max', [set('app/prod', { TOKEN: 'tiger' })])).toBe(0n);
    const guess = await app.submit('eve', [set('app/prod', { TOKEN: 'tiger' })]);
    expect((await app.show('eve', guess)).preview!.changes).toHaveLength(1);
  });

  test('a long reason is cut between two characters in the history', async () => {
    await app.approve('lea', await app.submit('eve', pool, { reason: '€'.repeat(341) }));
    await app.work();
    expect((await app.api.watched('root')).at(-1)!.reason).toBe(`request 1, approved by lea: ${'€'.repeat(332)}`);
  });
});

describe('an outdated, closed or own request cannot be approved, and changes nothing', () => {
  test('neither the author nor an unlisted administrator can approve', async () => {
    const number = await app.submit('lea', pool);
    expect(await app.refused(() => app.approve('lea', number))).toMatch(/^not-approver: you are the author/);
    expect(await app.refused(() => app.approve('root', number))).toMatch(/^not-approver: no protection/);
    expect((await app.show('lea', number)).notApprovable).toContain('you are the author');
  });

  test('an approval needs the nonce of this request', async () => {
    const [one, other] = [await app.submit('eve', pool), await app.submit('eve', pool)];
    const { nonce } = await app.show('lea', other);
    const approve = (given: Uint8Array) => () =>
      app.api.calls.call(ChangeRequests.method.approve, { number: one, nonce: given }, 'lea');
    expect(await app.refused(approve(nonce))).toContain('another request has this number');
    expect(await app.refused(approve(new Uint8Array(0)))).toMatch(/^invalid: nonce/);
  });

  test('a change of its variable makes a request outdated, and a change of another variable does not', async () => {
    const number = await app.submit('eve', pool);
    await emergency({ OTHER: '1' });
    expect(await app.stateOf(number)).toBe('WAITING');
    await emergency({ POOL: '11' });
    await emergency({ POOL: '10' });
    expect(await app.stateOf(number)).toBe('OUTDATED: POOL in app/prod has changed since the request was submitted');
    expect((await app.show('lea', number)).preview).toBeUndefined();
    expect(await app.refused(() => app.approve('lea', number))).toMatch(/^request-outdated/);
  });

  test('any change of the environment makes a requested rollback outdated', async () => {
    await emergency({ POOL: '11' });
    const number = await app.submit('max', rollback);
    await emergency({ OTHER: '1' });
    expect(await app.stateOf(number)).toMatch(/^OUTDATED: app\/prod has changed/);
  });

  test('an approved schedule does not undo a later emergency', async () => {
    const number = await app.submit('eve', pool, { inMs: 4 * hourMs });
    await app.approve('lea', number);
    await emergency({ POOL: '11' });
    await app.work(4 * hourMs);
    expect([await app.stateOf(number), await poolOf()]).toEqual([
      expect.stringMatching(/^FAILED: POOL in app\/prod has changed/),
      '11',
    ]);
  });

  test('the removal of a protection runs none of its unapproved requests', async () => {
    const number = await app.submit('eve', pool, { inMs: 1_000 });
    await app.unprotect('app/prod');
    expect(await app.stateOf(number)).toMatch(/^OUTDATED: its protections have changed/);
    await app.work(2 * hourMs);
    expect([await app.stateOf(number), await poolOf()]).toEqual([expect.stringMatching(/^FAILED/), '10']);
  });

  test('the author, an approver or an administrator closes a request, and it stays closed', async () => {
    for (const caller of ['eve', 'leo', 'root']) {
      const number = await app.submit('eve', pool, { inMs: 1_000 });
      await app.approve('lea', number);
      expect(await app.refused(() => close('ed', number))).toMatch(/^access-denied/);
      expect((await close(caller, number, 'not now')).request).toMatchObject({ closedBy: caller, problem: 'not now' });
      expect(await app.refused(() => app.approve('leo', number))).toMatch(/^request-closed: request \d was closed/);
    }
    await app.work(1_000);
    expect(await poolOf()).toBe('10');
  });

  test('a request that has run cannot be closed', async () => {
    await app.approve('lea', await app.submit('eve', pool));
    await app.work();
    expect(await app.refused(() => close('eve', 1n))).toMatch(/^request-closed: request 1 was applied/);
  });
});

const revoke = (name: string, role: 'editor' | 'developer') =>
  changeAccess(app.api.member, [{ kind: 'revoke', grant: grantOf(name, role, 'app/') }]);

describe('the present access rules decide when a request runs', () => {
  test('the request of an author without rights fails', async () => {
    await app.approve('lea', await app.submit('eve', pool));
    await revoke('eve', 'editor');
    await app.work();
    expect([await app.stateOf(1n), await poolOf()]).toEqual(['FAILED: its author no longer has the rights for the write', '10']);
  });

  test('an approver without rights loses its approval, and another one can approve', async () => {
    await app.approve('lea', await app.submit('eve', pool));
    await revoke('lea', 'developer');
    await app.work();
    expect([await app.stateOf(1n), await poolOf()]).toEqual(['WAITING', '10']);
    await app.approve('leo', 1n);
    await app.work();
    expect(await poolOf()).toBe('40');
  });

  test('a viewer cannot submit, and approves a plain value but no secret and no rollback', async () => {
    await app.protect('app/prod', { approvers: ['vic'] });
    await emergency({ POOL: '11' });
    expect(await app.refused(() => app.submit('vic', pool))).toMatch(/^access-denied/);
    for (const operations of [[set('app/prod', { TOKEN: 'lion' })], rollback]) {
      const number = await app.submit('max', operations);
      expect(await app.refused(() => app.approve('vic', number))).toMatch(/^access-denied: .*reveal/);
      expect((await app.show('vic', number)).notApprovable).toContain('reveal');
    }
    expect((await app.show('vic', 2n)).noPreview).toContain('need the right reveal for app/prod');
    expect((await app.approve('vic', await app.submit('eve', pool))).state).toBe(RequestState.APPROVED);
  });

  test('a caller sees a request only if it can read all of its environments', async () => {
    const number = await app.submit('root', [...pool, set('bank/prod')], {});
    for (const call of [() => app.show('lea', number), () => app.approve('lea', number), () => close('lea', number)])
      expect(await app.refused(call)).toMatch(/^request-not-found/);
    expect([(await list('lea')).requests.length, (await list('root')).requests.length]).toEqual([0, 1]);
  });
});

describe('a review shows the effect of a request within the rights of the caller', () => {
  test('it has the changes of dependents, and the mirrors that would deliver them', async () => {
    await app.write([grant('app/prod'), child('app/eu', 'app/prod'), child('bank/eu', 'app/prod')], {
      emergency: true,
      reason: 'setup',
    });
    for (const [name, prefix] of [
      ['of-eu', 'app/eu'],
      ['of-dev', 'app/dev'],
      ['of-bank', 'bank/'],
    ] as const) {
      const target = { provider: 'file', targetKey: `file/srv/${name}`, options: [], layout: 'blob', labels: [] } as const;
      const definition = {
        name,
        prefix,
        ...target,
        onLeave: 'delete',
        onDrift: 'overwrite',
        deleteShareMaxPercent: 50,
        paused: false,
      } as const;
      await app.api.member.propose(internalProposal({ kind: 'create-mirror', definition }, { principal: 'root' }), Infinity);
    }
    const { preview, mirrors } = await app.show('lea', await app.submit('eve', pool));
    expect(
      preview!.changes.map(({ environment, variables: [one] }) => [environment, one!.before!.value, one!.after!.value]),
    ).toEqual([
      ['app/prod', '10', '40'],
      ['app/eu', '10', '40'],
    ]);
    expect([preview!.dependents!.changed, mirrors]).toEqual([2, ['of-eu']]);
  });

  test('a secret is sealed in all rows and entries, is shown only on request with `reveal`, and that is audited', async () => {
    const number = await app.submit('eve', [set('app/prod', { TOKEN: 'zebra-stripes' })]);
    const { member, events } = app.api;
    const stored = [
      ...member.logEntries,
      ...tableNames.flatMap((table) => member.tables.range(table, { limit: 999 }).map(({ value }) => value)),
    ];
    expect(stored.filter((bytes) => Buffer.from(bytes).includes('zebra'))).toEqual([]);
    for (const shown of [await app.show('eve', number, View.FULL), await app.show('lea', number), await list('root')])
      expect(textOf(shown)).not.toMatch(/zebra|tiger/);
    expect(events.filter(({ verb }) => verb === 'reveal')).toEqual([]);
    expect(textOf(await app.show('lea', number, View.FULL))).toContain('zebra-stripes');
    expect(events.filter(({ verb }) => verb === 'reveal')).toMatchObject([{ principal: 'lea', environments: ['app/prod'] }]);
  });
});

describe('a schedule runs at its time', () => {
  const dev = [set('app/dev', { POOL: '2' })];

  test('without a protection, it needs no approval, and a request without a time is refused', async () => {
    expect(await app.refused(() => app.submit('eve', dev))).toMatch(/^not-protected/);
    const number = await app.submit('eve', dev, { inMs: hourMs });
    expect(await app.refused(() => app.approve('lea', number))).toContain('needs no approval');
    await app.work(hourMs - 5_000);
    expect(await poolOf('app/dev')).toBe('1');
    await app.work(5_000);
    expect(await poolOf('app/dev')).toBe('2');
  });

  test('it fails if it is an hour late, and an unapproved request fails after 30 days', async () => {
    const [late, unapproved] = [await app.submit('eve', dev, { inMs: hourMs }), await app.submit('eve', pool)];
    await app.work(2 * hourMs);
    expect([await app.stateOf(late), await app.stateOf(unapproved)]).toEqual([
      expect.stringMatching(/^FAILED: .* within an hour/),
      'WAITING',
    ]);
    await app.work(requestLimits.waitMsMax);
    expect(await app.stateOf(unapproved)).toBe('FAILED: it was not approved within 30 days');
  });

  test.each([
    [-hourMs, 'is in the past'],
    [31 * 24 * hourMs, 'at most 30 days ahead'],
  ])('a time %d ms from now is refused', async (inMs, problem) => {
    expect(await app.refused(() => app.submit('eve', dev, { inMs }))).toContain(problem);
  });

  test('a new protection stops a schedule that had no approval', async () => {
    const number = await app.submit('eve', dev, { inMs: hourMs });
    await app.protect('app/dev');
    await app.work(hourMs);
    expect([await app.stateOf(number), await poolOf('app/dev')]).toEqual([
      expect.stringMatching(/^FAILED: its protections/),
      '1',
    ]);
  });
});

describe('a request meets the other features', () => {
  test('schemas check its sealed values at the submission and at the execution', async () => {
    await app.schema({ POOL: { type: 'number', max: '50' } });
    expect(await app.refused(() => app.submit('eve', [set('app/prod', { POOL: '51' })]))).toMatch(/^schema-violation/);
    await app.approve('lea', await app.submit('eve', pool));
    await app.work();
    await app.approve('lea', await app.submit('eve', [set('app/prod', { POOL: '45' })]));
    await app.schema({ POOL: { type: 'number', max: '42' } });
    await app.work();
    expect([await app.stateOf(2n), await poolOf()]).toEqual(['FAILED: POOL in app/prod would violate a schema', '40']);
  });

  test('its secret still opens after a rotation of the data key', async () => {
    const number = await app.submit('eve', [set('app/prod', { TOKEN: 'lion' })]);
    await app.api.keyring.rotateDataKey();
    await app.approve('lea', number);
    await app.work();
    expect((await app.values('app/prod'))['TOKEN']).toBe('lion');
  });

  test('a compaction fails a requested rollback', async () => {
    const { revision } = await emergency({ POOL: '11' });
    await app.approve('lea', await app.submit('max', rollback));
    await app.api.calls.call(Cluster.method.compact, { revision }, 'root');
    expect((await app.show('lea', 1n)).noPreview).toMatch(/^The write would be refused now/);
    await app.work();
    expect(await app.stateOf(1n)).toBe('FAILED: a compaction has removed the revision that it would restore');
  });

  test('its temporary value counts from the execution, and ends without an approval', async () => {
    const number = await app.submit('eve', pool, { temporarySeconds: 60n });
    await app.work(hourMs);
    await app.approve('lea', number);
    await app.work();
    await app.work(59_000);
    expect(await poolOf()).toBe('40');
    await app.work(1_000);
    expect(await poolOf()).toBe('10');
  });

  test('an emergency, a session and a wait for mirrors are refused in a request', async () => {
    for (const options of [{ emergency: true, reason: 'x' }, { session: {} }, { awaitMirrors: {} }])
      expect(await app.refused(() => app.submit('root', pool, options))).toContain('is not allowed in a request');
  });
});

test('an author has at most 50 open requests, and the list returns those that changed after a version', async () => {
  for (let count = 0; count < requestLimits.requestsOfAuthorMax; count++) await app.submit('eve', pool);
  expect(await app.refused(() => app.submit('eve', pool))).toContain('requestsOfAuthorMax of 50');
  const { version: afterVersion, requests } = await list('vic');
  expect([requests.length, (await list('vic', { afterVersion })).requests]).toEqual([50, []]);
  await close('eve', 7n);
  await app.approve('lea', 3n);
  await app.submit('eve', pool);
  const numbers = async (closed: boolean) => (await list('vic', { afterVersion, closed })).requests.map(({ number }) => number);
  expect([await numbers(false), await numbers(true)]).toEqual([
    [3n, 51n],
    [3n, 7n, 51n],
  ]);
  expect((await list('vic', { scope: 'app/dev' })).requests).toEqual([]);
});
