import type { Channel } from './channel.ts';

/** Maximum time in milliseconds for which a connection waits in the queue of a member. At 250 a second, 5,000 handshakes take 20 s. */
export const queuedMsMax = 60_000;

/**
 * Connections that a member has accepted, but not answered in time. They stay open for the next attempt at the same address. A new
 * connection would start at the end of the queue, and a member with a long queue would then answer only closed connections.
 */
export class QueuedAttempts {
  readonly #byAddress = new Map<string, { readonly channel: Channel; readonly expiry: NodeJS.Timeout }>();

  get isEmpty(): boolean {
    return this.#byAddress.size === 0;
  }

  at(address: string): Channel | undefined {
    return this.#byAddress.get(address)?.channel;
  }

  /** Keeps a channel after a failed attempt if it is the first queued one of its address. Otherwise closes it. */
  failed(channel: Channel): void {
    const earlier = this.at(channel.address);
    if (!channel.isQueued || (earlier ?? channel) !== channel) this.#close(channel);
    else if (earlier === undefined) {
      const expiry = setTimeout(() => this.#close(channel), queuedMsMax).unref();
      this.#byAddress.set(channel.address, { channel, expiry });
    }
  }

  /** Closes all channels, except one that is connected now. */
  clear(connected: Channel | null = null): void {
    for (const { channel, expiry } of this.#byAddress.values()) {
      clearTimeout(expiry);
      if (channel !== connected) channel.close();
    }
    this.#byAddress.clear();
  }

  #close(channel: Channel): void {
    const queued = this.#byAddress.get(channel.address);
    if (queued?.channel === channel) {
      clearTimeout(queued.expiry);
      this.#byAddress.delete(channel.address);
    }
    channel.close();
  }
}
