import { createRequire } from 'node:module';

import * as grpc from '@grpc/grpc-js';
import { fromJSON } from '@grpc/proto-loader';

const require = createRequire(import.meta.url);

export type Request = any;

/** A failed call. The message quotes a value, as a vendor's message can. */
export class Refused extends Error {
  readonly code: grpc.status;
  readonly metadata: grpc.Metadata;

  constructor(code: grpc.status, details: string, metadata = new grpc.Metadata()) {
    super(details);
    this.code = code;
    this.metadata = metadata;
  }
}

/** One call that arrived. */
export interface ReceivedCall {
  readonly method: string;
  readonly request: Request;
  readonly metadata: grpc.Metadata;
}

/** The methods of a service, by their names in the SDK. */
export type Methods = Readonly<Record<string, (request: Request) => object>>;

/**
 * The common part of our fakes of Google Cloud: a gRPC server with the service definition in a package of the vendor. Labels, filters and pages
 * follow the comments in the .proto files, and cloud.google.com/secret-manager/docs/filtering.
 */
export abstract class FakeGoogle {
  /** All calls in their order. */
  readonly calls: ReceivedCall[] = [];
  /** Called before each call. It can throw {@link Refused}. */
  before: (call: ReceivedCall) => void | Promise<void> = () => {};
  /** Called after each call, before its response. If it throws, the call has happened, but its response is lost. */
  after: (call: ReceivedCall) => void | Promise<void> = () => {};
  /** Projects by their ID, with their number. Names in responses contain the number. */
  readonly projects = new Map([['test-project', '123456789012']]);
  readonly #server = new grpc.Server();
  port = 0;

  protected abstract readonly methods: Methods;

  /** Starts or ends a deny policy of IAM for all changes (cloud.google.com/iam/docs/deny-overview). */
  denyWrites(isDenied: boolean): void {
    this.before = ({ method }) => {
      if (isDenied && !/^(get|list|access)/.test(method)) throw new Refused(grpc.status.PERMISSION_DENIED, 'denied');
    };
  }

  stop(): void {
    this.#server.forceShutdown();
  }

  /** Listens on a free port of this machine. `definition` is the JSON file of a package, and `service` a full name in it. */
  protected async listen(definition: string, service: string, credentials: grpc.ServerCredentials): Promise<this> {
    const json = require(definition) as Parameters<typeof fromJSON>[0];
    const found = fromJSON(json, { longs: String, enums: String, defaults: true, oneofs: true })[service];
    const handlers: Record<string, grpc.handleUnaryCall<Request, object>> = {};
    for (const [method, handle] of Object.entries(this.methods)) {
      handlers[method] = ({ request, metadata }, callback) => {
        const call = { method, request, metadata };
        this.calls.push(call);
        void this.#respond(call, handle, callback);
      };
    }
    this.#server.addService(found as grpc.ServiceDefinition, handlers);
    this.port = await new Promise<number>((resolve, reject) => {
      this.#server.bindAsync('127.0.0.1:0', credentials, (error, port) => (error === null ? resolve(port) : reject(error)));
    });
    return this;
  }

  /** A name with the number of the project instead of its ID. */
  protected canonical(name: string): string {
    const [, project = '', rest = ''] = /^projects\/([^/]+)(.*)$/.exec(name) ?? [];
    const number = this.projects.get(project) ?? [...this.projects.values()].find((each) => each === project);
    if (number === undefined) {
      throw new Refused(grpc.status.PERMISSION_DENIED, `Permission denied on resource project ${project}.`);
    }
    return `projects/${number}${rest}`;
  }

  async #respond(call: ReceivedCall, handle: (request: Request) => object, send: grpc.sendUnaryData<object>): Promise<void> {
    try {
      await this.before(call);
      const response = structuredClone(handle(call.request));
      await this.after(call);
      send(null, response);
    } catch (error) {
      send(error instanceof Refused ? error : { code: grpc.status.INTERNAL, details: String(error) });
    }
  }
}

/** One page. The server decides about its size. A small one tests that readers ask for all pages. */
export function pageOf<T>(
  all: readonly T[],
  { pageSize, pageToken }: Request,
  sizeMax = 5,
): { entries: readonly T[]; nextPageToken: string } {
  const size = Math.min(pageSize === 0 ? sizeMax : pageSize, sizeMax);
  const start = Number(pageToken || '0');
  return { entries: all.slice(start, start + size), nextPageToken: start + size < all.length ? String(start + size) : '' };
}

export function checkLabels(labels: Readonly<Record<string, string>>): void {
  for (const [key, value] of Object.entries(labels)) {
    if (!/^[\p{Ll}\p{Lo}][\p{Ll}\p{Lo}\p{N}_-]{0,62}$/u.test(key) || !/^[\p{Ll}\p{Lo}\p{N}_-]{0,63}$/u.test(value)) {
      throw new Refused(grpc.status.INVALID_ARGUMENT, `label ${key}`);
    }
  }
  if (Object.keys(labels).length > 64) throw new Refused(grpc.status.INVALID_ARGUMENT, 'too many labels');
}

/** Filters by labels. The fake knows only the form `labels.key=value`, joined by AND. */
export function matches({ labels }: { readonly labels: Readonly<Record<string, string>> }, filter: string): boolean {
  if (filter === '') return true;
  return filter.split(' AND ').every((term) => {
    const [, key = '', value = ''] = /^labels\.([\w-]+)=([\w-]*)$/.exec(term) ?? [];
    if (key === '') throw new Refused(grpc.status.INVALID_ARGUMENT, `the filter ${filter}`);
    return labels[key] === value;
  });
}
