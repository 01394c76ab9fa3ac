import { ChangeRequests, RequestState, type WriteRequestSchema } from '@env-cli/wire';
import type { MessageInitShape } from '@bufbuild/protobuf';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { child, grant, type Operation, remove, set, unset } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

type Conditions = NonNullable<MessageInitShape<typeof WriteRequestSchema>['conditions']>;
type Step = () => Promise<unknown>;

const hourMs = 3_600_000;
let app: ProtectedApi;

const emergency = (...operations: (Operation | Operation[])[]) => app.write(operations, { emergency: true, reason: 'outage' });
const changedAfter = async (afterVersion: bigint) =>
  (await app.api.calls.call(ChangeRequests.method.list, { afterVersion }, 'vic')).requests;

beforeEach(async () => {
  app = await ProtectedApi.start();
  await app.write([set('app/root', { RETRIES: '3' }), grant('app/root'), child('app/base', 'app/root'), grant('app/base')]);
  await app.write([set('app/other', { RETRIES: '0' }), grant('app/other')]);
  await app.write([child('app/prod', 'app/base'), set('app/prod', { POOL: '10', RETRIES: '9' }), set('app/plain', { A: '1' })]);
  await app.protect('app/');
});
afterEach(() => app.close());

const cache = set('app/prod', { CACHE: 'on' });
const poolIs10: Conditions = [
  { environment: 'app/prod', demand: { case: 'variable', value: { name: 'POOL', demand: { case: 'value', value: '10' } } } },
];
const template = set('app/prod', { URL: { template: 'db?pool=${POOL}' } });
const withoutRetries = unset('app/prod', 'RETRIES');
const cases: readonly (readonly [string, Operation[], Conditions, Step, Step, string])[] = [
  [
    'an absent variable',
    [cache],
    [],
    () => emergency(cache),
    () => emergency(unset('app/prod', 'CACHE')),
    'CACHE in app/prod has',
  ],
  [
    'an absent environment',
    [set('app/new', { A: '1' })],
    [],
    () => emergency(set('app/new')),
    () => emergency(remove('app/new')),
    'app/new has',
  ],
  [
    'an existing environment',
    [set('app/plain', { B: '1' })],
    [],
    () => emergency(remove('app/plain')),
    () => emergency(set('app/plain')),
    'app/plain has',
  ],
  [
    'an equal value',
    [cache],
    poolIs10,
    () => emergency(set('app/prod', { POOL: '11' })),
    () => emergency(set('app/prod', { POOL: '10' })),
    'POOL in app/prod has',
  ],
  [
    'a changed protection',
    [cache],
    [],
    () => app.protect('app/', { exempt: ['ed'] }),
    () => app.protect('app/'),
    'its protections have',
  ],
  ['a further protection', [cache], [], () => app.protect('app/prod'), () => app.unprotect('app/prod'), 'its protections have'],
  [
    'the value that unset uncovers',
    [withoutRetries],
    [],
    () => emergency(set('app/root', { RETRIES: '0' })),
    () => emergency(set('app/root', { RETRIES: '3' })),
    'RETRIES in app/',
  ],
  [
    'a new value in a nearer parent',
    [withoutRetries],
    [],
    () => emergency(set('app/base', { RETRIES: '0' })),
    () => emergency(unset('app/base', 'RETRIES')),
    'RETRIES in app/base has',
  ],
  [
    'the parents under an unset',
    [withoutRetries],
    [],
    () => emergency(child('app/prod', 'app/other')),
    () => emergency(child('app/prod', 'app/base')),
    'the parents of app/prod',
  ],
  [
    'the value that replace uncovers',
    [
      {
        environment: 'app/prod',
        action: { case: 'replace', value: { definition: true, variables: [{ name: 'POOL', value: '10' }] } },
      },
    ],
    [],
    () => emergency(set('app/root', { RETRIES: '0' })),
    () => emergency(set('app/root', { RETRIES: '3' })),
    'RETRIES in app/',
  ],
  [
    'a part of a template',
    [template],
    [],
    () => emergency(set('app/prod', { POOL: '11' })),
    () => emergency(set('app/prod', { POOL: '10' })),
    'POOL in app/prod has',
  ],
  [
    'a new parent',
    child('app/plain', 'app/other'),
    [],
    () => emergency(set('app/other', { B: '1' })),
    () => emergency(unset('app/other', 'B')),
    'app/other has',
  ],
];

test.each(cases)(
  'a request that %s has made outdated is announced, and never runs although the next command undoes the cause',
  async (_cause, operations, conditions, change, undo, problem) => {
    const number = await app.submit('max', operations, { inMs: hourMs, conditions });
    const { version } = await app.approve('lea', number);
    await change();
    await undo();
    const outdated = { number, state: RequestState.OUTDATED, problem: expect.stringContaining(problem), outdatedTime: {} };
    expect(await changedAfter(version)).toMatchObject([outdated]);
    expect(await app.refused(() => app.approve('leo', number))).toMatch(/^request-outdated/);
    const { revision } = app.api.member;
    await app.work(hourMs);
    expect([await app.stateOf(number), app.api.member.revision]).toEqual([
      expect.stringContaining(`FAILED: ${problem}`),
      revision,
    ]);
  },
);

test('a write of one variable outdates a schedule of an unprotected environment, and only once', async () => {
  await app.write([set('dev', { A: '1' })]);
  const number = await app.submit('root', [set('dev', { B: '1' })], { inMs: hourMs });
  await app.write([set('dev', { B: '2' })]);
  const { version, state } = (await app.show('root', number)).request!;
  await app.write([unset('dev', 'B')]);
  await app.write([set('dev', { B: '3' })]);
  expect([state, (await app.show('root', number)).request]).toMatchObject([RequestState.OUTDATED, { state, version }]);
});

test('changes of other variables, also in a parent, leave an unset valid', async () => {
  const { number, version } = await app.approve('lea', await app.submit('eve', [withoutRetries], { inMs: hourMs }));
  await emergency(set('app/root', { OTHER: '1' }), set('app/prod', { POOL: '11' }));
  await app.protect('bank/');
  expect(await changedAfter(version)).toEqual([]);
  await app.work(hourMs);
  expect([await app.stateOf(number), (await app.values('app/prod'))['RETRIES']]).toEqual(['APPLIED', '3']);
});

test('a template depends on the parts of its parts, and not on other variables', async () => {
  await emergency(template);
  const number = await app.submit('max', [set('app/prod', { FLAGS: { template: '--url ${URL}' } })]);
  await emergency(set('app/prod', { KEY: 'rotated' }));
  expect(await app.stateOf(number)).toBe('WAITING');
  await emergency(set('app/prod', { POOL: '11' }));
  expect(await app.stateOf(number)).toMatch(/^OUTDATED: URL in app\/prod has/);
});

test('neither a review nor a refused approval names a parent that the approver cannot read', async () => {
  await changeAccess(app.api.member, [{ kind: 'give', grant: grantOf('narrow', 'developer', 'app/prod') }]);
  await app.protect('app/', { approvers: ['lea', 'narrow'] });
  const number = await app.submit('eve', [withoutRetries]);
  await emergency(set('app/base', { RETRIES: '0' }));
  const hidden = expect.stringContaining('a parent has changed');
  expect((await app.show('narrow', number)).request!.problem).toEqual(hidden);
  expect(await app.refused(() => app.approve('narrow', number))).toEqual(hidden);
});

test('a request that runs outdates its rival, and leaves no mark of its own', async () => {
  const [one, other] = [await app.submit('eve', [cache]), await app.submit('max', [cache])];
  const { version } = await app.approve('lea', one);
  await app.work();
  expect((await changedAfter(version)).map(({ number, state }) => [number, state])).toEqual([[other, RequestState.OUTDATED]]);
  expect((await app.show('vic', one)).request).toMatchObject({ state: RequestState.APPLIED });
});
