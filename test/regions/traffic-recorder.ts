import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer, type Server, type TLSSocket } from 'node:tls';

import type { Credential } from '@env-cli/certificates';

const host = '127.0.0.1';
/** The sizes of the greeting of a client and of the head of a frame (RFC 9113 §3.4, §4.1). */
const prefaceBytes = 24;
const frameHeadBytes = 9;

interface Credentials {
  readonly ca: string;
  readonly caller: Credential;
  readonly called: Credential;
}

/** Records the decrypted traffic between the regions of a test, with their own certificates. It keeps the traffic in memory. */
export class TrafficRecorder {
  readonly #servers: Server[] = [];
  readonly #directions: { readonly start: number; readonly chunks: Buffer[] }[] = [];

  /** Returns a port that leads to `port`. */
  async open(port: number, { ca, caller, called }: Credentials): Promise<number> {
    const shared = { ca, ALPNProtocols: ['h2'] };
    const server = createServer({ ...shared, cert: called.certificate, key: called.key, requestCert: true }, (inward) => {
      const outward = connect({
        ...shared,
        host,
        port,
        cert: caller.certificate,
        key: caller.key,
        checkServerIdentity: () => undefined,
      });
      this.#record(inward, outward, prefaceBytes);
      this.#record(outward, inward, 0);
    });
    this.#servers.push(server);
    await once(server.listen(0, host), 'listening');
    return (server.address() as AddressInfo).port;
  }

  /** The content of all HTTP/2 streams, one after the other, so that no frame divides a value. */
  bytes(): Buffer {
    return Buffer.concat(this.#directions.flatMap(({ start, chunks }) => payloadsOf(Buffer.concat(chunks).subarray(start))));
  }

  close(): void {
    for (const server of this.#servers) server.close();
  }

  #record(from: TLSSocket, to: TLSSocket, start: number): void {
    const chunks: Buffer[] = [];
    this.#directions.push({ start, chunks });
    from
      .setNoDelay()
      .on('error', () => undefined)
      .on('close', () => to.destroy());
    from.on('data', (chunk: Buffer) => chunks.push(chunk)).pipe(to);
  }
}

function payloadsOf(bytes: Buffer): Buffer[] {
  const frames: { readonly stream: number; readonly payload: Buffer }[] = [];
  for (let at = 0; at + frameHeadBytes <= bytes.length;) {
    const end = at + frameHeadBytes + bytes.readUIntBE(at, 3);
    frames.push({ stream: bytes.readUInt32BE(at + 5), payload: bytes.subarray(at + frameHeadBytes, end) });
    at = end;
  }
  return frames.toSorted((one, other) => one.stream - other.stream).map(({ payload }) => payload);
}
