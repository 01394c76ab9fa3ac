import { create, fromBinary } from '@bufbuild/protobuf';
import { ChangeRequests, Cluster, Environments, Redactions, View, WatchRequestSchema, WatchResponseSchema } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { outcomeOf, textOf } from '../../testing/guarded-api.ts';
import { child, grant, type Operation, remove, revoke, set, unset } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const { get, batchGet, list, history, diff, preview, explain, watch } = Environments.method;
const names = ['app/db', 'app/base', 'app/prod', 'app/job'];
const secret = (value: string) => ({ value, secret: true });
const restore = (environment: string, revision: bigint): Operation => ({
  environment,
  action: { case: 'restore', value: { revision } },
});
let app: ProtectedApi;

const redact = (name: string, variable: string, { caller = 'root', dryRun = false } = {}) =>
  app.api.calls.call(Redactions.method.redact, { name, variable, dryRun }, caller);

/** The messages of a watch until it has caught up or ended. */
async function watched(caller: string, startRevision: bigint, view: View): Promise<string> {
  const { calls } = app.api;
  const call = calls.start(watch, caller);
  const start = { scope: { case: 'prefix', value: 'app/' }, startRevision, view } as const;
  call.send(create(WatchRequestSchema, { watchId: 1n, action: { case: 'start', value: start } }));
  let text = '';
  for await (const bytes of calls.responses(call)) {
    const { event } = fromBinary(WatchResponseSchema, bytes);
    text += textOf(event);
    if (event.case === 'ended' || event.case === 'progress') call.cancel();
  }
  return text;
}

/** All that a caller can get from the methods that read the past, with refusals. */
async function wholePast(caller: string): Promise<string> {
  const { calls, member } = app.api;
  const results: Promise<unknown>[] = [];
  for (const view of [View.MASKED, View.FULL])
    for (let revision = 1n; revision <= member.revision; revision++) {
      const options = { view, revision };
      results.push(
        calls.call(batchGet, { names, options }, caller),
        calls.call(list, { prefix: 'app/', options }, caller),
        Promise.resolve(await watched(caller, revision, view)),
        ...names
          .flatMap((name) => [
            calls.call(get, { name, options }, caller),
            calls.call(get, { name, options, variables: ['KEY', 'URL', 'LINK'] }, caller),
            calls.call(history, { name, options }, caller),
            calls.call(explain, { name, variable: 'URL', options }, caller),
            calls.call(diff, { name, revision, options: { view } }, caller),
            calls.call(diff, { name: 'app/db', otherName: name, otherRevision: revision, options: { view } }, caller),
            calls.call(preview, { write: { operations: [restore(name, revision)] } }, caller),
          ])
          .map((result) => result.catch(String)),
      );
      await Promise.allSettled(results);
    }
  return textOf(
    (await Promise.allSettled(results)).map((each) => (each.status === 'fulfilled' ? each.value : String(each.reason))),
  );
}

/** `app/base` inherits KEY from `app/db`, `app/prod` inherits it from there, and the template of `app/job` contains one of `app/prod`. */
async function writeLeak(leaked: { readonly value: string; readonly secret: boolean }): Promise<void> {
  await app.write([
    set('app/db', { KEY: leaked, PORT: '1' }),
    ...['app/db', 'app/base', 'app/prod'].flatMap((name) => [set(name), grant(name, 'app/')]),
    child('app/base', 'app/db'),
    child('app/prod', 'app/base'),
    set('app/prod', { URL: { template: 'pg://${KEY}:${PORT}' } }),
    set('app/job', { LINK: { template: '${app/prod:URL}/job' } }),
  ]);
  await app.write([set('app/db', { PORT: '2' })]);
  await app.write([set('app/db', { KEY: secret('fresh') })]);
  await app.write([set('app/db', { PORT: '3' })]);
}

beforeEach(async () => void (app = await ProtectedApi.start()));
afterEach(() => app.close());

test.each([true, false])('no read of the past has a redacted value, its hash or its length (secret: %s)', async (isSecret) => {
  await writeLeak({ value: 'leaked-value-of-33-bytes-in-total', secret: isSecret });
  const hashes: string[] = [];
  for (const name of names) hashes.push(...(await app.get(name, View.MASKED, 1n)).variables.map(({ valueHash }) => valueHash));
  const traces = ['leaked', '"valueBytes":"33"', '"valueBytes":"40"', ...hashes.filter(Boolean)];
  const found = async (caller: string): Promise<string[]> => {
    const text = await wholePast(caller);
    return traces.filter((trace) => text.includes(trace));
  };
  expect(await found('root')).toEqual(traces);
  await redact('app/db', 'KEY', { dryRun: true });
  expect((await app.values('app/job', 1n))['LINK']).toContain('leaked');
  expect(await redact('app/db', 'KEY')).toMatchObject({ revision: 4n, otherRegions: [] });
  expect([await found('root'), await found('vic')]).toEqual([[], []]);
});

describe('after a redaction', () => {
  beforeEach(async () => {
    await writeLeak(secret('leaked'));
    await redact('app/db', 'KEY');
  });

  test('a full read of a redacted state fails with COMPACTED, and the other variables of that state stay readable', async () => {
    expect(await app.refused(() => app.get('app/job', View.FULL, 2n))).toMatch(
      /^redacted: .*that LINK had in app\/job .* is redacted/,
    );
    const options = { view: View.FULL, revision: 1n };
    const { environment } = await app.api.calls.call(get, { name: 'app/db', variables: ['PORT'], options }, 'lea');
    expect(environment!.variables).toMatchObject([{ value: '1' }]);
    expect((await app.get('app/db', View.MASKED, 1n)).variables).toMatchObject([
      { secret: true, redacted: true },
      { value: '1' },
    ]);
  });

  test('the value at the time of the redaction stays readable in all revisions, also after its own replacement', async () => {
    await app.write([set('app/db', { KEY: secret('third') })]);
    expect([(await app.values('app/base', 3n))['KEY'], (await app.values('app/job', 4n))['LINK']]).toEqual([
      'fresh',
      'pg://fresh:3/job',
    ]);
    await redact('app/db', 'KEY');
    expect(await outcomeOf(app.get('app/base', View.FULL, 3n))).toBe('redacted');
  });

  test('a late watch ends before a redacted new value, and continues if only the earlier side is redacted', async () => {
    await app.write([set('app/db', { KEY: secret('third'), PORT: '4' })]);
    await app.write([set('app/db', { KEY: secret('fourth') })]);
    await redact('app/db', 'KEY');
    expect(await watched('lea', 5n, View.FULL)).toMatch(/"ended".*is redacted/);
    expect(await watched('lea', 6n, View.FULL)).toMatch(/"redacted":true.*fourth.*"progress"/);
    expect(await watched('lea', 1n, View.MASKED)).not.toContain('"ended"');
  });

  test('a comparison cannot confirm a guess of the value', async () => {
    for (const guess of ['leaked', 'wrong']) {
      await app.write([set('app/guess', { KEY: secret(guess), PORT: '1' })]);
      const { variables } = await app.api.calls.call(diff, { name: 'app/guess', otherName: 'app/db', otherRevision: 1n }, 'lea');
      expect(variables).toMatchObject([{ name: 'KEY', after: { redacted: true } }]);
    }
    expect((await app.api.calls.call(diff, { name: 'app/db', revision: 1n, otherRevision: 2n }, 'lea')).variables).toMatchObject([
      { name: 'PORT' },
    ]);
  });

  test('a rollback cannot restore the value, and a dependent can still return to an earlier definition', async () => {
    expect(await app.refusalOf([restore('app/db', 2n)])).toContain('redacted: ');
    await app.write([restore('app/db', 3n)]);
    await app.write([set('app/prod', { URL: 'none' })]);
    await app.write([restore('app/prod', 1n)]);
    expect((await app.values('app/prod'))['URL']).toBe('pg://fresh:2');
  });

  test('a compaction up to the redaction leaves no earlier value', async () => {
    await app.api.calls.call(Cluster.method.compact, { revision: 4n }, 'root');
    expect(await wholePast('root')).not.toContain('leaked');
    expect(await app.refused(() => redact('app/db', 'KEY'))).toContain('has no earlier value');
  });
});

test('a requested rollback that was approved before the redaction fails', async () => {
  await app.write([set('app/db', { KEY: secret('leaked') })]);
  await app.write([set('app/db', { KEY: secret('fresh') })]);
  await app.protect('app/db');
  const number = await app.submit('max', [restore('app/db', 1n)], { inMs: 60_000 });
  await app.approve('lea', number);
  await redact('app/db', 'KEY');
  expect(textOf(await app.api.calls.call(ChangeRequests.method.show, { number, view: View.FULL }, 'lea'))).not.toContain(
    'leaked',
  );
  await app.work(60_000);
  expect([await app.stateOf(number), await app.values('app/db')]).toEqual([expect.stringMatching(/^FAILED/), { KEY: 'fresh' }]);
});

test('a removed variable and a deleted environment can be redacted, and a new value under the name is readable', async () => {
  await app.write([set('app/db', { KEY: secret('leaked-1') }), set('app/job', { KEY: 'leaked-2' })]);
  await app.write([unset('app/db', 'KEY'), remove('app/job')]);
  await Promise.all([redact('app/db', 'KEY'), redact('app/job', 'KEY')]);
  await app.write([set('app/job', { KEY: 'later' })]);
  await app.write([set('app/job', { KEY: 'last' })]);
  expect(await wholePast('root')).not.toContain('leaked');
  expect(await app.values('app/job', 3n)).toEqual({ KEY: 'later' });
});

test('a redaction that would hide nothing is refused with its cause, and only an administrator can make one', async () => {
  await writeLeak(secret('leaked'));
  await app.write([set('app/db', { NEW: 'first' })]);
  expect(await app.refused(() => redact('app/db', 'KEYY'))).toContain('has no own variable KEYY');
  expect(await app.refused(() => redact('app/db', 'NEW'))).toContain('Replace or unset its present value first');
  expect(await app.refused(() => redact('app/prod', 'KEY'))).toContain('inherits KEY from app/db. Redact it there');
  expect(await outcomeOf(redact('app/db', 'KEY', { caller: 'max' }))).toBe('access-denied');
  expect(await app.values('app/db', 1n)).toMatchObject({ KEY: 'leaked' });
});

test('a frozen dependent, a pending dependent and a temporary value each block the redaction until they have ended', async () => {
  await app.write([set('app/db', { KEY: secret('leaked') }), grant('app/db', 'app/'), child('app/prod', 'app/db')]);
  await app.write([revoke('app/db', 'app/')]);
  await app.write([set('app/db', { KEY: secret('second') })]);
  expect(await app.refused(() => redact('app/db', 'KEY'))).toContain('the dependent app/prod is pending or frozen');
  await app.write([grant('app/db', 'app/')]);
  await app.resolve();
  for (let n = 100; n < 202; n++) await app.write([child(`app/x${n}`, 'app/db')]);
  await app.write([set('app/db', { KEY: secret('third') })]);
  expect(await app.refused(() => redact('app/db', 'KEY'))).toMatch(/the dependent app\/x\d+ is pending/);
  await app.resolve();
  await app.write([set('app/db', { KEY: secret('brief') })], { temporarySeconds: 3_600n });
  await app.resolve();
  expect(await app.refused(() => redact('app/db', 'KEY'))).toContain('is temporary');
  await app.write([set('app/db', { KEY: secret('last') })]);
  await app.resolve();
  expect(await outcomeOf(redact('app/db', 'KEY'))).toBe('ok');
});
