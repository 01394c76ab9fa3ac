import type { DescMethodServerStreaming, DescMethodUnary, Message } from '@bufbuild/protobuf';

import type { Channel } from '../connection/channel.ts';
import type { Members } from '../connection/members.ts';
import type { AccessTokens } from '../credentials/access-tokens.ts';
import { EnvCliError } from '../errors/error.ts';
import { remedyOf } from '../errors/grpc-errors.ts';
import type { Bounds } from './bounds.ts';
import { attemptMsMin } from './unary.ts';

const attemptsMax = 3;

/**
 * Sends the calls of another client, which has its own sessions and retries. It repeats a call only if that was not executed, and if
 * another member or another token can help at once.
 */
export class Relay {
  readonly #members: Members;
  readonly #tokens: AccessTokens | null;

  constructor(members: Members, tokens: AccessTokens | null) {
    this.#members = members;
    this.#tokens = tokens;
  }

  unary(method: DescMethodUnary, request: Message, bounds: Bounds): Promise<Message> {
    return this.#attempt(bounds, (channel) => channel.unary(method, request, bounds));
  }

  stream(
    method: DescMethodServerStreaming,
    request: Message,
    bounds: Bounds,
    send: (message: Message) => Promise<void>,
  ): Promise<void> {
    let hasSent = false;
    const work = async (channel: Channel): Promise<void> => {
      for await (const message of channel.serverStream(method, request, bounds)) {
        hasSent = true;
        await send(message);
      }
    };
    return this.#attempt(bounds, work, () => !hasSent);
  }

  async #attempt<T>(bounds: Bounds, work: (channel: Channel) => Promise<T>, canRepeat = (): boolean => true): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      const channel = await this.#members.channel(bounds);
      const generation = this.#tokens?.generation ?? 0;
      try {
        return await work(channel);
      } catch (error) {
        const remedy = error instanceof EnvCliError ? remedyOf(error) : 'never';
        if (remedy === 'elsewhere' || remedy === 'same-session') this.#members.failed(channel);
        if (remedy === 'new-access-token') await this.#tokens?.replace(generation);
        const canHelp = remedy === 'elsewhere' || (remedy === 'new-access-token' && (this.#tokens?.generation ?? 0) > generation);
        if (!canHelp || attempt === attemptsMax || !canRepeat() || performance.now() + attemptMsMin > bounds.deadlineMs)
          throw error;
      }
    }
  }
}
