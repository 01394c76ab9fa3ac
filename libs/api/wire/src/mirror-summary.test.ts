import { create } from '@bufbuild/protobuf';
import { expect, test } from '@jest/globals';

import { DeliveryState, MirrorsStatusResponseSchema } from './gen/envcli/v1/mirrors_pb.ts';
import { type KindSite, mirrorStateOf, siteOf } from './mirror-summary.ts';

function kindOf(name: string, vendor: string, accountOptions: string[], regionOption: string, concealed: boolean): KindSite {
  const options = accountOptions.map((option) => ({ name: option, concealed }));
  return { name, vendor, service: 'Service', accountOptions, regionOption, options };
}

const kinds = [
  kindOf('aws-ssm', 'AWS', ['account_id'], 'region', true),
  kindOf('gcp-cloud-run', 'Google', ['project_id'], 'location', true),
  kindOf('azure-key-vault', 'Azure', ['vault'], '', false),
  kindOf('consul-kv', 'HashiCorp', ['server'], 'datacenter', false),
  kindOf('kubernetes', 'Kubernetes', ['context'], 'kubernetes_namespace', false),
  kindOf('github-actions', 'GitHub', ['repository', 'organization'], 'environment', true),
];

test.each([
  ['aws-ssm', { account_id: '', region: 'eu-west-1' }, null, 'eu-west-1'],
  ['gcp-cloud-run', { project_id: 'shop', location: '' }, 'shop', 'global'],
  ['gcp-cloud-run', { project_id: '', location: 'europe-west1' }, null, 'europe-west1'],
  ['azure-key-vault', { vault: 'payments.vault.azure.net' }, 'payments', null],
  ['azure-key-vault', { vault: 'payments.vault.azure.cn' }, 'payments.vault.azure.cn', null],
  ['consul-kv', { server: '', datacenter: '' }, 'default', null],
  ['kubernetes', { context: 'eu', kubernetes_namespace: 'shop' }, 'eu', null],
  ['github-actions', { repository: 'acme/shop', environment: 'prod' }, 'acme/shop', 'prod'],
  ['github-actions', { organization: 'acme' }, 'acme', null],
  ['github-actions', {}, null, null],
  ['unknown', {}, '', null],
])('a mirror to %s with %p has the account %p and the region %p', (kind, options, account, region) => {
  expect(siteOf(kind, options, kinds)).toMatchObject({ account, region });
});

const idle = { missingRight: '', failedCount: 0, pendingCount: 0, paused: false, deleting: false };
const calm = {};

test.each([
  [{}, calm, 'delivered'],
  [{}, undefined, 'unknown'],
  [{}, { scanError: 'locked' }, 'scan-failed'],
  [{ pendingCount: 1 }, calm, 'pending'],
  [{ pendingCount: 1 }, { environments: [{ state: DeliveryState.TARGET_ERROR }] }, 'retrying'],
  [{ pendingCount: 1 }, { environments: [{ state: DeliveryState.BLOCKED_BY_POLICY }] }, 'blocked'],
  [{}, { repairingCount: 1n }, 'retrying'],
  [{ deleting: true, failedCount: 1, pendingCount: 1 }, calm, 'deleting'],
  [{ pendingCount: 1, paused: true }, undefined, 'paused'],
  [{ failedCount: 1, paused: true }, calm, 'failed'],
  [{ failedCount: 1, fenced: true }, calm, 'stopped'],
  [{ standby: true }, calm, 'standby'],
])('a mirror with %p and the status %o has the state %s', (fields, status, state) => {
  expect(mirrorStateOf({ ...idle, ...fields }, status && create(MirrorsStatusResponseSchema, status))).toBe(state);
});
