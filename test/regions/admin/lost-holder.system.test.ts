import assert from 'node:assert/strict';

import { connect } from '@env-cli/client';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { PlacedRegions } from '../../../apps/server/src/testing/placed-regions.ts';
import { write } from '../values.ts';
import { OperatedRegions } from './operated-regions.ts';

const names = Array.from({ length: 40 }, (_, at) => `shops/${at}`).toSorted();
const eventual = { consistency: 'eventual' } as const;
const regions = await PlacedRegions.start(['eu', 'us', 'ap']);
const cli = new OperatedRegions(regions.all);
const eu = await connect(regions.all.get('eu').server.address, { followLeader: false });
const us = await connect(regions.all.get('us').server.address, { followLeader: false });
/** A name with its home in ap and its copy in eu. */
let far: string;

beforeAll(async () => {
  await Promise.all(names.map((name) => write(eu, name, name)));
  await cli.run('eu', 'placement set shops/ --home hash --copies 2 --slots 12');
  far = (await us.environments.batchGet(names)).environments.find(({ home }) => home === 'ap')!.name;
  assert.ok((await eu.environments.batchGet(names)).environments.some(({ home }) => home === 'ap'));
  regions.all.cut('ap');
});
afterAll(async () => {
  await Promise.all([eu.close(), us.close()]);
  await regions.close();
});

test('an eventual read of a slot with a lost home comes from its copy, and names that region', async () => {
  const { header, environment } = await us.environments.get(far, eventual);
  const { modifyRevision } = (await eu.environments.get(far, eventual)).environment;
  expect([header.home, environment.variables[0]!.value, environment.modifyRevision]).toEqual(['eu', far, modifyRevision]);
  await expect(regions.set('us', far, 'new', { home: 'eu' })).rejects.toMatchObject({ reason: 'NOT_HOME' });
});

test('eventual lists and batch reads are complete without one home', async () => {
  const listed = [];
  for await (const { name } of eu.environments.list({ prefix: 'shops/', ...eventual })) listed.push(name);
  expect(listed).toEqual(names);
  expect((await eu.environments.batchGet(names, eventual)).environments.map(({ name }) => name)).toEqual(names);
});

test('a strong read of a slot never comes from its copy', async () => {
  await expect(regions.value('us', far, { home: 'ap' })).rejects.toMatchObject({ reason: 'HOME_UNREACHED' });
  await expect(regions.value('us', far, { home: 'eu' })).rejects.toMatchObject({ reason: 'NOT_HOME' });
});
