import { targetsOverlap } from '@env-cli/mirroring';
import { expect, test } from '@jest/globals';

import { workloadDefinition, workloadsOf } from './google-workloads.ts';
import { cloudRunAdapter, functionsAdapter } from './workload-adapter.ts';

const place = { project: 'my-project', location: 'europe-west1' };
const define = (values: Readonly<Record<string, string>>) => workloadDefinition('gcp-cloud-run', { ...place, ...values });
const overlap = (a: Readonly<Record<string, string>>, b: Readonly<Record<string, string>>) =>
  targetsOverlap(define(a).targetKey, define(b).targetKey);
const settings = {
  google: { project: 'my-project', secretManagerPrefix: '', credentials: { credentialsFile: '', env: {} } },
};

test('mirrors to one region overlap if their name templates are equal and they do not name different containers', () => {
  expect(overlap({}, {})).toBe(true);
  expect(overlap({}, { container: 'web' })).toBe(true);
  expect(overlap({ container: 'web' }, { container: 'proxy' })).toBe(false);
  expect(overlap({}, { name_template: 'shop' })).toBe(false);
  expect(overlap({}, { location: 'us-east1' })).toBe(false);
});

test('a service has the name of its environment in lower case, with hyphens', () => {
  const { names } = workloadsOf(define({ name_template: '{environment}-api,worker' }));
  expect(names.map((name) => name.key('Payments/prod_eu', ''))).toEqual(['payments-prod-eu-api', 'worker']);
});

test.each([
  [{ project: '' }, 'the project is unknown'],
  [{ location: 'Frankfurt' }, 'the name of a region, such as europe-west1'],
  [{ container: 'Web' }, 'the name of a container'],
  [{ service_account: 'me' }, 'the email address of a service account'],
  [{ name_template: '{variable}' }, 'the name template {variable} is not valid'],
])('the options %j are refused', (values, problem) => {
  expect(() => define(values)).toThrow(problem);
});

test('a requested target gets the project of the member, and needs a region', () => {
  const requested = { layout: 'blob', values: { location: 'europe-west1' } } as const;
  expect(cloudRunAdapter.definitionOf(requested, settings)).toEqual(define({}));
  expect(functionsAdapter.definitionOf(requested, settings).provider).toBe('gcp-functions');
  expect(() => functionsAdapter.definitionOf({ ...requested, values: {} }, settings)).toThrow('is missing: name the region');
});
