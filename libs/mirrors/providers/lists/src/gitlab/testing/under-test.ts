import { FakeGitlab } from '../../../../../../../test/support/platforms/fake-gitlab.ts';
import type { PlatformUnderTest } from '../../testing/platform-under-test.ts';
import { gitlabCi } from '../platform.ts';

export const underTest: PlatformUnderTest<FakeGitlab> = {
  platform: gitlabCi,
  start: () => FakeGitlab.start(),
  options: { project: 'acme/shop' },
  placeId: 'projects/acme/shop',
  attributesOf: (isSecret) => ({ isSecret, isProtected: true }),
  samePlace: { project: 'Acme/SHOP', scope: '*' },
  otherPlaces: [
    { project: 'acme/shop', scope: 'review' },
    { project: 'acme/shop', scope: 'review/*' },
    { group: 'acme' },
    { group: 'acme/shop' },
  ],
  noticesHiddenChanges: false,
};
