import { constants, type X509Certificate } from 'node:crypto';
import type { PeerCertificate, SecureContext, TlsOptions } from 'node:tls';
import { createSecureContext } from 'node:tls';

import type { PeerSecurity, SecuredCall } from '@env-cli/peers-grpc';
import { type ChannelCredentials, credentials, type Server, ServerCredentials } from '@grpc/grpc-js';

import { token } from '../providers.ts';
import { certificatesIn, trustedUntilMs, chainOf, withRoot } from './certificate-chain.ts';
import { type Authorities, type CertificateIdentity, noCertificate } from './certificate-identity.ts';
import { memberOf } from './certificate-names.ts';
import { type ClientAuthorities, type ClientAuthorityPaths, filesOf, readClientAuthorities } from './client-authorities.ts';
import { type ClientUses, type InboundConnection, InboundConnections } from './inbound-connections.ts';
import { whyPeersReject } from './peer-trust.ts';
import { readTls, fileStampOf, type TlsMaterial, type TlsPaths, TlsProblem } from './tls-files.ts';

/** Milliseconds between two checks of the files and of open connections. */
const checkIntervalMs = 1_000;
/** The log warns about a certificate that expires within this time. */
const warnBeforeMs = 14 * 86_400_000;

/** TLS 1.2 is the oldest secure version (RFC 8996). Both sides use 1.3 if they support it. */
const minVersion = 'TLSv1.2';

export interface TlsIdentityOptions {
  readonly memberId: number;
  /** Whether the server accepts connections without a trusted certificate. Defaults to `required`. */
  readonly clientCertificates?: 'required' | 'optional';
  /** The CAs of clients. By default, they are the CAs of the members. */
  readonly clientAuthorities?: ClientAuthorityPaths;
  readonly log: (level: 'info' | 'warn' | 'error', message: string) => void;
}

/** The CAs of the members sign the certificates of clients too. */
const defaultClientAuthorities: ClientAuthorityPaths = { caFile: null, domainFiles: new Map() };

/** The state of an outgoing connection. */
interface DialedChannel {
  readonly context: SecureContext;
  /** The certificate chain of the server, its own certificate first. Empty before the handshake. */
  chain: readonly X509Certificate[];
}

/** The contents of all files. */
interface TlsFiles {
  readonly own: TlsMaterial;
  readonly clients: ClientAuthorities;
}

/** Server credentials that can change while the server runs. Open connections stay, and new ones use the new certificate. */
class ReloadableCredentials extends ServerCredentials {
  constructor(files: TlsFiles, rejectUnauthorized: boolean) {
    super({ requestCert: true, rejectUnauthorized }, serverContextOf(files));
  }

  reload(files: TlsFiles): void {
    this.updateSecureContextOptions(serverContextOf(files));
  }

  override _equals(other: ServerCredentials): boolean {
    return this === other;
  }
}

function contextOf({ ca, cert, key }: TlsMaterial) {
  // OpenSSL does not verify the certificate again when a session resumes, so that an expired certificate would be accepted.
  return { ca, cert, key, minVersion, secureOptions: constants.SSL_OP_NO_TICKET } as const;
}

/** Accepts the certificates of members and clients. `identityIn` decides which names they prove. */
function serverContextOf({ own, clients }: TlsFiles) {
  const newLine = Buffer.from('\n');
  return contextOf({
    ...own,
    cert: withRoot(own),
    ca: Buffer.concat([own.ca, ...filesOf(clients).flatMap(({ pem }) => [newLine, pem])]),
  });
}

function hasSameFiles(some: ClientAuthorities, others: ClientAuthorities): boolean {
  const [files, otherFiles] = [filesOf(some), filesOf(others)];
  return files.every(({ pem }, at) => pem.equals(otherFiles[at]!.pem));
}

function authoritiesIn({ own, clients }: TlsFiles): Authorities {
  const members = certificatesIn(own.ca);
  const domains = new Map([...clients.domains].map(([domain, { certificates }]) => [domain, certificates]));
  return { members, clients: clients.clients?.certificates ?? members, domains };
}

/**
 * The certificate of this member and its trusted CAs, for connections with clients and members.
 *
 * The files are checked once a second. New connections use changed files. Invalid files are logged and ignored. Connections are
 * closed within a second after the certificate of the other side expired or its CA was removed.
 */
export class TlsIdentity implements PeerSecurity {
  readonly server: ServerCredentials;
  readonly #paths: TlsPaths;
  readonly #options: TlsIdentityOptions;
  readonly #serverCredentials: ReloadableCredentials;
  readonly #timer: NodeJS.Timeout;
  readonly #reloadListeners = new Set<(material: TlsMaterial) => void>();
  readonly #serverListeners = new Set<(options: TlsOptions) => void>();
  readonly #inbound: InboundConnections;
  readonly #dialed = new WeakMap<ChannelCredentials, DialedChannel>();
  #files: TlsFiles;
  #authorities: Authorities;
  #context: SecureContext;
  #stamp: string;

  /** Throws {@link TlsProblem} if the files cannot be used. */
  constructor(paths: TlsPaths, options: TlsIdentityOptions) {
    this.#paths = paths;
    this.#options = options;
    this.#stamp = this.#currentStamp();
    this.#files = this.#firstFiles();
    this.#context = createSecureContext(contextOf(this.#files.own));
    this.#serverCredentials = new ReloadableCredentials(this.#files, options.clientCertificates !== 'optional');
    this.server = this.#serverCredentials;
    this.#authorities = authoritiesIn(this.#files);
    this.#inbound = new InboundConnections((message) => options.log('warn', message));
    this.#warnOfProblems();
    this.#timer = setInterval(() => {
      if (this.#currentStamp() !== this.#stamp) this.reload();
      this.#inbound.closeUntrusted(this.#authorities, Date.now());
    }, checkIntervalMs);
    this.#timer.unref();
  }

  get material(): TlsMaterial {
    return this.#files.own;
  }

  /** The CAs that sign only certificates of clients. SPIFFE replaces those of its domains by itself, so they are omitted. */
  get clientCa(): Buffer | undefined {
    return this.#files.clients.clients?.pem;
  }

  /** The CAs that sign the certificates of members. */
  get memberAuthorities(): readonly X509Certificate[] {
    return this.#authorities.members;
  }

  clientUses(nowMs: number): ClientUses {
    return this.#inbound.clientUses(this.#authorities, nowMs);
  }

  /** Calls `listener` after a change of the certificate. */
  onReloaded(listener: (material: TlsMaterial) => void): void {
    this.#reloadListeners.add(listener);
  }

  /** The settings of {@link server}, for a server of Node.js. */
  get serverOptions(): TlsOptions {
    return {
      ...serverContextOf(this.#files),
      requestCert: true,
      rejectUnauthorized: this.#options.clientCertificates !== 'optional',
    };
  }

  /** Calls `listener` after a change of the certificate or of the CAs of clients. */
  onServerReloaded(listener: (options: TlsOptions) => void): void {
    this.#serverListeners.add(listener);
  }

  /** Reads the files immediately. */
  reload(): void {
    this.#stamp = this.#currentStamp();
    const previous = this.#files;
    const own = this.#currentMaterial();
    const kept = (problem: TlsProblem): void => this.#logKept(problem, 'CAs');
    const clients = readClientAuthorities(this.#clientPaths, certificatesIn(own.ca), { authorities: previous.clients, kept });
    // The file also contains intermediate certificates, which can change alone.
    const hasNewCertificate = !own.cert.equals(previous.own.cert) || !own.ca.equals(previous.own.ca);
    if (!hasNewCertificate && hasSameFiles(clients, previous.clients)) return;
    this.#files = { own, clients };
    this.#authorities = authoritiesIn(this.#files);
    this.#serverCredentials.reload(this.#files);
    for (const listener of this.#serverListeners) listener(this.serverOptions);
    if (!hasNewCertificate) {
      this.#options.log('info', 'new CAs of clients are in use');
      return;
    }
    this.#context = createSecureContext(contextOf(own));
    for (const listener of this.#reloadListeners) listener(own);
    this.#options.log('info', `a new certificate is in use, valid until ${new Date(own.validToMs).toISOString()}`);
    this.#warnOfProblems();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  dial(memberId: number): ChannelCredentials {
    return this.#channel((found) => found === memberId, `member ${memberId}`);
  }

  /** Credentials for a new connection to the API of any member. */
  dialAny(): ChannelCredentials {
    return this.#channel((found) => found !== null, 'a member');
  }

  callerOf(call: SecuredCall): number | null {
    return memberOf(call.getAuthContext().sslPeerCertificate ?? {});
  }

  /** Returns what the certificate of an incoming connection proves. A closed connection proves nothing. */
  identityOf(session: InboundConnection | undefined): CertificateIdentity {
    return session === undefined ? noCertificate : this.#inbound.identityOf(session, this.#authorities);
  }

  guard(server: Server): void {
    this.#inbound.guard(server);
  }

  guardConnections(connections: () => Iterable<InboundConnection>): void {
    this.#inbound.guardConnections(connections);
  }

  /**
   * Whether an open connection can stay in use: this member still has the same certificate, and it still trusts the other side.
   */
  isCurrent(dialed: ChannelCredentials): boolean {
    return this.#dialed.get(dialed)?.context === this.#context && this.untrustedReason(dialed) === null;
  }

  untrustedReason(dialed: ChannelCredentials): string | null {
    const { chain = [] } = this.#dialed.get(dialed) ?? {};
    // The handshake has not finished.
    if (chain.length === 0) return null;
    const untilMs = trustedUntilMs(chain, this.#authorities.members);
    if (Date.now() <= untilMs) return null;
    return untilMs === 0 ? 'its certificate was not signed by a trusted CA' : 'its certificate has expired';
  }

  /**
   * Returns the expiry times of the certificates in use, in seconds since 1970, for /metrics. `shownTo` names the side to which
   * this thread presents the member's certificate.
   */
  figures(shownTo: 'clients' | 'members'): Record<string, number> {
    const { members, clients } = this.#authorities;
    const authorityMs = Math.min(...[...members, ...clients].map(({ validTo }) => Date.parse(validTo)));
    const ends = {
      [`shown to ${shownTo}`]: this.material.validToMs,
      ...(shownTo === 'clients' && { authority: authorityMs }),
      ...(shownTo === 'clients' && { client: this.#inbound.firstEndMs('clients', this.#authorities) }),
      ...(shownTo === 'members' && { member: this.#inbound.firstEndMs('members', this.#authorities) }),
    };
    const figures: Record<string, number> = {};
    for (const [use, endMs] of Object.entries(ends))
      if (endMs !== null) figures[`tls_certificate_end_timestamp_seconds{use="${use}"}`] = Math.floor(endMs / 1_000);
    return figures;
  }

  get #clientPaths(): ClientAuthorityPaths {
    return this.#options.clientAuthorities ?? defaultClientAuthorities;
  }

  #firstFiles(): TlsFiles {
    const own = readTls(this.#paths, this.#options.memberId, Date.now());
    return { own, clients: readClientAuthorities(this.#clientPaths, certificatesIn(own.ca)) };
  }

  /** Reads the files of this member. If they cannot be used, returns the previous contents. */
  #currentMaterial(): TlsMaterial {
    try {
      return readTls(this.#paths, this.#options.memberId, Date.now());
    } catch (error) {
      if (!(error instanceof TlsProblem)) throw error;
      this.#logKept(error, 'certificate');
      return this.material;
    }
  }

  #logKept({ message }: TlsProblem, what: 'certificate' | 'CAs'): void {
    this.#options.log('error', `${message}. The member continues with the previous ${what}`);
  }

  #currentStamp(): string {
    const { caFile, certFile, keyFile } = this.#paths;
    const { caFile: clientCaFile, domainFiles } = this.#clientPaths;
    return fileStampOf([caFile, certFile, keyFile, ...(clientCaFile === null ? [] : [clientCaFile]), ...domainFiles.values()]);
  }

  /** Members identify each other by their ids, because host names can change. */
  #channel(isWanted: (member: number | null) => boolean, wanted: string): ChannelCredentials {
    const context = this.#context;
    const shown: DialedChannel = { context, chain: [] };
    const checkServerIdentity = (_name: string, certificate: PeerCertificate): Error | undefined => {
      const found = memberOf(certificate);
      shown.chain = chainOf(certificate);
      if (isWanted(found)) return undefined;
      return new Error(
        `the server presents the certificate of ${found === null ? 'no member' : `member ${found}`}, but ${wanted} is expected`,
      );
    };
    const dialed = credentials.createFromSecureContext(context, { checkServerIdentity });
    this.#dialed.set(dialed, shown);
    return dialed;
  }

  #warnOfProblems(): void {
    const problem = whyPeersReject(this.#paths, this.material, Date.now());
    if (problem !== null) this.#options.log('warn', `other members will reject the certificate of this member: ${problem}`);
    const { validToMs } = this.material;
    if (validToMs - Date.now() < warnBeforeMs)
      this.#options.log(
        'warn',
        `the certificate ${this.#paths.certFile} expires at ${new Date(validToMs).toISOString()}. Replace it`,
      );
  }
}

/** Null without TLS: calls are then neither encrypted nor authenticated. */
export const TLS = token<TlsIdentity | null>('TLS');
