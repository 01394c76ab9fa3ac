import { expect, test } from '@jest/globals';

import { describeWhere } from '../../../../../../test/support/capability.ts';
import { githubContractMissing, useGithubContract } from '../../../../../../test/support/platforms/github-contract.ts';
import { inWorld } from '../testing/list-world.ts';
import { underTest } from './testing/under-test.ts';

describeWhere("a mirror behind a proxy with GitHub's OpenAPI file", githubContractMissing(), () => {
  test.each([
    ['repos/acme/shop', {}],
    ['repos/acme/shop/environments/prod', { environment: 'prod' }],
    ['orgs/acme', { repository: '', organization: 'acme', visibility: 'private' }],
  ])(
    'the OpenAPI file accepts all requests and responses for %s',
    inWorld(underTest, async (world, id: string, options: Record<string, string>) => {
      const contract = await useGithubContract(world.fake);
      world.writeToken(world.fake.token, contract.url);
      world.place = world.fake.place(id);
      world.edit({ TOKEN: 'theirs' }, true, { visibility: 'selected', repositoryIds: [7] });
      await world.mirror({ ...options, existing_variables: 'replace' });
      await world.write({ TOKEN: 'first', NEW: '' }, { LEVEL: 'info', MOVED: 'plain' });
      await world.write({ TOKEN: 'second', MOVED: 'secret' }, { LEVEL: 'debug' });
      expect([world.values(), world.status]).toEqual([{ TOKEN: 'second', MOVED: 'secret', LEVEL: 'debug' }, null]);
      await world.write({});
      expect([world.place.entries(), contract.violations()]).toEqual([[], []]);
    }),
  );
});
