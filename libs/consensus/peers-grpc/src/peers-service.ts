import { targetOf } from '@env-cli/host-lookup';
import { type ChannelCredentials, type ChannelOptions, Client, type MethodDefinition } from '@grpc/grpc-js';

import { receiveWindowBytes } from './receive-window.ts';

/** gRPC transfers plain bytes. The receiver decodes and validates them. */
const serialize = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
const deserialize = (bytes: Buffer): Uint8Array => bytes;

function method(name: string, streams: boolean): MethodDefinition<Uint8Array, Uint8Array> {
  return {
    path: `/envcli.peers.v1.Peers/${name}`,
    requestStream: streams,
    responseStream: streams,
    requestSerialize: serialize,
    requestDeserialize: deserialize,
    responseSerialize: serialize,
    responseDeserialize: deserialize,
  };
}

/**
 * The gRPC methods between members. Not a public API. `writePeerMessage` and the other files of this folder define the messages.
 *
 * Every stream begins with the caller's hello and the reply.
 * - `Messages`: frames of Raft messages in one direction, reports of consumed bytes in the other.
 * - `Forward`: batches of commands, and the replies to them.
 * - `Snapshot`: the caller sends a snapshot.
 * - `Fetch`: the caller receives a snapshot, to repair its state.
 */
export const peersService = {
  Hello: method('Hello', false),
  Messages: method('Messages', true),
  Forward: method('Forward', true),
  Snapshot: method('Snapshot', true),
  Fetch: method('Fetch', true),
};

/** Maximum size of a frame: the largest entry (4 MiB) with its overhead. A larger frame ends its stream. */
export const frameBytesMax = 6 * 1024 * 1024;

export const transportOptions: ChannelOptions = {
  'grpc.max_receive_message_length': frameBytesMax,
  'grpc.max_send_message_length': frameBytesMax,
  // A failed host sends no reset. Without pings its connections would stay open for hours.
  'grpc.keepalive_time_ms': 5_000,
  'grpc.keepalive_timeout_ms': 3_000,
  'grpc-node.flow_control_window': receiveWindowBytes,
};

/** The server name in TLS. A certificate names the member id and not the address, so this is never a real host name. */
const serverName = 'member.invalid';

/** Creates a client with a separate connection, so that a snapshot or many forwards cannot delay a heartbeat. */
export function dialClient(address: string, credentials: ChannelCredentials): Client {
  return new Client(targetOf(address), credentials, {
    ...transportOptions,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.ssl_target_name_override': serverName,
    'grpc.enable_http_proxy': 0,
    'grpc.enable_retries': 0,
    'grpc.service_config_disable_resolution': 1,
  });
}
