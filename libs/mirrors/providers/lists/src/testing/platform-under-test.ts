import { existsSync, readdirSync } from 'node:fs';

import type { FakePlatform } from '../../../../../../test/support/platforms/fake-platform.ts';
import type { Options, Platform } from '../store/platform.ts';

/** What the shared tests need for one platform. The file `testing/under-test.ts` in its folder exports it as `underTest`. */
export interface PlatformUnderTest<Fake extends FakePlatform<any> = FakePlatform<any>> {
  readonly platform: Platform;
  readonly start: () => Promise<Fake>;
  /** The options of a mirror to the place of the fake with `placeId`. */
  readonly options: Options;
  readonly placeId: string;
  /** The attributes of a variable that a person creates at that place. Defaults to only `isSecret`. */
  readonly attributesOf?: (isSecret: boolean) => object;
  /** Another spelling of `options`. */
  readonly samePlace: Options;
  /** Places that are similar to it and to each other, but distinct. */
  readonly otherPlaces: readonly Options[];
  /** Whether the list has the time of a secret. */
  readonly noticesHiddenChanges: boolean;
}

export async function platformsUnderTest(): Promise<PlatformUnderTest[]> {
  const root = new URL('..', import.meta.url);
  const files = readdirSync(root)
    .map((folder) => new URL(`${folder}/testing/under-test.ts`, root))
    .filter((file) => existsSync(file));
  return await Promise.all(files.map(async (file) => ((await import(file.href)) as { underTest: PlatformUnderTest }).underTest));
}
