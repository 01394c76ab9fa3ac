import { awsDefinition } from '@env-cli/provider-aws';
import type { TargetDefinition } from '@env-cli/provider-common';
import { expect, test } from '@jest/globals';

import { adviceFor } from './advice.ts';
import type { AdvisedMirror, AdvisedStore } from './advice-store.ts';
import { type InventoryObject, unlistedObjectOf } from './inventory.ts';
import { monthlyCostOf } from './monthly-cost.ts';
import { pricedTargetOf } from './priced-target.ts';

const account = { account: '123456789012', region: 'eu-west-1', prefix: 'acme' };
const secrets = (values = {}) => awsDefinition('aws-secrets-manager', 'per-variable', { ...account, ...values });
const parameters = (values = {}) => awsDefinition('aws-ssm', 'per-variable', { ...account, ...values });
const google = (values: Readonly<Record<string, string>> = {}, provider = 'gcp-secret-manager'): TargetDefinition => ({
  provider,
  targetKey: `${provider}/shop-prod/global/acme`,
  options: Object.entries({ project: 'shop-prod', prefix: 'acme-', ...values }).map(([key, value]) => ({ key, value })),
  layout: 'per-variable',
});

interface Changes extends Partial<Omit<AdvisedStore, 'mirror'>> {
  readonly mirror?: Partial<AdvisedMirror> | null;
  readonly count?: number;
  readonly environmentCount?: number;
  readonly object?: (at: number) => Partial<InventoryObject>;
}

/** By default, ten plain values of one environment. */
function storeOf(
  target: TargetDefinition,
  { mirror = {}, count = 10, environmentCount = 1, object, ...rest }: Changes = {},
): AdvisedStore {
  const priced = pricedTargetOf(target);
  const objects = Array.from({ length: count }, (_, at) => ({
    ...unlistedObjectOf(priced, { key: `V${at}`, environment: 'shop/prod', ...valueOf(10) }),
    isAssumed: false,
    ...object?.(at),
  }));
  const policies = {
    onLeave: 'delete',
    onDrift: 'overwrite',
    deleteShareMaxPercent: 50,
    isReferenced: false,
    isProtected: false,
  };
  return {
    input: { target: priced, objects, environmentCount, scanIntervalMs: mirror && 3_600_000 },
    namespace: 'default',
    target,
    mirror: mirror && { name: 'm', prefix: '', selector: '', state: 'working', ...policies, ...mirror },
    isListed: true,
    isNameFree: (name) => name !== 'm',
    isTargetFree: (key) => mirror === null || !`${key}/`.startsWith(`${target.targetKey}/`),
    ...rest,
  };
}

function valueOf(valueBytes: number, more = {}) {
  return { bytes: valueBytes, variables: [{ name: 'V', valueBytes, secret: false, ...more }] };
}

const first = (changes: Partial<InventoryObject>) => ({ object: (at: number) => (at === 0 ? changes : {}) });
const all = (changes: Partial<InventoryObject>) => ({ object: () => changes });
const [advanced, tenVersions] = [parameters({ tier: 'advanced' }), google({ keep_versions: '10' })];
const oldVersions = { versions: 4, destroyableVersions: 3 };

test.each<readonly [string, TargetDefinition, Changes, string]>([
  ['plain values in single secrets', secrets(), {}, 'plain-values layout'],
  ['only secrets', secrets(), all(valueOf(10, { secret: true })), 'layout'],
  ['a paused mirror', secrets(), { mirror: { state: 'stopped' } }, ''],
  ['a mirror with dead letters', secrets(), { mirror: { state: 'failing' } }, ''],
  ['a store that was not listed', secrets(), { isListed: false }, ''],
  ['a mirror that leaves its objects', secrets(), { mirror: { onLeave: 'leave' } }, ''],
  ['adopted secrets', secrets(), all({ isAdopted: true }), ''],
  ['secrets that workloads refer to', secrets(), { mirror: { isReferenced: true } }, 'plain-values'],
  ['a value with {{ }}', secrets(), first(valueOf(10, { hasBraces: true })), 'layout'],
  ['a value too large for a parameter', secrets(), first(valueOf(8_193)), 'layout'],
  ['values too large for a blob', secrets(), all(valueOf(2_000)), 'plain-values'],
  ['a mirror that skips values', secrets({ unfit_values: 'skip' }), {}, 'plain-values'],
  ['a name with too many levels for a parameter', secrets(), first({ environment: `${'a/'.repeat(13)}a` }), 'layout'],
  ['many environments without a secret', secrets(), { environmentCount: 10 }, 'plain-values'],
  ['no free target', secrets(), { isTargetFree: () => false }, ''],
  ['environments with the same flat name', google(), first({ environment: 'shop-prod' }), ''],
  ['old versions', tenVersions, all(oldVersions), 'layout old-versions'],
  ['versions of other programs', tenVersions, all({ versions: 4, isAdopted: true }), 'foreign-versions'],
  ['a high limit of versions that is not used', tenVersions, all({ isAdopted: true }), ''],
  ['small advanced parameters', advanced, all(valueOf(4_096)), 'tier'],
  ['parameters that have shrunk', parameters(), first({ isAdvanced: true }), 'tier'],
  ['large parameters', advanced, all(valueOf(4_097)), ''],
  ['parameters with policies', advanced, all({ isTierFixed: true }), ''],
  ['more parameters than the standard tier allows', advanced, { count: 10_001 }, ''],
  ['advanced parameters without a mirror', advanced, { mirror: null, ...all({ owner: 'other' }) }, 'tier'],
  ['parameters of an unknown size', advanced, { mirror: null, ...all({ owner: 'other', bytes: null }) }, ''],
  ['an unknown price', google({ keep_versions: '9' }, 'gcp-parameter-manager'), all(oldVersions), ''],
])('the advice for %s', (_subject, target, changes, kinds) => {
  const store = storeOf(target, changes);
  const advice = adviceFor(store);
  expect(advice.map(({ kind }) => kind).join(' ')).toBe(kinds);
  for (const { savingUsd } of advice) expect(savingUsd).toBeLessThanOrEqual(monthlyCostOf(store.input).usd!);
});

test('the saving on versions counts those that exist, in each location', () => {
  const store = storeOf(google({ keep_versions: '10', replica_locations: 'europe-west1,europe-west4' }), first(oldVersions));
  expect(adviceFor(store).at(-1)).toMatchObject({
    subject: '2 old versions',
    savingUsd: expect.closeTo(0.24),
    confidence: 'high',
  });
});

test('an adopted secret is not part of the saving of a move', () => {
  expect(savings(first({ isAdopted: true }))).toEqual(savings({}).map((usd) => expect.closeTo(usd - 0.4)));
});

test('a second mirror repeats the account, the options and the selection, at a free name and prefix', () => {
  const target = secrets({
    role_arn: 'arn:aws:iam::123456789012:role/env',
    external_id: 'x1',
    write_interval_ms: '0',
    kms_key_id: 'alias/a',
  });
  const mirror = {
    prefix: 'shop/',
    selector: 'tier in (a,b)',
    regions: 'follow-home',
    onDrift: 'report',
    isProtected: true,
  } as const;
  const layout = adviceFor(
    storeOf(target, {
      mirror,
      namespace: 'team',
      isTargetFree: (key) => !key.endsWith('/json/acme'),
      isNameFree: (name) => name !== 'm-json',
    }),
  ).at(-1)!;
  expect(layout).toMatchObject({ programsMustChange: true, commandsBeforeChange: 2 });
  expect(layout.effort).toMatch(/json2\/acme\/shop\/prod.*the right administer.*in all regions/);
  expect(layout.commands).toEqual([
    'env-cli mirror create m-json2 --aws-secrets-manager --account 123456789012 --region eu-west-1 --role-arn arn:aws:iam::123456789012:role/env ' +
      '--external-id x1 --target-prefix json2/acme/ --layout blob --kms-key-id alias/a --write-interval 0s ' +
      '--scope shop/ --selector "tier in (a,b)" --drift report --follow-home -n team',
    'env-cli mirror wait m-json2 --timeout 1h -n team',
    'env-cli mirror delete m -n team',
  ]);
});

test('a mirror of plain values is deleted after their move, and gets no secrets', () => {
  const { commands, commandsBeforeChange } = adviceFor(storeOf(secrets(), { mirror: { variables: 'plain' } }))[0]!;
  expect(commands.slice(commandsBeforeChange)).toEqual(['env-cli mirror delete m -n default']);
});

test('a move says which part of its saving depends on stamps of 0.5.0', () => {
  const expected = { confidence: 'medium', effort: expect.stringMatching(/created 1 secret with a stamp of 0.5.0.*--dry-run/) };
  expect(adviceFor(storeOf(secrets(), first({ mayBeAdopted: true })))).toMatchObject([expected, expected]);
});

test('a downgrade that was left on is turned off first', () => {
  const [off, on] = adviceFor(storeOf(parameters({ downgrade: 'on' }), first({ isAdvanced: true })))[0]!.commands;
  expect([off, on]).toEqual([expect.stringContaining(' --no-downgrade-tier'), expect.stringContaining(' --downgrade-tier')]);
});

function savings(changes: Changes): number[] {
  return adviceFor(storeOf(secrets(), changes)).map(({ savingUsd }) => savingUsd);
}
