import { once } from 'node:events';
import { request, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

import { refusedError } from '../errors/cli-error.ts';

interface LambdaEvent {
  readonly eventType: 'INVOKE' | 'SHUTDOWN';
  /** When the invocation times out, in milliseconds since 1970. */
  readonly deadlineMs: number;
}

/** Lambda requires the name of the file in /opt/extensions. */
const extensionName = 'env-cli';
const identifierHeader = 'lambda-extension-identifier';

/** https://docs.aws.amazon.com/lambda/latest/dg/runtimes-extensions-api.html */
export class ExtensionsApi {
  readonly #address: string;
  #identifier = '';

  constructor(address: string) {
    this.#address = address;
  }

  /** Lambda starts the runtime when all extensions have registered. */
  async register(events: readonly LambdaEvent['eventType'][]): Promise<void> {
    const { headers } = await this.#call('register', { 'lambda-extension-name': extensionName }, { events });
    this.#identifier = String(headers[identifierHeader]);
  }

  /** Allows Lambda to freeze this process, and waits for the next event. */
  async next(): Promise<LambdaEvent> {
    return JSON.parse((await this.#call('event/next', { [identifierHeader]: this.#identifier })).body) as LambdaEvent;
  }

  async failStart(errorMessage: string): Promise<void> {
    const errorType = 'Extension.EnvironmentUnavailable';
    const headers = { [identifierHeader]: this.#identifier, 'lambda-extension-function-error-type': errorType };
    await this.#call('init/error', headers, { errorMessage, errorType });
  }

  /** Does not use `fetch`, which waits only five minutes for a response. */
  async #call(
    path: string,
    headers: Record<string, string>,
    content?: object,
  ): Promise<{ readonly headers: IncomingHttpHeaders; readonly body: string }> {
    const method = content === undefined ? 'GET' : 'POST';
    const sent = request(`http://${this.#address}/2020-01-01/extension/${path}`, { method, headers, agent: false });
    const [response] = (await once(sent.end(JSON.stringify(content)), 'response')) as [IncomingMessage];
    const body = await text(response);
    if (response.statusCode! >= 300) throw refusedError(`Lambda refused ${path} with status ${response.statusCode}: ${body}`);
    return { headers: response.headers, body };
  }
}
