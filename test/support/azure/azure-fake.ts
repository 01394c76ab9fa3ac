import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';

import { createAuthority, issue } from '@env-cli/certificates';

import { AppConfigurationFake } from './app-configuration-fake.ts';
import { EntraFake } from './entra-fake.ts';
import { type FakeRequest, type FakeResponse } from './fake-http.ts';
import { KeyVaultFake } from './key-vault-fake.ts';
import { ManagementFake } from './management-fake.ts';

const certificateDays = 365;

/** What happens to a request instead of its normal response. */
export type Fate = FakeResponse | 'reset' | null;

/** A local HTTPS server with fakes of the services of Azure. It finds the service by the host that the client asks for. */
export class AzureFake {
  readonly entra = new EntraFake();
  readonly management = new ManagementFake();
  /** All requests to services: method, path without the query, and the status of the response. */
  readonly calls: { readonly method: string; readonly host: string; readonly path: string; readonly status: number }[] = [];
  /** Called for each authorised request to a service before it is handled. */
  fate: (request: FakeRequest) => Fate | Promise<Fate> = () => null;
  /** Whether a vault or store also exists from the first request for it on. */
  hasAllStores = false;
  /** The time in the header `Date` of each response. */
  nowMs = (): number => Date.now();
  readonly #vaults = new Map<string, KeyVaultFake>();
  readonly #stores = new Map<string, AppConfigurationFake>();
  readonly #server: Server;
  readonly #folder: string;
  readonly caFile: string;

  private constructor(server: Server, folder: string, caFile: string) {
    this.#server = server;
    this.#folder = folder;
    this.caFile = caFile;
    server.on('request', (request: IncomingMessage, response: ServerResponse) => void this.#respond(request, response));
  }

  static async start(): Promise<AzureFake> {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-azure-'));
    // Without the program openssl, which the machine of a trial can lack.
    const authority = await createAuthority();
    const { certificate: cert, key } = await issue(authority, { memberId: 1, hosts: ['127.0.0.1'] }, certificateDays);
    const caFile = join(folder, 'ca.pem');
    writeFileSync(caFile, authority.certificate);
    const server = createServer({ cert, key });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    setDefaultCACertificates([...getCACertificates('default'), authority.certificate]);
    return new AzureFake(server, folder, caFile);
  }

  get url(): string {
    return `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** The environment of a member whose clients use only this server. */
  get env(): Readonly<Record<string, string>> {
    return {
      ENV_CLI_AZURE_ENDPOINT_URL: this.url,
      AZURE_AUTHORITY_HOST: this.url,
      NODE_EXTRA_CA_CERTS: this.caFile,
      FAKE_CLIENT_ID: this.entra.clientId,
      FAKE_CLIENT_SECRET: this.entra.clientSecret,
    };
  }

  /** A vault by its name. It exists from the first use on. */
  vault(name: string): KeyVaultFake {
    const host = `${name}.vault.azure.net`;
    const vault = this.#vaults.get(host) ?? new KeyVaultFake(host);
    this.#vaults.set(host, vault);
    return vault;
  }

  /** An App Configuration store by its name. It exists from the first use on. */
  store(name: string): AppConfigurationFake {
    const host = `${name}.azconfig.io`;
    const store = this.#stores.get(host) ?? new AppConfigurationFake();
    this.#stores.set(host, store);
    return store;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
    await once(this.#server, 'close');
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #respond(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of incoming) chunks.push(chunk as Buffer);
    const url = new URL(incoming.url!, this.url);
    const request: FakeRequest = {
      method: incoming.method!,
      host: incoming.headers.host ?? '',
      path: url.pathname,
      query: url.searchParams,
      header: (name) => String(incoming.headers[name] ?? ''),
      body: Buffer.concat(chunks).toString(),
    };
    const response = await this.#handle(request);
    if (response === 'reset') {
      incoming.socket.destroy();
      return;
    }
    const { status, headers = {}, body = '' } = response;
    const type = typeof body === 'string' ? 'text/html' : 'application/json; charset=utf-8';
    outgoing.setHeader('date', new Date(this.nowMs()).toUTCString());
    outgoing.writeHead(status, { 'content-type': type, ...headers }).end(typeof body === 'string' ? body : JSON.stringify(body));
  }

  async #handle(request: FakeRequest): Promise<FakeResponse | 'reset'> {
    const [service, resource] = this.#serviceOf(request.host);
    if (service === null) return this.entra.handle(request, this.url);
    const response = this.entra.challenge(request, resource) ?? (await this.fate(request)) ?? service.handle(request);
    const { method, host, path } = request;
    this.calls.push({ method, host, path, status: response === 'reset' ? 0 : response.status });
    return response;
  }

  /** The service with this host, and the resource of its tokens. Null: the request is for the authority. */
  #serviceOf(host: string): readonly [{ handle(request: FakeRequest): FakeResponse } | null, string] {
    if (host === 'management.azure.com') return [this.management, 'https://management.azure.com'];
    const [, name, domain] = /^([\w-]+)\.(vault\.azure\.net|azconfig\.io)$/.exec(host) ?? [];
    if (this.hasAllStores && name !== undefined) this[domain === 'azconfig.io' ? 'store' : 'vault'](name);
    const vault = this.#vaults.get(host);
    return vault === undefined ? [this.#stores.get(host) ?? null, 'https://azconfig.io'] : [vault, 'https://vault.azure.net'];
  }
}
