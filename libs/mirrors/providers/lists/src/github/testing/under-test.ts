import { FakeGithub } from '../../../../../../../test/support/platforms/fake-github.ts';
import type { PlatformUnderTest } from '../../testing/platform-under-test.ts';
import { githubActions } from '../platform.ts';
import { loadSodium } from '../sealed-box.ts';

export const underTest: PlatformUnderTest<FakeGithub> = {
  platform: githubActions,
  // The clock of a test stops only during calls, so it would run on while the library loads.
  start: () => loadSodium().then(() => FakeGithub.start()),
  options: { repository: 'acme/shop' },
  placeId: 'repos/acme/shop',
  samePlace: { repository: 'Acme/SHOP' },
  otherPlaces: [
    { repository: 'acme/shop2' },
    { repository: 'acme/shop', environment: 'prod' },
    { repository: 'acme/shop', environment: 'prod/eu' },
    { organization: 'acme', visibility: 'private' },
  ],
  noticesHiddenChanges: true,
};
