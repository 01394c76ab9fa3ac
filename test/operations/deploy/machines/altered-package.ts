import { startAlteredRegistry } from '../../../support/altered-registry.ts';
import type { Lab } from './lab.ts';

/** The native code of LMDB. It is an optional package, which npm by itself omits if its hash is wrong. */
const name = `@lmdb/lmdb-linux-${process.arch}`;

export const alteredRefusal: RegExp = new RegExp(`the package ${name}@\\S+ does not have the hash .*Nothing was installed`);

/** During `work`, the first machine lacks one package in its npm cache, and its registry has altered that package. */
export async function withAlteredPackage<T>(lab: Lab, work: () => Promise<T>): Promise<T> {
  const { url, hash, close } = await startAlteredRegistry(name, lab.ownHost);
  const cached = `/.npm/cache/_cacache/content-v2/sha512/${hash.slice(0, 2)}/${hash.slice(2, 4)}/${hash.slice(4)}`;
  // By default, npm repeats the download for more than two minutes.
  const settings = `@lmdb:registry=${url}\noffline=false\nprefer-offline=true\nfetch-retries=0\n`;
  try {
    await lab.machine(1).sh(`cd /root && mv ${cached} true.tgz && cp .npmrc npmrc && cat >>.npmrc`, settings);
    return await work();
  } finally {
    close();
    await lab.machine(1).sh(`cd /root && mv true.tgz ${cached} && mv npmrc .npmrc`);
  }
}
