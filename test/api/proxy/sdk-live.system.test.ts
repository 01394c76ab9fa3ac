// The whole suite of the SDK, with gRPC inside a WebSocket.

import { serveFakeMembersInWebSockets } from './web-socket-members.ts';

serveFakeMembersInWebSockets();
await import('../../../libs/clients/client/src/live/live.system.test.ts');
