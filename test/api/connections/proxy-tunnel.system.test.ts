import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import type { ClientRequest } from 'node:http';
import { createServer, get } from 'node:https';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { getCACertificates, setDefaultCACertificates, TLSSocket } from 'node:tls';

import { expect, test } from '@jest/globals';

import { selfSigned, TestProxy } from '../../../libs/shared/http/src/testing/index.ts';
import { TunnelAgent } from '../../../libs/shared/http/src/tunnel-agent.ts';
import { atEnd, closedAtEnd } from '../../kit/lifetime.ts';

const certificate = selfSigned('IP:127.0.0.1');

/** Collects the methods of the requests whose socket can receive a part of a handshake at the moment when they get it. */
function requestsInHandshake(): string[] {
  const methods: string[] = [];
  const onCreated = (message: unknown): void => {
    const { request } = message as { readonly request: ClientRequest };
    request.once('socket', (socket) => {
      if (socket instanceof TLSSocket && !socket.connecting && !socket.authorized) methods.push(request.method);
    });
  };
  subscribe('http.client.request.created', onCreated);
  atEnd(() => unsubscribe('http.client.request.created', onCreated));
  return methods;
}

async function connectedTo(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  return socket;
}

// Node.js would take the bytes of the handshake for a stray response, and reset the request.
test.each([
  ['new', 'no'],
  ['new', 'an http'],
  ['new', 'an https'],
  ['given', 'no'],
  ['given', 'an http'],
  ['given', 'an https'],
])('no request gets a %s connection with %s proxy during its TLS handshake', async (connection, way) => {
  const trusted = getCACertificates();
  setDefaultCACertificates([certificate.cert]);
  atEnd(() => setDefaultCACertificates(trusted));
  const server = closedAtEnd(createServer(certificate, (_request, response) => response.end()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const proxy = way === 'no' ? null : closedAtEnd(await TestProxy.start(way === 'an https' ? certificate : undefined));
  const firstPort = proxy === null ? port : Number(new URL(proxy.url).port);
  const agent = new TunnelAgent(proxy?.env ?? {}, connection === 'given' ? { socket: await connectedTo(firstPort) } : {});
  atEnd(() => agent.destroy());
  const methods = requestsInHandshake();
  await once(get({ host: '127.0.0.1', port, agent }), 'response');
  expect([methods, proxy?.reached.length ?? 1]).toEqual([[], 1]);
});
