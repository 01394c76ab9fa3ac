import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { PlatformUnderTest } from '../../../libs/mirrors/providers/lists/src/testing/platform-under-test.ts';
import { type KitOptions, useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';

/** Members that have a token for the fake of a platform. */
export async function usePlatformCluster(underTest: PlatformUnderTest, options: KitOptions = {}) {
  const { platform, placeId, attributesOf } = underTest;
  const fake = await underTest.start();
  atEnd(() => fake.close());
  const tokensDir = join(useFolder(), 'tokens');
  mkdirSync(tokensDir);
  const writeToken = (token: string): void =>
    writeFileSync(join(tokensDir, `${platform.name}.default`), `URL=${fake.url}\nTOKEN=${token}\n`);
  writeToken(fake.token);
  const cluster = await useCluster({ needs: 'mirrors', memberFlags: () => [`--mirror-tokens-dir=${tokensDir}`], ...options });
  const place = fake.place(placeId);
  const own = () => place.entries().filter(({ name }) => !name.startsWith('ENV_CLI_MIRROR_'));
  return {
    cluster,
    fake,
    place,
    tokensDir,
    writeToken,
    /** The flags of `mirror create` for the place. */
    target: `--to ${platform.name} ${Object.entries(underTest.options)
      .map((entry) => `--option ${entry.join('=')}`)
      .join(' ')}`,
    /** Sets a variable in the vendor's web interface. */
    edit: (name: string, value: string, isSecret: boolean): void =>
      place.set(name, value, attributesOf?.(isSecret) ?? { isSecret }),
    /** The variables at the place. The value of a secret ends with `*`. */
    values: (): Record<string, string> =>
      Object.fromEntries(own().map(({ name, value, isSecret }) => [name, `${value}${isSecret ? '*' : ''}`])),
  };
}
