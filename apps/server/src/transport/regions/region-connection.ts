import { once } from 'node:events';
import { type ClientHttp2Session, connect as connectHttp2, constants } from 'node:http2';
import type { LookupFunction } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { type Received, RegionError } from '@env-cli/federation';
import { addressesOfHost } from '@env-cli/host-lookup';
import type { RegionIdentity } from '@env-cli/regions';
import { address as addressKind } from '../../base/options/kinds.ts';
import { endWithFrame, errorIn, messagesIn, pathPrefix, printable, type Reply } from './frames.ts';
import { certificateProblemOf, type RegionTls, type VerifiedPeer } from './region-tls.ts';
import { callsMax, reportSilence, sessionOptions, superviseSession } from './session.ts';

/** Shorter than the time for which a call waits, so that it can try a second address. */
const connectMsMax = 3_000;
/** The time for one IP address of a host name. The default of Node.js is too short for another continent. */
const ipAttemptMs = 1_000;
/** A new connection costs two round trips, so an unused one stays for an hour. */
const idleMsMax = 3_600_000;

export interface Dial {
  readonly name: string;
  /** `host:port`. */
  readonly address: string;
  readonly tls: RegionTls;
  readonly checkMs: number;
  /** Destroys the connection. */
  readonly signal: AbortSignal;
  /** The member has left a ping unanswered for a whole check. */
  readonly onSilent: (connection: RegionConnection) => void;
}

/** A connection to one member of another region, whose certificate has the expected name. */
export class RegionConnection {
  readonly peer: RegionIdentity;
  readonly closed: Promise<unknown>;
  /** False while the connection is too new for `onSilent`. */
  readonly reportsSilence: () => boolean;
  readonly #socket: TLSSocket;
  readonly #session: ClientHttp2Session;
  readonly #shown: string;
  readonly #repeatableCalls = new Set<AbortController>();
  #rejection: RegionError | null = null;
  readonly #keptUntilMs: number;
  #isRetired = false;
  #callCount = 0;
  #usedMs = performance.now();

  /** Rejects with a `RegionError`. */
  static async open(dial: Dial): Promise<RegionConnection> {
    const { name, address, tls } = dial;
    const { certificate } = tls;
    const socket = await handshake(dial);
    const peer = tls.peerOf(socket, certificate);
    if (typeof peer !== 'string' && peer.identity.name === name) return new RegionConnection(socket, peer, dial);
    socket.destroy();
    const problem =
      typeof peer === 'string'
        ? peer
        : `belongs to the region ${peer.identity.name}, not to ${name}. Check the name and the address`;
    throw RegionError.withNextStep('certificate', `the certificate at ${address} ${problem}`);
  }

  private constructor(socket: TLSSocket, peer: VerifiedPeer, { name, address, checkMs, onSilent }: Dial) {
    this.#socket = socket;
    this.peer = peer.identity;
    this.#shown = `the region ${name} at ${address}`;
    this.#keptUntilMs = performance.now() + checkMs;
    this.closed = new Promise((resolve) => socket.once('close', resolve));
    this.#session = connectHttp2('https://region', { ...sessionOptions, createConnection: () => socket });
    this.#session.on('error', () => socket.destroy());
    this.#session.on('goaway', (code: number, _lastStream: number, reason?: Buffer) => {
      if (code !== constants.NGHTTP2_INADEQUATE_SECURITY) return;
      this.#rejection = RegionError.withNextStep(
        'certificate',
        `${this.#shown} rejects the certificate of this region: it ${printable(String(reason))}`,
      );
    });
    const isUsed = (): boolean => this.#callCount > 0 || (!this.#isRetired && performance.now() - this.#usedMs < idleMsMax);
    superviseSession(this.#session, socket, checkMs, () => peer.isCurrent() && isUsed());
    this.reportsSilence = reportSilence(this.#session, socket, checkMs, () => {
      onSilent(this);
      for (const call of this.#repeatableCalls) call.abort();
    });
  }

  get takesCalls(): boolean {
    return !this.#isRetired && !this.#session.closed && !this.#session.destroyed;
  }

  /** Keeps the connection open for as long as a call would. */
  markUsed(): void {
    this.#usedMs = performance.now();
  }

  /** Ends the connection after its running calls. A new or full one stays, so that failures cannot multiply connections. */
  retire(): void {
    if (performance.now() >= this.#keptUntilMs && this.#callCount < callsMax) this.#isRetired = true;
  }

  /** Ends the connection and its running calls. */
  destroy(): void {
    this.#isRetired = true;
    this.#socket.destroy();
  }

  /** Throws only `RegionError`. */
  async *call(method: string, request: Buffer, signal: AbortSignal, isRepeatable: boolean): AsyncGenerator<Received> {
    if (this.#callCount >= callsMax)
      throw RegionError.withNextStep('unavailable', `${callsMax} calls wait for ${this.#shown}. Try again later`);
    const ended = new AbortController();
    const end = (): void => ended.abort();
    signal.addEventListener('abort', end);
    this.#callCount++;
    if (isRepeatable) this.#repeatableCalls.add(ended);
    let cause = '';
    try {
      signal.throwIfAborted();
      const stream = this.#session.request({ ':method': 'POST', ':path': pathPrefix + method }, { signal: ended.signal });
      stream.on('error', end);
      endWithFrame(stream, request, ended.signal).catch(end);
      let hasEnded = false;
      for await (const reply of messagesIn(stream.iterator({ destroyOnReturn: false })) as AsyncIterable<Reply | null>) {
        // Leaving before the end of the stream would send a reset.
        if (reply?.kind === 'end') hasEnded = true;
        else if (reply?.kind === 'message') yield { peer: this.peer, body: reply.body };
        else throw errorIn(reply);
      }
      if (hasEnded) return;
    } catch (error) {
      if (error instanceof RegionError) throw error;
      // The message of an unexpected error could quote a value.
      if (error instanceof Error) cause = ` (${(error as NodeJS.ErrnoException).code ?? error.name})`;
    } finally {
      this.#callCount--;
      this.#repeatableCalls.delete(ended);
      this.markUsed();
      signal.removeEventListener('abort', end);
      end();
    }
    throw (
      this.#rejection ??
      new RegionError(
        'unreached',
        signal.aborted ? `${this.#shown} did not respond in time` : `the connection to ${this.#shown} was lost${cause}`,
      )
    );
  }
}

/** Attempts share their lookups, because a slow name server would otherwise occupy the thread pool. */
const lookup: LookupFunction = (host, _options, report) =>
  void addressesOfHost(host).then((found) => report(found.length > 0 ? null : new Error('the host name is unknown'), [...found]));

async function handshake({ name, address, tls, signal }: Dial): Promise<TLSSocket> {
  const target = addressKind.schema.safeParse(address).data;
  if (target === undefined) throw new RegionError('invalid', `the address of the region ${name} must be HOST:PORT`);
  const tcp = { ...target, lookup, autoSelectFamily: true, autoSelectFamilyAttemptTimeout: ipAttemptMs };
  // Regions identify each other by the names in their certificates, and not by their hosts.
  const socket = connect({ ...tcp, ...tls.contextOptions, ALPNProtocols: ['h2'], checkServerIdentity: () => undefined });
  const stop = (): void => void socket.destroy(new Error('this member is stopping'));
  signal.addEventListener('abort', stop);
  socket
    .setNoDelay()
    .on('error', () => undefined)
    .once('close', () => signal.removeEventListener('abort', stop));
  if (signal.aborted) stop();
  const timer = setTimeout(() => socket.destroy(new Error(`no response within ${connectMsMax / 1000} s`)), connectMsMax);
  try {
    await once(socket, 'secureConnect');
    return socket;
  } catch (error) {
    socket.destroy();
    if (socket.authorizationError)
      throw RegionError.withNextStep(
        'certificate',
        `the certificate of the region ${name} at ${address} ${certificateProblemOf(socket)}`,
      );
    const { code, message } = error as NodeJS.ErrnoException;
    const cause = /^(ERR_SSL_|EPROTO)/.test(code ?? '') ? 'this is not the port of distributed.region_listen' : (code ?? message);
    throw new RegionError('unreached', `the region ${name} cannot be reached at ${address} (${cause})`);
  } finally {
    clearTimeout(timer);
  }
}
