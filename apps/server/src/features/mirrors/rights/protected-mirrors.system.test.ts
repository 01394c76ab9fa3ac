import type { MessageInitShape } from '@bufbuild/protobuf';
import { readMirrors } from '@env-cli/mirroring';
import {
  AlarmKind,
  Cluster,
  DriftPolicy,
  FileFormat,
  type MirrorSchema,
  Mirrors,
  VariableChoice,
  WithdrawalPolicy,
} from '@env-cli/wire';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { changeAccess, grantOf } from '../../../testing/access-rules.ts';
import { outcomeOf } from '../../../testing/guarded-api.ts';
import { set } from '../../../testing/linked-api.ts';
import { createOperation } from '../../../testing/operations.ts';
import { ProtectedApi } from '../../../testing/protected-api.ts';
import { MemberOutboxSource } from '../delivery/outbox-source.ts';

type Fields = Omit<MessageInitShape<typeof MirrorSchema>, '$typeName'>;
type Action = (caller: string) => Promise<unknown>;

let app: ProtectedApi;

const files = (format: FileFormat = FileFormat.DOTENV) =>
  ({ provider: { case: 'file', value: { directory: '/srv/app', format } } }) as const;
const parameters = (value = {}) =>
  ({
    provider: { case: 'awsSsm', value: { accountId: '123456789012', region: 'eu-west-1', prefix: '/app/', ...value } },
  }) as const;
const base = { name: 'files', prefix: 'app/', selector: 'tier' };

const update =
  (fields: Fields): Action =>
  (caller) =>
    app.api.calls.call(Mirrors.method.update, { mirror: { ...base, ...fields } }, caller);
const remove =
  (fields = {}): Action =>
  (caller) =>
    app.api.calls.call(Mirrors.method.delete, { name: 'files', ...fields }, caller);
const retry =
  (fields = {}): Action =>
  (caller) =>
    app.api.calls.call(Mirrors.method.retry, { name: 'files', ...fields }, caller);
const pause: Action = (caller) => app.api.calls.call(Mirrors.method.pause, { name: 'files' }, caller);
const stored = () => JSON.stringify(readMirrors(app.api.member.tables, null));

beforeEach(async () => {
  app = await ProtectedApi.start();
  await changeAccess(app.api.member, [{ kind: 'give', grant: grantOf('mia', 'maintainer', 'app/', ['aws-ssm/', 'file/srv/']) }]);
  await app.writeAs('root', [
    createOperation('app/prod', { A: '1' }, { tier: 'prod' }),
    createOperation('app/dev', { A: '1' }, { tier: 'dev' }),
  ]);
  await app.api.calls.call(Mirrors.method.create, { mirror: { ...base, target: files() } }, 'mia');
});
afterEach(() => app.close());

const guarded: readonly (readonly [string, Action])[] = [
  ['a deletion', remove()],
  ['a deletion that abandons the objects', remove({ abandon: true })],
  ['a deletion that releases the objects', remove({ release: true })],
  ['a pause', pause],
  ['a take-back', retry({ takeBack: true })],
  ['a prefix without the environment', update({ prefix: 'app/d', confirmPrefix: true })],
  ['a scope whose name only starts that of the environment', update({ scope: 'app/p' })],
  ['a selector without the environment', update({ selector: 'tier=dev' })],
  ['another format', update({ target: files(FileFormat.JSON) })],
  ['a higher delete brake', update({ deleteBrakePercent: 100 })],
  ['a choice of variables', update({ variables: VariableChoice.SECRET })],
  ['a scan interval', update({ scanInterval: { seconds: 21_600n } })],
  ['another withdrawal policy', update({ withdrawal: WithdrawalPolicy.LEAVE })],
  ['the drift policy report', update({ drift: DriftPolicy.REPORT })],
  ['the drift policy import', update({ drift: DriftPolicy.IMPORT })],
  ['the encryption of adopted objects', update({ adoption: { encrypt: true } })],
  ['another spelling of the environment', update({ adoption: { spellings: ['App/Prod'] } })],
];

test.each(guarded)(
  '%s needs an administrator and raises an alarm if the mirror has a protected environment',
  async (_, action) => {
    await app.protect('app/prod');
    const before = stored();
    expect(await app.refused(() => action('mia'))).toMatch(
      /^access-denied: mia does not have the right "administer".*mirror files, which delivers the protected environment app\/prod\. Ask an administrator/,
    );
    expect([stored(), app.alarms]).toEqual([before, []]);
    await action('root');
    expect(app.alarms).toEqual(['protected-mirror-changed']);
  },
);

test.each(guarded)('%s stays open to a maintainer if the mirror does not select the protected environment', async (_, action) => {
  await app.writeAs('root', [set('app/vault/main', { A: '1' })]);
  await app.protect(['app/vault/', 'app/absent', 'other/']);
  await action('mia');
  expect(app.alarms).toEqual([]);
});

test.each<readonly [string, Action]>([
  ['a selector that keeps the environment', update({ selector: 'tier=prod' })],
  ['a prefix that keeps the environment', update({ prefix: 'app/p', confirmPrefix: true })],
  ['a wider selector', update({ selector: '' })],
  ['the same definition', update({ target: files() })],
  ['a lower delete brake', update({ deleteBrakePercent: 10 })],
  ['another spelling of another environment', update({ adoption: { spellings: ['App/Dev'] } })],
  ['a retry', retry()],
  ['forgetting other environments', retry({ forgetAbandoned: true })],
])('%s stays open to a maintainer of a protected environment, and raises no alarm', async (_, action) => {
  await app.protect('app/prod');
  await action('mia');
  expect(app.alarms).toEqual([]);
});

/** Runs other calls after the check of the next command, and before it is applied. */
function meanwhile(calls: () => Promise<unknown>): void {
  const { member } = app.api;
  const propose = member.propose.bind(member);
  jest.spyOn(member, 'propose').mockImplementationOnce((...given) => calls().then(() => propose(...given)));
}

test.each(guarded.slice(0, 7))('%s is refused if a protection arrives after its check', async (_, action) => {
  const before = stored();
  meanwhile(() => app.protect('app/prod'));
  expect([await outcomeOf(action('mia')), stored(), app.alarms]).toEqual(['access-denied', before, []]);
});

test('an update is checked against a definition that arrives after its check', async () => {
  await app.protect('app/prod');
  meanwhile(() => update({ deleteBrakePercent: 10 })('root'));
  expect([await outcomeOf(update({ deleteBrakePercent: 20 })('mia')), app.alarms]).toEqual(['access-denied', []]);
});

test('a pause succeeds if a protection of other environments arrives after its check', async () => {
  meanwhile(() => app.protect('other/'));
  expect([await outcomeOf(pause('mia')), stored()]).toEqual(['ok', expect.stringContaining('"paused":true')]);
});

test('a maintainer resumes the mirror of a protected folder, and an administrator clears the alarm of the pause', async () => {
  await app.protect('app/');
  await expect(outcomeOf(pause('mia'))).resolves.toBe('access-denied');
  await pause('root');
  const { alarms } = await app.api.calls.call(Cluster.method.alarms, {}, 'root');
  expect(alarms).toMatchObject([{ kind: AlarmKind.PROTECTED_MIRROR_CHANGED }]);
  await app.api.calls.call(Cluster.method.alarms, { clear: alarms }, 'root');
  await app.api.calls.call(Mirrors.method.resume, { name: 'files' }, 'mia');
  expect(app.alarms).toEqual([]);
});

test('a maintainer changes the credentials for a protected environment, but not the handling of its values', async () => {
  await app.api.calls.call(Mirrors.method.create, { mirror: { ...base, name: 'cloud', target: parameters() } }, 'mia');
  await app.protect('app/prod');
  const changed = (value: object) => outcomeOf(update({ name: 'cloud', target: parameters(value) })('mia'));
  expect(await changed({ roleArn: 'arn:aws:iam::123456789012:role/mirror' })).toBe('ok');
  expect(await changed({ kmsKeyId: 'alias/other' })).toBe('access-denied');
});

test('previews and forecasts refuse like the change, so that apply and Terraform stop before it', async () => {
  await app.protect('app/prod');
  const { calls } = app.api;
  const mirror = { ...base, selector: 'tier=dev' };
  expect([
    await outcomeOf(calls.call(Mirrors.method.preview, { mirror }, 'mia')),
    await outcomeOf(calls.call(Mirrors.method.forecast, { change: { case: 'update', value: { mirror } } }, 'mia')),
    await outcomeOf(calls.call(Mirrors.method.forecast, { change: { case: 'delete', value: { name: 'files' } } }, 'mia')),
    await outcomeOf(calls.call(Mirrors.method.preview, { mirror: base }, 'mia')),
  ]).toEqual(['access-denied', 'access-denied', 'access-denied', 'ok']);
});

test('the worker reads the protections, the selected names of a scope, and which unselected environments are protected', async () => {
  await app.writeAs('root', [set('app/vault', { A: '1' }), set('app/plain', { A: '1' })]);
  await app.protect(['app/vault', 'app/absent'], { approvals: 2 });
  const source = new MemberOutboxSource(app.api.member, app.api.keyring);
  const snapshots = await Promise.all(['app/vault', 'app/absent', 'app/plain'].map((name) => source.snapshots(1, [name])));
  expect(snapshots.map(([first]) => first!.content?.kind === 'absent' && first!.content.isProtected)).toEqual([
    true,
    undefined,
    undefined,
  ]);
  expect(snapshots[0]![0]!.protections).toContainEqual({ namespace: 'default', scope: 'app/vault', approvals: 2 });
  expect(await source.namesIn(1, { names: 'app/', isPrefix: true }, 100)).toEqual({
    names: ['app/dev', 'app/prod'],
    isComplete: true,
  });
  expect(await source.namesIn(1, { names: 'app/p', isPrefix: false }, 100)).toEqual({ names: [], isComplete: true });
  expect((await source.namesIn(1, { names: 'app/', isPrefix: true }, 1)).isComplete).toBe(false);
});

test('a maintainer can shorten the scan interval for a protected environment, and cannot remove it', async () => {
  await update({ scanInterval: { seconds: 3_600n } })('mia');
  await app.protect('app/prod');
  await update({ scanInterval: { seconds: 60n } })('mia');
  expect(await app.refused(() => update({ scanInterval: {} })('mia'))).toContain('"administer"');
  expect(app.alarms).toEqual([]);
});

test('an update without a choice of variables keeps one that another client makes at the same time', async () => {
  await Promise.all([update({ variables: VariableChoice.PLAIN })('mia'), update({ deleteBrakePercent: 10 })('mia')]);
  expect(stored()).toContain('"variables":"plain"');
});
