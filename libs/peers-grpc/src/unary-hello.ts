import type { ChannelCredentials } from '@grpc/grpc-js';
import type { Hello, HelloReply } from '@env-cli/replica';
import { pendingLookupOf } from '@env-cli/wire/host-lookup';

import { decodeHelloReply, encodeHello } from './hello-bytes.ts';
import { dialClient, peersService } from './peers-service.ts';

export interface UnaryHello {
  readonly address: string;
  readonly hello: Hello;
  readonly credentials: ChannelCredentials;
  /** Milliseconds within which the other member must reply. */
  readonly withinMs: number;
}

/**
 * Exchanges one hello with a member over a temporary connection. Used for members that are still starting or that have no
 * permanent link. Rejects if there is no reply in time, and with `MalformedBytes` if the reply is malformed.
 */
export async function exchangeHello({ address, hello, credentials, withinMs }: UnaryHello): Promise<HelloReply> {
  const client = dialClient(address, credentials);
  const { path, requestSerialize, responseDeserialize } = peersService.Hello;
  try {
    const reply = await new Promise<Uint8Array>((resolve, reject) => {
      const deadline = new Date(Date.now() + withinMs);
      client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        encodeHello(hello),
        { deadline },
        (error, response) => {
          const lookup = pendingLookupOf(address);
          if (error === null && response !== undefined) resolve(response);
          else if (error !== null && lookup === null) reject(error);
          else reject(new Error(lookup ?? 'no reply'));
        },
      );
    });
    return decodeHelloReply(reply);
  } finally {
    client.close();
  }
}
