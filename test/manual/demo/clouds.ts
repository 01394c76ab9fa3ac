import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Cloud } from '../../../apps/trial/src/cloud-messages.ts';
import { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { emulator, RunningEmulator } from '../../support/aws-emulators.ts';
import { EmulatedStore } from '../../support/aws-store.ts';
import { AzureFake } from '../../support/azure/azure-fake.ts';

const project = 'test-project';
const region = 'eu-west-1';
const vault = 'demo';

/** AWS as the emulator moto, and our own fakes of Azure Key Vault and Google Secret Manager. All of them run on this machine. */
export class DemoClouds {
  /** Null if the machine cannot run the emulator. */
  readonly aws: RunningEmulator | null;
  readonly azure: AzureFake;
  readonly google: FakeSecretManager;
  /** Refuses all calls. It stands for each address outside of this machine. */
  readonly #deadEnd: Server;
  /** An empty folder: the home and the path of the members. */
  readonly #folder: string;

  private constructor(aws: RunningEmulator | null, azure: AzureFake, google: FakeSecretManager, deadEnd: Server, folder: string) {
    this.aws = aws;
    this.azure = azure;
    this.google = google;
    this.#deadEnd = deadEnd;
    this.#folder = folder;
  }

  /** `report` gets the messages for the user. */
  static async start(report: (message: string) => void): Promise<DemoClouds> {
    const found =
      oldPython(process.env) ??
      emulator('moto', () => report('installing the AWS emulator moto from PyPI (about 250 MB). This happens once'));
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-clouds-'));
    const [aws, azure, google, deadEnd] = await Promise.all([
      startMoto(found, folder).catch((error: unknown) => {
        report(`AWS is left out: ${(error as Error).message}. Its emulator needs Python 3.10 or newer with venv, and PyPI`);
        return null;
      }),
      AzureFake.start(),
      FakeSecretManager.start(),
      startDeadEnd(),
    ]);
    azure.hasAllStores = true;
    // The fakes record each call for tests, which would fill the memory in a long trial.
    azure.fate = () => ((azure.calls.length = 0), null);
    google.before = () => void (google.calls.length = 0);
    // With the small pages for tests, a scan would make more calls than at Google.
    google.pageSizeMax = 25_000;
    return new DemoClouds(aws, azure, google, deadEnd, folder);
  }

  /** The environment variables of a member. If it gets no others, it finds no credentials of the user, and reaches only this machine. */
  get env(): Readonly<Record<string, string>> {
    const deadEnd = `127.0.0.1:${(this.#deadEnd.address() as AddressInfo).port}`;
    return {
      // The SDKs look for ~/.aws, ~/.azure, ~/.config/gcloud and ~/.kube, and start programs such as az and gcloud.
      HOME: this.#folder,
      USERPROFILE: this.#folder,
      PATH: this.#folder,
      // For all services without an imitation.
      HTTP_PROXY: `http://${deadEnd}`,
      HTTPS_PROXY: `http://${deadEnd}`,
      // Calls for the identity of a machine pass no proxy.
      AWS_EC2_METADATA_DISABLED: 'true',
      AZURE_POD_IDENTITY_AUTHORITY_HOST: `http://${deadEnd}`,
      GCE_METADATA_HOST: deadEnd,
      METADATA_SERVER_DETECTION: 'none',
      ...this.aws?.clientEnv,
      ...this.azure.env,
      CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER: `http://127.0.0.1:${this.google.port}`,
    };
  }

  /** The flags of a member. With these defaults, a command needs no account, vault or project. */
  get flags(): readonly string[] {
    return [
      '--cloud-imitated',
      ...(this.aws === null ? [] : [`--aws-account-id=${this.aws.account}`, `--aws-region=${region}`]),
      `--azure-tenant-id=${this.azure.entra.tenant}`,
      '--azure-client-id-env=FAKE_CLIENT_ID',
      '--azure-client-secret-env=FAKE_CLIENT_SECRET',
      `--azure-key-vault-name=${vault}`,
      `--gcp-project-id=${project}`,
    ];
  }

  /** The secrets of Azure Key Vault by name. */
  get azureSecrets(): Readonly<Record<string, string>> {
    return this.azure.vault(vault).values();
  }

  /** Gives an existing secret another value, as another program would. */
  async change(cloud: Cloud, name: string, value: string): Promise<void> {
    if (cloud === 'azure') this.azure.vault(vault).put(name, value);
    else if (cloud === 'google') this.google.put(`projects/${project}/secrets/${name}`, value);
    else {
      const request = { SecretId: name, SecretString: value };
      await new EmulatedStore(this.aws!, region).call('secretsmanager', 'secretsmanager.PutSecretValue', request);
    }
  }

  /** Fills a store as if programs already used it: Parameter Store, or a second vault without AWS. Returns its flags for `cloud adopt`. */
  async prepareAdoption(): Promise<string> {
    const variables = [
      ['billing', 'CURRENCY', 'EUR', 'String'],
      ['billing', 'DB_PASSWORD', 'demo-password', 'SecureString'],
      ['mail', 'SMTP_HOST', 'smtp.acme.test', 'String'],
      ['mail', 'SMTP_TOKEN', 'demo-token', 'SecureString'],
    ] as const;
    for (const [service, name, value, type] of variables) {
      if (this.aws === null) this.azure.vault('acme').put(`${service}-prod--${name.replaceAll('_', '-').toLowerCase()}`, value);
      else await new EmulatedStore(this.aws, region).putParameter(`/acme/${service}/prod/${name}`, value, type);
    }
    return this.aws === null ? '--azure-key-vault --vault acme' : '--aws-ssm --target-prefix /acme/';
  }

  async close(): Promise<void> {
    this.google.stop();
    this.#deadEnd.close().closeAllConnections();
    await Promise.all([this.azure.close(), this.aws?.stop()]);
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** macOS has Python 3.9, with which each start would try the installation again, and fail. */
export function oldPython(env: NodeJS.ProcessEnv): { readonly missing: string } | null {
  const version = /^Python (3\.\d\.\d+)/.exec(String(spawnSync('python3', ['--version'], { env }).stdout))?.[1];
  return version === undefined ? null : { missing: `python3 is version ${version}` };
}

async function startMoto(found: ReturnType<typeof emulator>, home: string): Promise<RunningEmulator> {
  if ('missing' in found) {
    // The messages of pip end with the cause.
    const [first, ...rest] = found.missing.trim().split('\n');
    throw new Error(rest.length === 0 ? first : `${first!.split(':')[0]} (${rest.at(-1)!.trim()})`);
  }
  const prelude = readFileSync(new URL('moto-repairs.py', import.meta.url), 'utf8');
  // Variables of the user can make moto record requests on the disk, or pass them on to AWS.
  const inherited = { HOME: home, AWS_EC2_METADATA_DISABLED: 'true' };
  return RunningEmulator.start(found, { prelude, inherited, detached: true });
}

async function startDeadEnd(): Promise<Server> {
  const server = createServer((_request, response) => response.writeHead(403).end());
  server.on('connect', (_request, socket) => socket.on('error', () => undefined).end('HTTP/1.1 403 Forbidden\r\n\r\n'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}
