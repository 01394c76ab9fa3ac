import { expect, test } from '@jest/globals';

import { endpointOf } from './endpoint.ts';

const variable = 'CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER';
const endpoint = (location: string, url = '') => endpointOf('secretmanager', { location }, { [variable]: url });

test('a global mirror uses the endpoint of the SDK, and a regional one that of its region', () => {
  expect(endpoint('')).toBeNull();
  expect(endpoint('europe-west1')).toMatchObject({ host: 'secretmanager.europe-west1.rep.googleapis.com', port: 443 });
});

test('the variable of gcloud names a private endpoint', () => {
  expect(endpoint('', 'https://secretmanager-internal.p.googleapis.com/')).toMatchObject({
    host: 'secretmanager-internal.p.googleapis.com',
    port: 443,
    isEmulator: false,
  });
  expect(endpoint('europe-west1', 'https://secretmanager.{location}.p.rep.googleapis.com')).toMatchObject({
    host: 'secretmanager.europe-west1.p.rep.googleapis.com',
  });
  expect(endpoint('', 'http://127.0.0.1:8080')).toMatchObject({ port: 8_080, isEmulator: true });
});

test.each(['http://secretmanager.example.com', 'ftp://localhost', 'localhost:8080', 'no URL'])(
  'the endpoint %s is refused, because values would not be safe',
  (url) => expect(() => endpoint('', url)).toThrow(`the environment variable ${variable} must`),
);
