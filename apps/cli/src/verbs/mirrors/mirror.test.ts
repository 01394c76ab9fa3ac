import { DeliveryState } from '@env-cli/wire';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { run as runHere, type RunResult } from '../../testing/run-program.ts';
import { parse } from 'yaml';

import { FakeMember } from '../../testing/fake-member.ts';

let fakeMember: FakeMember;
beforeAll(async () => {
  fakeMember = await FakeMember.start({ 'Mirrors.Create': ({ mirror }) => ({ mirror }) });
});
afterAll(() => fakeMember.stop());
beforeEach(() => {
  fakeMember.requests.length = 0;
});

const run = (...args: readonly string[]): Promise<RunResult> => runHere(args, { env: { ENV_CLI_ENDPOINT: fakeMember.address } });

describe('mirror create --file', () => {
  test.each(['mirrored', './mirrored', '../mirrored', '~/mirrored'])(
    'mirror create --file rejects the relative path %s',
    async (path) => {
      const { exitCode, stderr } = await run('mirror', 'create', 'files', '--file', path);
      expect(exitCode).toBe(2);
      expect(stderr).toContain(`--file ${path} is not an absolute path. The directory is on the machine of the leader`);
      expect(fakeMember.calls).toEqual([]);
    },
  );

  test.each(['/srv/env', 'C:\\env'])('mirror create --file sends the absolute path %s unchanged', async (path) => {
    expect(await run('mirror', 'create', 'files', '--file', path)).toMatchObject({ exitCode: 0 });
    expect(fakeMember.calls).toMatchObject([
      { method: 'Mirrors.Forecast' },
      { method: 'Mirrors.Preview' },
      { request: { mirror: { target: { file: { directory: path } } } } },
    ]);
  });
});

describe('mirror status', () => {
  const mirror = { name: 'files', failedCount: 1n };
  const synced = { environment: 'a', state: DeliveryState.SYNCED, deliveredRevision: 9n };
  const waiting = { environment: 'b', state: DeliveryState.TARGET_ERROR, pendingRevision: 9n, nextAttemptTime: { seconds: 1n } };
  const dead = { environment: 'c', state: DeliveryState.TARGET_ERROR, pendingRevision: 9n, error: 'full' };
  const pageOf = ({ pageToken }: { readonly pageToken: string }): object =>
    pageToken === ''
      ? { mirror, pendingCount: 1n, environments: [synced, waiting], nextPageToken: 'next' }
      : { mirror, pendingCount: 1n, environments: [dead] };

  test('mirror status prints the summary and the first page before it requests the second page', async () => {
    let written = '';
    let writtenBeforeSecond = '';
    fakeMember.handlers['Mirrors.Status'] = (request) => {
      if (request.pageToken !== '') writtenBeforeSecond = written;
      return pageOf(request);
    };
    const onOutput = (stdout: string): void => void (written = stdout);
    const env = { ENV_CLI_ENDPOINT: fakeMember.address, NO_COLOR: '1' };
    await runHere(['mirror', 'status', 'files'], { env, stdoutIsTerminal: true, columns: 120, onOutput });
    expect(writtenBeforeSecond.split('\n').map((line) => line.split(' ')[0])).toEqual(['Mirror', 'ENVIRONMENT', 'a', 'b', '']);
    expect(writtenBeforeSecond).toContain('Mirror files: 1 environment pending; 1 environment failed permanently.\n');
  });

  test('mirror status reports a failing repair and a failed scan, and no delivery', async () => {
    const scans = { repairingCount: 1n, scanError: 'the app is locked', scanErrorTime: { seconds: 1n } };
    fakeMember.handlers['Mirrors.Status'] = () => ({ mirror: { name: 'files' }, environments: [synced], ...scans });
    const { stderr } = await run('mirror', 'status', 'files');
    expect(stderr).toMatch(/repair of 1 environment has not succeeded yet.*\nThe last scan failed at .*: the app is locked/);
    expect(stderr).not.toContain('delivered');
  });

  test('mirror status names the filter for failed environments if there are several pages', async () => {
    fakeMember.handlers['Mirrors.Status'] = pageOf;
    expect((await run('mirror', 'status', 'files')).stderr).toContain(
      "To list only the failed environment, run 'env-cli mirror status files --state dead-letter'.",
    );
  });

  test('mirror status --state dead-letter asks the member for the failed environments', async () => {
    fakeMember.handlers['Mirrors.Status'] = pageOf;
    await run('mirror', 'status', 'files', '--state', 'dead-letter');
    expect(fakeMember.calls[0]).toMatchObject({ method: 'Mirrors.Status', request: { deadLetters: true } });
  });

  test('mirror status prints one object for programs across all pages', async () => {
    fakeMember.handlers['Mirrors.Status'] = pageOf;
    const json = JSON.parse((await run('mirror', 'status', 'files', '-o', 'json')).stdout) as { environments: object[] };
    expect(json).toMatchObject({
      pendingCount: 1,
      failedCount: 1,
      environments: [{ environment: 'a' }, {}, { environment: 'c' }],
    });
    expect(parse((await run('mirror', 'status', 'files', '-o', 'yaml')).stdout)).toEqual(json);
    fakeMember.handlers['Mirrors.Status'] = () => ({ mirror, pendingCount: 1n });
    const none = await run('mirror', 'status', 'files', '-o', 'yaml', '--state', 'unsynced');
    expect(parse(none.stdout)).toMatchObject({ pendingCount: 1, environments: [] });
  });
});

const change = (revision: bigint): object => ({ revision, environment: 'a' });

describe('history', () => {
  test('history prints the first page before it requests the second page, up to the limit', async () => {
    let written = '';
    let writtenBeforeSecond = '';
    fakeMember.handlers['Environments.History'] = ({ pageToken }) => {
      if (pageToken === '') return { changes: [change(9n), change(8n)], nextPageToken: 'next' };
      writtenBeforeSecond = written;
      return { changes: [change(7n), change(6n)], nextPageToken: 'more' };
    };
    const onOutput = (stdout: string): void => void (written = stdout);
    const env = { ENV_CLI_ENDPOINT: fakeMember.address };
    const { stdout, stderr } = await runHere(['history', 'a', '--limit', '3'], { env, onOutput });
    expect(writtenBeforeSecond.trimEnd().split('\n')).toHaveLength(3);
    expect(stdout.trimEnd().split('\n')).toHaveLength(4);
    expect(stderr).toBe('There are older changes. To see them, increase --limit above 3.\n');
    const json = JSON.parse((await run('history', 'a', '--limit', '3', '-o', 'json')).stdout) as object;
    expect(json).toMatchObject({ changes: [{ revision: 9 }, { revision: 8 }, { revision: 7 }], compacted: false, more: true });
    expect(parse((await run('history', 'a', '--limit', '3', '-o', 'yaml')).stdout)).toEqual(json);
  });
});

describe('mirror test', () => {
  const denied = {
    probe: '/env-cli/p',
    steps: [{ action: 'remove', result: 'failed', missingPermissions: ['ssm:DeleteParameters'], detail: 'denied' }],
    remaining: [{ key: '/env-cli/p', state: 'exists' }],
  };

  test('mirror test names the missing permission and the remaining probe, and exits with 1, also with JSON', async () => {
    fakeMember.handlers['Mirrors.Test'] = () => denied;
    const { exitCode, stdout, stderr } = await run('mirror', 'test', 'ssm');
    expect(stdout).toMatch(/remove +failed +ssm:DeleteParameters +denied/);
    expect(stderr).toContain('The probe /env-cli/p remains at the target');
    expect(stderr).toContain("Allow ssm:DeleteParameters, then run 'env-cli mirror test ssm' again");
    const json = await run('mirror', 'test', 'ssm', '-o', 'json');
    expect(JSON.parse(json.stdout)).toMatchObject({ passed: false, ...denied });
    expect([exitCode, json.exitCode]).toEqual([1, 1]);
  });

  test.each([
    ['ok', /passed the test .* Writing was not checked/],
    ['not-checked', /is incomplete. Reading and writing were not checked/],
  ])('mirror test without a probe says what was not checked if the read is %s', async (result, summary) => {
    fakeMember.handlers['Mirrors.Test'] = () => ({ passed: true, steps: [{ action: 'read', result }] });
    expect(await run('mirror', 'test', 'ecs')).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(summary) });
  });
});
