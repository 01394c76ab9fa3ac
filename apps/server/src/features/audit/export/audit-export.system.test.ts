import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../../test/kit/folder.ts';
import { OtlpReceiver, type ReceiverOptions } from '../../../base/otlp/otlp-receiver.ts';
import { signals } from '../../../base/otlp/signals.ts';
import { TestAuthority } from '../../../testing/certificates.ts';
import { FakeOtlpReceiver, type FakeResponse } from '../../../testing/fake-otlp-receiver.ts';
import { AuditLog } from '../audit-log.ts';
import { AuditExport, type AuditExportOptions } from './audit-export.ts';
import { ExportedPosition } from './exported-position.ts';

const dayMs = 86_400_000;
const source = { clusterId: 'c1', memberId: 1, version: '1.2.3' };
let folder: string;
let nowMs: number;
let receiver: FakeOtlpReceiver;
let audit: AuditLog;
let exporter: AuditExport;
let messages: string[];

const log = (fields: unknown, message?: string): void =>
  void messages.push(message === undefined ? String(fields) : `${message} ${JSON.stringify(fields)}`);
const auditFolder = (): string => join(folder, 'audit');
const headersFile = (): string => join(folder, 'headers');
const pathOf = (file: number): string => join(auditFolder(), `${file}.jsonl`);

function openLog(): AuditLog {
  return new AuditLog({
    folder: auditFolder(),
    clusterId: 'c1',
    memberId: 1,
    keepMs: 90 * dayMs,
    keepBytes: 2 ** 30,
    required: true,
    log: { info: log, warn: log } as AuditExportOptions['log'],
    nowMs: () => nowMs,
    every: () => () => undefined,
  });
}

function openExport(options: Partial<AuditExportOptions> = {}, receiverOptions: Partial<ReceiverOptions> = {}): AuditExport {
  return new AuditExport({
    source,
    files: audit.files,
    position: new ExportedPosition(auditFolder()),
    receiver: new OtlpReceiver({
      signal: signals.logs,
      endpoint: receiver.address,
      headersFile: '',
      caFile: '',
      ...receiverOptions,
    }),
    log: { info: log, warn: log } as AuditExportOptions['log'],
    nowMs: () => nowMs,
    uptimeMs: () => nowMs,
    random: () => 1,
    every: () => () => undefined,
    ...options,
  });
}

/** Writes records with different environments, so that each event has its own record. */
async function record(count: number, environment = 'payments'): Promise<void> {
  const { sequence } = audit.end;
  for (let at = 1; at <= count; at++) {
    const environments = [`${environment}/${sequence + at}`];
    audit.record({ principal: 'alice', verb: 'reveal', namespace: 'default', environments, outcome: 'allowed' });
  }
  await audit.write();
}

/** Three files with 2 records each. */
async function recordFiles(): Promise<void> {
  for (let file = 1; file <= 3; file++) {
    await record(2);
    nowMs += dayMs;
  }
  expect(audit.files.numbers()).toEqual([1, 2, 3]);
}

/** Lets the time of the next attempt pass. */
async function runAfter(milliseconds: number): Promise<void> {
  nowMs += milliseconds;
  await exporter.run();
}

const sizes = (): number[] => receiver.requests.map(({ records }) => records.length);
const upTo = (last: number, first = 1): number[] => Array.from({ length: last - first + 1 }, (_, at) => first + at);

beforeEach(async () => {
  folder = useFolder();
  nowMs = Date.now();
  messages = [];
  receiver = await FakeOtlpReceiver.start();
  audit = openLog();
  exporter = openExport();
});
afterEach(async () => {
  await exporter.stop();
  await audit.stop();
  await receiver.close();
});

test('records are sent in order and only once, also after a restart', async () => {
  await record(3);
  await exporter.run();
  await exporter.run();
  await record(2);
  await exporter.stop();
  exporter = openExport();
  await exporter.run();
  expect(sizes()).toEqual([3, 2]);
  expect(receiver.accepted).toEqual(upTo(5));
  expect(await exporter.figures()).toMatchObject({ audit_exported_total: 2, audit_export_lag_seconds: 0 });
  expect(messages).toEqual([]);
});

test('records that are not on disk are not sent, because a crash could remove them', async () => {
  await record(1);
  const { end } = audit.files;
  await record(2);
  exporter = openExport({ files: { end, numbers: () => audit.files.numbers(), pathOf } });
  await exporter.run();
  expect(receiver.accepted).toEqual([1]);
});

describe('the size of a request has limits', () => {
  test('a request contains at most 1,000 records', async () => {
    await record(2_001);
    await exporter.run();
    expect(sizes()).toEqual([1_000, 1_000, 1]);
    expect(receiver.accepted).toEqual(upTo(2_001));
  });

  test('at most 10,000 old records are sent at once, so that the thread has time for clients', async () => {
    await record(10_001);
    await exporter.run();
    expect(receiver.accepted).toHaveLength(10_000);
    await exporter.run();
    expect(receiver.accepted).toEqual(upTo(10_001));
  });

  test('a request has a maximum size, and a longer record is sent alone', async () => {
    exporter = openExport({ bytesMax: 3_000 });
    await record(4);
    await record(1, 'x'.repeat(200));
    await exporter.run();
    expect(receiver.accepted).toEqual(upTo(5));
    expect(Math.max(...receiver.requests.map(({ bytes }) => bytes))).toBeLessThan(4_000);
    exporter = openExport({ bytesMax: 1 });
    await record(2);
    await exporter.run();
    expect(sizes().slice(-2)).toEqual([1, 1]);
  });
});

describe('after a failure, the member sends the same records again with a growing delay', () => {
  const cases: readonly (readonly [string, FakeResponse, string])[] = [
    ['429 Too Many Requests', { status: 429 }, 'overloaded'],
    ['502 Bad Gateway', { status: 502 }, 'overloaded'],
    ['503 Service Unavailable', { status: 503 }, 'overloaded'],
    ['504 Gateway Timeout', { status: 504 }, 'overloaded'],
    ['500 Internal Server Error', { status: 500 }, 'it has a fault'],
    ['401 Unauthorized', { status: 401 }, 'Check the headers in audit.otlp_headers_file'],
    ['403 Forbidden', { status: 403 }, 'Check the headers in audit.otlp_headers_file'],
    ['404 Not Found', { status: 404 }, 'to which the member adds /v1/logs'],
    ['a redirect', { status: 307, headers: { location: 'http://127.0.0.1:1/' } }, 'does not follow'],
    ['a web page', { status: 200, headers: { 'content-type': 'text/html' } }, 'a web page is at this address'],
    ['a lost connection', null, 'was lost before the response'],
  ];
  test.each(cases)('%s', async (_name, response, problem) => {
    receiver.responses.push(response, response, response);
    await record(2);
    await exporter.run();
    for (const delayMs of [999, 1, 1_999, 1, 3_999, 1]) await runAfter(delayMs);
    expect(receiver.requests.map(({ records }) => records.length)).toEqual([2, 2, 2, 2]);
    expect(await exporter.figures()).toMatchObject({ audit_exported_total: 2, audit_export_failures_total: 3 });
    expect(messages).toHaveLength(2);
    expect(messages[0]).toContain(problem);
    expect(messages[1]).toContain('accepts audit records again');
  });
});

test('a receiver that refuses all requests because of its configuration loses no record', async () => {
  receiver.refuses = () => true;
  await record(3);
  for (let minute = 0; minute < 20; minute++) await runAfter(60_000);
  receiver.refuses = () => false;
  for (let minute = 0; minute < 3; minute++) await runAfter(60_000);
  expect(receiver.accepted).toEqual(upTo(3));
  expect(await exporter.figures()).toMatchObject({ audit_export_rejected_total: 0, audit_export_lag_seconds: 0 });
});

test('the delay after failures is at most a minute, and the same problem is logged once an hour', async () => {
  receiver.responses.push(...Array.from({ length: 80 }, () => ({ status: 401 })));
  await record(1);
  for (let minute = 0; minute <= 70; minute++) await runAfter(60_000);
  expect(receiver.requests).toHaveLength(71);
  expect(messages).toHaveLength(2);
  expect(await exporter.figures()).toMatchObject({ audit_export_lag_seconds: 71 * 60 });
});

test.each([
  ['seconds', () => '120', 120_000],
  ['a date', () => new Date(Date.now() + 120_000).toUTCString(), 120_000],
  ['a day, which is limited to an hour', () => '86400', 3_600_000],
])('the member waits as long as Retry-After requests: %s', async (_form, header, delayMs) => {
  receiver.responses.push({ status: 503, headers: { 'retry-after': header() } });
  await record(1);
  await exporter.run();
  await runAfter(delayMs - 2_000);
  expect(receiver.requests).toHaveLength(1);
  await runAfter(2_000);
  expect(receiver.accepted).toEqual([1]);
});

test('a receiver that does not respond causes a timeout', async () => {
  const silent = await FakeOtlpReceiver.start();
  exporter = openExport({}, { endpoint: silent.address, timeoutMs: 50 });
  silent.isSilent = true;
  await record(1);
  await exporter.run();
  await silent.close();
  expect(messages).toEqual([expect.stringContaining('there was no response within 0.05 s')]);
});

test('a member that stops does not wait for the receiver', async () => {
  receiver.isSilent = true;
  await record(1);
  const running = exporter.run();
  await receiver.requested;
  await exporter.stop();
  await running;
  receiver.isSilent = false;
  exporter = openExport();
  await exporter.run();
  expect(receiver.accepted).toEqual([1]);
  expect(messages).toEqual([]);
});

test('a receiver with TLS needs a certificate of a trusted CA', async () => {
  const authority = new TestAuthority(folder, 'ca');
  const { certFile, keyFile, caFile } = authority.issue('receiver', 'IP:127.0.0.1');
  const secure = await FakeOtlpReceiver.start({ cert: readFileSync(certFile), key: readFileSync(keyFile) });
  await record(1);
  exporter = openExport({}, { endpoint: secure.address });
  await exporter.run();
  await exporter.stop();
  exporter = openExport({}, { endpoint: secure.address.replace('https', 'http') });
  await exporter.run();
  await exporter.stop();
  expect(secure.accepted).toEqual([]);
  exporter = openExport({}, { endpoint: secure.address, caFile });
  await exporter.run();
  await exporter.stop();
  await secure.close();
  expect(secure.accepted).toEqual([1]);
  expect(messages).toEqual([
    expect.stringContaining('name the file of its CA in audit.otlp_ca_file'),
    expect.stringContaining('was lost before the response'),
  ]);
});

test.each([
  ['https://logs.example.com', true],
  ['http://127.0.0.1:4318', true],
  ['http://[::1]:4318', true],
  ['http://localhost:4318', true],
  ['http://logs.example.com:4318', false],
  ['http://10.0.0.1:4318', false],
])('other machines can read requests only if they are sent without TLS to another machine: %s', (endpoint, isPrivate) => {
  expect(new OtlpReceiver({ signal: signals.logs, endpoint, headersFile: '', caFile: '' }).isPrivate).toBe(isPrivate);
});

test('rejected records of a partial success are counted and not sent again', async () => {
  const partialSuccess = { rejectedLogRecords: '2', errorMessage: 'too old' };
  receiver.responses.push({ status: 200, body: JSON.stringify({ partialSuccess }) });
  await record(5);
  await exporter.run();
  await runAfter(60_000);
  expect(sizes()).toEqual([5]);
  expect(await exporter.figures()).toMatchObject({ audit_exported_total: 3, audit_export_rejected_total: 2 });
  expect(messages).toEqual([expect.stringContaining('too old')]);
});

test('a record that the receiver never accepts does not stop the others', async () => {
  const refused = 6;
  receiver.refuses = (sequences) => sequences.includes(refused);
  await record(10);
  for (let attempt = 0; attempt < 20; attempt++) await runAfter(60_000);
  expect(receiver.accepted).toEqual(upTo(10).filter((sequence) => sequence !== refused));
  expect(await exporter.figures()).toMatchObject({ audit_exported_total: 9, audit_export_rejected_total: 1 });
});

describe('records that are missing in the files are counted, and the others are sent', () => {
  test('files that were deleted while the receiver was away', async () => {
    receiver.responses.push({ status: 503 }, { status: 503 });
    await record(2);
    await exporter.run();
    nowMs += dayMs;
    await record(2);
    nowMs += dayMs;
    await record(2);
    rmSync(pathOf(1));
    await runAfter(60_000);
    // The loss is visible before the receiver returns.
    expect(await exporter.figures()).toMatchObject({ audit_export_lost_total: 2 });
    rmSync(pathOf(2));
    await runAfter(60_000);
    expect(receiver.accepted).toEqual([5, 6]);
    expect(await exporter.figures()).toMatchObject({ audit_export_lost_total: 4, audit_exported_total: 2 });
    expect(messages.filter((message) => message.includes('were deleted or damaged'))).toHaveLength(1);
  });

  test('a truncated file and a damaged line', async () => {
    await recordFiles();
    const [header = '', first = '', second = ''] = readFileSync(pathOf(1), 'utf8').split('\n');
    writeFileSync(pathOf(1), `${header}\n${first}\n${second.slice(0, 40)}`);
    writeFileSync(pathOf(2), readFileSync(pathOf(2), 'utf8').replace('"sequence":3', '"sequence":3,,'));
    await exporter.run();
    expect(receiver.accepted).toEqual([1, 4, 5, 6]);
    expect(await exporter.figures()).toMatchObject({ audit_export_lost_total: 2, audit_exported_total: 4 });
  });

  test('files that were deleted before the first export are not counted', async () => {
    await recordFiles();
    rmSync(pathOf(1));
    await exporter.run();
    expect(receiver.accepted).toEqual(upTo(6, 3));
    expect(await exporter.figures()).toMatchObject({ audit_export_lost_total: 0 });
  });

  test('after an operator has deleted all files, new records are sent', async () => {
    await recordFiles();
    await exporter.run();
    await exporter.stop();
    await audit.stop();
    for (const file of [1, 2, 3]) rmSync(pathOf(file));
    audit = openLog();
    exporter = openExport();
    await record(1);
    await exporter.run();
    expect(receiver.accepted).toEqual([...upTo(6), 1]);
  });
});

describe('headers', () => {
  test('each request has the headers of the file, which can change at any time', async () => {
    writeFileSync(headersFile(), '# for tests\nX-API-Key: first\nauthorization: Bearer a:b\n', { mode: 0o600 });
    exporter = openExport({}, { headersFile: headersFile() });
    await record(1);
    await exporter.run();
    writeFileSync(headersFile(), 'X-API-Key: second\n');
    await record(1);
    await exporter.run();
    expect(receiver.requests.map(({ headers }) => [headers['x-api-key'], headers.authorization])).toEqual([
      ['first', 'Bearer a:b'],
      ['second', undefined],
    ]);
  });

  test('a file that becomes unreadable delays the export, and no message contains a value', async () => {
    writeFileSync(headersFile(), 'X-API-Key hunter2\n', { mode: 0o600 });
    exporter = openExport({}, { headersFile: headersFile() });
    await record(1);
    await exporter.run();
    expect(messages).toEqual([expect.stringContaining('line 1 is not a header')]);
    expect(messages.join()).not.toContain('hunter2');
    writeFileSync(headersFile(), 'X-API-Key: hunter2\n');
    await runAfter(60_000);
    expect(receiver.accepted).toEqual([1]);
  });
});
