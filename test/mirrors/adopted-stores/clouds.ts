import { startAccount } from '../../../libs/mirrors/providers/aws/src/testing/emulated-account.ts';
import { manualPolicy } from '../../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import { RawSecrets, settingsOf } from '../../../libs/mirrors/providers/google/src/testing/google-stores.ts';
import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import type { Emulator } from '../../support/aws-emulators.ts';
import { AzureFake } from '../../support/azure/azure-fake.ts';
import { parameterStore, secretsManager } from './aws-stores.ts';
import { appConfiguration, keyVault } from './azure-stores.ts';
import { secretManager } from './google-stores.ts';
import type { VendorStore } from './vendor-store.ts';

export type Service = 'Parameter Store' | 'Secrets Manager' | 'Key Vault' | 'App Configuration' | 'Secret Manager';

export interface StoreCall {
  readonly service: Service;
  /** The name in the vendor's API, or the HTTP method for Azure. */
  readonly operation: string;
  /** The written value; empty if the call has none. */
  readonly value: string;
}

export type Clouds = Awaited<ReturnType<typeof useClouds>>;

/** Starts an emulator of AWS, our fakes of Azure and Google Cloud, and members that reach only those. All end with the running test, block or file. */
export async function useClouds(emulator: Extract<Emulator, { python: string }>, members = 1) {
  const [aws, azure, google] = await Promise.all([
    startAccount(emulator, manualPolicy({ 'env-cli': 'acme' })).then(closedAtEnd),
    AzureFake.start().then(closedAtEnd),
    FakeSecretManager.start().then(stoppedAtEnd),
  ]);
  const project = { project: 'test-project', location: '', port: google.port };
  const secrets = new RawSecrets(project, '');
  closedAtEnd(secrets.client);
  const cluster = await useCluster({
    members,
    needs: 'mirrors',
    env: { ...aws.memberEnv, ...azure.env, ...settingsOf(project).env, METADATA_SERVER_DETECTION: 'none' },
    flags: [
      `--azure-tenant-id=${azure.entra.tenant}`,
      '--azure-client-id-env=FAKE_CLIENT_ID',
      '--azure-client-secret-env=FAKE_CLIENT_SECRET',
    ],
  });
  /** `place` is a region of AWS, or the name of a vault, store or project. */
  const open: Record<Service, (place: string) => VendorStore> = {
    'Parameter Store': (region) => parameterStore({ ...aws, region }),
    'Secrets Manager': (region) => secretsManager({ ...aws, region }),
    'Key Vault': (place) => keyVault(azure, place),
    'App Configuration': (place) => appConfiguration(azure, place),
    'Secret Manager': (place) => secretManager(google, secrets, place),
  };
  return {
    aws,
    azure,
    google,
    cluster,
    /** Has a terminal for the progress of commands. */
    admin: cluster.admin.with({ stderrIsTerminal: true }),
    open,
    /** From now on, each call waits for the listener before its store handles it. */
    intercept(listener: (call: StoreCall) => Promise<void>): void {
      aws.proxy.fate = ({ service, operation, body }) => {
        if (operation === 'STS') return { kind: 'pass' };
        const value = [body['Value'], body['SecretString']].find((field) => typeof field === 'string') ?? '';
        return {
          kind: 'delay',
          until: listener({ service: service === 'ssm' ? 'Parameter Store' : 'Secrets Manager', operation, value }),
        };
      };
      azure.fate = async ({ host, method: operation, body }) => {
        const value = JSON.parse(body || '{}').value ?? '';
        await listener({ service: host.endsWith('.azconfig.io') ? 'App Configuration' : 'Key Vault', operation, value });
        return null;
      };
      google.before = ({ method: operation, request }) =>
        listener({ service: 'Secret Manager', operation, value: String(request.payload?.data ?? '') });
    },
  };
}
