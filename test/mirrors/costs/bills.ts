/** Bills as the vendors would write them, from what their imitations hold and have received. It shares no code with the product. */
import type { EmulatedAccount } from '../../../libs/mirrors/providers/aws/src/testing/emulated-account.ts';
import { sdkClientsOf } from '../../../libs/mirrors/providers/aws/src/testing/sdk-clients.ts';
import type { FakeSecretManager } from '../../../libs/mirrors/providers/google/src/testing/fake-secret-manager.ts';
import type { AzureFake } from '../../support/azure/azure-fake.ts';

const monthDays = 30.4375;

/** The month of a store. */
export interface Bill {
  readonly storageUsd: number;
  readonly chargedCalls: number;
  readonly usd: number;
}

/** Work whose calls are recorded, and how often it happens. */
export interface Scan {
  readonly run: () => Promise<void>;
  readonly intervalSeconds: number;
}

function billOf(storageUsd: number, chargedCalls: number, usdPer10k: number): Bill {
  return { storageUsd, chargedCalls, usd: storageUsd + (chargedCalls / 10_000) * usdPer10k };
}

function monthly(calls: number, { intervalSeconds }: Scan): number {
  return (calls * monthDays * 86_400) / intervalSeconds;
}

async function callsDuring<Call>(calls: readonly Call[], { run }: Scan): Promise<readonly Call[]> {
  const before = calls.length;
  await run();
  return calls.slice(before);
}

/** Each parameter in the response of a read is an interaction, and so is each write. It has a price if it is advanced, or with higher throughput. */
export async function parameterStoreBill(
  aws: EmulatedAccount,
  path: string,
  scan: Scan,
  { isHighThroughput = false } = {},
): Promise<Bill> {
  const returned: string[] = [];
  const transform = (body: string) => {
    const { Parameter, Parameters = [Parameter] } = JSON.parse(body);
    for (const { Name } of Parameters) returned.push(Name);
    return body;
  };
  aws.proxy.fate = ({ operation }) => (operation.startsWith('GetParameter') ? { kind: 'rewrite', transform } : { kind: 'pass' });
  for (const { operation, body } of await callsDuring(aws.proxy.calls, scan))
    if (operation === 'PutParameter') returned.push((body as { Name: string }).Name);
  aws.proxy.fate = () => ({ kind: 'pass' });
  const { ssm } = sdkClientsOf(aws);
  const advanced = new Set<string>();
  let NextToken: string | undefined;
  do {
    const page = await ssm.describeParameters({ NextToken, MaxResults: 50 });
    for (const { Name, Tier } of page.Parameters ?? []) if (Name!.startsWith(path) && Tier === 'Advanced') advanced.add(Name!);
    ({ NextToken } = page);
  } while (NextToken);
  ssm.destroy();
  const charged = returned.filter((name) => isHighThroughput || advanced.has(name));
  return billOf(advanced.size * 0.05, monthly(charged.length, scan), 0.05);
}

export async function secretsManagerBill(aws: EmulatedAccount, scan: Scan): Promise<Bill> {
  const calls = (await callsDuring(aws.proxy.calls, scan)).filter(({ service }) => service === 'secretsmanager');
  const { secrets } = sdkClientsOf(aws);
  const { SecretList = [] } = await secrets.listSecrets({ MaxResults: 100 });
  secrets.destroy();
  return billOf(SecretList.length * 0.4, monthly(calls.length, scan), 0.05);
}

export async function keyVaultBill(azure: AzureFake, scan: Scan): Promise<Bill> {
  const calls = (await callsDuring(azure.calls, scan)).filter(({ host, status }) => host.includes('.vault.') && status !== 401);
  return billOf(0, monthly(calls.length, scan), 0.03);
}

/** One store of the tier Standard. */
export async function appConfigurationBill(azure: AzureFake, scan: Scan): Promise<Bill> {
  const calls = (await callsDuring(azure.calls, scan)).filter(({ host }) => host.endsWith('.azconfig.io'));
  return billOf(1.2 * monthDays, Math.max(0, monthly(calls.length, scan) - 200_000 * monthDays), 0.06);
}

export async function secretManagerBill(google: FakeSecretManager, scan: Scan): Promise<Bill> {
  const accesses = (await callsDuring(google.calls, scan)).filter(({ method }) => method === 'accessSecretVersion');
  let versions = 0;
  for (const { method, request } of google.calls) {
    if (method !== 'createSecret') continue;
    const locations = request.secret.replication.userManaged?.replicas.length ?? 1;
    versions += locations * google.states(request.secretId).filter((state) => state !== 'DESTROYED').length;
  }
  return billOf(versions * 0.06, monthly(accesses.length, scan), 0.03);
}
