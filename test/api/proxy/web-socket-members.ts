import { createServer } from 'node:https';
import { setDefaultCACertificates } from 'node:tls';

import { selfSigned } from '@env-cli/http/testing';
import { streamOfWebSocket, webSocketOptions } from '@env-cli/http/web-socket-stream';
import { WebSocketServer } from 'ws';

import { FakeMember } from '../../../libs/clients/client/src/testing/fake-member.ts';

/** Gives all fake members of this process an `https://` address with a trusted certificate. The suite must have its own process. */
export function serveFakeMembersInWebSockets(): void {
  const certificate = selfSigned('IP:127.0.0.1');
  setDefaultCACertificates([certificate.cert]);
  FakeMember.front = (serve) => {
    const server = createServer(certificate);
    new WebSocketServer({ ...webSocketOptions, server }).on('connection', (socket) => serve(streamOfWebSocket(socket)));
    return { server, scheme: 'https://' };
  };
}
