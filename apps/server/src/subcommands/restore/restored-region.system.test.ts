import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';
import { setPlacement } from '@env-cli/federation';
import type { RegionIdentity } from '@env-cli/regions';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { TestRegions } from '../../testing/test-regions.ts';
import { restoreMember, type RestoreResult } from './restore-member.ts';

const folder = useFolder();

beforeAll(async () => {
  const regions = await TestRegions.federated(['eu', 'us']);
  await setPlacement(regions.get('eu').operation, { namespace: 'default', prefix: 'customers/', stay: ['eu'], force: false });
  await regions.get('us').until(({ placements }) => placements.length > 0);
  for (const name of ['eu', 'us']) await regions.get(name).member.backUp(join(folder, `${name}.backup`));
  await regions.close();
});

function restore(name: string, directory: string, region: RegionIdentity | null): Promise<RestoreResult> {
  const member = { memberId: 1, members: [{ memberId: 1, address: '127.0.0.1:1' }], mapBytes: 2 ** 28 };
  return restoreMember({ ...member, from: join(folder, `${name}.backup`), dataDir: join(folder, directory), region });
}

test.each([
  ['without a certificate', null, /no region certificate/],
  ['with the certificate of another region', { name: 'fr', jurisdictions: ['eu'] }, /that of fr/],
  ['in another jurisdiction', { name: 'eu', jurisdictions: ['us'] }, /customers\/, which must stay in eu/],
])('the restore of a region %s is refused and leaves no files', async (_how, certificate, problem) => {
  await expect(restore('eu', 'refused', certificate)).rejects.toMatchObject({
    code: 'region-certificate',
    message: expect.stringMatching(problem),
  });
  expect(existsSync(join(folder, 'refused'))).toBe(false);
});

test.each(['eu', 'us'])(
  'the restore of the region %s needs only the jurisdictions of the placements that it has',
  async (name) => {
    expect(await restore(name, name, { name, jurisdictions: [name] })).toMatchObject({ region: name });
  },
);
