import { expect, test } from '@jest/globals';

import { googleDefinition, googleTargetOf } from './google-target.ts';

const place = { project: 'my-project', prefix: 'env-cli-' };
const define = (values: Readonly<Record<string, string>>) =>
  googleDefinition('gcp-secret-manager', 'per-variable', { ...place, ...values });

test('a name has the environment and the variable, with hyphens instead of slashes and dots', () => {
  const { names } = googleTargetOf(define({}));
  expect(names.key('payments/prod', 'DB.URL')).toBe('env-cli-payments-prod--DB-URL');
});

test('the key of a target has the project, the location and the segments of the prefix', () => {
  expect(define({}).targetKey).toBe('gcp-secret-manager/my-project/global/env/cli');
  expect(define({ location: 'europe-west1', prefix: 'env' }).targetKey).toBe('gcp-secret-manager/my-project/europe-west1/env');
  expect(define({ prefix: '' }).targetKey).toBe('gcp-secret-manager/my-project/global');
});

test.each([
  [{ project: '' }, 'the project is unknown'],
  [{ project: '123456789012' }, 'the ID of a project, such as my-project-123, and not its number'],
  [{ location: 'Frankfurt' }, 'the name of a region'],
  [{ prefix: 'a b' }, 'the option prefix must be'],
  [{ keep_versions: '0' }, 'the option keep_versions must be 1 to 100'],
  [{ kms_key: 'key' }, 'the name of a key'],
  [{ kms_key: 'projects/p/locations/europe-west1/keyRings/r/cryptoKeys/k' }, 'use a key in global'],
  [{ service_account: 'me' }, 'the email address of a service account'],
  [{ empty_values: 'replace' }, 'empty_replacement is missing'],
  [{ name_template: '{variable}{environment}' }, 'is not valid'],
] as const)('the options %j are refused', (values, problem) => {
  expect(() => define(values)).toThrow(problem);
});

const keyIn = (location: string): string => `projects/my-project/locations/${location}/keyRings/ring/cryptoKeys/key`;

test.each<Record<string, string>>([
  { location: 'eu' },
  { location: 'us', kms_key: keyIn('us') },
  { replica_locations: 'europe-west1,europe-west4' },
  { replica_locations: 'europe-west1', kms_key: keyIn('europe-west1') },
])('Secret Manager accepts the locations %j', (values) => {
  const { options } = googleDefinition('gcp-secret-manager', 'blob', { project: 'my-project', ...values });
  expect(Object.fromEntries(options.map(({ key, value }) => [key, value]))).toMatchObject(values);
});

test.each<[Record<string, string>, string]>([
  [{ location: 'europe' }, 'one of the multi-regions'],
  [{ location: 'europe-west1', replica_locations: 'europe-west1' }, 'only global secrets'],
  [{ replica_locations: 'europe-west1,europe-west1' }, 'different regions'],
  [{ replica_locations: 'europe-west1,' }, 'different regions'],
  [{ replica_locations: 'europe-west1', kms_key: keyIn('global') }, 'use a key in europe-west1'],
  [{ replica_locations: 'europe-west1,europe-west4', kms_key: keyIn('europe-west1') }, 'name one replica location'],
])('Secret Manager refuses the locations %j', (values, problem) => {
  expect(() => googleDefinition('gcp-secret-manager', 'blob', { project: 'my-project', ...values })).toThrow(problem);
});
