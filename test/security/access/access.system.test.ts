import { readFileSync } from 'node:fs';

import { create, type DescMethodUnary, fromBinary, type MessageInitShape, type MessageShape, toBinary } from '@bufbuild/protobuf';
import { Access, AccessMode, AlarmKind, Cluster, Consistency, Environments } from '@env-cli/wire';
import { Client, credentials, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { attemptProgram, runProgram } from '../../kit/program.ts';
import { bundledMember } from '../../support/cluster.ts';

type User = 'root' | 'eve' | 'mallory';

const { processes, pem, addUser } = await useCluster({ members: 3, tls: 'required', admin: 'root' });
const clients = new Map<string, Client>();
const file = (name: string): Buffer => readFileSync(pem(name));

/** Calls one member with the certificate of a user. */
function call<Method extends DescMethodUnary>(
  user: User,
  memberId: number,
  method: Method,
  request: MessageInitShape<Method['input']>,
  address = processes.member(memberId).apiAddress,
): Promise<MessageShape<Method['output']>> {
  const place = `${user} ${address}`;
  const client =
    clients.get(place) ??
    new Client(
      address.replace('127.0.0.1', 'localhost'),
      credentials.createSsl(file('ca'), file(`user-${user}-key`), file(`user-${user}`)),
    );
  clients.set(place, client);
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest<MessageInitShape<Method['input']>, MessageShape<Method['output']>>(
      `/${method.parent.typeName}/${method.name}`,
      (message) => Buffer.from(toBinary(method.input, create(method.input, message as never))),
      (bytes) => fromBinary(method.output, bytes) as MessageShape<Method['output']>,
      request,
      new Metadata(),
      { deadline: Date.now() + 30_000 },
      (error, response) => (error === null ? resolve(response!) : reject(error)),
    );
  });
}

/** The gRPC status of a call. */
async function codeOf(pending: Promise<unknown>): Promise<status> {
  return pending.then(
    () => status.OK,
    (error: ServiceError) => error.code,
  );
}

const grantOf = (subject: string, role: string, environments = '') =>
  role === 'admin' ? { subject, role, namespace: '*' } : { subject, role, environments };
const give = (...grant: Parameters<typeof grantOf>) => ({ edit: { case: 'give', value: grantOf(...grant) } }) as const;
const revoke = (...grant: Parameters<typeof grantOf>) => ({ edit: { case: 'revoke', value: grantOf(...grant) } }) as const;
const strong = { consistency: Consistency.STRONG };
const write = (user: User, memberId: number, environment: string, value: string) =>
  call(user, memberId, Environments.method.write, {
    operations: [{ environment, action: { case: 'set', value: { createIfAbsent: true, variables: [{ name: 'N', value }] } } }],
  });

atEnd(() => clients.forEach((client) => client.close()));
for (const name of ['eve', 'mallory']) await addUser(name);
for (const environment of ['payments/prod', 'payroll/prod']) await write('root', 1, environment, '0');

test('all clients can do everything until an administrator switches access control on', async () => {
  expect(await codeOf(call('mallory', 2, Environments.method.get, { name: 'payments/prod' }))).toBe(status.OK);
  const on = { edit: { case: 'setMode', value: AccessMode.ON } } as const;
  expect(await codeOf(call('root', 2, Access.method.change, { edits: [on] }))).toBe(status.PERMISSION_DENIED);
  await call('root', 2, Access.method.change, { edits: [give('root', 'admin'), on] });
  for (const { id } of processes.members) {
    const read = { name: 'payments/prod', options: strong };
    expect(await codeOf(call('mallory', id, Environments.method.get, read))).toBe(status.PERMISSION_DENIED);
    expect(await codeOf(call('mallory', id, Cluster.method.status, {}))).toBe(status.PERMISSION_DENIED);
    expect(await codeOf(call('root', id, Environments.method.get, read))).toBe(status.OK);
  }
});

test('strong reads on all members see a grant and a revocation at once', async () => {
  for (let round = 0; round < 20; round++) {
    const at = (round % 3) + 1;
    const read = { name: 'payments/prod', options: strong };
    const everywhere = (name: string) =>
      Promise.all(processes.members.map(({ id }) => codeOf(call('eve', id, Environments.method.get, { ...read, name }))));
    await call('root', at, Access.method.change, { edits: [give('eve', 'viewer', 'payments/')] });
    expect(await everywhere('payments/prod')).toEqual([status.OK, status.OK, status.OK]);
    await call('root', at, Access.method.change, { edits: [revoke('eve', 'viewer', 'payments/')] });
    expect(new Set(await everywhere('payments/prod'))).toEqual(new Set([status.PERMISSION_DENIED]));
  }
});

test('no write succeeds after the revocation of its right, and other writers continue', async () => {
  await call('root', 1, Access.method.change, { edits: [give('eve', 'editor', 'payments/')] });
  let revokedAt = Infinity;
  const late: string[] = [];
  const over = new AbortController();
  const writing = async (user: User, memberId: number, environment: string): Promise<number> => {
    let done = 0;
    while (!over.signal.aborted) {
      const isLate = performance.now() > revokedAt;
      const code = await codeOf(write(user, memberId, environment, String(done)));
      if (code === status.OK) done++;
      if (user === 'eve' && isLate && code === status.OK) late.push(`member ${memberId}`);
      if (user === 'root' && code !== status.OK) late.push(`root got ${status[code]}`);
    }
    return done;
  };
  const writers = processes.members.flatMap(({ id }) => [
    writing('eve', id, `payments/w${id}`),
    writing('root', id, `payroll/w${id}`),
  ]);
  for (let round = 0; round < 10; round++) await write('root', 1, 'payroll/prod', String(round));
  await call('root', 2, Access.method.change, { edits: [revoke('eve', 'editor', 'payments/')] });
  revokedAt = performance.now();
  for (let round = 0; round < 10; round++) await write('root', 1, 'payroll/prod', String(round));
  over.abort();
  const counts = await Promise.all(writers);
  expect(late).toEqual([]);
  expect(Math.min(...counts)).toBeGreaterThan(0);
});

test('a user of the machine of a member can become an administrator, which raises an alarm', async () => {
  const { dataDir } = processes.member(3);
  const server = [process.execPath, bundledMember, 'access', 'grant', 'mallory', 'admin', '--data-dir', dataDir, '--for'];
  expect(await attemptProgram([...server, '2d'])).toMatchObject({ exitCode: 2 });
  const { stdout } = await runProgram([...server, '1h']);
  expect(stdout).toContain('mallory is an administrator for 1h');
  const { alarms } = await call('mallory', 3, Cluster.method.alarms, {});
  expect(alarms.map(({ kind, memberId }) => [kind, memberId])).toEqual([[AlarmKind.EMERGENCY_ACCESS, 3n]]);
  const { grants } = await call('mallory', 1, Access.method.whoAmI, {});
  expect(grants).toMatchObject([{ subject: 'mallory', role: 'admin', givenBy: 'member 3', reason: 'emergency access' }]);
});

test('a new cluster with a first administrator serves no other client', async () => {
  const flags = [
    `--tls-ca=${pem('ca')}`,
    `--tls-cert=${pem('member-1')}`,
    `--tls-key=${pem('member-1-key')}`,
    '--first-admin=root',
  ];
  const { addresses } = await useCluster({ flags });
  expect(await codeOf(call('eve', 1, Environments.method.list, {}, addresses))).toBe(status.PERMISSION_DENIED);
  const { mode, grants } = await call('root', 1, Access.method.show, {}, addresses);
  expect([mode, grants.map(({ subject }) => subject)]).toEqual([AccessMode.ON, ['root']]);
});
