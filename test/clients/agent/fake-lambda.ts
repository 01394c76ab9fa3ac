import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

/**
 * A contract fake, not AWS: the Extensions API of Lambda, `GetParameter` of Parameter Store and `GetWebIdentityToken` of STS.
 * lambda-emulator.long.test.ts checks the first two against programs of others.
 */
export class FakeLambda {
  readonly parameters = new Map<string, string>();
  identityToken = '';
  isRegistered = false;
  events: readonly string[] = [];
  startError: string | null = null;
  #next: ServerResponse | null = null;
  readonly #server = createServer((request, response) => void this.#respond(request, response));

  /** Whether the extension waits for an event, so that Lambda could freeze it. */
  get isIdle(): boolean {
    return this.#next !== null;
  }

  /** Returns the variables that Lambda sets. */
  async start(): Promise<Record<string, string>> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const address = `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    return {
      AWS_LAMBDA_RUNTIME_API: address,
      AWS_ENDPOINT_URL: `http://${address}`,
      AWS_REGION: 'eu-west-1',
      AWS_ACCESS_KEY_ID: 'AKIAIOSFODNN7EXAMPLE',
      AWS_SECRET_ACCESS_KEY: 'of-the-fake',
      AWS_SESSION_TOKEN: 'session',
      AWS_EC2_METADATA_DISABLED: 'true',
    };
  }

  send(eventType: 'INVOKE' | 'SHUTDOWN', timeoutMs = 120_000): void {
    this.#next!.end(JSON.stringify({ eventType, deadlineMs: Date.now() + timeoutMs }));
    this.#next = null;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { headers } = request;
    const body = await text(request);
    const call = `${request.method} ${request.url?.replace('/2020-01-01/extension/', '')}`;
    const isKnown = headers['lambda-extension-identifier'] === 'id';
    if (call === 'POST register' && headers['lambda-extension-name'] === 'env-cli') {
      this.isRegistered = true;
      this.events = (JSON.parse(body) as { events: string[] }).events;
      response.writeHead(200, { 'lambda-extension-identifier': 'id' }).end('{}');
    } else if (call === 'GET event/next' && isKnown) {
      this.#next = response;
    } else if (call === 'POST init/error' && isKnown && headers['lambda-extension-function-error-type'] !== undefined) {
      this.startError = body;
      response.writeHead(202).end('{}');
    } else if (headers['x-amz-target'] === 'AmazonSSM.GetParameter') {
      const Value = this.parameters.get((JSON.parse(body) as { Name: string }).Name);
      if (Value === undefined) response.writeHead(400).end('{"__type":"ParameterNotFound"}');
      else response.end(JSON.stringify({ Parameter: { Value } }));
    } else if (body.includes('Action=GetWebIdentityToken')) {
      const result = `<GetWebIdentityTokenResult><WebIdentityToken>${this.identityToken}</WebIdentityToken></GetWebIdentityTokenResult>`;
      response.end(`<GetWebIdentityTokenResponse>${result}</GetWebIdentityTokenResponse>`);
    } else {
      response.writeHead(403).end('{}');
    }
  }
}
