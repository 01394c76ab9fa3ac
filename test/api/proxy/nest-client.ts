import { readFileSync } from 'node:fs';

import { credentials, Metadata } from '@grpc/grpc-js';
import { ClientProxyFactory, Transport } from '@nestjs/microservices';
import { firstValueFrom, type Observable, ReplaySubject } from 'rxjs';

import { atEnd } from '../../kit/lifetime.ts';

interface Variable {
  readonly name: string;
  readonly value?: string;
}

interface Environments {
  get(request: object, metadata: Metadata): Observable<{ environment: { variables: Variable[] } }>;
  write(request: object, metadata: Metadata): Observable<{ revision: string }>;
  watch(
    requests: Observable<object>,
    metadata: Metadata,
  ): Observable<{ resumeToken: string; changes?: { changes: { variables: { after: Variable }[] }[] } }>;
}

export interface Watch {
  /** The new value of each change. */
  readonly values: (string | undefined)[];
  /** With those that only report progress. */
  messageCount: number;
  resumeToken: string;
  error: unknown;
}

/** The client of `ClientsModule` in docs/programs/nestjs.md, at an HTTPS address. It has no retries, and uses the variable `A`. */
export class NestClient {
  readonly #environments: Environments;
  readonly #metadata = new Metadata();

  constructor({ port, caFile }: { readonly port: number; readonly caFile: string }, token: string) {
    const client = ClientProxyFactory.create({
      transport: Transport.GRPC,
      options: {
        url: `localhost:${port}`,
        credentials: credentials.createSsl(readFileSync(caFile)),
        package: 'envcli.v1',
        protoPath: 'envcli/v1/environments.proto',
        loader: { includeDirs: ['proto'], longs: String, enums: String, defaults: true },
      },
    });
    atEnd(() => client.close());
    this.#environments = client.getService('Environments');
    this.#metadata.set('authorization', `Bearer ${token}`);
  }

  async get(name: string): Promise<string | undefined> {
    const { environment } = await firstValueFrom(
      this.#environments.get({ name, options: { view: 'VIEW_FULL' } }, this.#metadata),
    );
    return environment.variables[0]?.value;
  }

  /** Returns the revision. */
  async set(environment: string, value: string): Promise<number> {
    const operations = [{ environment, set: { variables: [{ name: 'A', value }], createIfAbsent: true } }];
    return Number((await firstValueFrom(this.#environments.write({ operations }, this.#metadata))).revision);
  }

  watch(start: object, { endsRequest = false } = {}): Watch {
    const watch: Watch = { values: [], messageCount: 0, resumeToken: '', error: null };
    const requests = new ReplaySubject<object>();
    requests.next({ watchId: 1, start: { view: 'VIEW_FULL', ...start } });
    if (endsRequest) requests.complete();
    const subscription = this.#environments.watch(requests, this.#metadata).subscribe({
      next: ({ resumeToken, changes }) => {
        watch.values.push(...(changes?.changes ?? []).map(({ variables }) => variables[0]?.after.value));
        watch.messageCount++;
        watch.resumeToken = resumeToken || watch.resumeToken;
      },
      error: (error: unknown) => (watch.error = error),
    });
    atEnd(() => subscription.unsubscribe());
    return watch;
  }
}
