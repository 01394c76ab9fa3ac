import type { CostInput, InventoryObject } from './inventory.ts';

/** Average length of a month in days. */
export const monthDays = 365.25 / 12;
const monthMs = monthDays * 86_400_000;

/** Objects in one response: of ListSecrets and BatchGetSecretValue at AWS, and of the lists of Key Vault and App Configuration. */
const pageSizes = { secretList: 100, secretBatch: 20, vaultList: 25, settingList: 100 } as const;

/**
 * The calls of one scan that the vendor charges for, if nothing has changed. A scan lists the objects of the mirror, and then reads each
 * environment. `test/mirrors/costs` compares these numbers with the calls of the providers.
 */
const chargedCalls: Readonly<Record<string, (input: CostInput) => number>> = {
  // AWS charges for each parameter in a response.
  'aws-ssm': ({ target, objects }) =>
    objects.filter((object) => isRead(object) && (object.isAdvanced || target.highThroughput === true)).length,
  'aws-secrets-manager': ({ target, objects }) =>
    pagesOf(objects.length, pageSizes.secretList) +
    sumByEnvironment(objects, (count) => {
      const lists = target.layout === 'blob' ? 0 : pagesOf(count, pageSizes.secretList);
      // Each secret is also described.
      return lists + pagesOf(count, pageSizes.secretBatch) + count;
    }),
  // The list shows that a secret is unchanged, so its value is not read.
  'azure-key-vault': ({ objects, otherObjects = 0 }) => pagesOf(objects.length + otherObjects, pageSizes.vaultList),
  'azure-app-configuration': ({ objects, otherObjects = 0 }) => pagesOf(objects.length + otherObjects, pageSizes.settingList),
  // Only an access to a value has a price.
  'gcp-secret-manager': ({ objects }) => objects.filter(isRead).length,
  'gcp-parameter-manager': ({ objects }) => objects.filter(isRead).length,
};

/** The calls of the scans and deliveries of a month that the vendor charges for. */
export function monthlyCallsOf(input: CostInput): number {
  const { target, scanIntervalMs, deliveryCalls = 0 } = input;
  if (scanIntervalMs === null) return 0;
  return Math.round(((chargedCalls[target.provider]?.(input) ?? 0) * monthMs) / scanIntervalMs + deliveryCalls);
}

/** One attempt to deliver an environment. */
export interface Delivery {
  /** Number of calls by meter. */
  readonly calls: ReadonlyMap<string, number>;
  /** Number of objects that it has changed. */
  readonly steps: number;
  /** The objects of the environment at the last count. */
  readonly objects: readonly InventoryObject[];
}

/** The calls of one delivery that the vendor charges for. */
export function deliveryCallsOf(target: CostInput['target'], { calls, steps, objects }: Delivery): number {
  if (calls.size === 0) return 0;
  if (target.provider === 'gcp-secret-manager') return calls.get('access') ?? 0;
  if (target.provider === 'gcp-parameter-manager') return objects.length;
  const all = [...calls.values()].reduce((sum, count) => sum + count, 0);
  // The call that finds the end of the list sends no request.
  if (target.provider === 'azure-key-vault') return all - 1;
  if (target.provider !== 'aws-ssm') return all;
  // A delivery reads all parameters of its environment, and each one again before its write and for its decryption. It does not report which it has written.
  const reads = chargedCalls['aws-ssm']!({ target, objects, scanIntervalMs: null });
  return reads + (3 * steps * reads) / Math.max(1, objects.length);
}

/**
 * The calls to KMS of a mirror to Parameter Store in a month. Each change is encrypted and decrypted once, and a new leader decrypts all
 * parameters. This assumes one new leader, and that all parameters are encrypted.
 */
export function kmsCallsOf({ objects, deliveredChanges = 0 }: CostInput): number {
  return objects.filter(isRead).length + 2 * deliveredChanges;
}

function isRead({ owner }: InventoryObject): boolean {
  return owner === 'mirror';
}

function pagesOf(count: number, pageSize: number): number {
  return Math.max(1, Math.ceil(count / pageSize));
}

function sumByEnvironment(objects: readonly InventoryObject[], callsOf: (objectCount: number) => number): number {
  const counts = new Map<string | null, number>();
  for (const { environment } of objects.filter(isRead)) counts.set(environment, (counts.get(environment) ?? 0) + 1);
  return [...counts.values()].reduce((sum, count) => sum + callsOf(count), 0);
}
