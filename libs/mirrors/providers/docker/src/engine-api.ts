import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { HttpClient, type HttpError, type HttpRequest, type HttpResponse, retryAfterMsOf } from '@env-cli/http';
import { TargetDenial, TargetError } from '@env-cli/outbox';
import { unansweredCall } from '@env-cli/provider-common';

import type { EngineAddress, MemberEnvironment } from './engine-address.ts';

/** A response that the caller has to interpret: a success, 400, 404 or 409. */
export interface ApiResponse {
  readonly status: number;
  /** The parsed JSON; null for an empty body. */
  readonly body: unknown;
}

export interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /**
   * The path, already encoded, with its query. It has no version, so the engine uses its newest API. An older API would drop newer fields from a
   * service that the mirror reads and writes back.
   */
  readonly path: string;
  readonly body?: object;
  /** Names the call in error messages. */
  readonly doing: string;
}

const connectionsMax = 20;
/** The largest response: a list of configs contains their values. An endless response must not fill the memory of the member. */
const responseBytesMax = 64 * 1_048_576;

/** The API of one Docker engine. The messages of its errors contain no text of a response, because that can quote a value. */
export class EngineApi {
  readonly #address: EngineAddress;
  readonly #client: HttpClient;

  constructor(address: EngineAddress, env: MemberEnvironment) {
    this.#address = address;
    const names = { ca: 'ca.pem', clientCertificate: 'cert.pem and key.pem' };
    // Without TLS, a proxy could read the secrets.
    this.#client = new HttpClient({
      env: address.kind === 'tcp' && address.certificates !== null ? env : {},
      connectionsMax,
      names,
    });
  }

  /** Rejects with a {@link TargetError} if the engine did not process the request. */
  async send(sent: ApiRequest, signal: AbortSignal): Promise<ApiResponse> {
    const { doing } = sent;
    const { status, headers, body: content } = await this.#exchange(sent, signal);
    const text = content.toString();
    const failed = (failure: 'throttled' | 'unavailable' | 'refused' | 'connection-lost', problem: string) =>
      new TargetError(failure, `${doing}: ${problem} (HTTP ${status})`, retryAfterMsOf(headers['retry-after']));
    if (status === 429) throw failed('throttled', 'the engine requests fewer calls');
    if (status === 401 || status === 403) {
      const error = failed('refused', 'the member has no permission for it: see the permissions in docs/mirrors/docker.md');
      const route = sent.path.split('?')[0]!.replace(/^(\/\w+\/)(?!create$)[^/]+/, '$1*');
      throw new TargetDenial(error, `${sent.method} ${route}`);
    }
    // The engine reports a service that changed after it was read as an internal error.
    if (status === 500 && text.includes('update out of sequence')) return { status: 409, body: null };
    if (status === 503) throw failed('unavailable', 'the engine is not a manager of a Swarm, or the Swarm has no leader');
    if (status >= 500) throw failed('unavailable', 'the engine has a temporary fault');
    const body = text.trim() === '' && status < 300 ? null : parsed(text);
    if (body === undefined) throw failed('connection-lost', 'the response is not from a Docker engine');
    if (status >= 300 && ![400, 404, 409].includes(status)) throw failed('refused', 'the engine rejects the request');
    return { status, body };
  }

  close(): void {
    this.#client.close();
  }

  async #exchange({ method, path, body, doing }: ApiRequest, signal: AbortSignal): Promise<HttpResponse> {
    const content = body === undefined ? {} : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
    const request = { ...placeOf(this.#address), ...content, method, path, signal, responseBytesMax };
    return await this.#client.send(request).catch((error: HttpError) => {
      if (error.code !== 'EACCES') throw unansweredCall(error, doing);
      throw new TargetError('refused', `${doing}: the user of the member must not open the socket of the engine`);
    });
  }
}

/** Reads the certificates for each call, because they are replaced while a member runs. */
function placeOf(address: EngineAddress): Pick<HttpRequest, 'url' | 'socketPath' | 'tls'> {
  if (address.kind === 'socket') return { url: 'http://localhost', socketPath: address.path };
  const { host, port, certificates } = address;
  const authority = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  if (certificates === null) return { url: `http://${authority}` };
  const [ca, cert, key] = ['ca.pem', 'cert.pem', 'key.pem'].map((name) => certificateIn(certificates, name));
  return { url: `https://${authority}`, tls: { ca, cert, key } };
}

/** Throws {@link TargetError} (`unavailable`): a file can be missing while it is replaced. */
function certificateIn(folder: string, name: string): string {
  try {
    return readFileSync(join(folder, name), 'utf8');
  } catch {
    throw new TargetError('unavailable', `the file ${name} for the connection to Docker cannot be read: check DOCKER_CERT_PATH`);
  }
}

/** Undefined: it is not JSON. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The error for a status that a call does not expect. */
export function rejected({ status }: ApiResponse, doing: string): TargetError {
  return new TargetError('refused', `${doing}: the engine rejects the request (HTTP ${status})`);
}

/** The list in a response. Throws {@link TargetError} if there is none, because an empty response does not mean an empty list. */
export function listOf(response: ApiResponse, doing: string): readonly unknown[] {
  if (response.status !== 200) throw rejected(response, doing);
  if (Array.isArray(response.body)) return response.body;
  throw new TargetError('connection-lost', `${doing}: the response is not from a Docker engine`);
}
