import type { DescMessage, DescService, Message } from '@bufbuild/protobuf';
import { grpcService } from '@env-cli/wire';
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';

import { Refused } from '../errors/refusal.ts';
import { decodeRequest } from './decode-request.ts';

/** A request as it has arrived. It is decoded only when its work starts, so that a waiting request needs no more than its bytes. */
export class ReceivedRequest {
  readonly bytes: Buffer;
  readonly #type: DescMessage;
  readonly #isStreamed: boolean;

  constructor(type: DescMessage, bytes: Buffer, isStreamed = false) {
    this.bytes = bytes;
    this.#type = type;
    this.#isStreamed = isStreamed;
  }

  /** Throws {@link Refused} if the request is malformed, contains unknown fields or has too many items. */
  decode(): Message {
    try {
      return decodeRequest(this.#type, this.bytes, this.#isStreamed);
    } catch (error) {
      throw error instanceof Refused ? error : new Refused({ code: 'malformed-message', message: this.#type.typeName });
    }
  }
}

/** An encoded response. A response for many clients is encoded only once. */
export type Encoded = Uint8Array;

/**
 * Converts a generated service into a definition for grpc-js.
 *
 * Each request is a {@link ReceivedRequest}. If grpc-js decoded it, a malformed one would get INTERNAL, which is reserved for internal
 * errors. A response can be {@link Encoded}.
 */
export function serviceDefinition(service: DescService): ServiceDefinition {
  const methods = new Map(service.methods.map((method) => [method.name, method]));
  return Object.fromEntries(
    Object.entries(grpcService(service)).map(([name, definition]) => {
      const { responseSerialize, ...rest } = definition as MethodDefinition<unknown, unknown>;
      const { input } = methods.get(name)!;
      const checked: MethodDefinition<unknown, unknown> = {
        ...rest,
        requestDeserialize: (bytes) => new ReceivedRequest(input, bytes, rest.requestStream),
        responseSerialize: (response) =>
          response instanceof Uint8Array
            ? Buffer.from(response.buffer, response.byteOffset, response.length)
            : responseSerialize(response),
      };
      return [name, checked];
    }),
  );
}
