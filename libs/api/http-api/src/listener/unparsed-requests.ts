import { createServer, type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

import { limits } from '../limits.ts';
import type { OpenConnection } from './connections.ts';

/** An error of the event `clientError`. */
export interface ParserError extends NodeJS.ErrnoException {
  readonly rawPacket?: Buffer;
}

/** As Node.js responds without a listener for `clientError`. All other errors get 400. */
const statusByCode: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};

const list = 'LIST';
const headEnd = '\r\n\r\n';
const listAdvice = JSON.stringify({
  errors: [
    'REQUEST_UNSUPPORTED: this request with the method LIST cannot be read. Use GET with ?list=true, or strict_http in hvac',
  ],
});

/**
 * Responds to what the parser of HTTP/1.1 refuses. That includes the method LIST of Vault's clients, so a second parser reads such a
 * request as a GET. The first parser does not recover, and the connection ends after the response.
 */
export class UnparsedRequests {
  /** Never listens. */
  readonly #parser = createServer({ maxHeaderSize: limits.headerBytesMax });
  readonly #connectionsByStream = new WeakMap<Duplex, OpenConnection>();
  /** The parser repeats its error for all further input. */
  readonly #handled = new WeakSet<Socket>();

  constructor(receive: (request: IncomingMessage, response: ServerResponse, open: OpenConnection) => void) {
    this.#parser.on('request', (request, response) => {
      request.method = list;
      receive(request, response.setHeader('connection', 'close'), this.#connectionsByStream.get(request.socket)!);
    });
  }

  /** `open` is undefined if the handshake of TLS has failed. */
  handle({ code = '', rawPacket }: ParserError, socket: Socket, open: OpenConnection | undefined): void {
    if (open === undefined || !socket.writable) return void socket.destroy();
    if (this.#handled.has(socket)) return;
    const isList = code === 'HPE_INVALID_METHOD' && rawPacket?.toString('latin1', 0, list.length + 1) === `${list} `;
    const responses = [...open.requests].map(({ response }) => response);
    // Responses must stay in order. A client can have the whole last one before Node.js reports its end.
    const isNext = responses.length <= 1 && responses.every((response) => response?.writableEnded);
    if (isList && isNext && rawPacket.includes(headEnd)) return this.#serveList(rawPacket, socket, open);
    if ((isList && isNext) || !responses.some((response) => response?.headersSent))
      socket.write(responseOf(statusByCode[code] ?? 400, isList ? listAdvice : ''));
    socket.destroy();
  }

  #serveList(packet: Buffer, socket: Socket, open: OpenConnection): void {
    const stream = new Duplex({
      read: () => undefined,
      write: (part: Buffer, _encoding, done) => void socket.write(part, () => done()),
      final: () => socket.destroySoon(),
    });
    this.#handled.add(socket);
    this.#connectionsByStream.set(stream, open);
    stream.once('close', () => socket.destroySoon());
    socket.once('close', () => stream.destroy());
    this.#parser.emit('connection', stream);
    stream.push(Buffer.concat([Buffer.from('GET'), packet.subarray(list.length, packet.indexOf(headEnd) + headEnd.length)]));
  }
}

/** A whole response, for a connection that the parser of Node.js no longer serves. */
export function responseOf(status: number, json: string): string {
  const content = json === '' ? '' : `Content-Type: application/json\r\nContent-Length: ${Buffer.byteLength(json)}\r\n`;
  return `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n${content}\r\n${json}`;
}
