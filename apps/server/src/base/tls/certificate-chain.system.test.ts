import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { TestAuthority } from '../../testing/certificates.ts';
import { certificatesIn, withRoot } from './certificate-chain.ts';

const folder = useFolder();

const [root, other] = [new TestAuthority(folder, 'root'), new TestAuthority(folder, 'other')];
const intermediate = new TestAuthority(folder, 'intermediate', { by: root });
const direct = root.issue('direct', 'DNS:a').certFile;
const indirect = intermediate.issue('indirect', 'DNS:a').certFile;

const joined = (paths: readonly string[]): Buffer => Buffer.concat(paths.map((path) => readFileSync(path)));
const fingerprintsOf = (pem: Buffer): string[] => certificatesIn(pem).map(({ fingerprint256 }) => fingerprint256);

test.each([
  // rule, certificate file, CA file, added certificates
  ['a certificate of a root CA is sent with that CA', [direct], [other.caFile, root.caFile], [root.caFile]],
  ['a file with a chain is sent unchanged', [direct, root.caFile], [root.caFile], []],
  ['OpenSSL completes a chain with an intermediate CA', [indirect], [intermediate.caFile, root.caFile], []],
  ['OpenSSL chooses between two certificates of a CA', [direct], [root.caFile, root.caFile], []],
  ['a certificate of an unknown CA is sent alone', [direct], [other.caFile], []],
])('%s', (_rule, cert, ca, added) => {
  const sent = withRoot({ cert: joined(cert), ca: joined(ca) });
  expect(fingerprintsOf(sent)).toEqual(fingerprintsOf(joined([...cert, ...added])));
});
