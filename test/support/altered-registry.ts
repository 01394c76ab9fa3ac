import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface AlteredRegistry {
  readonly url: string;
  /** The name and version of its package. */
  readonly spec: string;
  /** The SHA-512 of the true package, in hexadecimal digits. */
  readonly hash: string;
  readonly close: () => void;
}

/** An npm registry with one package of package-lock.json. Its archive has only the manifest, and the registry states no hash. */
export async function startAlteredRegistry(name: string, host = '127.0.0.1'): Promise<AlteredRegistry> {
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8')) as {
    packages: Record<string, Record<'version' | 'integrity', string>>;
  };
  const { version, integrity } = packages[`node_modules/${name}`]!;
  const archive = execFileSync('tar', ['-cz', '--transform=s,^,package/,', '-C', `node_modules/${name}`, 'package.json']);
  const server = createServer(({ url, headers }, response) => {
    const versions = { [version]: { name, version, dist: { tarball: `http://${headers.host}/${name}/-/altered.tgz` } } };
    response.end(url!.endsWith('.tgz') ? archive : JSON.stringify({ name, versions }));
  });
  await once(server.listen(0, host), 'listening');
  return {
    url: `http://${host}:${(server.address() as AddressInfo).port}/`,
    spec: `${name}@${version}`,
    hash: Buffer.from(integrity.replace('sha512-', ''), 'base64').toString('hex'),
    close: () => server.close().closeAllConnections(),
  };
}
