import { chmodSync, rmSync, statSync } from 'node:fs';

import { afterEach, describe, expect, test } from '@jest/globals';

import { encodeUtf8 } from '@env-cli/support';

import { CrashingDisk } from './testing/crashing-disk.ts';
import { FileHarness, hash } from './testing/file-harness.ts';

const worlds: FileHarness[] = [];

function newHarness(format: 'dotenv' | 'json' = 'dotenv'): FileHarness {
  const harness = new FileHarness(format);
  worlds.push(harness);
  return harness;
}

/** Makes a call without a rate limit and without a timeout. */
function run<T>(call: (signal: AbortSignal) => Promise<T>): Promise<T> {
  return call(new AbortController().signal);
}

afterEach(async () => {
  await Promise.all(worlds.splice(0).map((harness) => harness.close()));
});

describe.each(['dotenv', 'json'] as const)('a mirror to %s files', (format) => {
  test('the folder follows the committed state, including empty values and environments', async () => {
    const harness = newHarness(format);
    harness.define({ deleteShareMaxPercent: 100 });
    harness.cluster.write('payments/prod', { URL: 'postgres://x?y=z#1', EMPTY: '', LINES: 'a\nb', UNICODE: 'ž🚀' });
    harness.cluster.write('payments', { A: '1' });
    harness.cluster.write('none', {});
    await harness.startLeader();
    await harness.settled();
    expect(harness.environments()).toEqual(harness.wanted());
    harness.cluster.write('payments/prod', { URL: 'changed' });
    harness.cluster.remove('payments');
    await harness.settled();
    expect(harness.environments()).toEqual({ none: {}, 'payments/prod': { URL: 'changed' } });
  });

  test('a foreign file survives every operation', async () => {
    const harness = newHarness(format);
    const extension = format === 'dotenv' ? '.env' : '.json';
    const theirs = { [`prod${extension}`]: 'theirs', [`a/other${extension}`]: 'theirs', 'a/note.txt': 'theirs' };
    for (const [file, text] of Object.entries(theirs)) harness.changeExternally(file, text);
    harness.define({ deleteShareMaxPercent: 100 });
    const { events } = await harness.startLeader();
    // The first scan of the leader must end. On a slow disk, it would otherwise try the refused environment once more.
    await harness.advance(20_000);
    harness.cluster.write('prod', { A: '1' });
    harness.cluster.write('a/ours', { A: '1' });
    await harness.settled();
    harness.cluster.write('prod', { A: '2' });
    harness.cluster.remove('a/ours');
    await harness.settled();
    harness.cluster.remove('prod');
    await harness.settled();
    await harness.advance(700_000);
    expect(harness.files()).toEqual(theirs);
    const refused = events.filter(({ environment, outcome }) => environment === 'prod' && outcome === 'failed');
    expect(refused.map(({ status }) => status.state)).toEqual(['BLOCKED_BY_POLICY', 'BLOCKED_BY_POLICY']);
  });
});

describe('files of the first release, which have quotes around all values', () => {
  const written = `# env-cli keeps this file equal to prod: change it there.\nPORT='5432'\nTEXT="it's"\n`;
  const values = { PORT: '5432', TEXT: "it's" };

  test.each(['overwrite', 'report', 'import'] as const)(
    'a file of the first release still belongs to its mirror with --drift %s',
    async (onDrift) => {
      const harness = newHarness();
      const bytes = encodeUtf8(written);
      const stamp = {
        clusterId: 'c1',
        mirror: 'default/files',
        epoch: 1,
        environment: 'prod',
        revision: 0,
        valueHash: hash(bytes),
      };
      const calls = { read: run, write: run };
      await harness
        .provider()
        .apply([{ kind: 'write', key: 'prod.env', bytes, attributes: '', variables: [], stamp, found: null }], calls);
      harness.define({ onDrift });
      harness.cluster.write('prod', values);
      const { events } = await harness.startLeader();
      await harness.settled();
      expect(events.map(({ outcome }) => outcome)).toEqual(['delivered']);
      expect(harness.files()['prod.env']).toBe(written.replace("'5432'", '5432'));
      expect(harness.cluster.selected(1).get('prod')).toEqual(values);
    },
  );

  test('without its manifest, a file of the first release is adopted, and keeps its quotes until a variable changes', async () => {
    const harness = newHarness();
    harness.changeExternally('prod.env', written);
    chmodSync(`${harness.directory}/prod.env`, 0o600);
    harness.define({ onDrift: 'report' });
    harness.cluster.write('prod', values);
    const { events } = await harness.startLeader();
    await harness.settled();
    await harness.advance(1_500_000);
    expect(events.every(({ outcome }) => outcome === 'delivered')).toBe(true);
    expect(harness.files()['prod.env']).toBe(written);
    harness.cluster.write('prod', { ...values, PORT: '5433' });
    await harness.settled();
    expect(harness.environments()).toEqual(harness.wanted());
  });
});

test('an adopted file that all users can read gets plain values, and a secret only after its mode has changed', async () => {
  const harness = newHarness('json');
  const path = `${harness.directory}/prod.json`;
  harness.changeExternally('prod.json', '{"PORT":"1"}');
  chmodSync(path, 0o644);
  harness.define();
  harness.cluster.plainNames.add('PORT');
  const { events } = await harness.startLeader();
  for (const variables of [{ PORT: '1' }, { PORT: '2' }, { PORT: '2', KEY: 'hush' }]) {
    harness.cluster.write('prod', variables);
    await harness.settled();
  }
  expect(harness.environments()).toEqual({ prod: { PORT: '2' } });
  expect(events.at(-1)?.status.reason).toContain('chmod o-r');
  chmodSync(path, 0o640);
  await harness.until(() => harness.cluster.heldOf(1).every(({ failed }) => !failed));
  expect([harness.environments(), statSync(path).mode & 0o777]).toEqual([harness.wanted(), 0o640]);
});

test('an environment is written after a foreign file with its name was moved away', async () => {
  const harness = newHarness();
  harness.changeExternally('prod.env', 'THEIRS=1\n');
  harness.define();
  harness.cluster.write('prod', { A: '1' });
  await harness.startLeader();
  await harness.settled();
  rmSync(`${harness.directory}/prod.env`);
  await harness.until(() => harness.cluster.heldOf(1).every(({ failed }) => !failed));
  expect(harness.environments()).toEqual(harness.wanted());
});

test('a source error causes no deletion', async () => {
  const harness = newHarness();
  harness.define({ deleteShareMaxPercent: 100 });
  harness.cluster.write('prod', { A: '1' });
  await harness.startLeader();
  await harness.settled();
  const before = harness.files();
  harness.cluster.unreadable.set('prod', { problem: 'a reference leads nowhere', refusals: [] });
  harness.cluster.write('prod', {});
  await harness.settled();
  await harness.advance(1_500_000);
  expect(harness.files()).toEqual(before);
});

describe('variables that the file format cannot contain', () => {
  const unholdable = `it's "s3cret"`;

  test('the file keeps the old value of such a variable, all others are written, and the status names it', async () => {
    const harness = newHarness();
    harness.define();
    harness.cluster.write('prod', { A: 'old', B: 'of before' });
    const { worker } = await harness.startLeader();
    await harness.settled();
    harness.cluster.write('prod', { A: 'new', B: unholdable, 'C.D': 's3cret' });
    await harness.settled();
    expect(harness.environments()).toEqual({ prod: { A: 'new', B: 'of before' } });
    // The file names the missing variables.
    expect(harness.files()['prod.env']).toContain(
      'These variables are missing or outdated, because this format does not support their values: B, C.D.\n',
    );
    const status = worker.status(1, 'prod', null)?.status;
    expect(status).toMatchObject({
      state: 'BLOCKED_BY_POLICY',
      others: { state: 'SYNCED' },
      variables: [
        {
          variable: 'B',
          state: 'BLOCKED_BY_POLICY',
          reason: expect.stringMatching(/read such dotenv values differently.*; the file keeps the old value$/),
        },
        { variable: 'C.D', state: 'BLOCKED_BY_POLICY', reason: expect.stringMatching(/the file does not contain the variable$/) },
      ],
    });
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: true }]);
    expect(JSON.stringify([status, harness.cluster.reports, harness.files()['prod.env']])).not.toContain('s3cret');

    // Another scan changes nothing. The file is complete as soon as it can contain all values.
    const before = harness.files()['prod.env'];
    await harness.advance(700_000);
    expect(harness.files()['prod.env']).toBe(before);
    harness.cluster.write('prod', { A: 'new', B: 'fine', C: '1' });
    await harness.settled();
    expect(harness.environments()).toEqual(harness.wanted());
    expect(worker.status(1, 'prod', null)).toBeNull();
  });

  test('a new or externally changed file does not get an old value of such a variable', async () => {
    const harness = newHarness();
    harness.define();
    harness.cluster.write('fresh', { A: '1', B: unholdable });
    harness.cluster.write('prod', { A: '1', B: 'ours' });
    await harness.startLeader();
    await harness.settled();
    expect(harness.environments()['fresh']).toEqual({ A: '1' });
    harness.changeExternally('prod.env', `A='1'\nB='theirs'\n`);
    harness.cluster.write('prod', { A: '2', B: unholdable });
    await harness.settled();
    expect(harness.environments()['prod']).toEqual({ A: '2' });
  });

  test('such a variable is not imported from a changed file, because the file can contain its old value', async () => {
    const harness = newHarness();
    harness.define({ onDrift: 'import' });
    harness.cluster.write('prod', { A: '1', B: 'of before' });
    const { worker } = await harness.startLeader();
    await harness.settled();
    harness.changeExternally('prod.env', `A='theirs'\nB='of before'\n`);
    harness.cluster.write('prod', { A: '1', B: unholdable });
    await harness.settled();
    expect(harness.cluster.selected(1).get('prod')).toEqual({ A: 'theirs', B: unholdable });
    expect(harness.environments()['prod']).toEqual({ A: 'theirs' });
    expect(worker.status(1, 'prod', null)?.status.variables).toMatchObject([{ variable: 'B', state: 'BLOCKED_BY_POLICY' }]);
  });

  test('a dry run shows such a variable and changes nothing', async () => {
    const harness = newHarness();
    harness.define();
    harness.cluster.write('prod', { A: '1', B: 'b' });
    const { worker } = await harness.startLeader();
    await harness.settled();
    const before = harness.files();
    harness.define({ paused: true });
    harness.cluster.write('prod', { A: '2', B: unholdable });
    await harness.advance(1_000);
    const [planned] = await worker.plan(1, ['prod']);
    expect(planned).toMatchObject({
      items: [{ key: 'prod.env', action: 'update', step: 'write', note: expect.stringContaining('B: the value contains') }],
    });
    expect(harness.files()).toEqual(before);
  });
});

test('of two environments with the same file name, the second is refused', async () => {
  const harness = newHarness();
  harness.define();
  const { worker } = await harness.startLeader();
  harness.cluster.write('a', { A: '1' });
  await harness.settled();
  // Its folder would have the same path as the file of the first environment.
  harness.cluster.write('a.env/b', { B: '1' });
  harness.cluster.write('a/b', { C: '1' });
  await harness.settled();
  expect(new Set(Object.keys(harness.files()))).toEqual(new Set(['a.env', 'a/b.env']));
  expect(worker.status(1, 'a.env/b', null)?.status).toMatchObject({
    state: 'TARGET_ERROR',
    reason: expect.stringContaining('it must be a folder'),
  });
});

test('an unchanged revision causes no write call', async () => {
  const harness = newHarness();
  harness.define();
  harness.cluster.write('prod', { A: '1' });
  const machine = new CrashingDisk();
  await harness.startLeaderOn(machine);
  await harness.settled();
  const before = machine.done.length;
  harness.cluster.write('prod', { A: '1' });
  await harness.settled();
  await harness.advance(1_500_000);
  expect(machine.done.slice(before)).toEqual([]);
});

test('the next leader completes a burst of writes, and writes each file once', async () => {
  const harness = newHarness();
  harness.define();
  for (let i = 0; i < 44; i++) harness.cluster.write(`e${i}`, { A: `${i}` });
  const first = new CrashingDisk(150);
  await harness.startLeaderOn(first);
  await harness.until(() => first.crashed);
  const second = new CrashingDisk();
  await harness.startLeaderOn(second);
  await harness.settled();
  expect(harness.environments()).toEqual(harness.wanted());
  const named = [...first.done, ...second.done].filter((step) => /^(link|rename) .*\.env$/.test(step));
  expect(named.map((step) => step.split(' ')[2])).toHaveLength(new Set(named.map((step) => step.split(' ')[2])).size);
  expect(named).toHaveLength(44);
});

test('the delete brake stops the deletion of most files', async () => {
  const harness = newHarness();
  harness.define();
  for (let i = 0; i < 6; i++) harness.cluster.write(`e${i}`, { A: '1' });
  const { alarms } = await harness.startLeader();
  await harness.settled();
  harness.define({ prefix: 'e5' });
  await harness.advance(3_000_000);
  expect(Object.keys(harness.files())).toHaveLength(6);
  expect(alarms[0]).toContain('5 of 6 keys');
  harness.define({ prefix: 'e5', deleteShareMaxPercent: 100 });
  await harness.settled();
  expect(Object.keys(harness.files())).toEqual(['e5.env']);
});

test('a change by another program is replaced or reported, as the drift policy says', async () => {
  const overwriting = newHarness();
  const reporting = newHarness();
  for (const [harness, onDrift] of [
    [overwriting, 'overwrite'],
    [reporting, 'report'],
  ] as const) {
    harness.define({ onDrift });
    harness.cluster.write('prod', { A: '1' });
    await harness.startLeader();
    await harness.settled();
    harness.changeExternally('prod.env', 'A=edited\n');
    await harness.advance(1_500_000);
  }
  expect(overwriting.environments()).toEqual({ prod: { A: '1' } });
  expect(reporting.environments()).toEqual({ prod: { A: 'edited' } });
  expect(reporting.cluster.heldOf(1)).toMatchObject([{ failed: true }]);
});

test('a leader on another machine writes its own folder, and removes environments that it missed', async () => {
  const harness = newHarness();
  harness.define();
  harness.cluster.write('kept', { A: '1' });
  harness.cluster.write('gone', { A: '1' });
  const first = await harness.startLeader();
  await harness.settled();
  first.kill();
  // Simulates the folder of another machine: it still has the file of `gone`, which the cluster no longer knows, and lacks that
  // of `kept`.
  rmSync(`${harness.directory}/kept.env`);
  rmSync(`${harness.directory}/.env-cli-manifest/kept.env.stamp`);
  harness.cluster.forget(1, 'gone');
  await harness.startLeader();
  await harness.advance(20_000);
  expect(harness.environments()).toEqual({ kept: { A: '1' } });
});

test('a dry run lists every key and changes nothing', async () => {
  const harness = newHarness();
  harness.changeExternally('theirs.env', 'X=1\n');
  harness.define();
  harness.cluster.write('prod', { A: 's3cret' });
  harness.cluster.write('theirs', { A: 's3cret' });
  const machine = new CrashingDisk();
  const { worker } = await harness.startLeaderOn(machine);
  await harness.settled();
  harness.define({ paused: true });
  await harness.advance(1_000);
  harness.cluster.write('prod', { A: 's3cret 2' });
  harness.cluster.write('new', { A: 's3cret 3' });
  const before = machine.done.length;
  const planned = await worker.plan(1, ['new', 'prod', 'theirs']);
  expect(planned.flatMap(({ items }) => items.map(({ key, action, step }) => [key, action, step]))).toEqual([
    ['new.env', 'create', 'write'],
    ['prod.env', 'update', 'write'],
    ['theirs.env', 'foreign', null],
  ]);
  expect(machine.done).toHaveLength(before);
  expect(JSON.stringify(planned)).not.toContain('s3cret');
});
