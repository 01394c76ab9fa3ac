import { Redactions } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { outcomeOf } from '../../testing/guarded-api.ts';
import { type Operation, set, unset } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

let app: ProtectedApi;

const redact = () => app.api.calls.call(Redactions.method.redact, { name: 'app/db', variable: 'KEY' }, 'root');
const schedule = (operation: Operation) => app.submit('max', [operation], { inMs: 3_600_000 });

beforeEach(async () => {
  app = await ProtectedApi.start();
  await app.write([set('app/db', { KEY: { value: 'plain-leak', secret: false } })]);
  for (const value of ['short', 'leaked-value', 'present-value'])
    await app.write([set('app/db', { KEY: { value, secret: true } })]);
});
afterEach(() => app.close());

test.each([
  ['sets the variable', set('app/db', { KEY: 'any' }), 'request 1 sets KEY in app/db'],
  ['copies an earlier value', set('app/new', { KEY: { value: 'short', secret: true } }), 'request 1 would copy'],
  ['copies an earlier value to another name', set('app/db', { RENAMED: 'leaked-value' }), 'request 1 would copy'],
  ['copies an earlier value as a plain one', set('app/new', { A: { value: 'leaked-value', secret: false } }), 'KEY to app/new'],
  ['copies an earlier plain value as a secret', set('app/new', { A: { value: 'plain-leak', secret: true } }), 'KEY to app/new'],
])('a redaction is refused while a request %s', async (_what, operation, problem) => {
  await schedule(operation);
  expect(await app.refused(redact)).toContain(problem);
});

test('a redaction is refused while an outdated request has a value of the variable', async () => {
  const number = await schedule(set('app/db', { KEY: 'leaked-value' }));
  await app.write([set('app/db', { KEY: 'newest' })]);
  expect([await app.stateOf(number), await app.refused(redact)]).toEqual([
    expect.stringMatching(/^OUTDATED/),
    expect.stringContaining('request 1 sets KEY'),
  ]);
});

test('requests without an earlier value do not prevent a redaction', async () => {
  for (const operation of [unset('app/db', 'KEY'), set('app/new', { KEY: 'present-value', OTHER: 'short' })])
    await schedule(operation);
  expect(await outcomeOf(redact())).toBe('ok');
});
