import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { child, grant, remove, set } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const [prod, live] = ['app/shop/prod', 'app/shop/live'];
const moveTo = (name: string) => [set(name, { POOL: '10' }), remove(prod)];
let app: ProtectedApi;

beforeEach(async () => {
  app = await ProtectedApi.start();
  await app.write([set(prod, { POOL: '10' })]);
});
afterEach(() => app.close());

const refusalOf = (name: string): Promise<string> => app.refused(() => app.submit('max', moveTo(name)));

test('the protection of a folder does not replace that of a moved environment with other approvers', async () => {
  await app.protect('app/shop/', { approvers: ['lea', 'leo'] });
  await app.protect(prod, { approvers: ['lea'] });
  expect(await refusalOf(live)).toContain('`env-cli protect app/shop/live --approvers lea --authors eve,max`');
  await app.protect(live, { approvers: ['lea'] });
  expect(await app.submit('max', moveTo(live))).toBe(1n);
});

test('a move out of two protections proposes one that is as strict as both', async () => {
  await app.protect('app/shop/', { approvers: ['lea', 'leo', 'vic'], approvals: 2, authors: ['eve', 'max'] });
  await app.protect(prod, { approvers: ['lea', 'leo'], authors: ['max'] });
  await app.protect('app/live', { approvers: ['lea', 'leo', 'vic'], approvals: 2 });
  expect(await refusalOf('app/live')).toContain('`env-cli protect app/live --approvers lea,leo --authors max --approvals 2`');
  await app.protect('app/live', { approvers: ['lea', 'leo'], approvals: 2, authors: ['max'] });
  expect(await app.submit('max', moveTo('app/live'))).toBe(1n);
});

test('a move out of the protections of two teams needs both at the new name', async () => {
  await app.protect('app/shop/', { approvers: ['leo'] });
  await app.protect([prod, 'app/new/prod'], { approvers: ['lea'] });
  expect(await refusalOf('app/new/prod')).toMatch(/^move-unprotected: .*several protections with different approvers/);
  await app.protect('app/new/', { approvers: ['leo'] });
  expect(await app.submit('max', moveTo('app/new/prod'))).toBe(1n);
});

test('a review names the unprotected environments that a write creates while it deletes a protected one', async () => {
  await app.protect([prod, 'app/safe']);
  const number = await app.submit('max', [set(live, { POOL: '10', NEW: '1' }), set('app/safe', { A: '1' }), remove(prod)]);
  expect((await app.show('lea', number)).preview!.consequences).toMatchObject({
    moves: [],
    notes: ['The write deletes a protected environment, and these new ones have less protection or none: app/shop/live.'],
  });
});

test('a review does not call a move unchanged if it brings variables that are hidden from the reader', async () => {
  await changeAccess(app.api.member, [{ kind: 'give', grant: grantOf('intern', 'developer', 'app/shop/') }]);
  await app.write([set('app/db', { HOST: 'db.internal' }), grant('app/db', 'app/shop/')]);
  await app.protect('app/');
  const number = await app.submit('max', [set(live, { POOL: '10' }), child(live, 'app/db'), remove(prod)]);
  const movesFor = async (caller: string): Promise<unknown> => (await app.show(caller, number)).preview!.consequences!.moves;
  expect(await movesFor('lea')).toMatchObject([{ differing: ['HOST'] }]);
  expect(await movesFor('intern')).toEqual([]);
});

test('the notes of a move name only the grants that their reader can list', async () => {
  const grants = [grantOf('intern', 'viewer', prod), grantOf('intern', 'viewer', live), grantOf('ci', 'consumer', prod)];
  await changeAccess(
    app.api.member,
    grants.map((each) => ({ kind: 'give', grant: each })),
  );
  await app.protect('app/');
  expect((await app.show('intern', await app.submit('max', moveTo(live)))).preview!.consequences!.notes).toEqual([
    `These match ${prod}, but not ${live}: the grant of viewer to intern for ${prod}.`,
    `These match ${live}, but not ${prod}: the grant of viewer to intern for ${live}.`,
    'Not compared, because you cannot list them here: the grants of others.',
  ]);
});
