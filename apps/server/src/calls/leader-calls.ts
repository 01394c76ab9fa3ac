import { create, type DescMessage, fromBinary, type MessageShape, toBinary } from '@bufbuild/protobuf';
import type { Identity } from '@env-cli/access';
import { targetOf } from '@env-cli/host-lookup';
import { receiveWindowBytes } from '@env-cli/peers-grpc';
import { StatusSchema } from '@env-cli/wire';
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  connectivityState,
  credentials,
  Metadata,
  type ServiceError,
  status,
} from '@grpc/grpc-js';

import type { Member } from '../member/member.ts';
import {
  type CallContext,
  forwardedByKey,
  forwardedGroupsKey,
  forwardedPrincipalKey,
  forwardProofKey,
} from './admission/call-context.ts';
import type { ForwardProofs } from './admission/forward-proof.ts';
import { principalVia } from './admission/via-region.ts';
import { ForwardedStatus } from './errors/faults.ts';
import { Refused } from './errors/refusal.ts';
import type { Encoded } from './requests/service-definition.ts';
import { traceparentOf } from './tracing/span.ts';

/** A unary call that another member will process. */
export interface ForwardedCall {
  /** `/envcli.v1.Environments/Get`. */
  readonly path: string;
  /** The message that `encode` encodes, if the call has one. */
  readonly request?: unknown;
  /** Encodes the request. Runs only if the call is forwarded. */
  readonly encode: () => Uint8Array;
  /** Whether the call changes the state. If the connection breaks before the response, the outcome of a change is unknown. */
  readonly isChange: boolean;
}

/** The parts of a call that another member gets. */
type Forwarder = Pick<CallContext, 'identity' | 'viaRegion' | 'trace' | 'deadline' | 'onCancelled'>;

/** Describes a read. */
export function forwardedRead<Desc extends DescMessage>(path: string, schema: Desc, request: MessageShape<Desc>): ForwardedCall {
  return { path, request, encode: () => toBinary(schema, request), isChange: false };
}

/** Describes a change. */
export function forwardedChange<Desc extends DescMessage>(
  path: string,
  schema: Desc,
  request: MessageShape<Desc>,
): ForwardedCall {
  return { ...forwardedRead(path, schema, request), isChange: true };
}

/** Creates credentials for connections to members. */
export interface Dialer {
  /** Returns the credentials for a new connection. */
  dialAny(): ChannelCredentials;
  /** Whether an open connection can stay in use. A change of certificates can require a new one. */
  isCurrent(dialed: ChannelCredentials): boolean;
}

/** Returns the groups of a caller that the leader needs for its decisions. */
type GroupsOf = (identity: Identity) => readonly string[];

/** Time limit for the handshake of a stream to another member, and for each of its pings, in milliseconds. */
const silenceMsMax = 10_000;
const streamKeepalive: ChannelOptions = { 'grpc.keepalive_time_ms': 5_000, 'grpc.keepalive_timeout_ms': silenceMsMax };

const insecureDialer: Dialer = { dialAny: () => credentials.createInsecure(), isCurrent: () => true };

/**
 * Forwards calls that only the leader can process, with the remaining deadline, the principal and a proof. A call is forwarded
 * only once.
 *
 * The leader has a separate connection for these calls, so that they do not block client streams or traffic between peers.
 */
export class LeaderCalls {
  readonly #member: Member;
  readonly #proofs: ForwardProofs;
  readonly #dialer: Dialer;
  readonly #groupsOf: GroupsOf;
  #client: { readonly address: string; readonly client: Client; readonly dialed: ChannelCredentials } | null = null;

  constructor(member: Member, proofs: ForwardProofs, dialer: Dialer = insecureDialer, groupsOf: GroupsOf = () => []) {
    this.#groupsOf = groupsOf;
    this.#dialer = dialer;
    this.#member = member;
    this.#proofs = proofs;
  }

  /**
   * Returns the address of the leader, or null if the call cannot be forwarded: this member is the leader, no leader is known, or
   * another member has forwarded the call already.
   */
  addressFor(context: CallContext): string | null {
    // The leader would not know the withheld rights. The reads of other regions are strong, so they do not need it.
    if (context.identity.withheld !== undefined) return null;
    const view = this.#member.view();
    return context.forwardedBy === null && view.leaderId !== view.memberId ? view.leaderApiAddress : null;
  }

  /** Returns the encoded response of the leader. Rejects with the status of the leader. */
  forward(address: string, call: ForwardedCall, context: CallContext): Promise<Encoded> {
    return this.#call(this.#clientOf(address), address, call, context);
  }

  /**
   * Sends one call to any member on a new connection and returns the encoded response. Rejects with the status of that member.
   */
  async callMember(address: string, call: ForwardedCall, context: Forwarder): Promise<Encoded> {
    const client = clientTo(address, this.#dialer.dialAny());
    try {
      return await this.#call(client, address, call, context);
    } finally {
      client.close();
    }
  }

  /**
   * Sends one call to any member on a new connection, and returns the encoded messages of its response as fast as the caller
   * reads them. Fails if that member falls silent, also without a deadline.
   */
  async *streamFromMember(address: string, call: ForwardedCall, context: CallContext): AsyncGenerator<Encoded, void, void> {
    const metadata = this.#metadataOf(call, context);
    if (metadata === null) throw new Refused({ code: 'leader-unreached', leader: address });
    const client = clientTo(address, this.#dialer.dialAny(), streamKeepalive);
    const options = context.hasDeadline ? { deadline: deadlineOf(context) } : {};
    const stream = client.makeServerStreamRequest<Uint8Array, Encoded>(
      call.path,
      asBuffer,
      asIs,
      call.encode(),
      metadata,
      options,
    );
    const stopListening = context.onCancelled(() => stream.cancel());
    // The kernel of a frozen member still accepts the connection, and pings begin only after the handshake.
    const handshakeTimer = setTimeout(() => {
      if (client.getChannel().getConnectivityState(false) === connectivityState.CONNECTING) stream.cancel();
    }, silenceMsMax);
    try {
      for await (const message of stream) yield message as Encoded;
    } finally {
      clearTimeout(handshakeTimer);
      stopListening();
      stream.cancel();
      client.close();
    }
  }

  close(): void {
    this.#client?.client.close();
    this.#client = null;
  }

  #call(client: Client, address: string, call: ForwardedCall, context: Forwarder): Promise<Encoded> {
    const metadata = this.#metadataOf(call, context);
    if (metadata === null) return Promise.reject(new Refused({ code: 'leader-unreached', leader: address }));
    const deadline = deadlineOf(context);
    let isCancelled = false;
    return new Promise((resolve, reject) => {
      const started = client.makeUnaryRequest<Uint8Array, Encoded>(
        call.path,
        asBuffer,
        asIs,
        call.encode(),
        metadata,
        { deadline },
        (error, response) => {
          stopListening();
          if (error === null) resolve(response!);
          else reject(isCancelled ? forwardedStatusOf(error) : asRejection(error, address, call));
        },
      );
      const stopListening = context.onCancelled(() => {
        isCancelled = true;
        started.cancel();
      });
    });
  }

  /**
   * The metadata of a forwarded call. Null if this member has not applied the first log entry and cannot create a proof. The
   * client can reach the leader through another member.
   */
  #metadataOf({ path }: ForwardedCall, { identity, viaRegion, trace }: Forwarder): Metadata | null {
    const principal = viaRegion === null ? identity.principal : principalVia(identity.principal, viaRegion);
    const { memberId } = this.#member.identity;
    const groups = this.#groupsOf(identity);
    const proof = this.#proofs.prove({ memberId, principal, groups, path });
    if (proof === null) return null;
    const metadata = new Metadata();
    metadata.set(forwardedByKey, String(memberId));
    metadata.set(forwardedPrincipalKey, principal);
    if (groups.length > 0) metadata.set(forwardedGroupsKey, JSON.stringify(groups));
    metadata.set(forwardProofKey, Buffer.from(proof));
    if (trace !== null) metadata.set('traceparent', traceparentOf(trace.ids));
    return metadata;
  }

  #clientOf(address: string): Client {
    if (this.#client?.address === address && this.#dialer.isCurrent(this.#client.dialed)) return this.#client.client;
    this.close();
    const dialed = this.#dialer.dialAny();
    const client = clientTo(address, dialed);
    this.#client = { address, client, dialed };
    return client;
  }
}

/** The deadline of a call on the wall clock, as grpc-js needs it. */
function deadlineOf({ deadline }: Forwarder): number {
  return Date.now() + Math.max(0, deadline - performance.now());
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

function asIs(bytes: Buffer): Encoded {
  return bytes;
}

/** Maximum size of a forwarded response in bytes. The SDK has the same limit. */
const responseBytesMax = 16 * 1024 * 1024;

function clientTo(address: string, security: ChannelCredentials, options: ChannelOptions = {}): Client {
  return new Client(targetOf(address), security, {
    ...options,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_http_proxy': 0,
    'grpc.enable_retries': 0,
    'grpc.service_config_disable_resolution': 1,
    'grpc.max_receive_message_length': responseBytesMax,
    'grpc-node.flow_control_window': receiveWindowBytes,
    // With TLS, members are identified by their ids and not by their host names. This name never matches a host.
    'grpc.ssl_target_name_override': 'member.invalid',
  });
}

/** gRPC codes of a broken connection. Statuses of the leader also contain details. */
const brokenConnection: readonly status[] = [status.UNAVAILABLE, status.CANCELLED, status.INTERNAL];

/** Errors of grpc-js if the request was not sent, or if the leader refused the stream. */
const notSent = /^(?:No connection established|Name resolution failed|Stream refused by server)/;

function asRejection(error: ServiceError, address: string, { isChange }: ForwardedCall): Error {
  const { code, details, metadata } = error;
  const isFromTransport = metadata.get('grpc-status-details-bin').length === 0;
  if (isFromTransport && brokenConnection.includes(code)) {
    if (!isChange || notSent.test(details)) return new Refused({ code: 'leader-unreached', leader: address });
    const problem = `the connection to the leader at ${address} broke before the response. Read the current state before you try again`;
    return new Refused({ code: 'outcome-unknown', problem });
  }
  // The leader runs an earlier version than this member. This happens while a cluster is upgraded.
  if (isFromTransport && code === status.UNIMPLEMENTED) return new Refused({ code: 'leader-earlier', leader: address });
  return forwardedStatusOf(error);
}

function forwardedStatusOf({ code, details, metadata }: ServiceError): ForwardedStatus {
  const [bytes] = metadata.get('grpc-status-details-bin');
  return new ForwardedStatus(
    bytes instanceof Uint8Array ? fromBinary(StatusSchema, bytes) : create(StatusSchema, { code, message: details }),
  );
}
