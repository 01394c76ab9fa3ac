import type { MessageInitShape } from '@bufbuild/protobuf';
import {
  Cluster,
  Environments,
  Mirrors,
  type UsesRequestSchema,
  type UsesResponse,
  UseState,
  UseStateSchema,
  View,
} from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { encodePageToken } from '../../calls/cursors/page-token.ts';
import { plainSecrets } from '../../calls/secrets/secrets.ts';
import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf } from '../../testing/guarded-api.ts';
import { childOperations, grantOperation, revokeOperation, templateOperation } from '../../testing/link-operations.ts';
import { setOperation } from '../../testing/operations.ts';
import { DueWorker } from '../environments/due-worker.ts';

const api = await GuardedApi.start([
  grantOf('eve', 'viewer', 'pay/prod'),
  grantOf('dev', 'developer', 'pay/'),
  grantOf('dba', 'developer', 'infra/'),
]);
afterAll(() => api.close());
const at = { base: 0n, template: 0n, rotation: 0n };

beforeAll(async () => {
  at.base = await api.write(
    'root',
    setOperation('infra/root', { PASSWORD: 'zero' }, true),
    grantOperation('infra/root', 'infra/'),
    ...childOperations('infra/db', 'infra/root'),
    setOperation('infra/db', { PASSWORD: 'first', OTHER: 'other' }, true),
    grantOperation('infra/db', 'pay/', 'PASSWORD'),
    setOperation('pay/base', { HOST: 'base', PORT: '1' }),
    grantOperation('pay/base', 'pay/'),
  );
  at.template = await api.write(
    'dev',
    ...childOperations('pay/prod', 'pay/base'),
    setOperation('pay/prod', { HOST: 'prod' }),
    templateOperation('pay/prod', 'URL', '${infra/db:PASSWORD}@${HOST}:${PORT}'),
  );
  at.rotation = await api.write('dba', setOperation('infra/db', { PASSWORD: 'second' }));
});

const explain = (caller: string, revision = 0n, variable = 'URL') =>
  api.calls.call(Environments.method.explain, { name: 'pay/prod', variable, options: { revision, view: View.FULL } }, caller);

type Request = Omit<MessageInitShape<typeof UsesRequestSchema>, '$typeName'>;
async function pagesOf(caller: string, request: Request): Promise<UsesResponse[]> {
  const pages: UsesResponse[] = [];
  do
    pages.push(
      await api.calls.call(Environments.method.uses, { ...request, pageToken: pages.at(-1)?.nextPageToken ?? '' }, caller),
    );
  while (pages.at(-1)!.nextPageToken !== '');
  return pages;
}
const usesOf = async (caller: string, request: Request): Promise<string[]> =>
  (await pagesOf(caller, request)).flatMap(({ uses }) =>
    uses.map((use) => `${use.environment} ${use.variables.join()} ${UseStateSchema.values[use.state]!.localName}`),
  );

test('Explain names the origin and the author of a template and of each part, also at a past revision', async () => {
  expect((await explain('root')).parts).toMatchObject([
    { depth: 0, variable: 'URL', origin: 'pay/prod', template: true, secret: true, revision: at.template, principal: 'dev' },
    { depth: 1, variable: 'PASSWORD', origin: 'infra/db', revision: at.rotation, principal: 'dba', overrides: ['infra/root'] },
    { depth: 1, variable: 'HOST', origin: 'pay/prod', secret: false, overrides: ['pay/base'] },
    { depth: 1, variable: 'PORT', origin: 'pay/base', revision: at.base, overrides: [] },
  ]);
  expect((await explain('root', at.template)).parts[1]).toMatchObject({ revision: at.base, principal: 'root' });
  expect(await outcomeOf(explain('root', 0n, 'MISSING'))).toBe('invalid');
});

test('Explain hides the authors of unreadable origins, and ancestors without a link grant', async () => {
  expect((await explain('eve')).parts).toMatchObject([
    { principal: 'dev' },
    { origin: 'infra/db', revision: 0n, principal: '', overrides: [] },
    { overrides: ['pay/base'] },
    { revision: 0n },
  ]);
});

test('Uses lists the dependents that contain a variable, with their mirrors', async () => {
  const target = { provider: { case: 'file', value: { directory: '/tmp/uses' } } } as const;
  await api.calls.call(Mirrors.method.create, { mirror: { name: 'files', prefix: 'pay/', target } }, 'root');
  expect((await pagesOf('root', { name: 'infra/db', variable: 'PASSWORD' }))[0]!.uses).toMatchObject([
    { environment: 'infra/db', state: UseState.SOURCE, mirrors: [] },
    { environment: 'pay/prod', variables: ['URL'], state: UseState.CURRENT, mirrors: [{ mirror: 'files', delivered: false }] },
  ]);
  expect(await usesOf('root', { name: 'pay/base', variable: 'HOST' })).toEqual(['pay/base HOST SOURCE']);
  expect(await usesOf('root', { name: 'pay/base' })).toEqual(['pay/base HOST,PORT SOURCE', 'pay/prod PORT,URL CURRENT']);
  expect(await usesOf('root', { name: 'missing' })).toEqual([]);
});

test.each([1, 100])('Uses finds copies only where the caller can reveal them, in pages of %i', async (pageSize) => {
  await api.write('root', ...['infra/job', 'pay/prod', 'zoo'].map((name) => setOperation(name, { PASTED: 'second' }, true)));
  const request = { name: 'infra/db', variable: 'PASSWORD', copies: true, pageSize };
  const own = ['infra/db PASSWORD SOURCE', 'infra/job PASTED COPY'];
  expect(await usesOf('root', request)).toEqual([...own, 'pay/prod URL CURRENT', 'pay/prod PASTED COPY', 'zoo PASTED COPY']);
  expect(await usesOf('dba', request)).toEqual(own);
  expect((await pagesOf('dba', request)).reduce((sum, { hidden }) => sum + hidden, 0)).toBe(1);
});

test('Uses finds a value inside of longer and plain ones only on request, and records each secret that it finds in this way', async () => {
  const value = 'p@ss/word!';
  await api.write(
    'root',
    setOperation('infra/key', { KEY: value, URL: `x:${value}@db`, SHORT: 'db' }, true),
    grantOperation('infra/key', 'infra/'),
    ...childOperations('infra/heir', 'infra/key'),
    setOperation('infra/plain', { SAME: value, ENCODED: 'x:p%40ss%2Fword%21@db', OTHER: 'p@ss/word', HOST: 'db' }, false),
    templateOperation('infra/plain', 'TEXT', `${value}\${HOST}`),
    setOperation('pay/hidden', { URL: `x:${value}` }, true),
  );
  const request = { name: 'infra/key', variable: 'KEY', copies: true };
  const found = async (caller: string, fields = {}) =>
    (await usesOf(caller, { ...request, ...fields })).filter((use) => use.endsWith('CONTAINS'));
  expect(await found('root')).toEqual([]);
  api.events.length = 0;
  expect(await found('dba', { contained: true })).toEqual(['infra/key URL CONTAINS', 'infra/plain ENCODED,SAME,TEXT CONTAINS']);
  expect(api.events).toMatchObject([{ verb: 'reveal', environments: ['infra/key'], variables: ['URL'] }]);
  expect(await found('root', { contained: true })).toContain('pay/hidden URL CONTAINS');
  expect(await found('root', { contained: true, variable: 'SHORT' })).toEqual(['infra/plain HOST CONTAINS']);
});

test('Uses shows a propagation, and its page tokens neither show nor accept the names of hidden dependents', async () => {
  await api.write('root', setOperation('infra/wide', { A: '1' }), grantOperation('infra/wide', ''));
  for (let n = 100; n < 205; n++) await api.write('root', ...childOperations(`hidden/${n}`, 'infra/wide'));
  const revision = await api.write('root', setOperation('infra/wide', { A: '2' }));
  const request = { name: 'infra/wide', pageSize: 10 };
  const pending = async () => (await usesOf('root', request)).filter((use) => use.endsWith('PENDING'));
  expect(await pending()).toHaveLength(5);
  const pages = await pagesOf('dba', request);
  expect(pages[0]!.pendingRevision).toBe(revision);
  expect(pages.reduce((sum, { hidden }) => sum + hidden, 0)).toBe(105);
  expect(pages.map(({ nextPageToken }) => Buffer.from(nextPageToken, 'base64url')).join()).not.toContain('hidden');
  const scope = { method: 'Environments.Uses', request: ['default', 'infra/wide', '', 'false'] } as const;
  const pageToken = encodePageToken(api.member.identity, scope, { revision: 0, after: 'hidden/150' });
  expect(await outcomeOf(api.calls.call(Environments.method.uses, { ...request, pageToken }, 'dba'))).toBe('token-malformed');

  await new DueWorker(api.member, plainSecrets, { warn: () => undefined }).run();
  expect(await pending()).toEqual([]);
  expect((await pagesOf('dba', request))[0]!.pendingRevision).toBe(0n);
});

test('a frozen dependent stays a use, and Explain describes the value that it still has', async () => {
  await api.write('root', revokeOperation('infra/db', 'pay/'));
  const revision = await api.write('root', setOperation('infra/db', { PASSWORD: 'third' }));
  expect(await usesOf('root', { name: 'infra/db', variable: 'PASSWORD' })).toContain('pay/prod URL FROZEN');
  const { parts, frozen } = await explain('root');
  expect(frozen).toContain('no link grant');
  expect(parts[1]).toMatchObject({ revision: at.rotation, principal: 'dba' });
  await api.calls.call(Cluster.method.compact, { revision }, 'root');
  expect((await explain('root')).parts).toMatchObject([
    { principal: '' },
    { revision: 0n },
    {},
    { revision: at.base, principal: '' },
  ]);
});
