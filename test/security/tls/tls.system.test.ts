import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { join } from 'node:path';
import { connect as tlsConnect } from 'node:tls';

import { type ClientOptions, connect, type EnvCliError } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { describe, expect, jest, test } from '@jest/globals';

import { securityOf } from '../../../libs/clients/client/src/connection/tls.ts';
import { useCluster } from '../../kit/cluster.ts';
import { userAt, wordsOf } from '../../kit/user.ts';

const { admin, client, folder, processes: cluster } = await useCluster({ members: 3, tls: 'required', admin: 'alice' });
const certs = join(folder, 'certs');
const others = join(folder, 'others');
await admin.run(['certs', 'create', others, '--user', 'mallory']);

function tlsOf(user: string, from = certs, ca = certs): NonNullable<ClientOptions['tls']> {
  return { caFile: join(ca, 'ca.pem'), certFile: join(from, `user-${user}.pem`), keyFile: join(from, `user-${user}-key.pem`) };
}

/** Returns the error of a failed connection attempt, or null. */
async function problemOf(options: ClientOptions, address = cluster.addresses): Promise<EnvCliError | null> {
  try {
    const other = await connect(address, { connectTimeoutMs: 3_000, ...options });
    await other.close();
    return null;
  } catch (error) {
    return error as EnvCliError;
  }
}

async function refusalMessage(options: ClientOptions): Promise<string> {
  return (await problemOf(options))?.message ?? '';
}

/**
 * Like `problemOf`, but with a timeout that is longer than the test. The test therefore fails if the client retries a refused
 * certificate.
 */
function refusalOf(tls: NonNullable<ClientOptions['tls']>, address?: string): Promise<EnvCliError | null> {
  return problemOf({ tls, connectTimeoutMs: 600_000 }, address);
}

/** Opens an HTTP/2 session to member 1, like gRPC. Resolves when the member has checked the certificate. */
async function openSession(who: NonNullable<ClientOptions['tls']>): Promise<ClientHttp2Session> {
  const [ca, cert, key] = [who.caFile, who.certFile, who.keyFile].map((path) => readFileSync(path!));
  const session = connectHttp2(`https://${cluster.member(1).apiAddress}`, { ca: ca!, cert: cert!, key: key! });
  session.on('error', () => undefined);
  await once(session, 'remoteSettings');
  return session;
}

const openssl = (line: string): unknown => execFileSync('openssl', wordsOf(line), { stdio: 'pipe', cwd: certs });

/** Lets OpenSSL sign a certificate that has only a common name. */
function issueByOpenssl(user: string, commonName: string, days = 1): void {
  openssl(
    `req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout user-${user}-key.pem -subj '/CN=${commonName}' -out user.csr`,
  );
  openssl(`x509 -req -in user.csr -CA ca.pem -CAkey ca-key.pem -days ${days} -out user-${user}.pem`);
}

/** The expiry time of a certificate in seconds since 1970. */
function endOf(name: string): number {
  return Date.parse(new X509Certificate(readFileSync(join(certs, name))).validTo) / 1_000;
}

/** The fingerprint of the certificate that a member presents to a new connection. */
async function shownBy(id: number): Promise<string> {
  const [host, port] = cluster.member(id).apiAddress.split(':');
  const socket = tlsConnect({ host: host!, port: Number(port), rejectUnauthorized: false, ALPNProtocols: ['h2'] });
  socket.on('error', () => undefined);
  await once(socket, 'secureConnect');
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
}

/** Writes on one connection and opens further ones. Clients with a certificate from before a renewal must still be accepted. */
async function loadUntil(over: AbortSignal, progress: { writes: number; readonly refused: string[] }): Promise<void> {
  while (!over.aborted) {
    await client.environments.set('load', { N: String(++progress.writes) }, { createIfAbsent: true });
    const why = progress.writes % 20 === 0 ? await refusalMessage({ tls: tlsOf('alice') }) : '';
    if (why !== '') progress.refused.push(why);
  }
}

describe('client certificates', () => {
  test('the history contains the user name of the client certificate, on every member', async () => {
    await client.environments.set('a', { X: '1' }, { createIfAbsent: true });
    for (const { apiAddress } of cluster.members) {
      const one = await connect(apiAddress, { tls: tlsOf('alice'), followLeader: false, timeoutMs: 30_000 });
      await one.environments.set('a', { X: apiAddress });
      const { environment } = await one.environments.get('a', { consistency: 'strong' });
      expect(environment.variables[0]?.value).toBe(apiAddress);
      await one.close();
    }
    const principals = new Set<string>();
    for await (const { principal } of client.environments.history('a')) principals.add(principal);
    expect([...principals]).toEqual(['alice']);
  });

  test('a user can ask for the name and the end of the certificate', async () => {
    const { principal, expireTime } = await client.access.whoAmI();
    expect(principal).toBe('alice');
    expect(expireTime!.getTime()).toBeGreaterThan(Date.now());
  });

  test('the common name is the user name if a certificate has no URI of env-cli', async () => {
    issueByOpenssl('carol', 'carol');
    const carol = await connect(cluster.addresses, { tls: tlsOf('carol') });
    await carol.environments.set('c', { X: '1' }, { createIfAbsent: true });
    for await (const { principal } of carol.environments.history('c')) expect(principal).toBe('carol');
    await carol.close();
  });

  test('a certificate cannot contain the name that mirror workers have in the history', async () => {
    issueByOpenssl('fake', 'mirror worker');
    const fake = await connect(cluster.addresses, { tls: tlsOf('fake') });
    await expect(fake.environments.get('a')).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
    await fake.close();
  });

  test('a client without a certificate is rejected immediately, with the reason', async () => {
    const refusal = await refusalOf({ caFile: join(certs, 'ca.pem') });
    expect(refusal).toMatchObject({ reason: 'CERTIFICATE_REFUSED', code: 'UNAUTHENTICATED' });
    expect(refusal?.message).toMatch(/requires a client certificate/);
    expect(refusal?.failedConnections[0]?.problem).toBe('certificate-required');
  });

  test('a client certificate of an unknown CA is rejected immediately, with the reason', async () => {
    const refusal = await refusalOf(tlsOf('mallory', others, certs));
    expect(refusal).toMatchObject({ reason: 'CERTIFICATE_REFUSED' });
    expect(refusal?.message).toMatch(/does not trust the CA that signed your certificate/);
    // The reason is the same if other members cannot be reached.
    const unusedAddress = '127.0.0.1:1';
    const away = await refusalOf(tlsOf('mallory', others, certs), `${unusedAddress},${cluster.member(2).apiAddress}`);
    expect(away).toMatchObject({
      reason: 'CERTIFICATE_REFUSED',
      message: expect.stringContaining(`${unusedAddress}: connection refused`),
    });
  });

  test('an expired client certificate is rejected', async () => {
    issueByOpenssl('old', 'old', 0);
    const refusal = await refusalOf(tlsOf('old'));
    expect(refusal).toMatchObject({ reason: 'CERTIFICATE_REFUSED' });
    expect(refusal?.message).toMatch(/your certificate \(.*user-old\.pem\) has expired, at /);
    expect(refusal?.failedConnections[0]?.problem).toBe('client-certificate');
  });

  test('a client rejects members with a certificate of an unknown CA', async () => {
    const refusal = await refusalOf(tlsOf('alice', certs, others));
    expect(refusal).toMatchObject({ reason: 'CERTIFICATE_REFUSED' });
    expect(refusal?.message).toMatch(/not signed by the given CA/);
  });

  test('a client without TLS is rejected', async () => {
    expect(await refusalMessage({})).not.toBe('');
  });

  test('the command line reads its certificates from flags and environment variables', async () => {
    const { caFile, certFile, keyFile } = tlsOf('alice') as Required<NonNullable<ClientOptions['tls']>>;
    const flags = ['--ca', caFile, '--cert', certFile, '--key', keyFile];
    expect((await userAt(cluster.addresses).run(['get', 'a', 'X', ...flags])).stdout).toContain('127.0.0.1');
    const { stdout } = (await admin.spawn('get a X').result()).expecting(0, 'get');
    expect(stdout).toContain('127.0.0.1');
  });

  test.each(['token create shop/api', 'issuer create corp --url https://127.0.0.1:1 --audience a'])(
    '"%s" says that no client can use a token while the members require certificates',
    async (line) => {
      const { stderr } = await admin.run(line);
      expect(stderr).toContain('Start them with --client-certificates optional.');
    },
  );
});

test('a client uses its previous certificate and key only while they are being replaced', () => {
  cpSync(certs, join(folder, 'replaced'), { recursive: true });
  const tls = tlsOf('alice', join(folder, 'replaced'));
  const open = (): unknown => securityOf(tls, 'localhost:1');
  open();
  const startMs = Date.now();
  cpSync(tlsOf('mallory', others).keyFile!, tls.keyFile!);
  const now = jest.spyOn(Date, 'now').mockReturnValue(startMs);
  try {
    expect(open).not.toThrow();
    now.mockReturnValue(startMs + 60_000);
    expect(open).toThrow('cannot be used together');
  } finally {
    now.mockRestore();
  }
});

describe('certificates of members', () => {
  test('metrics contain the expiry times of the certificates of the member and its peers', async () => {
    // The client of the other tests may be connected only to another member.
    const session = await openSession(tlsOf('alice'));
    const response = await fetch(`http://127.0.0.1:${cluster.member(1).metricsPort}/metrics`).finally(() => session.destroy());
    const ends = Object.fromEntries(
      [...(await response.text()).matchAll(/^env_cli_tls_certificate_end_timestamp_seconds\{use="(.*)"\} (\d+)$/gm)].map(
        ([, use, end]) => [use, Number(end)],
      ),
    );
    expect(ends).toEqual({
      'shown to clients': endOf('member-1.pem'),
      'shown to members': endOf('member-1.pem'),
      authority: endOf('ca.pem'),
      client: expect.any(Number),
      member: Math.min(endOf('member-2.pem'), endOf('member-3.pem')),
    });
    expect(ends['client']).toBeGreaterThan(Date.now() / 1_000);
  });

  test('certificates of members can be replaced under load without a failed call', async () => {
    const before = await shownBy(1);
    const over = new AbortController();
    const progress = { writes: 0, refused: [] as string[] };
    const load = loadUntil(over.signal, progress);
    await admin.run(['certs', 'create', certs, '--user', 'alice', '--renew']);
    for (const id of [1, 2, 3]) cluster.signal(id, 'SIGHUP');
    await until(async () => (await shownBy(1)) !== before);
    const goal = progress.writes + 60;
    await until(() => progress.writes >= goal, 60_000);
    over.abort();
    await load;
    expect(progress.refused).toEqual([]);
    // After a restart, members accept each other with the new certificates.
    await cluster.end(2, 'SIGKILL');
    cluster.startMember(2);
    await cluster.ready();
    expect((await client.cluster.members()).members.map(({ connected }) => connected)).toEqual([true, true, true]);
  });

  test('a member keeps its certificate if the new file is invalid, and logs the problem', async () => {
    const shown = await shownBy(3);
    const path = join(certs, 'member-3.pem');
    cpSync(path, `${path}.kept`);
    cluster.member(3).log = '';
    writeFileSync(path, 'no certificate');
    await until(() => cluster.member(3).log.includes('contains no readable certificate'), 30_000);
    expect(await shownBy(3)).toBe(shown);
    cpSync(join(certs, 'member-2.pem'), path);
    await until(() => /does not belong to the certificate/.test(cluster.member(3).log), 30_000);
    expect(await shownBy(3)).toBe(shown);
    cpSync(`${path}.kept`, path);
    expect(cluster.member(3).log).toContain('The member continues with the previous certificate');
  });

  test('a member does not start with the certificate of another member', async () => {
    await cluster.end(3, 'SIGTERM');
    for (const part of ['', '-key']) {
      cpSync(join(certs, `member-3${part}.pem`), join(certs, `kept${part}.pem`));
      cpSync(join(certs, `member-2${part}.pem`), join(certs, `member-3${part}.pem`));
    }
    cluster.member(3).log = '';
    cluster.startMember(3);
    expect(await cluster.exited(3)).toBe(5);
    expect(cluster.member(3).log).toMatch(/belongs to member 2, but this is member 3/);
    for (const part of ['', '-key']) cpSync(join(certs, `kept${part}.pem`), join(certs, `member-3${part}.pem`));
    cluster.startMember(3);
    await cluster.ready();
  });
});

describe('open connections', () => {
  test('a connection ends when its CA is no longer trusted, and a client with a new certificate can continue', async () => {
    const alice = await openSession(tlsOf('alice'));
    const own = readFileSync(join(certs, 'ca.pem'));
    writeFileSync(join(certs, 'ca.pem'), Buffer.concat([own, readFileSync(join(others, 'ca.pem'))]));
    for (const id of [1, 2, 3]) cluster.signal(id, 'SIGHUP');
    const files = join(folder, 'files');
    mkdirSync(files);
    for (const part of ['', '-key']) cpSync(join(others, `user-mallory${part}.pem`), join(files, `user-bob${part}.pem`));
    for (const { apiAddress } of cluster.members)
      await until(async () => (await problemOf({ tls: tlsOf('mallory', others, certs) }, apiAddress)) === null);
    // Two clients have certificates of the CA that will be removed. The files of one of them are replaced in time.
    const [bob, mallory] = await Promise.all(
      [tlsOf('bob', files, certs), tlsOf('mallory', others, certs)].map((tls) =>
        connect(cluster.addresses, { tls, timeoutMs: 60_000 }),
      ),
    );
    try {
      await mallory!.environments.set('m', { X: '1' }, { createIfAbsent: true });
      await bob!.environments.set('b', { X: '1' }, { createIfAbsent: true });
      const watch = mallory!.environments.watch({ prefix: 'm' });
      await watch.started;
      const mallorySession = await openSession(tlsOf('mallory', others, certs));
      for (const part of ['', '-key']) cpSync(join(certs, `user-alice${part}.pem`), join(files, `user-bob${part}.pem`));
      const closed = once(mallorySession, 'close');
      cluster.member(1).log = '';
      writeFileSync(join(certs, 'ca.pem'), own);
      for (const id of [1, 2, 3]) cluster.signal(id, 'SIGHUP');
      await closed;
      expect(cluster.member(1).log).toContain(
        'a connection of mallory was closed: its certificate was not signed by a trusted CA',
      );

      const outcome = async (): Promise<string> =>
        mallory!.environments.set('m', { X: '2' }).then(
          () => 'done',
          ({ reason }: EnvCliError) => reason,
        );
      let last = await outcome();
      // This member can reload its files slightly later than member 1.
      while (last === 'done') last = await outcome();
      expect(['CERTIFICATE_REFUSED', 'OUTCOME_UNKNOWN']).toContain(last);
      expect(await outcome()).toBe('CERTIFICATE_REFUSED');
      await bob!.environments.set('b', { X: '2' });
      expect(alice.closed).toBe(false);
      // The members still trust each other.
      expect((await client.cluster.members()).members.map(({ connected }) => connected)).toEqual([true, true, true]);
      alice.destroy();
    } finally {
      await Promise.all([bob, mallory].map((each) => each!.close()));
    }
  });
});
