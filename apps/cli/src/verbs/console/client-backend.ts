import {
  create,
  type DescMethodServerStreaming,
  type DescMethodUnary,
  fromBinary,
  type Message,
  toBinary,
} from '@bufbuild/protobuf';
import { anyPack, durationFromMs } from '@bufbuild/protobuf/wkt';
import { type Client, EnvCliError } from '@env-cli/client';
import { type ApiCall, type Backend, Failure, refusal } from '@env-cli/http-api';
import {
  BadRequestSchema,
  ErrorInfoSchema,
  PreconditionFailureSchema,
  RetryInfoSchema,
  statusNames,
  StatusSchema,
} from '@env-cli/wire';

type Relay = Client['parts']['relay'];

/** Executes the calls of the console over gRPC, with the identity of the command line. */
export class ClientBackend implements Backend {
  readonly #relay: Relay;

  constructor(client: Client) {
    this.#relay = client.parts.relay;
  }

  /** The login has already checked the key of the request. */
  identify(): Promise<number> {
    return Promise.resolve(Infinity);
  }

  async unary(call: ApiCall, request: Uint8Array): Promise<Uint8Array> {
    const method = call.method as DescMethodUnary;
    return toBinary(method.output, await this.#relay.unary(method, decoded(call, request), boundsOf(call)).catch(rethrow));
  }

  async stream(call: ApiCall, request: Uint8Array, send: (message: Uint8Array) => Promise<void>): Promise<void> {
    const method = call.method as DescMethodServerStreaming;
    await this.#relay
      .stream(method, decoded(call, request), boundsOf(call), (message) => send(toBinary(method.output, message)))
      .catch(rethrow);
  }
}

/** Keeps unknown fields, so that the member refuses them. */
function decoded({ method }: ApiCall, request: Uint8Array): Message {
  try {
    return fromBinary(method.input, request);
  } catch {
    throw refusal('MALFORMED_MESSAGE', `the request is not a valid ${method.input.typeName}. Reload the page`);
  }
}

function boundsOf({ deadlineMs, signal }: ApiCall): Parameters<Relay['unary']>[2] {
  const timeoutMs = deadlineMs - Date.now();
  return { deadlineMs: performance.now() + timeoutMs, timeoutMs, signal, traceparent: '' };
}

/** The SDK creates these errors before it sends a call. */
const unsentReasons: ReadonlySet<string> = new Set(['UNREACHABLE', 'TOKEN_UNAVAILABLE', 'CERTIFICATE_REFUSED']);

/** Restores the status of the member. An error of the connection gets no details, which says that the outcome is unknown. */
function rethrow(error: unknown): never {
  if (!(error instanceof EnvCliError)) throw error;
  const { violations, preconditions, retryAfterMs } = error.details;
  const { reason = unsentReasons.has(error.reason) ? error.reason : null, ...metadata } = error.details.metadata;
  const details = [
    reason !== null && anyPack(ErrorInfoSchema, create(ErrorInfoSchema, { reason, domain: 'env-cli', metadata })),
    violations.length > 0 &&
      anyPack(
        BadRequestSchema,
        create(BadRequestSchema, { fieldViolations: violations.map((each) => ({ ...each, reason: error.reason })) }),
      ),
    preconditions.length > 0 &&
      anyPack(PreconditionFailureSchema, create(PreconditionFailureSchema, { violations: [...preconditions] })),
    retryAfterMs !== null && anyPack(RetryInfoSchema, create(RetryInfoSchema, { retryDelay: durationFromMs(retryAfterMs) })),
  ].filter((detail) => detail !== false);
  throw new Failure(create(StatusSchema, { code: statusNames.indexOf(error.code), message: error.message, details }));
}
