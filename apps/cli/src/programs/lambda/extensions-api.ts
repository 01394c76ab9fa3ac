import { HttpClient, type HttpResponse } from '@env-cli/http';

import { refusedError } from '../../errors/cli-error.ts';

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
  /** The API is inside the function's machine, so no proxy applies. */
  readonly #client = new HttpClient({ env: {} });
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
    return JSON.parse((await this.#call('event/next', { [identifierHeader]: this.#identifier })).body.toString()) as LambdaEvent;
  }

  async failStart(errorMessage: string): Promise<void> {
    const errorType = 'Extension.EnvironmentUnavailable';
    const headers = { [identifierHeader]: this.#identifier, 'lambda-extension-function-error-type': errorType };
    await this.#call('init/error', headers, { errorMessage, errorType });
  }

  /** A call has no timeout, because the next event can come after hours. It closes its connection, which could break while the process is frozen. */
  async #call(path: string, headers: Record<string, string>, content?: object): Promise<HttpResponse> {
    const response = await this.#client.send({
      url: `http://${this.#address}/2020-01-01/extension/${path}`,
      method: content === undefined ? 'GET' : 'POST',
      headers: { ...headers, connection: 'close' },
      body: content && JSON.stringify(content),
      timeoutMs: null,
    });
    const { status, body } = response;
    if (status >= 300) throw refusedError(`Lambda refused ${path} with status ${status}: ${body.toString()}`);
    return response;
  }
}
