import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { exampleStore } from '../../testing/example-store.ts';
import { hashOf } from '../ensure.ts';
import { locationScript } from './member-location.ts';
import { revisionOf } from './member-set.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-'));
afterAll(() => rmSync(folder, { recursive: true }));

const label = 'printf eu > region; printf a > zone';

test.each([
  ['waits for the labels of its pod', true, label, {}, 'eu/a'],
  ['prefers an option of the Store to a label', true, label, { ENV_CLI_LOCATION_REGION: 'us' }, 'us/a'],
  ['starts without a location if no label arrives', true, ':', {}, '/'],
  ['does not wait if nodes have no locations', false, 'exit 1', {}, '/'],
])('a member %s', (_rule, awaitsLabels, whileWaiting, env, location) => {
  for (const name of ['region', 'zone']) writeFileSync(join(folder, name), '');
  const script = [
    `sleep() { ${whileWaiting}; }`,
    ...locationScript(awaitsLabels, '.'),
    'echo "$ENV_CLI_LOCATION_REGION/$ENV_CLI_LOCATION_ZONE"',
  ];
  expect(
    execFileSync('sh', ['-euc', script.join('\n')], { cwd: folder, env: { ...process.env, ...env }, encoding: 'utf8' }),
  ).toBe(`${location}\n`);
});

test('members restart for a change of the region, but neither for its Service nor for a new operator', () => {
  const region = { name: 'eu', advertise: ['eu.example.com:7361'], tlsSecretName: 'region' };
  const [none, exposed, internal] = [{}, { region }, { region: { ...region, service: { type: 'ClusterIP' } } }].map((fields) =>
    revisionOf(exampleStore(fields).spec),
  );
  expect(none).toBe(hashOf([{ image: 'env-cli:test' }, '10m']));
  expect(exposed).not.toBe(none);
  expect(internal).toBe(exposed);
});
