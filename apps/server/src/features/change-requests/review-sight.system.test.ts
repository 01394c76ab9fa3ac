import { Cluster, Environments, View } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { textOf } from '../../testing/guarded-api.ts';
import { child, grant, type Operation, remove, revoke, set, unset } from '../../testing/linked-api.ts';
import { keepOperation, restoreOperation } from '../../testing/operations.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const [db, web] = ['app/db', 'app/web'];
const secret = (value: string) => ({ value, secret: true });
const parents = (...names: string[]): Operation => child(web, ...names)[1]!;
let app: ProtectedApi;

/** `junior` can read everything, and reveal only the dependent. `intern` has rights only for the dependent. */
beforeEach(async () => {
  app = await ProtectedApi.start();
  const grants = [grantOf('junior', 'viewer', 'app/'), grantOf('junior', 'developer', web), grantOf('intern', 'developer', web)];
  await changeAccess(
    app.api.member,
    grants.map((each) => ({ kind: 'give', grant: each })),
  );
  await app.write([set(db, { PASSWORD: secret('zebra'), PRIVATE_HOST: 'db.internal' }), set(web, { OWN: '1' })]);
});
afterEach(() => app.close());

const seenBy = async (caller: string, number: bigint, view: View = View.FULL): Promise<string> =>
  textOf(await app.show(caller, number, view));

describe('a request shows no secret that only the request would bring into a dependent', () => {
  const cases: Record<string, () => Promise<Operation[]>> = {
    'a link grant for a frozen dependent': async () => {
      await app.write([set(db, { PASSWORD: 'old' }), grant(db, web), parents(db)]);
      await app.write([revoke(db, web)]);
      await app.write([set(db, { PASSWORD: 'zebra' })]);
      return [grant(db, web)];
    },
    'a link grant with a template': async () => [grant(db, web), set(web, { URL: { template: 'x:${app/db:PASSWORD}' } })],
    'a template under a present link grant': async () => {
      await app.write([grant(db, web)]);
      return [set(web, { URL: { template: 'x:${app/db:PASSWORD}' } })];
    },
    'a new parent': async () => {
      await app.write([grant(db, web)]);
      return [parents(db)];
    },
    'the removal of an override': async () => {
      await app.write([grant(db, web), parents(db), set(web, { PASSWORD: secret('own') })]);
      return [unset(web, 'PASSWORD')];
    },
    'a rollback to an earlier parent': async () => {
      const { header } = await app.write([set(db, { PASSWORD: 'old' }), grant(db, web), parents(db)]);
      await app.write([parents()]);
      await app.write([set(db, { PASSWORD: 'zebra' })]);
      return [restoreOperation(web, header!.revision)];
    },
    'a new value of the source': async () => {
      await app.write([set(db, { PASSWORD: 'old' }), grant(db, web), parents(db)]);
      return [set(db, { PASSWORD: 'zebra' })];
    },
    'a link together with the removal of the mark': async () => [
      keepOperation(db, 'PASSWORD', { secret: false }),
      grant(db, web),
      parents(db),
    ],
    'a move': async () => {
      await app.write([remove(web)]);
      return [set(web, { PASSWORD: secret('zebra'), PRIVATE_HOST: 'db.internal' }), remove(db)];
    },
  };

  test.each(Object.keys(cases))('%s', async (name) => {
    const operations = await cases[name]!();
    await app.protect('app/');
    const number = await app.submit('max', operations);
    const seen = await seenBy('junior', number);
    expect(seen).not.toContain('zebra');
    expect(seen).toMatch(/hidden from you: app\/web\. .* origins: app\/db\./);
    const { changes } = (await app.show('junior', number)).preview!;
    expect(changes.flatMap(({ variables }) => variables.filter(({ after }) => after?.valueHash))).toEqual([]);
    expect(await seenBy('lea', number)).toContain('zebra');
  });

  test.each(['copy', 'promotion'])('a %s', async (word) => {
    await app.protect('app/');
    const number = await app.submit('max', [set(web, { PASSWORD: secret('zebra') })], {
      reason: `${word} of app/db at revision 1: why`,
    });
    expect(await seenBy('junior', number)).not.toContain('zebra');
    await app.write([set(web, { PASSWORD: 'other' })], { emergency: true, reason: 'x' });
    expect(await seenBy('junior', number)).not.toContain('zebra');
    expect(await seenBy('lea', number)).toContain('zebra');
  });
});

test('a review does not tell whether a frozen dependent still has the present secret', async () => {
  await app.write([grant(db, web), parents(db)]);
  await app.write([revoke(db, web)]);
  await app.protect(db, { exempt: ['root'] });
  const effect = async (): Promise<unknown> => {
    const { changes, dependents, consequences } = (await app.show('junior', await app.submit('max', [grant(db, web)]), View.FULL))
      .preview!;
    return [changes.map(({ environment, variables }) => [environment, variables]), dependents, consequences];
  };
  const withSameSecret = await effect();
  await app.write([set(db, { PASSWORD: 'other' })]);
  expect(await effect()).toEqual(withSameSecret);
});

test('neither a review nor a preview shows the variables of a new parent that the reader cannot read', async () => {
  await app.write([grant(db, web)]);
  const preview = async (): Promise<string> =>
    textOf(await app.api.calls.call(Environments.method.preview, { write: { operations: [parents(db)] } }, 'intern'));
  // Without a protection, the caller could write at once.
  expect(await preview()).toContain('db.internal');
  await app.protect('app/');
  const number = await app.submit('max', [parents(db)]);
  for (const seen of [await seenBy('intern', number), await preview()]) {
    expect(seen).not.toMatch(/PRIVATE_HOST|db\.internal|PASSWORD|zebra/);
    expect(seen).toContain('origins: another source.');
  }
  expect(await seenBy('junior', number)).toContain('db.internal');
});

test('an approver sees the text of a new template, and its result if the dependent has all parts already', async () => {
  await app.write([grant(db, web), set(web, { URL: { template: '${app/db:PASSWORD}' } })]);
  await app.protect('app/');
  const templates = { KNOWN: { template: 'a:${app/db:PASSWORD}' }, NEW: { template: 'b:${app/db:PRIVATE_HOST}' } };
  const { preview } = await app.show('intern', await app.submit('max', [set(web, templates)]), View.FULL);
  expect(preview!.changes[0]!.variables.map(({ after }) => [after!.value, after!.template!.text])).toEqual([
    ['a:zebra', templates.KNOWN.template],
    [undefined, templates.NEW.template],
  ]);
});

const valuesSeenBy = async (caller: string, view: View): Promise<unknown> =>
  (await app.show(caller, 1n, view)).stored[0]!.variables.map(({ name, after }) =>
    after ? [name, after.value, after.secret] : [name],
  );

describe('an outdated request', () => {
  const emergency = { emergency: true, reason: 'x' };

  test('it shows its values, and its secrets only with the right reveal and an audit record', async () => {
    await app.protect(db);
    await app.submit('eve', [set(db, { POOL: '20', PASSWORD: 'lion', KEY: secret('tiger') }), unset(db, 'PRIVATE_HOST')]);
    await app.write([set(db, { POOL: '30' })], emergency);
    const masked = [['KEY', undefined, true], ['PASSWORD', undefined, true], ['POOL', '20', false], ['PRIVATE_HOST']];
    app.api.events.length = 0;
    expect([await valuesSeenBy('eve', View.FULL), await valuesSeenBy('lea', View.MASKED)]).toEqual([masked, masked]);
    expect(app.api.events).toEqual([]);
    expect(await valuesSeenBy('lea', View.FULL)).toEqual([
      ['KEY', 'tiger', true],
      ['PASSWORD', 'lion', true],
      ...masked.slice(2),
    ]);
    expect(app.api.events).toMatchObject([{ principal: 'lea', verb: 'reveal', environments: [db] }]);
  });

  test.each([
    ['was a secret, and is removed', 'PASSWORD', [unset(db, 'PASSWORD')], false],
    ['was a secret, and is removed and compacted', 'PASSWORD', [unset(db, 'PASSWORD')], true],
    ['was a secret, and is plain now', 'PASSWORD', [set(db, { PASSWORD: { value: 'x', secret: false } })], false],
    ['has become a secret', 'PRIVATE_HOST', [set(db, { PRIVATE_HOST: secret('x') })], false],
  ])('it withholds the value of a variable that %s', async (_, name, operations, compacts) => {
    await app.protect(db);
    await app.submit('eve', [set(db, { [name]: 'lion' })]);
    const { header } = await app.write(operations, emergency);
    if (compacts) await app.api.calls.call(Cluster.method.compact, { revision: header!.revision }, 'root');
    expect(await seenBy('vic', 1n)).not.toContain('lion');
    expect(await seenBy('lea', 1n)).toContain('lion');
  });
});

test('an applied request shows the changes of its revision as the history does', async () => {
  await app.write([grant(db, web), parents(db), child('app/zone', db), grant(db, 'app/zone')]);
  await app.protect([db, 'app/zone']);
  await app.approve('lea', await app.submit('eve', [set(db, { PASSWORD: 'lion', PRIVATE_HOST: 'new.internal' })]));
  await app.work();
  const { applied } = await app.show('vic', 1n, View.FULL);
  expect(applied.map(({ environment }) => environment)).toEqual([db, 'app/zone', web]);
  expect(applied[0]!.variables.map(({ before, after }) => [before!.value, after!.value])).toEqual([
    [undefined, undefined],
    ['db.internal', 'new.internal'],
  ]);
  expect(await seenBy('lea', 1n)).toMatch(/zebra.*lion/);
  const { header } = await app.write([set('app/other')]);
  await app.api.calls.call(Cluster.method.compact, { revision: header!.revision }, 'root');
  expect((await app.show('lea', 1n)).applied).toEqual([]);
});
