import type { DescMessage, DescService, Message } from '@bufbuild/protobuf';
import { grpcService } from '@env-cli/wire';
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';

import { Refused } from '../errors/refusal.ts';
import { decodeRequest } from './decode-request.ts';

/** Replaces a request that is malformed, contains unknown fields or has too many items. */
export class MalformedMessage {
  readonly refused: Refused;

  constructor(refused: Refused) {
    this.refused = refused;
  }
}

/** An encoded response. A response for many clients is encoded only once. */
export type Encoded = Uint8Array;

/**
 * Converts a generated service into a definition for grpc-js.
 *
 * A malformed request becomes a {@link MalformedMessage}, because grpc-js would return INTERNAL, which is reserved for internal
 * errors. The same applies to any other request that {@link decodeRequest} refuses. A response can be {@link Encoded}.
 */
export function serviceDefinition(service: DescService): ServiceDefinition {
  const methods = new Map(service.methods.map((method) => [method.name, method]));
  return Object.fromEntries(
    Object.entries(grpcService(service)).map(([name, definition]) => {
      const { responseSerialize, ...rest } = definition as MethodDefinition<unknown, unknown>;
      const { input } = methods.get(name)!;
      const checked: MethodDefinition<unknown, unknown> = {
        ...rest,
        requestDeserialize: (bytes) => requestOrRefusal(input, bytes, rest.requestStream),
        responseSerialize: (response) =>
          response instanceof Uint8Array
            ? Buffer.from(response.buffer, response.byteOffset, response.length)
            : responseSerialize(response),
      };
      return [name, checked];
    }),
  );
}

/** Decodes a request, and never throws. */
export function requestOrRefusal(input: DescMessage, bytes: Buffer, isStreamed: boolean): Message | MalformedMessage {
  try {
    return decodeRequest(input, bytes, isStreamed);
  } catch (error) {
    return new MalformedMessage(
      error instanceof Refused ? error : new Refused({ code: 'malformed-message', message: input.typeName }),
    );
  }
}
