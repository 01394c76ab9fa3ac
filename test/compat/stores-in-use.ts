import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { FakeSecretManager } from '../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { RawSecrets } from '../../libs/mirrors/providers/google/src/testing/google-stores.ts';
import { RunningEmulator } from '../support/aws-emulators.ts';
import { EmulatedStore } from '../support/aws-store.ts';
import { AzureFake } from '../support/azure/azure-fake.ts';
import type { ClusterOptions } from '../support/cluster.ts';

/** A store as another program uses it. Each environment has only the variable `KEY`. */
export interface StoreInUse {
  /** The flags of `mirror create`. */
  readonly target: string;
  put(environment: string, value: string): unknown;
  /** The value is undefined if the object does not exist. */
  read(environment: string): Promise<{ readonly value: string | undefined; readonly version: unknown }>;
}

export interface Stores {
  /** By the names of their mirrors. */
  readonly all: Readonly<Record<string, StoreInUse>>;
  /** With these options, a member reaches the stores. */
  readonly options: ClusterOptions;
  close(): Promise<void>;
}

/** Starts an emulator of AWS and the fakes of Azure and Google Cloud. */
export async function startStores(emulator: Parameters<typeof RunningEmulator.start>[0], folder: string): Promise<Stores> {
  const [aws, azure, google] = await Promise.all([RunningEmulator.start(emulator), AzureFake.start(), FakeSecretManager.start()]);
  const secrets = new RawSecrets({ project: 'test-project', location: '', port: google.port }, '');
  const secretManager: StoreInUse = {
    target: '--gcp-secret-manager',
    put: (name, value) => secrets.put(`env-cli-${name}--KEY`, value),
    read: async (name) => {
      const value = (await secrets.value(`env-cli-${name}--KEY`)) ?? undefined;
      return { value, version: value && google.states(`env-cli-${name}--KEY`) };
    },
  };
  return {
    all: {
      files: filesIn(join(folder, 'files')),
      ...storesOfAws(new EmulatedStore(aws)),
      ...storesOfAzure(azure),
      'secret-manager': secretManager,
    },
    options: {
      env: {
        ...aws.clientEnv,
        ...azure.env,
        CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER: `http://127.0.0.1:${google.port}`,
        METADATA_SERVER_DETECTION: 'none',
      },
      flags: [
        '--aws-region=eu-west-1',
        `--aws-account-id=${aws.account}`,
        `--azure-tenant-id=${azure.entra.tenant}`,
        '--azure-client-id-env=FAKE_CLIENT_ID',
        '--azure-client-secret-env=FAKE_CLIENT_SECRET',
        '--azure-key-vault-name=acme',
        '--gcp-project-id=test-project',
      ],
    },
    close: async () => {
      await secrets.client.close();
      google.stop();
      await Promise.all([aws.stop(), azure.close()]);
    },
  };
}

function filesIn(directory: string): StoreInUse {
  mkdirSync(directory);
  const pathOf = (name: string): string => join(directory, `${name}.json`);
  return {
    target: `--file ${directory} --format json`,
    put: (name, KEY) => writeFileSync(pathOf(name), `${JSON.stringify({ KEY }, null, 2)}\n`),
    read: async (name) => ({
      value: existsSync(pathOf(name)) ? (JSON.parse(readFileSync(pathOf(name), 'utf8')) as { KEY?: string }).KEY : undefined,
      version: statSync(pathOf(name), { throwIfNoEntry: false })?.mtimeMs,
    }),
  };
}

function storesOfAws(aws: EmulatedStore): Stores['all'] {
  const call = (method: string, body: object) => aws.call('secretsmanager', `secretsmanager.${method}`, body);
  return {
    'parameter-store': {
      target: '--aws-ssm',
      put: (name, value) => aws.putParameter(`/env-cli/${name}/KEY`, value),
      read: async (name) => ({
        value: (await aws.parameters(`/env-cli/${name}`)).get('KEY'),
        version: await aws.versions(`/env-cli/${name}`),
      }),
    },
    'secrets-manager': {
      target: '--aws-secrets-manager --layout per-variable',
      put: (name, value) => call('CreateSecret', { Name: `env-cli/${name}/KEY`, SecretString: value }),
      read: async (name) => {
        const SecretId = `env-cli/${name}/KEY`;
        const listed = (await call('ListSecrets', {}))['SecretList'] as { Name: string }[];
        const found = listed.some(({ Name }) => Name === SecretId) ? await call('GetSecretValue', { SecretId }) : {};
        return { value: found['SecretString'] as string | undefined, version: found['VersionId'] };
      },
    },
  };
}

function storesOfAzure(azure: AzureFake): Stores['all'] {
  const [vault, settings] = [azure.vault('acme'), azure.store('settings')];
  return {
    'key-vault': {
      target: '--azure-key-vault',
      put: (name, value) => {
        vault.put(`${name}--key`, value);
        vault.age(`${name}--key`);
      },
      read: async (name) => ({ value: vault.values()[`${name}--key`], version: vault.versions(`${name}--key`).length }),
    },
    'app-configuration': {
      target: '--azure-app-configuration --store settings',
      put: (name, value) => settings.put(name, 'KEY', value),
      read: async (name) => ({ value: settings.values(name)['KEY'], version: settings.setting(name, 'KEY')?.etag }),
    },
  };
}
