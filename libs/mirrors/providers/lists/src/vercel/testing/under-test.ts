import { FakeVercel } from '../../../../../../../test/support/platforms/fake-vercel.ts';
import type { PlatformUnderTest } from '../../testing/platform-under-test.ts';
import { vercel } from '../platform.ts';

const options = { team: 'acme', project: 'shop', environment: 'production' };

export const underTest: PlatformUnderTest<FakeVercel> = {
  platform: vercel,
  start: () => FakeVercel.start(),
  options,
  placeId: 'acme/shop',
  attributesOf: (isSecret) => ({ type: isSecret ? 'sensitive' : 'plain' }),
  samePlace: { ...options, team: 'Acme', project: 'SHOP' },
  otherPlaces: [
    { ...options, team: 'acme-labs' },
    { ...options, project: 'shop-eu' },
    { ...options, environment: 'development' },
    ...['', 'feature', 'Feature', 'feature/cart', 'feature%2Fcart'].map((branch) => ({
      ...options,
      environment: 'preview',
      branch,
    })),
  ],
  noticesHiddenChanges: true,
};
