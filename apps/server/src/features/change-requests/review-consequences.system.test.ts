import { encodeState, stateLabel } from '@env-cli/rotation';
import { ChangeRequests, Environments, View } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { child, grant, type Operation, remove, set, unset } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const [prod, live] = ['app/prod', 'app/live'];
const content = { KEY: { value: 'zebra', secret: true }, POOL: '10' };
const move = [set(live, content), remove(prod)];
let app: ProtectedApi;

beforeEach(async () => {
  app = await ProtectedApi.start();
  await app.write([set(prod, content)]);
});
afterEach(() => app.close());

const consequencesFor = async (caller: string, number: bigint) => (await app.show(caller, number)).preview!.consequences!;
const previewOf = (caller: string, operations: Operation[]) =>
  app.api.calls.call(Environments.method.preview, { write: { operations } }, caller);

async function addMirror(): Promise<void> {
  const target = { provider: 'file', targetKey: 'file/srv/files', options: [], layout: 'blob', labels: [] } as const;
  const rules = { onLeave: 'delete', onDrift: 'overwrite', deleteShareMaxPercent: 50, paused: false } as const;
  const definition = { name: 'files', prefix: prod, ...target, ...rules };
  await app.api.member.propose(internalProposal({ kind: 'create-mirror', definition }, { principal: 'root' }), Infinity);
}

describe('a move out of a protection', () => {
  const strict = { approvals: 2, exempt: ['ed'], emergency: ['lea'] };

  test('it is refused as a preview, as a request, for an exempt principal and as an emergency, with the command that allows it', async () => {
    await app.protect(prod, strict);
    for (const call of [
      () => previewOf('max', move),
      () => app.submit('max', move),
      () => app.writeAs('ed', move),
      () => app.write(move, { emergency: true, reason: 'x' }),
    ])
      expect(await app.refused(call)).toMatch(
        /^move-unprotected: .*`env-cli protect app\/live --approvers lea,leo --authors eve,max --exempt ed --emergency lea --approvals 2`/,
      );
    await app.protect(live, strict);
    await app.writeAs('ed', move);
    expect(await app.values(live)).toEqual({ KEY: 'zebra', POOL: '10' });
  });

  test.each([
    ['self-approval', { selfApproval: true }],
    ['fewer approvals', { approvals: 1 }],
    ['another approver', { ...strict, approvers: ['lea', 'leo', 'vic'] }],
    ['another author', { ...strict, authors: ['vic'] }],
    ['another pipeline', { ...strict, pipelines: ['vic'] }],
    ['another person for emergencies', { ...strict, emergency: ['eve'] }],
    ['another exempt principal', { ...strict, exempt: ['eve'] }],
  ])('it is refused if the new name has %s', async (_, fields) => {
    await app.protect(prod, strict);
    await app.protect(live, fields);
    expect(await app.refused(() => app.submit('max', move))).toMatch(/^move-unprotected/);
  });

  test('each environment of a folder needs only its own protection at its new name', async () => {
    await app.write([set('app/dev', content)]);
    await app.protect(prod);
    const folder = ['dev', 'prod'].flatMap((name) => [set(`app/new/${name}`, content), remove(`app/${name}`)]);
    await app.protect('app/new/dev');
    expect(await app.refused(() => app.submit('max', folder))).toContain('moves app/prod to app/new/prod,');
    await app.unprotect('app/new/dev');
    await app.protect('app/new/prod');
    expect((await consequencesFor('lea', await app.submit('max', folder))).moves).toMatchObject([
      { oldName: 'app/dev', newName: 'app/new/dev' },
      { oldName: prod, newName: 'app/new/prod' },
    ]);
  });

  test('a move within a protected folder, and a deletion beside another new environment, are accepted', async () => {
    await app.protect(prod);
    expect(
      await consequencesFor('lea', await app.submit('max', [set(live, { POOL: '1', OTHER: '2' }), remove(prod)])),
    ).toMatchObject({ moves: [] });
    await app.unprotect(prod);
    await app.protect('app/');
    await app.approve('lea', await app.submit('max', move));
    await app.work();
    expect(await app.stateOf(2n)).toBe('APPLIED');
  });
});

test('the author and the approvers of a move get the same notes, as far as each may list their subjects', async () => {
  await changeAccess(app.api.member, [{ kind: 'give', grant: grantOf('ci', 'consumer', prod) }]);
  await addMirror();
  await app.schema({ POOL: {} }, { scope: prod });
  const step = { phase: 'idle', generation: 1, user: 'a', mode: 'scheduled', isRepair: false, digest: '', stop: null } as const;
  const state = encodeState({ ...step, sinceMs: 1, everyMs: 1, drainMs: 1, environment: prod, received: [] });
  await app.write([
    set('app/state', { STATE: state }),
    { environment: 'app/state', action: { case: 'label', value: { set: { [stateLabel]: 'true' } } } },
  ]);
  await app.protect([prod, live]);
  await app.submit('eve', [set(prod, { POOL: '11' })]);
  const ofAuthor = (await previewOf('max', move)).consequences!;
  const number = await app.submit('max', move);
  const lost = 'These match app/prod, but not app/live: the protection of app/prod, the mirror files, the schema rules';
  const gained = 'These match app/live, but not app/prod: the protection of app/live.';
  const rest = [
    'These open requests for app/prod use the old name, and become outdated: 1.',
    'The rotation with the state app/state writes to app/prod. Set its field environment to app/live.',
    'These delete the objects of app/prod at their targets, also adopted ones: the mirror files.',
  ];
  expect(ofAuthor.notes).toEqual([`${lost}, the grant of consumer to ci for app/prod.`, gained, ...rest]);
  expect(await consequencesFor('max', number)).toEqual(ofAuthor);
  expect((await consequencesFor('lea', number)).notes).toEqual([
    `${lost}.`,
    gained,
    'Not compared, because you cannot list them here: the grants of others.',
    ...rest,
  ]);
});

const compared = async (caller: string, number: bigint): Promise<unknown> =>
  (await consequencesFor(caller, number)).moves.flatMap(({ differing, uncompared }) => [differing, uncompared]);

test('a review tells which values of a move differ, and compares secrets only for a reader that may reveal them', async () => {
  await app.protect('app/');
  const same = await app.submit('max', move);
  const other = await app.submit('max', [set(live, { KEY: { value: 'lion', secret: true }, POOL: '0', NEW: '1' }), remove(prod)]);
  expect([await compared('lea', same), await compared('lea', other)]).toEqual([
    [[], []],
    [['KEY', 'NEW', 'POOL'], []],
  ]);
  expect([await compared('vic', same), await compared('vic', other)]).toEqual([
    [[], ['KEY']],
    [['NEW', 'POOL'], ['KEY']],
  ]);
});

test('the review of a rename names the schemas and mirrors that know the old name', async () => {
  await addMirror();
  await app.schema({ POOL: {} });
  await app.protect(prod);
  const { notes, warnings } = await consequencesFor(
    'lea',
    await app.submit('eve', [set(prod, { SIZE: '10' }), unset(prod, 'POOL')]),
  );
  expect(notes).toEqual([
    'The schema rules has a rule for POOL, which no longer applies to the value.',
    'These replace POOL by SIZE at their targets: the mirror files.',
  ]);
  expect(warnings.map(({ variables }) => variables)).toEqual([['POOL'], []]);
});

test('a review shows the protected dependents first, also behind more dependents than one revision resolves', async () => {
  await app.write([grant(prod, 'app/')]);
  for (const start of [0, 50]) await app.write(Array.from({ length: 50 }, (_, at) => child(`app/pr/${start + at}`, prod)));
  await app.write([child('app/web', prod), set('app/worker', { URL: { template: '${app/prod:KEY}' } })]);
  await app.protect([prod, 'app/web', 'app/worker']);
  const { changes, dependents, consequences } = (
    await app.show('lea', await app.submit('eve', [set(prod, { POOL: '0' }), unset(prod, 'KEY')]))
  ).preview!;
  expect(changes.slice(0, 3).map(({ environment }) => environment)).toEqual([prod, 'app/web', 'app/pr/0']);
  expect(changes[1]!.variables.at(-1)).toMatchObject({ before: { value: '10' }, after: { value: '0' } });
  expect(dependents).toMatchObject({ changed: 100, pending: true });
  expect(consequences!.notes).toEqual(['These protected dependents would be frozen in a later revision: app/worker.']);
});

describe('a request for a temporary value', () => {
  beforeEach(async () => {
    await app.protect(prod, { exempt: ['root'] });
    await app.write([set(prod, { POOL: '20', HOST: 'h' })], { temporarySeconds: 3_600n });
  });

  test('its review says that the value becomes permanent', async () => {
    const number = await app.submit('eve', [set(prod, { POOL: '20' })], { permanent: true });
    expect((await consequencesFor('lea', number)).notes).toEqual([
      expect.stringMatching(/^These are temporary in app\/prod, and would no longer return at .*: POOL\.$/),
    ]);
    await app.approve('lea', number);
    await app.work();
    await app.work(3_600_000);
    expect(await app.values(prod)).toEqual({ KEY: 'zebra', POOL: '20' });
  });

  test('its review names a return that it would block', async () => {
    const { preview } = await app.show('lea', await app.submit('max', [set(prod, { URL: { template: '${HOST}' } })]), View.FULL);
    expect(preview!.consequences!.notes).toContain(
      'HOST in app/prod is temporary, and could not return, because the template URL in app/prod would refer to a missing variable.',
    );
  });
});

test('a maintainer can close a schedule in its scope, but no other request', async () => {
  const close = (caller: string, number: bigint) => app.api.calls.call(ChangeRequests.method.close, { number }, caller);
  await changeAccess(app.api.member, [{ kind: 'give', grant: grantOf('vic', 'maintainer', live) }]);
  const schedule = await app.submit('eve', [set(prod, { POOL: '1' }), set(live)], { inMs: 3_600_000 });
  for (const caller of ['ed', 'vic']) expect(await app.refused(() => close(caller, schedule))).toMatch(/^access-denied/);
  expect((await close('max', schedule)).request).toMatchObject({ closedBy: 'max' });
  await app.protect(prod);
  const request = await app.submit('eve', [set(prod, { POOL: '1' })]);
  expect(await app.refused(() => close('max', request))).toMatch(/^access-denied/);
});

test('the history tells a reason that imitates an approval from a real one', async () => {
  await app.writeAs('eve', [set(prod, { POOL: '1' })], { reason: 'request 3, approved by lea' });
  await app.submit('eve', [set(prod, { POOL: '2' })], { reason: 'approved by lea', inMs: 60_000 });
  await app.work(60_000);
  const { changes } = await app.api.calls.call(Environments.method.history, { name: prod }, 'vic');
  expect(changes.map(({ reason }) => reason)).toEqual([
    'request 1: note: approved by lea',
    'note: request 3, approved by lea',
    '',
  ]);
});
