import { type Client, EnvCliError, type Use } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import type { Invocation } from '../../invocation.ts';
import { collectEvidence } from './evidence.ts';
import { parseRotationFile } from './rotation-file.ts';

const file = parseRotationFile('r.yaml', '{ environment: db, state: s, every: 1d, users: [a, b], consumers: [x], command: [x] }');
const source: Use = { environment: 'db', variables: ['DB_PASSWORD'], state: 'source', mirrors: [] };

/** For the states that a real cluster has only for a moment. Each use is a page. */
function evidenceOf(uses: readonly Use[], list = async (): Promise<unknown> => ({ instances: [], incomplete: [] })) {
  const client = {
    access: { whoAmI: async () => ({ principal: 'rotator' }) },
    links: { uses: () => ({ pages: () => uses.map((use) => ({ items: [use], hidden: 0 })) }) },
    environments: { get: async () => ({ environment: { variables: [{ modifyRevision: 7 }] } }) },
    instances: { list },
  };
  const invocation = { io: { now: () => new Date(0) } } as Invocation;
  return collectEvidence(invocation, client as unknown as Client, file, []);
}

const waitsOf = async (...given: Parameters<typeof evidenceOf>): Promise<string[]> =>
  (await evidenceOf(...given)).waits.map(({ message }) => message);

test('a principal that has read only selected variables has not received the password', async () => {
  const instances = [
    { principal: 'x', revision: 7, partial: true },
    { principal: 'y', revision: 7 },
  ];
  expect((await evidenceOf([source], async () => ({ instances, incomplete: [] }))).received).toEqual(['y']);
});

test.each([
  [{ state: 'current' }, []],
  [{ state: 'pending' }, ['the dependent app is pending']],
  [{ state: 'current', variables: [] }, ['the dependent app is hidden from the rotator']],
] as const)('a dependent with %j on a later page gives the reasons to wait %j', async (fields, waits) => {
  expect(await waitsOf([source, { ...source, environment: 'app', ...fields }])).toEqual(waits);
});

test('a list of instances that fails counts as incomplete', async () => {
  const failure = new EnvCliError({ reason: 'DEADLINE_EXCEEDED', message: 'no response' });
  expect(await waitsOf([source], () => Promise.reject(failure))).toEqual([
    expect.stringContaining('the list of instances of db is incomplete: no response'),
  ]);
});
