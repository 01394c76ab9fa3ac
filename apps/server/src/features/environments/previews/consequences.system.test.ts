import { encodeState, stateLabel, stateVariable } from '@env-cli/rotation';
import { Environments, Redactions } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { internalProposal } from '../../../calls/requests/internal-proposal.ts';
import { child, grant, type Operation, remove, revoke, set, unset } from '../../../testing/linked-api.ts';
import { ProtectedApi } from '../../../testing/protected-api.ts';
import { warningCodes } from './warning.ts';

const [prod, kid] = ['app/prod', 'app/kid'];
const mark = set(prod, { POOL: { keepValue: true, secret: true } });
let app: ProtectedApi;

beforeEach(async () => {
  app = await ProtectedApi.start();
  await app.write([set(prod, { KEY: { value: 'zebra', secret: true }, POOL: '10' })]);
});
afterEach(() => app.close());

type Write = readonly (Operation | Operation[])[];

const previewOf = (write: Write, caller = 'root') =>
  app.api.calls.call(Environments.method.preview, { write: { operations: write.flat() }, warningsOnly: true }, caller);

/** The code, the environment and the variables of each warning. `?` stands for a confirmation. */
async function summaryOf(write: Write, caller?: string): Promise<string[]> {
  const { changes, consequences } = await previewOf(write, caller);
  const { checked, notes, warnings } = consequences!;
  expect({ changes, checked, notes }).toEqual({ changes: [], checked: true, notes: warnings.map(({ message }) => message) });
  expect(JSON.stringify(warnings)).not.toContain('zebra');
  return warnings.map((each) =>
    [each.code, each.environment, ...each.variables, each.needsConfirmation && '?'].filter(Boolean).join(' '),
  );
}

/** Writes `first`, and returns the write for the preview. */
async function after(first: Write | Promise<unknown>, ...write: Write): Promise<Write> {
  await (first instanceof Promise ? first : app.write(first));
  return write;
}

async function rollbackOf(write: Write, environment = prod): Promise<Write> {
  const revision = BigInt(app.api.member.revision);
  return await after(write, { environment, action: { case: 'restore', value: { revision } } });
}

const rotate = () => app.write([set(prod, { KEY: 'zebra-2' })], { reason: 'rotation 1: draining' });
const setTemporary = (POOL = '50') => app.write([set(prod, { POOL })], { temporarySeconds: 3_600n });

/** The state of a rotation that has taken KEY over, beside a history that shows only its other variable. */
async function takeOver(): Promise<void> {
  const times = { sinceMs: 0, everyMs: 1, drainMs: 1 };
  const progress = {
    phase: 'idle',
    generation: 1,
    user: 'a',
    mode: 'scheduled',
    isRepair: false,
    digest: '',
    received: [],
    stop: null,
  } as const;
  const state = encodeState({ environment: prod, variables: ['USER', 'KEY'], ...times, ...progress });
  const label: Operation = { environment: 'app/state', action: { case: 'label', value: { set: { [stateLabel]: 'true' } } } };
  await app.write([set('app/state', { [stateVariable]: state }), label, set(prod, { USER: 'a' })], {
    reason: 'rotation 1: idle',
  });
}

async function addMirror(fields: object = {}): Promise<void> {
  const target = { provider: 'aws-ssm', targetKey: 'aws-ssm/x', options: [], layout: 'per-variable', labels: [] } as const;
  const rules = { onLeave: 'delete', onDrift: 'overwrite', deleteShareMaxPercent: 50, paused: false } as const;
  const definition = { name: 'm', prefix: prod, ...target, ...rules, ...fields };
  const proposal = internalProposal({ kind: 'create-mirror', definition }, { principal: 'root' });
  expect((await app.api.member.propose(proposal, Infinity)).result.kind).toBe('applied');
}

async function adopt(provider: string): Promise<void> {
  await app.write([{ environment: prod, action: { case: 'label', value: { set: { 'mirror/m': 'true' } } } }]);
  await addMirror({ provider, targetKey: `${provider}/x`, labels: [{ kind: 'has', key: 'mirror/m' }] });
}

async function labelledMirror(fields: object = {}): Promise<void> {
  await app.write([{ environment: prod, action: { case: 'label', value: { set: { tier: 'live' } } } }]);
  await addMirror({ labels: [{ kind: 'has', key: 'tier' }], ...fields });
}

const githubTarget = {
  provider: 'github-actions',
  targetKey: 'github-actions/x',
  options: [{ key: 'repository', value: 'acme/shop' }],
};
const unlabel = (key: string): Operation => ({ environment: prod, action: { case: 'label', value: { remove: [key] } } });
const family = [grant(prod), child(kid, prod)];
const cases: readonly (readonly [title: string, prepare: () => Write | Promise<Write>, expected: string[], caller?: string])[] = [
  ['ordinary values', () => [set(prod, { KEY: 'zebra-2', POOL: '11', http_proxy: 'a', HTTP_PROXY: 'a', EMPTY: '' })], []],
  ['a rollback of a mark', () => rollbackOf([mark]), []],
  [
    'a removed mark',
    () => after([mark], set(prod, { POOL: { keepValue: true, secret: false } })),
    [`SECRET_BECOMES_PLAIN ${prod} POOL ?`],
  ],
  [
    'a rollback of the mark of a template',
    () =>
      app
        .write([set(prod, { T: { template: 'zebra@${POOL}' } })])
        .then(() => rollbackOf([set(prod, { T: { keepValue: true, secret: true } })])),
    [],
  ],
  [
    'a new value after a rotation and a comment',
    () => rotate().then(() => after([set(prod, { KEY: { keepValue: true, comment: 'x' } })], set(prod, { KEY: 'zebra' }))),
    [`ROTATED_VARIABLE ${prod} KEY ?`],
  ],
  ['a rollback by an editor', () => rollbackOf([set(prod, { KEY: 'zebra-2' })]), [], 'eve'],
  ...['zebra', 'zebra-3'].map((KEY): (typeof cases)[number] => [
    `a rollback by an editor of a rotation that has written ${KEY === 'zebra' ? 'the earlier' : 'another'} value`,
    async () => {
      const rollback = await rollbackOf([set(prod, { KEY: 'zebra-2' })]);
      await app.write([set(prod, { KEY })], { reason: 'rotation 1: draining' });
      return rollback;
    },
    [`ROTATED_VARIABLE ${prod} KEY ?`],
    'eve',
  ]),
  ['a rollback by an editor to after a rotation', () => rotate().then(() => rollbackOf([set(prod, { POOL: '1' })])), [], 'eve'],
  ['a line break for a secret', () => [set(prod, { KEY: '\n' })], [`PLACEHOLDER_REPLACES_SECRET ${prod} KEY`], 'eve'],
  [
    'a new value after a rotation',
    () => after(rotate(), set(prod, { KEY: 'zebra', POOL: '1' })),
    [`ROTATED_VARIABLE ${prod} KEY ?`],
  ],
  ['the removal of a variable of a rotation', () => after(takeOver(), unset(prod, 'KEY')), [`ROTATED_VARIABLE ${prod} KEY ?`]],
  ['a comment after a rotation', () => after(rotate(), set(prod, { KEY: { keepValue: true, comment: 'x' } })), [], 'eve'],
  ['a name in another case', () => [set(prod, { pool: '1' })], [`NAME_DIFFERS_IN_CASE ${prod} pool`]],
  [
    'a plain password',
    () => [set(prod, { DB_PASSWORD: { value: 'zebra', noGuess: true } })],
    [`LOOKS_LIKE_SECRET ${prod} DB_PASSWORD`],
  ],
  ['a removal at an ordinary mirror', () => after(addMirror(), unset(prod, 'KEY')), []],
  [
    'the removal of an adopted parameter',
    () => after(adopt('aws-ssm'), unset(prod, 'KEY')),
    [`MIRROR_DELETES_OBJECT ${prod} KEY ?`],
  ],
  ['a deletion at an adopted vault', () => after(adopt('azure-key-vault'), remove(prod)), [`MIRROR_DELETES_OBJECT ${prod}`]],
  ['a label that leaves a mirror', () => after(labelledMirror(), unlabel('tier')), [`MIRROR_DELETES_OBJECT ${prod}`]],
  ['a label that leaves a mirror that keeps objects', () => after(labelledMirror({ onLeave: 'leave' }), unlabel('tier')), []],
  ['the deletion of a temporary value', () => after(setTemporary(), remove(prod)), [`RETURN_CANCELLED ${prod} POOL`]],
  ['a mark at a mirror of plain values', () => after(addMirror({ variables: 'plain' }), mark), [`MIRROR_CHANGES ${prod}`]],
  [
    'a mark at a function that gets no secrets',
    () =>
      after(
        addMirror({ provider: 'aws-lambda', targetKey: 'aws-lambda/x', options: [{ key: 'plain_values', value: 'off' }] }),
        mark,
      ),
    [`MIRROR_REFUSES_VARIABLE ${prod} POOL`],
  ],
  [
    'a mark at a store that accepts no secrets',
    () => after(addMirror({ provider: 'gcp-runtime-config', targetKey: 'gcp-runtime-config/x' }), mark),
    [`MIRROR_REFUSES_VARIABLE ${prod} POOL`],
  ],
  [
    'a name that GitHub reserves',
    () => after(addMirror(githubTarget), set(prod, { GITHUB_KEY: '1' })),
    [`MIRROR_REFUSES_VARIABLE ${prod} GITHUB_KEY`],
  ],
  ['a write beside a temporary value', () => after(setTemporary(), set(prod, { OTHER: '1' })), []],
  ['the same temporary value', () => after(setTemporary(), set(prod, { POOL: '50' })), [`STILL_TEMPORARY ${prod} POOL`]],
  ['a replaced temporary value', () => after(setTemporary(), set(prod, { POOL: '60' })), [`RETURN_CANCELLED ${prod} POOL`]],
  [
    'a template that needs a temporary variable',
    () => after(app.write([set(prod, { T: '1' })], { temporarySeconds: 3_600n }), set(prod, { U: { template: '${T}' } })),
    [`RETURN_BLOCKED ${prod} T`],
  ],
  [
    'a rollback to a temporary value',
    () => setTemporary().then(() => rollbackOf([set(prod, { POOL: '60' })])),
    [`RETURN_MISSING ${prod} POOL`],
  ],
  ['a mark that a child inherits', () => after(family, mark), []],
  [
    'a mark that a child overrides',
    () => after([...family, set(kid, { POOL: '1' })], mark),
    [`MARK_MISSES_DEPENDENTS ${kid} POOL`],
  ],
  [
    'a mark with a frozen child',
    () => app.write(family).then(() => after(app.write([revoke(prod)], { freezeDependents: true }), mark)),
    [`MARK_MISSES_DEPENDENTS ${kid} POOL`],
  ],
  [
    'a mark with a hidden child',
    () => after([grant(prod), child('zebra/kid', prod), set('zebra/kid', { POOL: '1' })], mark),
    [`INCOMPLETE ${prod}`],
    'max',
  ],
  [
    'a base as the last parent',
    () => after([...family, grant(kid), set(kid, { POOL: '1' })], child('app/x', kid, prod)),
    ['OVERRIDE_LOST app/x POOL'],
  ],
  [
    'a link grant for a template alone',
    () => after([set(prod, { URL: { template: 'db/${POOL}' } })], grant(prod, 'b/', 'URL')),
    [`PART_NOT_GRANTED ${prod} URL`],
  ],
  [
    'a revocation beside a wider link grant',
    () => after([grant(prod), grant(prod, 'b/')], revoke(prod, 'b/')),
    [`ACCESS_REMAINS ${prod}`, `ACCESS_REMAINS ${prod} KEY`],
  ],
  [
    'a rollback of a revocation',
    () => app.write([grant(prod)]).then(() => rollbackOf([revoke(prod)])),
    [`LINK_GRANT_NOT_RESTORED ${prod}`],
  ],
  [
    'a rollback after a change of a parent',
    () => app.write(family).then(() => rollbackOf([set(prod, { POOL: '1' })], kid)),
    [`SOURCES_CHANGED ${kid} POOL`],
  ],
  ['a rename at a mirror', () => after(addMirror(), unset(prod, 'POOL'), set(prod, { SIZE: '10' })), [`NAME_IN_USE ${prod}`]],
  [
    'the replacement of a protected environment',
    () => after(app.protect(prod), remove(prod), set('app/x', { A: '1' })),
    ['PROTECTION_LOST'],
  ],
];

test.each(cases.map(([title, prepare, expected, caller]) => ({ title, prepare, expected, caller })))(
  'the preview of $title has the warnings $expected',
  async ({ prepare, expected, caller }) => {
    expect(await summaryOf(await prepare(), caller)).toEqual(expected);
  },
);

test('each code of a warning has a case', () => {
  expect(new Set(cases.flatMap(([, , expected]) => expected.map((each) => each.split(' ')[0])))).toEqual(new Set(warningCodes));
});

test('the warnings do not tell an editor whether a guess is the secret', async () => {
  await rotate();
  const [right, wrong] = await Promise.all(['zebra-2', 'zebra-3'].map((KEY) => previewOf([set(prod, { KEY })], 'eve')));
  expect(right!.consequences!.warnings).toHaveLength(1);
  expect(right!.consequences).toEqual(wrong!.consequences);
});

test('the warnings of a write need all rights of that write', async () => {
  const rollback = await rollbackOf([mark]);
  expect(await app.refused(() => previewOf(rollback, 'eve'))).toContain('reveal');
  expect(await app.refused(() => previewOf([mark], 'vic'))).toContain('write');
});

test('a reviewer without the right reveal does not learn that a new secret is a placeholder', async () => {
  await app.protect(prod);
  const number = await app.submit('max', [set(prod, { KEY: '[REDACTED]' })]);
  const shown = await Promise.all(['lea', 'vic'].map((caller) => app.show(caller, number)));
  expect(shown.map(({ preview }) => preview!.consequences!.warnings.length)).toEqual([1, 0]);
});

test('the warnings of a rollback do not tell whether a guess is a redacted secret of a source', async () => {
  await app.write(family);
  const rollback = await rollbackOf([set(prod, { KEY: 'newer' })], kid);
  await app.api.calls.call(Redactions.method.redact, { name: prod, variable: 'KEY' }, 'root');
  for (const KEY of ['zebra', 'wrong'])
    expect(await summaryOf([...rollback, set(prod, { KEY })])).toEqual([`SOURCES_CHANGED ${kid} KEY`]);
});

test('the check of very many granted templates ends at its limit', async () => {
  const names = Array.from({ length: 200 }, (_, at) => `T${at}`);
  await app.write([set(prod, Object.fromEntries(names.map((name) => [name, { template: '${POOL}' }])))]);
  const grants = names.slice(0, 16).map((_, at) => grant(prod, `team-${at}/`, 'POOL', ...names));
  expect(await summaryOf(grants)).toEqual([`INCOMPLETE ${prod}`]);
});
