import { Environments } from '@env-cli/wire';
import { status, type ClientDuplexStream, type ServiceError, type StatusObject } from '@grpc/grpc-js';

import type { Channel } from '../connection/channel.ts';
import { EnvCliError } from '../errors/error.ts';
import { errorOfCall } from '../errors/grpc-errors.ts';
import { type EncodedCall, encodePipelineRequest } from './pipeline-codec.ts';
import { decodePipelineResponse, type PipelineResponse } from './pipeline-response.ts';
import { InFlightCalls } from './in-flight-calls.ts';

/** Callbacks of a stream. */
export interface PipelineStreamEvents {
  readonly onResponse: (stream: PipelineStream, response: PipelineResponse) => void;
  /** A message was written to the connection, so the stream can accept more. */
  readonly sent: (stream: PipelineStream) => void;
  /** The stream ended. No other callback follows. */
  readonly ended: (stream: PipelineStream, error: EnvCliError) => void;
}

/** One `Environments.Pipeline` stream to one member. */
export class PipelineStream {
  readonly channel: Channel;
  /** The number of the access token that the stream uses. */
  readonly generation: number;
  /** No more calls follow. */
  isFinished = false;
  /** Calls without a response. */
  readonly inFlight = new InFlightCalls();
  /** Bytes that gRPC has not written yet because the connection is slow. */
  unsentBytes = 0;
  /** When the last message arrived, or the first call in flight was sent, on the clock of `performance.now()`. */
  lastReceivedMs = performance.now();
  readonly #stream: ClientDuplexStream<Buffer, PipelineResponse>;
  #ended = false;

  constructor(channel: Channel, generation: number, events: PipelineStreamEvents) {
    this.channel = channel;
    this.generation = generation;
    this.#stream = channel.stream(Environments.method.pipeline, (bytes: Buffer) => bytes, decodePipelineResponse);
    this.#stream.on('data', (response: PipelineResponse) => {
      if (this.#ended) return;
      this.lastReceivedMs = performance.now();
      events.onResponse(this, response);
    });
    const end = (error: EnvCliError): void => {
      if (this.#ended) return;
      this.#ended = true;
      events.ended(this, error);
    };
    // grpc-js emits a status that is not OK as an error first.
    this.#stream.on('error', (error: ServiceError) => end(errorOfCall(error, channel.address)));
    this.#stream.on('status', (at: StatusObject) => {
      const message = `${channel.address} ended the pipeline`;
      end(
        at.code === status.OK
          ? new EnvCliError({ reason: 'CONNECTION_LOST', message })
          : errorOfCall(at as ServiceError, channel.address),
      );
    });
    this.#onSent = () => events.sent(this);
  }

  readonly #onSent: () => void;

  /** Sends the calls as one message. */
  send(calls: readonly EncodedCall[]): void {
    const bytes = encodePipelineRequest(calls);
    // The calls are already in flight. The idle time before them is no silence of the member.
    if (this.inFlight.size === calls.length) this.lastReceivedMs = performance.now();
    this.unsentBytes += bytes.length;
    this.#stream.write(bytes, () => {
      this.unsentBytes -= bytes.length;
      if (!this.#ended) this.#onSent();
    });
  }

  /** Closes the sending side. Calls in flight still get their responses. */
  finish(): void {
    this.isFinished = true;
    this.#stream.end();
  }

  /** Cancels the stream without a callback. */
  abandon(): void {
    this.#ended = true;
    this.#stream.cancel();
  }
}
