import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { TestAuthority } from '../../testing/certificates.ts';
import { readOptions } from '../options/read.ts';
import type { TlsPaths } from './tls-files.ts';
import { TlsIdentity } from './tls-identity.ts';
import { checkTls } from './tls-options.ts';

const folder = useFolder();
const names = 'URI:env-cli://member/1,IP:127.0.0.1';
let root: TestAuthority;
let intermediate: TestAuthority;
let count = 0;

beforeAll(() => {
  root = new TestAuthority(folder, 'root');
  intermediate = new TestAuthority(folder, 'intermediate', { by: root });
});

/** Concatenates files. */
function joined(...paths: readonly string[]): string {
  const path = join(folder, `joined-${count++}.pem`);
  writeFileSync(path, Buffer.concat(paths.map((each) => readFileSync(each))));
  return path;
}

function issued(by: TestAuthority, usages = ''): TlsPaths {
  const paths = by.issue(`member-${count++}`, names, 90, usages === '' ? [] : [`extendedKeyUsage=${usages}`]);
  chmodSync(paths.keyFile, 0o600);
  return paths;
}

/** Creates a self-signed certificate that must not sign others. */
function selfSigned(): TlsPaths {
  const [certFile, keyFile] = [join(folder, 'alone.pem'), join(folder, 'alone-key.pem')];
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-keyout', keyFile];
  const extensions = [`subjectAltName=${names}`, 'keyUsage=critical,digitalSignature'].flatMap((one) => ['-addext', one]);
  execFileSync('openssl', ['req', '-x509', ...key, '-subj', '/CN=alone', ...extensions, '-out', certFile], { stdio: 'ignore' });
  chmodSync(keyFile, 0o600);
  return { caFile: certFile, certFile, keyFile };
}

/** Returns the refusal of `--check-config`, or null if it accepts the files. */
function refusal({ caFile, certFile, keyFile }: TlsPaths, ...more: readonly string[]): string | null {
  const args = [`--tls-ca=${caFile}`, `--tls-cert=${certFile}`, `--tls-key=${keyFile}`, ...more];
  try {
    checkTls(readOptions({ args, env: {}, readFile: () => '' }).values);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

const cluster = '--members=1=127.0.0.1:1,2=127.0.0.1:2';

describe('a member of a larger cluster refuses a certificate that its peers would reject', () => {
  const cases: readonly (readonly [string, () => TlsPaths, RegExp])[] = [
    [
      'for servers only',
      () => issued(root, 'serverAuth'),
      /does not allow both server and client authentication.*serverAuth and clientAuth/,
    ],
    ['for clients only', () => issued(root, 'clientAuth'), /does not allow both server and client authentication/],
    ['for servers and clients', () => issued(root, 'serverAuth,clientAuth'), /^accepted$/],
    ['for all purposes', () => issued(root), /^accepted$/],
    [
      'with an intermediate CA alone',
      () => issued(intermediate),
      /the intermediate CA "CN=intermediate" without a valid certificate of its issuer "CN=root"/,
    ],
    [
      'with an intermediate CA and its root',
      () => ({ ...issued(intermediate), caFile: joined(intermediate.caFile, root.caFile) }),
      /^accepted$/,
    ],
    [
      'with its intermediate certificate',
      () => {
        const paths = issued(intermediate);
        return { ...paths, certFile: joined(paths.certFile, intermediate.caFile), caFile: root.caFile };
      },
      /^accepted$/,
    ],
    ['that is self-signed and trusted', selfSigned, /^accepted$/],
    [
      'that is self-signed and not trusted',
      () => ({ ...selfSigned(), caFile: root.caFile }),
      /does not contain the CA "CN=alone"/,
    ],
    [
      'without the intermediate certificate',
      () => ({ ...issued(intermediate), caFile: root.caFile }),
      /was signed by "CN=intermediate", which has no valid certificate in either file/,
    ],
  ];
  test.each(cases)('a certificate %s is checked as peers check it', (_what, make, words) => {
    const paths = make();
    expect(refusal(paths, cluster) ?? 'accepted').toMatch(words);
    // A cluster of one member has no peer that could reject it.
    expect(refusal(paths)).toBeNull();
  });
});

test('the refusal of an encrypted private key explains how to decrypt it', () => {
  const paths = issued(root);
  const keyFile = join(folder, 'encrypted.pem');
  execFileSync('openssl', ['pkey', '-in', paths.keyFile, '-aes256', '-passout', 'pass:x', '-out', keyFile]);
  chmodSync(keyFile, 0o600);
  expect(refusal({ ...paths, keyFile })).toMatch(/is encrypted, and a member cannot ask for the passphrase.*openssl pkey -in/);
});

test('a renewed intermediate certificate is loaded although the member’s own certificate is unchanged', () => {
  const own = issued(intermediate);
  const paths = { ...own, caFile: root.caFile, certFile: joined(own.certFile, intermediate.caFile) };
  const identity = new TlsIdentity(paths, { memberId: 1, log: () => undefined });
  try {
    const renewed = new TestAuthority(folder, 'renewed', { by: root });
    writeFileSync(paths.certFile, Buffer.concat([own.certFile, renewed.caFile].map((path) => readFileSync(path))));
    const reloaded: string[] = [];
    identity.onReloaded(({ cert }) => reloaded.push(cert.toString()));
    identity.reload();
    expect(reloaded).toEqual([readFileSync(paths.certFile, 'utf8')]);
    identity.reload();
    expect(reloaded).toHaveLength(1);
  } finally {
    identity.stop();
  }
});

describe('the CAs of clients are checked before the start', () => {
  test.each(['--client-ca=ca.pem', '--spiffe-bundles=example.org=ca.pem', '--first-admin=alice'])('%s needs TLS', (flag) => {
    expect(() => checkTls(readOptions({ args: [flag], env: {}, readFile: () => '' }).values)).toThrow(
      'needs TLS, because members identify clients by their certificates. Set --tls-ca',
    );
  });

  test('a file without a certificate is refused with its path', () => {
    const own = issued(root);
    const empty = join(folder, 'empty.pem');
    writeFileSync(empty, '');
    for (const flag of [`--client-ca=${empty}`, `--spiffe-bundles=example.org=${empty}`])
      expect(refusal(own, flag)).toMatch(/empty\.pem contains no readable certificate/);
    expect(refusal(own, `--spiffe-bundles=example.org=${join(folder, 'none.pem')}`)).toMatch(
      /the file of the trust domain example\.org, .*none\.pem, does not exist/,
    );
    expect(refusal(own, `--client-ca=${root.caFile}`, `--spiffe-bundles=example.org=${root.caFile}`)).toBeNull();
  });

  test('a CA below a CA of the members is refused, because it could create members', () => {
    const own = { ...issued(root), caFile: joined(intermediate.caFile, root.caFile) };
    const below = new TestAuthority(folder, 'below', { by: root });
    expect(refusal(own, `--client-ca=${below.caFile}`)).toMatch(/below\.pem, which could therefore create members/);
    expect(refusal(own, `--spiffe-bundles=example.org=${below.caFile}`)).toMatch(/could therefore create members/);
    // These CAs already sign the certificates of members.
    expect(refusal(own, `--client-ca=${own.caFile}`)).toBeNull();
  });
});

test('an unusable file with CAs of clients does not delay a new certificate of the member', () => {
  const own = issued(root);
  const bundle = joined(new TestAuthority(folder, 'workloads').caFile);
  const messages: string[] = [];
  const identity = new TlsIdentity(own, {
    memberId: 1,
    clientAuthorities: { caFile: null, domainFiles: new Map([['example.org', bundle]]) },
    log: (level, message) => messages.push(`${level}: ${message}`),
  });
  try {
    // Reading the state of this link fails with ELOOP.
    rmSync(bundle);
    symlinkSync(bundle, bundle);
    const renewed = issued(root);
    for (const part of ['certFile', 'keyFile'] as const) writeFileSync(own[part], readFileSync(renewed[part]));
    identity.reload();
    expect(identity.material.cert).toEqual(readFileSync(renewed.certFile));
    expect(messages).toEqual([
      expect.stringMatching(/^error: the file of the trust domain example\.org, .*The member continues with the previous CAs$/),
      expect.stringMatching(/^info: a new certificate is in use/),
    ]);
  } finally {
    identity.stop();
  }
});
