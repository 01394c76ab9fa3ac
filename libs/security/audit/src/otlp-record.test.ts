import { describe, expect, test } from '@jest/globals';

import { otlpRecordOf } from './otlp-record.ts';
import type { AuditRecord } from './record.ts';
import { OtlpRequest } from './otlp-request.ts';
import { refusal, reveal } from './testing/events.ts';

const source = { clusterId: 'c1', memberId: 2, version: '1.2.3' };

function recordFrom(event: Partial<AuditRecord>): AuditRecord {
  return { ...reveal({ timeMs: 1_000 }), member: 2, sequence: 7, count: 1, untilMs: 1_000, firstRevision: 5, ...event };
}

/** The attributes as one object. */
function attributesOf(record: AuditRecord): Record<string, unknown> {
  const { attributes } = otlpRecordOf(record, source) as {
    attributes: readonly { readonly key: string; readonly value: object }[];
  };
  return Object.fromEntries(attributes.map(({ key, value }) => [key, Object.values(value)[0]]));
}

test('a revealed secret has the severity INFO and the attributes of the record', () => {
  const record = recordFrom({});
  expect(otlpRecordOf(record, source)).toMatchObject({
    timeUnixNano: '1000000000',
    severityNumber: 9,
    eventName: 'env_cli.audit.reveal',
    body: { stringValue: 'reveal allowed' },
  });
  expect(attributesOf(record)).toEqual({
    'log.record.uid': 'c1-2-7',
    'user.name': 'alice',
    'client.address': '10.0.0.7',
    'rpc.system.name': 'grpc',
    'rpc.method': 'envcli.v1.Environments/Get',
    'env_cli.proof': 'certificate',
    'env_cli.verb': 'reveal',
    'env_cli.outcome': 'allowed',
    'env_cli.namespace': 'default',
    'env_cli.environments': { values: [{ stringValue: 'payments/prod' }] },
    'env_cli.revision': '5',
    'env_cli.sequence': '7',
  });
});

test('a refusal has the severity WARN, and its reason is the type of the error', () => {
  const record = recordFrom({ ...refusal(), firstRevision: 0 });
  expect(otlpRecordOf(record, source)).toMatchObject({ severityNumber: 13, severityText: 'WARN' });
  expect(attributesOf(record)).toMatchObject({ 'error.type': 'ACCESS_DENIED', 'env_cli.outcome': 'refused' });
});

test('a record of several events contains their number, and the member that forwarded them', () => {
  expect(attributesOf(recordFrom({ address: 'member 3', count: 4, untilMs: 2_000, firstRevision: 1 }))).toMatchObject({
    'env_cli.forwarded_by': '3',
    'env_cli.count': '4',
    'env_cli.until': '1970-01-01T00:00:02.000Z',
    'env_cli.first_revision': '1',
  });
});

describe('a request', () => {
  test('names the member', () => {
    const request = new OtlpRequest(source, { recordsMax: 1, bytesMax: 1 });
    expect([request.add(recordFrom({})), request.add(recordFrom({}))]).toEqual([true, false]);
    const { resourceLogs } = JSON.parse(request.encode()) as {
      resourceLogs: readonly { resource: object; scopeLogs: readonly { logRecords: readonly object[] }[] }[];
    };
    expect(resourceLogs[0]?.scopeLogs[0]?.logRecords).toHaveLength(1);
    expect(resourceLogs[0]?.resource).toEqual({
      attributes: [
        { key: 'service.name', value: { stringValue: 'env-cli' } },
        { key: 'service.instance.id', value: { stringValue: 'c1-2' } },
        { key: 'service.version', value: { stringValue: '1.2.3' } },
        { key: 'env_cli.cluster.id', value: { stringValue: 'c1' } },
        { key: 'env_cli.member.id', value: { intValue: '2' } },
      ],
    });
  });

  test('contains no half of a surrogate pair, which a receiver can refuse', () => {
    const request = new OtlpRequest(source, { recordsMax: 1, bytesMax: 1 });
    request.add(recordFrom({ environments: ['a\uD83D', '\uD83D\uDE00'] }));
    expect(request.encode()).toContain('"a\uFFFD"');
    expect(request.encode()).toContain('"\uD83D\uDE00"');
  });
});
