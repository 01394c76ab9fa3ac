import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { Webhook } from 'standardwebhooks';

export interface Reply {
  readonly status: number;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Returns what a message shows, or throws if the receiver would refuse it. */
export type Contract<T> = (body: string, headers: IncomingHttpHeaders) => T;

/** The secret part of each URL. */
export const urlSecret = 'T0000/B0000/hush_hush';
export const signingSecret = `whsec_${Buffer.alloc(32, 'signing').toString('base64')}`;

export interface WebhookEvent {
  readonly id: string;
  readonly type: string;
  readonly data: Readonly<Record<string, unknown>>;
}

/** Verifies the signature with the reference implementation. */
export const standardWebhook: Contract<WebhookEvent> = (body, headers) => {
  const payload = new Webhook(signingSecret).verify(body, headers as Record<string, string>) as WebhookEvent;
  return { ...payload, id: String(headers['webhook-id']) };
};

/**
 * A contract fake, written from "Formatting message text" and the reference of `chat.postMessage`. It was not compared with Slack.
 * `active` has all that Slack would turn into a mention, a link or formatting.
 */
export const fakeSlack: Contract<{ readonly shown: string; readonly active: readonly string[] }> = (body) => {
  const message = JSON.parse(body) as { readonly text: string; readonly mrkdwn?: boolean; readonly parse?: string };
  if (message.text === '' || message.text.length > 4_000) throw new Error('invalid_payload');
  const patterns = [
    /<[^>]*>/g,
    ...(message.mrkdwn === false ? [] : [/([*_~`]).+?\1/g]),
    ...(message.parse === 'none' ? [] : [/(?<!<)https?:\S+|@(here|channel|everyone)/g]),
  ];
  return {
    shown: message.text.replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&'),
    active: patterns.flatMap((pattern) => message.text.match(pattern) ?? []),
  };
};

interface CardElement {
  readonly type: string;
  readonly text?: string;
  readonly url?: string;
  readonly body?: readonly CardElement[];
  readonly inlines?: readonly CardElement[];
  readonly actions?: readonly CardElement[];
}

/**
 * A contract fake, written from "Create and send messages" of Teams and "Text features" of Adaptive Cards. It was not compared with Teams.
 * `active` has all that Teams would turn into a link, formatting or a date.
 */
export const fakeTeams: Contract<{ readonly shown: string; readonly active: readonly string[] }> = (body) => {
  const { type, attachments } = JSON.parse(body) as {
    type: string;
    attachments: { contentType: string; content: CardElement }[];
  };
  const { contentType, content } = attachments[0]!;
  const isCard =
    type === 'message' && contentType === 'application/vnd.microsoft.card.adaptive' && content.type === 'AdaptiveCard';
  if (!isCard || Buffer.byteLength(body) > 28_000) throw new Error('invalid_payload');
  const elements = content.body!.flatMap((each) => each.inlines ?? each.actions ?? [each]);
  const markupOf = ({ type: kind, text: shown = '', url }: CardElement): readonly string[] => [
    ...(url === undefined ? [] : [url]),
    ...(shown.match(/\{\{(DATE|TIME)\(.*?\)\}\}/g) ?? []),
    ...(kind === 'TextRun' ? [] : (shown.match(/([*_]).+?\1|\[.*?\]\(.*?\)/g) ?? [])),
  ];
  return { shown: elements.flatMap((each) => each.text ?? []).join('\n'), active: elements.flatMap(markupOf) };
};

/** An HTTP server on loopback that checks each message with a contract. */
export class Receiver<T> {
  /** The valid messages, whatever the reply was. */
  readonly attempts: T[] = [];
  readonly accepted: T[] = [];
  /** All bodies. */
  raw = '';
  /** Null: the receiver never responds. */
  reply: (message: T) => Reply | null = () => ({ status: 200, body: 'ok' });
  readonly #server: Server;

  static async start<T>(contract: Contract<T>, host = '127.0.0.1'): Promise<Receiver<T>> {
    const receiver = new Receiver(contract);
    await once(receiver.#server.listen(0, host), 'listening');
    return receiver;
  }

  private constructor(contract: Contract<T>) {
    this.#server = createServer((request, response) => {
      const respond = (reply: Reply | null): unknown => reply && response.writeHead(reply.status, reply.headers).end(reply.body);
      void text(request)
        .then((body) => {
          this.raw += body;
          if (request.method !== 'POST' || request.headers['content-type'] !== 'application/json') throw new Error('not JSON');
          const message = contract(body, request.headers);
          this.attempts.push(message);
          const reply = this.reply(message);
          if (reply !== null && reply.status < 300) this.accepted.push(message);
          return reply;
        })
        .then(respond, () => respond({ status: 400, body: 'invalid_payload' }));
    });
  }

  get url(): string {
    const { address, port } = this.#server.address() as AddressInfo;
    return `http://${address}:${port}/services/${urlSecret}`;
  }

  async close(): Promise<void> {
    const closed = once(this.#server.close(), 'close');
    this.#server.closeAllConnections();
    await closed;
  }
}
