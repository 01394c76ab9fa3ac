import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { createAuthority, type Credential, issue } from '@env-cli/certificates';
import { until } from '@env-cli/support/testing';

import type { OptionValues } from '../../../apps/server/src/base/options/table.ts';
import { constant } from '../../../apps/server/src/base/providers.ts';
import { TLS, TlsIdentity } from '../../../apps/server/src/base/tls/tls-identity.ts';
import { type AuditedEvent, noAudit } from '../../../apps/server/src/calls/audit/audit.ts';
import { Dispatcher } from '../../../apps/server/src/features/environments/watch/dispatcher.ts';
import { FakeMember } from '../../../apps/server/src/testing/fake-member.ts';
import { TestServer } from '../../../apps/server/src/testing/test-server.ts';
import { httpApiService } from '../../../apps/server/src/transport/http/http-api-service.ts';
import { type ClientTls, HttpUser } from './requests.ts';

type Listener = Awaited<ReturnType<ReturnType<typeof httpApiService>['start']>>;

export async function listenerOf({ modules }: TestServer, isReady = (): boolean => true): Promise<Listener> {
  return httpApiService({ host: '127.0.0.1', port: 0 }, (token) => modules.get(token), isReady).start();
}

/** The modules of a member in this process, with both of their ports. */
export class ServedApi {
  readonly member = FakeMember.alone();
  readonly events: AuditedEvent[] = [];
  readonly folder = mkdtempSync(join(tmpdir(), 'env-cli-http-'));
  server!: TestServer;
  listener!: Listener;
  readonly #paths = { caFile: join(this.folder, 'ca'), certFile: join(this.folder, 'cert'), keyFile: join(this.folder, 'key') };
  #authority!: Credential;
  #tls: TlsIdentity | null = null;

  /** Without `clientCertificates`, the member has no TLS. */
  static async start(clientCertificates?: 'optional' | 'required', options: Partial<OptionValues> = {}): Promise<ServedApi> {
    const api = new ServedApi();
    if (clientCertificates !== undefined) {
      await api.replaceAuthority();
      api.#tls = new TlsIdentity(api.#paths, { memberId: 1, clientCertificates, log: () => undefined });
    }
    api.server = await TestServer.of(api.member, {
      options: { 'server.data_dir': api.folder, 'http.listen': { host: '127.0.0.1', port: 0 }, ...options },
      audit: { ...noAudit, record: (event) => void api.events.push(event) },
      providers: [constant(TLS, api.#tls)],
    });
    api.listener = await listenerOf(api.server, () => !api.member.leaderless);
    return api;
  }

  get origin(): string {
    return `${this.#tls === null ? 'http' : 'https'}://127.0.0.1:${this.listener.port}`;
  }

  async replaceAuthority(): Promise<void> {
    this.#authority = await createAuthority();
    const { certificate, key } = await issue(this.#authority, { memberId: 1, hosts: ['127.0.0.1'] }, 30);
    writeFileSync(this.#paths.caFile, this.#authority.certificate);
    writeFileSync(this.#paths.certFile, certificate);
    writeFileSync(this.#paths.keyFile, key, { mode: 0o600 });
    this.#tls?.reload();
  }

  /** Null: no certificate. */
  async tlsOf(user: string | null): Promise<ClientTls> {
    const own = user === null ? null : await issue(this.#authority, { user }, 30);
    return { ca: this.#authority.certificate, ...(own && { cert: own.certificate, key: own.key }) };
  }

  async user(name: string | null, version: 1 | 2 = 1): Promise<HttpUser> {
    return new HttpUser(this.origin, await this.tlsOf(name), version);
  }

  async untilWatches(count: number): Promise<void> {
    await until(() => this.server.modules.get(Dispatcher).count === count);
  }

  /** Fails if the member has met a bug, or if a request has kept resources. */
  async close(): Promise<void> {
    await this.listener.close(0);
    await this.server.close();
    this.#tls?.stop();
    rmSync(this.folder, { recursive: true });
    assert.deepEqual(this.server.faults, []);
    await until(() => this.listener.figures()['http_requests_open'] === 0);
    assert.equal(this.listener.figures()['http_buffered_bytes'], 0);
  }
}
