import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { type ClientHttp2Session, connect, type ServerHttp2Session } from 'node:http2';
import { join } from 'node:path';
import { connect as tlsConnect, type TLSSocket } from 'node:tls';

import { Server } from '@grpc/grpc-js';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { TestAuthority } from '../../testing/certificates.ts';
import { certificatesIn, trustedUntilMs } from './certificate-chain.ts';
import type { Authorities } from './certificate-identity.ts';
import { InboundConnections } from './inbound-connections.ts';
import type { TlsPaths } from './tls-files.ts';
import { TlsIdentity } from './tls-identity.ts';

const folder = useFolder();
let own: TestAuthority;
let other: TestAuthority;
let member: TlsPaths;
let alice: TlsPaths;
let mallory: TlsPaths;
const both = join(folder, 'both.pem');

const certificateOf = ({ certFile }: Pick<TlsPaths, 'certFile'>): X509Certificate => new X509Certificate(readFileSync(certFile));
const authoritiesOf = (...all: readonly TestAuthority[]): X509Certificate[] =>
  certificatesIn(Buffer.concat(all.map(({ caFile }) => readFileSync(caFile))));
const endMs = (certificate: X509Certificate): number => Date.parse(certificate.validTo);

beforeAll(() => {
  own = new TestAuthority(folder, 'own');
  other = new TestAuthority(folder, 'other');
  member = own.issue('member-1', 'URI:env-cli://member/1,IP:127.0.0.1');
  alice = own.issue('alice', 'URI:env-cli://principal/alice', 10);
  mallory = other.issue('mallory', 'URI:env-cli://principal/mallory');
  chmodSync(member.keyFile, 0o600);
  writeFileSync(both, Buffer.concat([own, other].map(({ caFile }) => readFileSync(caFile))));
});

describe('the trust in a certificate chain', () => {
  test('a certificate chain is trusted until the first certificate expires, including that of the CA', () => {
    const certificate = certificateOf(alice);
    expect(trustedUntilMs([certificate], authoritiesOf(other, own))).toBe(endMs(certificate));
    const brief = new TestAuthority(folder, 'brief', { days: 1 });
    const outliving = certificateOf(brief.issue('outliving', 'DNS:a'));
    expect(trustedUntilMs([outliving], authoritiesOf(brief))).toBe(endMs(authoritiesOf(brief)[0]!));
  });

  test('a certificate chain is trusted no longer than its intermediate certificates', () => {
    const between = new TestAuthority(folder, 'between', { days: 2, by: own });
    const chain = [certificateOf(between.issue('leaf', 'DNS:a')), ...authoritiesOf(between)];
    expect(trustedUntilMs(chain, authoritiesOf(own))).toBe(endMs(chain[1]!));
    expect(trustedUntilMs(chain.slice(0, 1), authoritiesOf(own))).toBe(0);
  });

  test('a certificate chain is not trusted because of a CA with the same name but another key', () => {
    const otherFolder = mkdtempSync(join(folder, 'elsewhere-'));
    const namesake = new TestAuthority(otherFolder, 'own');
    expect(trustedUntilMs([certificateOf(alice)], authoritiesOf(namesake))).toBe(0);
    expect(trustedUntilMs([certificateOf(alice)], authoritiesOf(namesake, own))).toBeGreaterThan(0);
    expect(trustedUntilMs([], authoritiesOf(own))).toBe(0);
  });
});

function shownBy({ certFile, keyFile }: TlsPaths) {
  return { ca: readFileSync(own.caFile), cert: readFileSync(certFile), key: readFileSync(keyFile) };
}

/** CAs that can sign the certificates of members and of clients. */
function trusted(...all: readonly TestAuthority[]): Authorities {
  const members = authoritiesOf(...all);
  return { members, clients: members, domains: new Map() };
}

describe('an open TLS connection', () => {
  let identity: TlsIdentity;
  let server: Server;
  let port: number;
  let connections: InboundConnections;
  const messages: string[] = [];
  const sessions: ClientHttp2Session[] = [];
  const sockets: TLSSocket[] = [];

  beforeEach(async () => {
    messages.length = 0;
    // The server trusts both CAs, as during a change of the CA.
    identity = new TlsIdentity({ ...member, caFile: both }, { memberId: 1, log: () => undefined });
    server = new Server();
    connections = new InboundConnections((message) => messages.push(message));
    connections.guard(server);
    port = await new Promise((resolve, reject) => {
      server.bindAsync('127.0.0.1:0', identity.server, (error, bound) => (error === null ? resolve(bound) : reject(error)));
    });
  });
  afterEach(() => {
    for (const each of [...sessions.splice(0), ...sockets.splice(0)]) each.destroy();
    server.forceShutdown();
    identity.stop();
  });

  /** Completes only the TLS handshake. */
  async function handshake(options: object): Promise<TLSSocket> {
    const socket = tlsConnect({ host: '127.0.0.1', port, ALPNProtocols: ['h2'], ...shownBy(alice), ...options });
    sockets.push(socket);
    await once(socket, 'secureConnect');
    return socket;
  }

  /** Connects like a gRPC client. Resolves after the server has verified the certificate and sent its settings. */
  async function session(who: TlsPaths): Promise<ClientHttp2Session> {
    const opened = connect(`https://127.0.0.1:${port}`, shownBy(who));
    opened.on('error', () => undefined);
    sessions.push(opened);
    await once(opened, 'remoteSettings');
    return opened;
  }

  test('a connection is closed after the certificate of the client has expired, and not earlier', async () => {
    const [a, m] = [await session(alice), await session(mallory)];
    const authorities = trusted(own, other);
    connections.closeUntrusted(authorities, endMs(certificateOf(alice)));
    expect(messages).toEqual([]);
    const closed = once(a, 'close');
    connections.closeUntrusted(authorities, endMs(certificateOf(alice)) + 1);
    await closed;
    expect(messages).toEqual(['a connection of alice was closed: its certificate has expired']);
    expect(m.closed).toBe(false);
  });

  test('a connection is closed when the CA of its certificate is no longer trusted', async () => {
    const [a, m] = [await session(alice), await session(mallory)];
    const closed = once(m, 'close');
    connections.closeUntrusted(trusted(own), Date.now());
    await closed;
    expect(messages).toEqual(['a connection of mallory was closed: its certificate was not signed by a trusted CA']);
    expect(a.closed).toBe(false);
  });

  test('the earliest expiry time is reported separately for the certificates of clients and of members', async () => {
    const authorities = trusted(own, other);
    expect(connections.firstEndMs('clients', authorities)).toBeNull();
    await Promise.all([session(alice), session(mallory)]);
    expect(connections.firstEndMs('clients', authorities)).toBe(endMs(certificateOf(alice)));
    expect(connections.firstEndMs('members', authorities)).toBeNull();
    await session(member);
    expect(connections.firstEndMs('members', authorities)).toBe(endMs(certificateOf(member)));
  });

  test('the certificate of a connection is parsed once for all its calls, and a change of the CAs cannot change its name', async () => {
    await session(alice);
    const [connection] = server['sessions'].keys() as Iterable<ServerHttp2Session>;
    const authorities = trusted(own);
    const proved = connections.identityOf(connection!, authorities);
    expect(proved).toMatchObject({ principal: 'alice', endMs: endMs(certificateOf(alice)) });
    expect(connections.identityOf(connection!, authorities)).toBe(proved);
    const withoutClients = { ...authorities, clients: [] };
    expect(connections.identityOf(connection!, withoutClients)).toEqual({ ...proved, trustedUntilMs: 0 });
  });

  test('a TLS session cannot be resumed without a new verification of the certificate', async () => {
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3']) {
      const first = await handshake({ maxVersion });
      // The first data of the server follows the ticket for a later session.
      await once(first, 'data');
      const savedSession = first.getSession();
      first.destroy();
      const second = await handshake({ maxVersion, session: savedSession });
      expect([maxVersion, second.isSessionReused()]).toEqual([maxVersion, false]);
    }
  });
});
