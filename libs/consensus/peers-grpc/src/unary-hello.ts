import type { ChannelCredentials, Metadata } from '@grpc/grpc-js';
import { pendingLookupOf } from '@env-cli/host-lookup';
import type { Hello, HelloReply, MemberLocation } from '@env-cli/replica';

import { decodeHelloReply, encodeHello } from './hello-bytes.ts';
import { locationIn } from './location-metadata.ts';
import { masterKeysIn } from './master-key-metadata.ts';
import { dialClient, peersService } from './peers-service.ts';

export interface UnaryHello {
  readonly address: string;
  readonly hello: Hello;
  readonly credentials: ChannelCredentials;
  /** Milliseconds within which the other member must reply. */
  readonly withinMs: number;
  /** Receives the location and the names of the master keys of the other member before its reply. */
  readonly onAnnounced?: ((location: MemberLocation, masterKeys: readonly string[] | null) => void) | undefined;
}

/** A hello has failed because the lookup of the host name has not finished. A later attempt uses its result. */
export class LookupPending extends Error {
  override readonly name = 'LookupPending';
}

/**
 * Exchanges one hello with a member over a temporary connection. Used for members that are still starting or that have no
 * permanent link. Rejects if there is no reply in time, and with `MalformedBytes` if the reply is malformed.
 */
export async function exchangeHello({ address, hello, credentials, withinMs, onAnnounced }: UnaryHello): Promise<HelloReply> {
  const client = dialClient(address, credentials);
  const { path, requestSerialize, responseDeserialize } = peersService.Hello;
  try {
    const reply = await new Promise<Uint8Array>((resolve, reject) => {
      const deadline = new Date(Date.now() + withinMs);
      const call = client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        encodeHello(hello),
        { deadline },
        (error, response) => {
          const lookup = pendingLookupOf(address);
          if (error === null && response !== undefined) resolve(response);
          else if (error !== null && lookup === null) reject(error);
          else reject(lookup === null ? new Error('no reply') : new LookupPending(lookup));
        },
      );
      call.on('metadata', (metadata: Metadata) => onAnnounced?.(locationIn(metadata), masterKeysIn(metadata)));
    });
    return decodeHelloReply(reply);
  } finally {
    client.close();
  }
}
