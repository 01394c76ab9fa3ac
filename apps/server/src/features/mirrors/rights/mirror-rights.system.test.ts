import assert from 'node:assert/strict';

import type { DescMethod, MessageInitShape } from '@bufbuild/protobuf';
import type { GrantInput } from '@env-cli/access';
import type { CommandBody } from '@env-cli/environments';
import { Access, DriftPolicy, Environments, Mirrors, StuckReason, VariableChoice } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import type { FaultSink } from '../../../calls/errors/faults.ts';
import { type ApiRefusal, Refused } from '../../../calls/errors/refusal.ts';
import { rpcStatusOf } from '../../../calls/errors/status.ts';
import { plainSecrets } from '../../../calls/secrets/secrets.ts';
import { changeAccess, grantOf, switchAccessOn } from '../../../testing/access-rules.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { InProcessApi } from '../../../testing/in-process-calls.ts';
import { createOperation, setOperation } from '../../../testing/operations.ts';
import { MemberImportSink } from '../delivery/import-sink.ts';
import { MemberOutboxSource } from '../delivery/outbox-source.ts';

const faults: string[] = [];
const sink: FaultSink = {
  unexpected: (where, what) => faults.push(`${where}: ${what}`),
  broken: (error) => faults.push(error.message),
};
let member: FakeMember;
let api: InProcessApi;

const maintainer = grantOf('mia', 'maintainer', 'shop/', ['file/srv/shop/']);

beforeEach(async () => {
  member = FakeMember.alone();
  api = await InProcessApi.of(member, { deadlineMs: 2_000, faults: sink, hasTls: true });
  await switchAccessOn(member, [
    maintainer,
    grantOf('eve', 'editor', 'shop/'),
    grantOf('vic', 'viewer', 'shop/a'),
    grantOf('oda', 'maintainer', 'other/', ['file/srv/other/']),
  ]);
});
afterEach(async () => {
  await api.close();
  assert.deepEqual(faults, []);
});

function mirror(name: string, prefix: string, directory: string, more: { drift?: DriftPolicy; selector?: string } = {}) {
  const names = prefix === '' ? { scope: '/' } : { prefix, confirmPrefix: true };
  return { mirror: { name, ...names, target: { provider: { case: 'file', value: { directory } } }, ...more } } as const;
}

/** The refusal of a call. Null if it succeeds. */
async function refusalOf(call: Promise<unknown>): Promise<ApiRefusal | null> {
  try {
    await call;
    return null;
  } catch (error) {
    if (error instanceof Refused) return error.refusal;
    throw error;
  }
}

async function resultOf(call: Promise<unknown>): Promise<string> {
  return (await refusalOf(call))?.code ?? 'ok';
}

/** Makes a call with the certificate of a principal. */
function as<Method extends DescMethod>(principal: string, method: Method, request: MessageInitShape<Method['input']>) {
  return api.call(method, request, principal);
}

async function namesInStatusFor(principal: string): Promise<string[]> {
  const { environments } = await as(principal, Mirrors.method.status, { name: 'cloud', pageSize: 1 });
  return environments.map(({ environment }) => environment);
}

function limitOf(subject: string, blocked: boolean) {
  return { edit: { case: 'limitIdentity', value: { subject, blocked } } } as const;
}

function label(environment: string, set: Record<string, string>, remove: string[] = []) {
  return { environment, action: { case: 'label', value: { set, remove } } } as const;
}

function writing(principal: string, operation: ReturnType<typeof label> | ReturnType<typeof createOperation>) {
  return resultOf(as(principal, Environments.method.write, { operations: [operation] }));
}

/** Variables of which an environment can contain only one set. */
function largeValues(prefix: string) {
  return Object.fromEntries(Array.from({ length: 5 }, (_, at) => [`${prefix}${at}`, 'x'.repeat(250_000)]));
}

/** Runs `work` before the next command of this kind enters the log. Its rights have been checked by then. */
function before(kind: CommandBody['kind'], work: () => Promise<unknown>): void {
  const propose = member.propose.bind(member);
  member.propose = async (proposal, deadline) => {
    if (proposal.body.kind === kind) {
      member.propose = propose;
      await work();
    }
    return propose(proposal, deadline);
  };
}

/** Removes a right after the next command of this kind was committed, and before the response. */
function revokeAfter(kind: CommandBody['kind'], grant: GrantInput): void {
  const propose = member.propose.bind(member);
  member.propose = async (proposal, deadline) => {
    const applied = await propose(proposal, deadline);
    if (proposal.body.kind === kind) {
      member.propose = propose;
      await changeAccess(member, [{ kind: 'revoke', grant }]);
    }
    return applied;
  };
}

const write = (principal: string, ...operations: Parameters<typeof setOperation>[]) =>
  as(principal, Environments.method.write, { operations: operations.map((operation) => setOperation(...operation)) });

describe('a mirror needs rights for all environments that it can select, and a grant that names its target', () => {
  const cases = [
    ['mia', 'a mirror within the grant', mirror('m', 'shop/', '/srv/shop/a'), 'ok'],
    ['mia', 'a target outside of the grant', mirror('m', 'shop/', '/srv/other'), 'access-denied'],
    ['mia', 'a parent of the granted targets', mirror('m', 'shop/', '/srv'), 'access-denied'],
    ['mia', 'a prefix that includes other names', mirror('m', 'shop', '/srv/shop/a'), 'access-denied'],
    ['mia', 'all environments, with a selector', mirror('m', '', '/srv/shop/a', { selector: 'a=b' }), 'access-denied'],
    ['eve', 'an editor', mirror('m', 'shop/', '/srv/shop/a'), 'access-denied'],
    ['eve', 'an editor that imports', mirror('m', 'shop/', '/srv/shop/a', { drift: DriftPolicy.IMPORT }), 'access-denied'],
  ] as const;
  test.each(cases)('%s: %s', async (principal, _what, request, reason) => {
    expect(await resultOf(as(principal, Mirrors.method.create, request))).toBe(reason);
  });

  test('an update cannot extend a mirror beyond the rights of its author', async () => {
    await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a'));
    expect(await resultOf(as('mia', Mirrors.method.update, { mirror: { name: 'm', scope: '/' } }))).toBe('access-denied');
    expect(await resultOf(as('mia', Mirrors.method.update, { mirror: { name: 'm', scope: 'shop/b' } }))).toBe('ok');
  });

  test('an update cannot take over a mirror by choosing another selection', async () => {
    await as('root', Mirrors.method.create, mirror('m', '', '/srv/shop/a'));
    expect(await resultOf(as('mia', Mirrors.method.update, { mirror: { name: 'm', prefix: 'shop/' } }))).toBe('access-denied');
  });

  test('a command is checked again if the mirror got a larger selection after the first check', async () => {
    await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a'));
    before('pause-mirror', () => as('root', Mirrors.method.update, { mirror: { name: 'm', scope: '/' } }));
    expect(await resultOf(as('mia', Mirrors.method.pause, { name: 'm' }))).toBe('access-denied');
  });

  test('a definition is refused if its author loses a right after the first check', async () => {
    before('create-mirror', () => changeAccess(member, [{ kind: 'revoke', grant: maintainer }]));
    expect(await resultOf(as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a')))).toBe('access-denied');
  });
});

describe('a caller controls only mirrors for which it has the right `mirror`', () => {
  const methods = ['delete', 'plan', 'test', 'retry', 'pause', 'resume'] as const;
  beforeEach(async () => {
    await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a'));
  });

  test.each(methods)('an editor cannot %s a mirror of its environments', async (method) => {
    expect(await resultOf(as('eve', Mirrors.method[method], { name: 'm' }))).toBe('access-denied');
  });

  test.each(methods)('%s does not show whether a mirror of other environments exists', async (method) => {
    expect(await resultOf(as('oda', Mirrors.method[method], { name: 'm' }))).toBe('mirror-not-found');
    expect(await resultOf(as('oda', Mirrors.method[method], { name: 'none' }))).toBe('mirror-not-found');
  });

  test.each(methods)('a maintainer of its environments can %s the mirror', async (method) => {
    expect(await resultOf(as('mia', Mirrors.method[method], { name: 'm' }))).toBe('ok');
  });
});

describe('a caller sees only what it can read', () => {
  const aws = { prefix: '/x/', account: { accountId: '123456789012', externalId: 'canary', region: 'eu-west-1' } };
  beforeEach(async () => {
    const target = { provider: { case: 'awsSsm', value: aws } } as const;
    await as('root', Mirrors.method.create, { mirror: { name: 'cloud', prefix: 'shop/', target } });
    await write('root', ['shop/a', { A: '1' }], ['shop/b', { A: '1' }]);
  });

  test('the account of a target needs the right `mirror`', async () => {
    const accountOf = async (principal: string) => {
      const { mirrors } = await as(principal, Mirrors.method.list, {});
      return mirrors.map(({ target }) => (target!.provider.value as unknown as typeof aws).account);
    };
    expect(await accountOf('mia')).toMatchObject([aws.account]);
    expect(await accountOf('vic')).toMatchObject([{ accountId: '', externalId: '', region: 'eu-west-1' }]);
    expect(await accountOf('oda')).toEqual([]);
  });

  test('the status contains only readable environments', async () => {
    expect(await namesInStatusFor('vic')).toEqual(['shop/a']);
    expect(await resultOf(namesInStatusFor('oda'))).toBe('mirror-not-found');
    expect(await resultOf(namesInStatusFor('stranger'))).toBe('access-denied');
  });

  test('a wait names only mirrors of readable environments', async () => {
    await as('root', Mirrors.method.pause, { name: 'cloud' });
    expect((await as('vic', Mirrors.method.wait, {})).behind).toEqual(['cloud']);
    expect((await as('oda', Mirrors.method.wait, {})).behind).toEqual([]);
    expect(await resultOf(as('oda', Mirrors.method.wait, { names: ['cloud'] }))).toBe('mirror-not-found');
  });

  test('a refused mirror does not name the hidden mirror with the same target', async () => {
    await as('root', Mirrors.method.create, mirror('canary', 'hidden/', '/srv/shop/a'));
    const refusal = await refusalOf(as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a/b')));
    const asked = { mirror: 'm', targetKey: 'file/srv/shop/a/b' };
    expect(refusal).toEqual({ code: 'target-overlap', asked });
    expect(rpcStatusOf(refusal!).message).toContain('a mirror that you cannot see');
  });

  test('a failed condition shows the hash and the length of a secret only with the right `reveal`', async () => {
    await write('root', ['shop/a', { S: 'x' }, true]);
    const condition = { name: 'S', demand: { case: 'modifyRevision', value: 1n } } as const;
    const conditions = [{ environment: 'shop/a', demand: { case: 'variable', value: condition } }] as const;
    const variableFor = async (principal: string) => {
      const request = { operations: [setOperation('shop/a', { A: '2' })], conditions: [...conditions] };
      const refusal = await refusalOf(as(principal, Environments.method.write, request));
      assert(refusal?.code === 'condition-failed');
      return refusal.current.variable;
    };
    expect(await variableFor('eve')).toMatchObject({ secret: true, hash: null, valueBytes: null });
    expect(await variableFor('mia')).toMatchObject({ secret: true, hash: expect.any(Uint8Array), valueBytes: 1 });
  });

  test('a refused write shows the size of an environment with secrets only with the right `reveal`', async () => {
    await write('root', ['shop/a', largeValues('S'), true]);
    const sizeFor = async (principal: string) => {
      const refusal = await refusalOf(write(principal, ['shop/a', largeValues('A')]));
      assert(refusal?.code === 'too-large');
      expect(rpcStatusOf(refusal).message).toMatch(/exceeds the limit environmentBytesMax of \d+/);
      return refusal.actual;
    };
    expect([await sizeFor('eve'), await sizeFor('mia')]).toEqual([null, expect.any(Number)]);
  });
});

describe('a mirror delivers with the rights of its owner', () => {
  let source: MemberOutboxSource;
  const content = async () => (await source.snapshots(1, ['shop/a']))[0]!.content?.kind;
  const missingRight = async () => (await source.mirrors())[0]!.missingRight ?? '';
  beforeEach(async () => {
    source = new MemberOutboxSource(member, plainSecrets);
    await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a'));
    await write('mia', ['shop/a', { A: '1' }]);
  });

  test('without the right it reads nothing, says why, and continues when the right returns', async () => {
    expect([await content(), await missingRight()]).toEqual(['present', '']);
    await changeAccess(member, [{ kind: 'revoke', grant: maintainer }]);
    await expect(content()).rejects.toMatchObject({ name: 'OwnerLacksRight' });
    const reason = 'the owner mia does not have the right "mirror" for all environments that start with shop/ and its target';
    expect(await missingRight()).toBe(reason);
    const { mirror: shown } = await as('root', Mirrors.method.status, { name: 'm' });
    expect(shown).toMatchObject({ owner: 'mia', missingRight: reason });
    const { stuck } = await as('root', Mirrors.method.wait, { names: ['m'] });
    expect(stuck).toMatchObject([{ mirror: 'm', reason: StuckReason.OWNER_LACKS_RIGHT, error: reason }]);
    await changeAccess(member, [{ kind: 'give', grant: maintainer }]);
    expect([await content(), await missingRight()]).toEqual(['present', '']);
  });

  test('it stops while an administrator blocks the owner', async () => {
    const { stoppedMirrors } = await as('root', Access.method.change, { edits: [limitOf('mia', true)] });
    expect(stoppedMirrors).toEqual(['default/m']);
    expect(await missingRight()).toBe('an administrator blocked the owner mia');
    await expect(content()).rejects.toMatchObject({ name: 'OwnerLacksRight' });
    await as('root', Access.method.change, { edits: [limitOf('mia', false)] });
    expect([await content(), await missingRight()]).toEqual(['present', '']);
  });

  test('a revocation names the mirrors that it stops, also before it is made', async () => {
    const { subject, role, names } = maintainer;
    const revoke = { edit: { case: 'revoke', value: { subject, role, environments: names } } } as const;
    const dryRun = await as('root', Access.method.change, { edits: [revoke], dryRun: true });
    expect(dryRun).toMatchObject({ changed: false, stoppedMirrors: ['default/m'] });
    expect(await missingRight()).toBe('');
    const done = await as('root', Access.method.change, { edits: [revoke] });
    expect(done).toMatchObject({ changed: true, stoppedMirrors: ['default/m'] });
    expect(await missingRight()).not.toBe('');
  });

  test('a test is refused while the owner lacks the right for the target', async () => {
    await changeAccess(member, [{ kind: 'revoke', grant: maintainer }]);
    expect(await resultOf(as('root', Mirrors.method.test, { name: 'm' }))).toBe('mirror-target-unreadable');
  });

  test('a smaller list of targets stops it too', async () => {
    await changeAccess(member, [{ kind: 'give', grant: { ...maintainer, targets: ['file/srv/shop/b'] } }]);
    expect(await missingRight()).toContain('and its target');
  });

  test('an update gives it to the caller', async () => {
    await changeAccess(member, [{ kind: 'revoke', grant: maintainer }]);
    await as('root', Mirrors.method.update, { mirror: { name: 'm', prefix: 'shop/' } });
    expect([await content(), await missingRight()]).toEqual(['present', '']);
  });

  test('an import has the owner as its author, and needs its rights', async () => {
    const importing = mirror('m', 'shop/', '/srv/shop/a', { drift: DriftPolicy.IMPORT });
    await as('mia', Mirrors.method.update, importing);
    const imports = new MemberImportSink(member, plainSecrets);
    const importA = (value: string, modifyRevision: number) =>
      imports.import({ mirror: 1, environment: 'shop/a', modifyRevision, variables: [{ name: 'A', value: Buffer.from(value) }] });
    expect(await importA('2', 1)).toEqual({ kind: 'written' });
    const { changes } = await as('mia', Environments.method.history, { name: 'shop/a' });
    expect(changes.map(({ principal }) => principal)).toEqual(['mia', 'mia']);
    before('write', () => changeAccess(member, [{ kind: 'revoke', grant: maintainer }]));
    expect(await importA('3', 2)).toEqual({ kind: 'conflict' });
    expect(await importA('3', 2)).toEqual({ kind: 'conflict' });
  });

  test('a deleted mirror withdraws its environments without the rights of its former owner', async () => {
    await changeAccess(member, [{ kind: 'revoke', grant: maintainer }]);
    await as('root', Mirrors.method.delete, { name: 'm' });
    expect(await missingRight()).toBe('');
  });
});

describe('a label by which a mirror selects can send secrets to its target', () => {
  beforeEach(async () => {
    await write('root', ['shop/a', { A: '1' }], ['shop/b', { A: '1' }]);
  });

  test('an editor can change it only until such a mirror exists', async () => {
    expect(await writing('eve', label('shop/a', { public: 'yes' }))).toBe('ok');
    await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a', { selector: 'public=yes' }));
    const restore = { environment: 'shop/a', action: { case: 'restore', value: { revision: 1n } } } as const;
    const attempts = [
      label('shop/b', { public: 'yes' }),
      label('shop/a', {}, ['public']),
      createOperation('shop/c', { A: '1' }, { public: 'yes' }),
      restore as never,
    ];
    for (const attempt of attempts) expect(await writing('eve', attempt)).toBe('access-denied');
    expect(await writing('eve', label('shop/b', { team: 'a' }))).toBe('ok');
    expect(await writing('mia', label('shop/b', { public: 'yes' }))).toBe('ok');
  });

  test('it stays forbidden for a write that was checked before the mirror was defined', async () => {
    const mirrored = mirror('m', 'shop/', '/srv/shop/a', { selector: 'public=yes' });
    before('write', () => as('mia', Mirrors.method.create, mirrored));
    expect(await writing('eve', label('shop/b', { public: 'yes' }))).toBe('access-denied');
  });

  test('editors can change it again after the end of the mirror', async () => {
    await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a', { selector: 'public=yes' }));
    await as('mia', Mirrors.method.delete, { name: 'm' });
    expect(await writing('eve', label('shop/b', { public: 'yes' }))).toBe('ok');
  });
});

describe('while access control is off, a token has only granted rights', () => {
  const serviceGrant = grantOf('service:default/bot', 'maintainer', 'bot/', ['file/srv/bot/']);
  let token: string;
  beforeEach(async () => {
    await changeAccess(member, [
      { kind: 'set-mode', mode: 'off' },
      { kind: 'give', grant: serviceGrant },
    ]);
    ({ token } = await as('root', Access.method.createToken, { service: 'bot' }));
  });

  test('it cannot delete a mirror of other environments', async () => {
    await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a'));
    expect(await resultOf(as(token, Mirrors.method.delete, { name: 'm' }))).toBe('mirror-not-found');
  });

  test('it cannot change a label by which a new mirror selects', async () => {
    await changeAccess(member, [{ kind: 'give', grant: grantOf('service:default/bot', 'editor', 'shop/') }]);
    await write('root', ['shop/a', { A: '1' }]);
    expect(await writing(token, label('shop/a', { public: 'no' }))).toBe('ok');
    await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a', { selector: 'public=yes' }));
    expect(await writing(token, label('shop/a', { public: 'yes' }))).toBe('access-denied');
  });

  test('its mirror stops when its right is revoked', async () => {
    const source = new MemberOutboxSource(member, plainSecrets);
    const missingRight = async () => (await source.mirrors())[0]!.missingRight ?? '';
    await as(token, Mirrors.method.create, mirror('m', 'bot/', '/srv/bot/a'));
    expect(await missingRight()).toBe('');
    await changeAccess(member, [{ kind: 'revoke', grant: serviceGrant }]);
    expect(await missingRight()).toContain('the owner service:default/bot does not have the right "mirror"');
  });
});

describe('a committed change is reported as done, even if its right is removed before the response', () => {
  test('a write that waits for mirrors', async () => {
    revokeAfter('write', grantOf('eve', 'editor', 'shop/'));
    const request = { operations: [setOperation('shop/a', { A: '1' })], awaitMirrors: {} };
    expect(await resultOf(as('eve', Environments.method.write, request))).toBe('ok');
    expect(await resultOf(as('eve', Environments.method.write, request))).toBe('access-denied');
  });

  test('the definition of a mirror', async () => {
    revokeAfter('create-mirror', maintainer);
    const { mirror: shown } = await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/a'));
    expect(shown).toMatchObject({ name: 'm', owner: 'mia', missingRight: expect.stringContaining('the owner mia') });
  });
});

test.each([
  ['mia', 'new', 'shop/', '/srv/shop/new'],
  ['mia', 'new', 'shop/', '/srv/elsewhere'],
  ['mia', 'new', '', '/srv/shop/new'],
  ['mia', 'new', 'shop/', '/srv/shop/hidden'],
  ['mia', 'm', 'shop/a', '/srv/shop/m'],
  ['eve', 'm', 'shop/', '/srv/shop/m'],
  ['oda', 'm', 'other/', '/srv/other/m'],
])('a forecast has the same refusal as its change: %s, mirror %s of "%s" to %s', async (principal, name, prefix, directory) => {
  await as('mia', Mirrors.method.create, mirror('m', 'shop/', '/srv/shop/m'));
  await as('root', Mirrors.method.create, mirror('hidden', 'other/', '/srv/shop/hidden'));
  const value = mirror(name, prefix, directory);
  for (const change of [
    { case: 'update', value },
    { case: 'create', value },
    { case: 'delete', value: { name } },
  ] as const) {
    const foreseen = await refusalOf(as(principal, Mirrors.method.forecast, { change }));
    expect(foreseen).toEqual(await refusalOf(as(principal, Mirrors.method[change.case], change.value)));
  }
});

describe('the mirror of one team has no effect on that of another', () => {
  const account = { accountId: '123456789012', region: 'eu-west-1' };
  const ssm = (value: object) => ({ provider: { case: 'awsSsm', value: { account, prefix: '/acme/', ...value } } }) as const;
  const tasks = (prefix: string) => {
    const value = { account, cluster: 'c', workloads: { secretsFrom: 'params' } };
    return { mirror: { name: 'tasks', prefix, target: { provider: { case: 'awsEcs', value } } } } as const;
  };
  const params = { name: 'params', prefix: 'hr/', target: ssm({}) };
  const plain = { mirror: { ...params, variables: VariableChoice.PLAIN } };
  const flat = (team: string) => ({
    mirror: {
      name: 'flat',
      scope: `${team}/prod`,
      target: ssm({ nameTemplate: '{variable}' }),
      adoption: { omittedPrefix: `${team}/prod` },
    },
  });
  beforeEach(async () => {
    const grants = [
      grantOf('sam', 'maintainer', 'hr/', ['aws-ssm/123456789012/']),
      grantOf('bea', 'maintainer', 'blog/', ['aws-ecs/123456789012/', 'aws-ssm/123456789012/']),
    ];
    await changeAccess(
      member,
      grants.map((grant) => ({ kind: 'give', grant })),
    );
    await as('sam', Mirrors.method.create, { mirror: params });
  });

  test('a second mirror at a place needs the right reveal for the environments of the first', async () => {
    const forecast = as('bea', Mirrors.method.forecast, { change: { case: 'create', value: flat('blog') } });
    expect(await resultOf(forecast)).toBe('place-mirrored');
    expect(await resultOf(as('bea', Mirrors.method.create, flat('blog')))).toBe('place-mirrored');
    expect(await resultOf(as('sam', Mirrors.method.create, flat('hr')))).toBe('ok');
  });

  test('a preview with secrets_from treats a hidden mirror of plain variables as absent', async () => {
    await as('sam', Mirrors.method.update, plain);
    expect(await resultOf(as('bea', Mirrors.method.preview, tasks('blog/')))).toBe('ok');
    expect(await resultOf(as('root', Mirrors.method.preview, tasks('hr/prod')))).not.toBe('ok');
  });

  test('the secrets_from of a mirror for other environments does not keep a mirror from becoming plain', async () => {
    await as('bea', Mirrors.method.create, tasks('blog/'));
    expect(await resultOf(as('sam', Mirrors.method.update, plain))).toBe('ok');
  });
});

test('a repair needs the right mirror, and a grant for the target if it overrides the drift policy', async () => {
  await as('root', Mirrors.method.create, mirror('m', 'shop/', '/srv/elsewhere', { drift: DriftPolicy.REPORT }));
  const results = [];
  for (const [principal, overwrite] of [
    ['eve', false],
    ['oda', false],
    ['mia', false],
    ['mia', true],
    ['root', true],
  ] as const)
    results.push(await resultOf(as(principal, Mirrors.method.repair, { name: 'm', overwrite })));
  expect(results).toEqual(['access-denied', 'mirror-not-found', 'ok', 'access-denied', 'ok']);
});
