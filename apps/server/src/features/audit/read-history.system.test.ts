import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { AuditRecord } from '@env-cli/audit';
import { AccessAuditRequestSchema, Environments } from '@env-cli/wire';
import { beforeAll, expect, test } from '@jest/globals';

import { RecordFilter } from '../../calls/audit/record-filter.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { setOperation } from '../../testing/operations.ts';
import { TestClient, TestServer } from '../../testing/test-server.ts';
import { readHistory } from './read-history.ts';

type Request = MessageInitShape<typeof AccessAuditRequestSchema>;

const member = FakeMember.alone();
const filterOf = (request: Request): RecordFilter => new RecordFilter(create(AccessAuditRequestSchema, request));
let all: AuditRecord[];

async function search(request: Request, changesMax?: number): Promise<{ records: AuditRecord[]; reads: number }> {
  const [before, records] = [member.readCount, [] as AuditRecord[]];
  for await (const group of readHistory(member, filterOf(request), changesMax)) records.push(...group);
  return { records, reads: member.readCount - before };
}

beforeAll(async () => {
  const server = await TestServer.of(member);
  const client = new TestClient(server.address);
  for (let n = 0; n < 250; n++) {
    const others = Array.from({ length: 10 }, (_, at) => `large/${n}-${at}`);
    const names = ['busy', ...others, ...(n % 100 === 0 ? ['small/b', 'small/a', 'small'] : [])];
    await client.call(Environments, 'write', { operations: names.map((name) => setOperation(name, { A: String(n) })) });
    if (n % 100 === 10)
      await client.call(Environments, 'write', {
        operations: [{ environment: 'small/a', action: { case: 'delete', value: {} } }],
      });
  }
  client.close();
  await server.close();
  all = (await search({})).records;
});

test.each([
  ['small', 3],
  ['small/a', 6],
  ['small/', 9],
  ['busy', 250],
  ['large/', 2500],
  ['absent', 0],
  ['not a name', 0],
])('a search for %s finds its %i changes in the order of the whole history', async (environment, count) => {
  const scope = { namespace: 'default', environment };
  expect((await search(scope)).records).toHaveLength(count);
  const [, since, until] = all
    .filter(({ environments }) => environments[0] === 'small')
    .map(({ timeMs }) => timestampFromMs(timeMs));
  for (const request of [scope, { ...scope, since }, { ...scope, until }, { ...scope, since, until }]) {
    const filter = filterOf(request);
    expect((await search(request)).records).toEqual(all.filter((record) => filter.matches(record)));
  }
});

test.each(['small/a', 'small/', 'absent'])(
  'a search for %s does not read the changes of other environments',
  async (environment) => {
    expect((await search({ namespace: 'default', environment })).reads).toBeLessThanOrEqual(3);
  },
);

test('the limit of a search also counts the changes that do not match', async () => {
  expect((await search({ verb: 'delete' }, 500)).records).toHaveLength(1);
});
