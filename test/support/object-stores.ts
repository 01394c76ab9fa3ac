import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';

import { HttpClient, type HttpRequest } from '@env-cli/http';
import { eventually } from '@env-cli/support/testing';

import { TestAuthority } from '../../apps/server/src/testing/certificates.ts';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { AzureFake } from './azure/azure-fake.ts';
import { condaPrograms } from './conda-programs.ts';
import { buildGo } from './go-build.ts';
import { npmPackage } from './npm-packages.ts';

const startMsMax = 90_000;

/** A local object store with the bucket `backups`. */
export abstract class StoreServer {
  /** The variables with the credentials of a client. */
  env: Readonly<Record<string, string>> = {};
  port = 0;
  protected readonly folder = mkdtempSync(join(tmpdir(), 'env-cli-store-'));
  #child: ChildProcess | null = null;

  /** `port` can be that of a proxy. */
  abstract url(path: string, port?: number): string;

  async stop(): Promise<void> {
    if (this.#child?.kill('SIGKILL')) await once(this.#child, 'exit');
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Starts the server, and repeats `prepare` until it succeeds. */
  protected async run(program: string, args: readonly string[], prepare: HttpRequest): Promise<this> {
    let log = '';
    this.#child = spawn(program, args, { cwd: this.folder, env: { HOME: this.folder }, stdio: ['ignore', 'ignore', 'pipe'] });
    this.#child.stderr!.on('data', (chunk) => (log = `${log}${chunk}`.slice(-2_000)));
    return this.succeed(prepare).catch((error: Error) => Promise.reject(new Error(`${error.message}\n${log}`)));
  }

  protected async succeed(request: HttpRequest): Promise<this> {
    const http = new HttpClient({ env: {} });
    try {
      await eventually(String(request.url), async () => (await http.send(request)).status < 300, startMsMax);
      return this;
    } catch (error) {
      await this.stop();
      throw error;
    } finally {
      http.close();
    }
  }
}

/** SeaweedFS, which checks signatures and permissions of S3. */
export class Seaweed extends StoreServer {
  override env = { AWS_ACCESS_KEY_ID: 'writer', AWS_SECRET_ACCESS_KEY: 'secret-of-writer', AWS_EC2_METADATA_DISABLED: 'true' };
  /** Credentials that can only list and read. */
  readonly readerEnv = { ...this.env, AWS_ACCESS_KEY_ID: 'reader', AWS_SECRET_ACCESS_KEY: 'secret-of-reader' };
  /** The bucket as a folder that needs no credentials. */
  filesUrl = '';
  #host = '';

  static missing(): string | null {
    const found = seaweedPrograms();
    return 'missing' in found ? found.missing : null;
  }

  /** Only the S3 service listens on `host`. The others listen on loopback. */
  static async start(host = '127.0.0.1'): Promise<Seaweed> {
    const found = seaweedPrograms();
    if ('missing' in found) throw new Error(found.missing);
    const server = new Seaweed();
    const { folder } = server;
    const ports = await freePorts(8);
    server.#host = host;
    server.port = ports[0]!;
    server.filesUrl = `http://127.0.0.1:${ports[1]}/buckets/backups`;
    const identities = Object.entries({ writer: ['Read', 'List', 'Write'], reader: ['Read', 'List'] }).map(([name, actions]) => ({
      name,
      actions,
      credentials: [{ accessKey: name, secretKey: `secret-of-${name}` }],
    }));
    writeFileSync(join(folder, 's3.json'), JSON.stringify({ identities }));
    const args = [
      ['-logtostderr', 'server', `-dir=${folder}`, '-ip=127.0.0.1', '-ip.bind=127.0.0.1'],
      ['-master.telemetry=false', '-master.peers=none', '-volume.max=32', '-volume.minFreeSpace=0'],
      ['-s3', `-s3.ip.bind=${host}`, '-s3.config=s3.json', '-s3.port.iceberg=0'],
      [`-s3.localSocket=${folder}/s3.sock`, `-filer.localSocket=${folder}/filer.sock`],
      ...['s3', 'filer', 'master', 'volume'].map((part, at) => [
        `-${part}.port=${ports[at]}`,
        `-${part}.port.grpc=${ports[at + 4]}`,
      ]),
    ].flat();
    // A file creates the bucket and its volumes.
    await server.run(join(found.bin, 'weed'), args, {
      url: `${server.filesUrl}/ready`,
      method: 'PUT',
      body: 'ready',
    });
    return server.succeed({ url: `http://${host}:${server.port}/status` });
  }

  url(path: string, port = this.port): string {
    return `s3://backups/${path}?endpoint=http://${this.#host}:${port}`;
  }
}

function seaweedPrograms() {
  return condaPrograms('seaweedfs=4.18');
}

function azuriteProgram(): string {
  return join(npmPackage('azurite@3.37.0'), '.bin/azurite-blob');
}

/** Azurite with TLS. It checks the claims of the tokens of our fake of Microsoft Entra. */
export class Azurite extends StoreServer {
  #azure: AzureFake | null = null;

  static missing(): string | null {
    try {
      azuriteProgram();
      return null;
    } catch {
      return 'Azurite could not be installed';
    }
  }

  static async start(): Promise<Azurite> {
    const missing = Azurite.missing();
    if (missing !== null) throw new Error(missing);
    const server = new Azurite();
    const { entra, url, caFile: entraCaFile } = (server.#azure = await AzureFake.start());
    entra.newToken = (scope) => tokenFor(entra.tenant, scope.replace('/.default', ''));
    const { caFile, certFile, keyFile } = new TestAuthority(server.folder, 'azurite').issue('server', 'IP:127.0.0.1');
    const trusted = [caFile, entraCaFile].map((file) => readFileSync(file, 'utf8'));
    setDefaultCACertificates([...getCACertificates('default'), ...trusted]);
    writeFileSync(join(server.folder, 'trusted.pem'), trusted.join('\n'));
    server.port = (await freePorts(1))[0]!;
    server.env = {
      AZURE_AUTHORITY_HOST: url,
      AZURE_TENANT_ID: entra.tenant,
      AZURE_CLIENT_ID: entra.clientId,
      AZURE_CLIENT_SECRET: entra.clientSecret,
      // The default chain must not ask a metadata service.
      AZURE_TOKEN_CREDENTIALS: 'EnvironmentCredential',
      NODE_EXTRA_CA_CERTS: join(server.folder, 'trusted.pem'),
    };
    const args = [
      [azuriteProgram(), '--silent', '--disableTelemetry'],
      ['--blobHost', '127.0.0.1', '--blobPort', String(server.port), '--oauth', 'basic', '--cert', certFile, '--key', keyFile],
    ].flat();
    return server.run(process.execPath, args, {
      url: `https://127.0.0.1:${server.port}/devstoreaccount1/backups?restype=container`,
      method: 'PUT',
      headers: { authorization: `Bearer ${entra.newToken('https://storage.azure.com')}` },
    });
  }

  url(path: string, port = this.port): string {
    return `azblob://devstoreaccount1/backups/${path}?endpoint=https://127.0.0.1:${port}/devstoreaccount1`;
  }

  override async stop(): Promise<void> {
    await super.stop();
    await this.#azure?.close();
  }
}

function tokenFor(tenant: string, aud: string): string {
  const iat = Math.floor(Date.now() / 1_000) - 60;
  const claims = { aud, iss: `https://sts.windows.net/${tenant}/`, iat, nbf: iat, exp: iat + 7_200 };
  return [{ alg: 'RS256', typ: 'JWT' }, claims, 'unsigned']
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
}

/** fake-gcs-server, which checks no credentials. */
export class FakeGcs extends StoreServer {
  override env = { METADATA_SERVER_DETECTION: 'none' };

  static async missing(): Promise<string | null> {
    const built = await buildFakeGcs();
    return 'missing' in built ? built.missing : null;
  }

  static async start(): Promise<FakeGcs> {
    const built = await buildFakeGcs();
    if ('missing' in built) throw new Error(built.missing);
    const server = new FakeGcs();
    server.port = (await freePorts(1))[0]!;
    const args = ['-scheme=http', '-host=127.0.0.1', `-port=${server.port}`, `-filesystem-root=${server.folder}`];
    return server.run(built.server, args, {
      url: `http://127.0.0.1:${server.port}/storage/v1/b`,
      method: 'POST',
      body: '{"name":"backups"}',
    });
  }

  url(path: string, port = this.port): string {
    return `gs://backups/${path}?endpoint=http://127.0.0.1:${port}`;
  }
}

function buildFakeGcs() {
  return buildGo({
    source: 'test/support/fake-gcs',
    packages: { server: 'github.com/fsouza/fake-gcs-server' },
    unoptimized: true,
  });
}
