import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { toolPath } from '../../operator/kubernetes/support/requirements.ts';
import { installMsMax, repositoryOfWorkingTree, sh, userEnv, version } from '../../manual/readme/installation.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { buildEnvCliRun, programBytesMax, releasePlatforms } from '../../support/env-cli-run.ts';
import { go, goMissing } from '../../support/go-checks.ts';

/** A real build would pull its base images from a registry. container.long.test.ts builds the image on substitutes. */
const fakeDocker = `#!/bin/sh
case "$1" in
  build) test -f "$3" && echo "$5" >"$0.built" ;;
  save) grep -Fx "$4" "$0.built" >"$3" ;;
  *) exit 1 ;;
esac
`;

/** Without a cache, Go compiles its standard library for each platform. */
const releaseMsMax = 3 * installMsMax;

describeWhere('npm run release in a new clone', goMissing ?? missingOf('git', 'micromamba'), () => {
  let folder: string;
  let env: NodeJS.ProcessEnv;
  const inRelease = (line: string): string => sh(line, join(folder, 'clone/dist/release'), env);

  function release(docker: string): void {
    writeFileSync(join(folder, 'docker'), docker, { mode: 0o755 });
    sh(`npm run release -- v${version}`, join(folder, 'clone'), env);
  }

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'env-cli-release-'));
    env = userEnv(process.execPath);
    env['PATH'] = [folder, dirname(toolPath('helm4')), env['PATH']].join(delimiter);
    Object.assign(env, { CGO_ENABLED: '1', GOAMD64: 'v3', GOARM: '5', GOFLAGS: '-tags=other' });
    sh(`git clone --quiet '${repositoryOfWorkingTree(folder)}' clone`, folder, env);
    release(fakeDocker);
  }, releaseMsMax);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test('a release has three packages, the chart, the image and env-cli-run, each with its checksum', () => {
    const programs = ['THIRD-PARTY-LICENSES.txt', ...releasePlatforms].map((end) => `run-%-${end}`);
    const names = ['%.tgz', 'chart-%.tgz', 'client-%.tgz', 'image-%.tar.gz', ...programs, 'slim-%.tgz'].map(
      (form) => `env-cli-${form.replace('%', version)}`,
    );
    expect(readdirSync(join(folder, 'clone/dist/release'))).toEqual(['SHA256SUMS', ...names]);
    expect(inRelease('sha256sum --check SHA256SUMS')).toBe(names.map((name) => `${name}: OK\n`).join(''));
  });

  test.each([
    ['linux-x64', ['GOOS=linux', 'GOARCH=amd64', 'GOAMD64=v1']],
    ['linux-arm64', ['GOOS=linux', 'GOARCH=arm64', 'GOARM64=v8.0']],
    ['linux-armv7', ['GOOS=linux', 'GOARCH=arm', 'GOARM=7']],
    ['macos-x64', ['GOOS=darwin', 'GOARCH=amd64', 'GOAMD64=v1']],
    ['macos-arm64', ['GOOS=darwin', 'GOARCH=arm64', 'GOARM64=v8.0']],
  ] as const)(
    'env-cli-run for %s has less than 8 MB and no C code, and equals a build in another folder with other settings',
    async (platform, settings) => {
      const path = join(folder, `clone/dist/release/env-cli-run-${version}-${platform}`);
      expect(statSync(path).size).toBeLessThan(programBytesMax);
      const described = (await go('.', 'version', '-m', path)).split(/\s+/);
      expect(described).toEqual(expect.arrayContaining([...settings, 'CGO_ENABLED=0']));
      // Another module would need its licence in the release.
      expect(described).not.toContain('dep');
      expect(readFileSync(path).equals(readFileSync(await buildEnvCliRun(platform)))).toBe(true);
    },
    installMsMax,
  );

  test('env-cli-run of a release reports its version, and has the licence of Go beside it', () => {
    expect(inRelease(`./env-cli-run-${version}-linux-${process.arch} --version`)).toContain(version);
    expect(inRelease('cat env-cli-run-*.txt')).toMatch(/standard library of go1\..*The Go Authors.*Redistribution/s);
  });

  test('the file pattern of the manual selects only the full package of a release', () => {
    const [pattern] = /env-cli-\S+\.tgz/.exec(readFileSync('docs/install/manual-cluster.md', 'utf8'))!;
    expect(inRelease(`tar -tzf ${pattern}`)).toContain('package/dist/lib/main.js\n');
  });

  test('the chart of a release uses its image', () => {
    const image = inRelease('gzip -dc env-cli-image-*').trim();
    const manifests = inRelease('helm template env-cli ./env-cli-chart-* --set global.imageRegistry=registry.example.com');
    expect([...new Set(manifests.match(/registry\.example\.com[\w/:.-]+/g))]).toEqual([`registry.example.com/${image}`]);
  });

  test(
    'a release that fails keeps no files',
    () => {
      expect(() => release('#!/bin/sh\nexit 1\n')).toThrow(/release: docker build .* failed/);
      expect(existsSync(join(folder, 'clone/dist/release'))).toBe(false);
    },
    installMsMax,
  );

  test('a release without Go says where to get it, and keeps no files', () => {
    const bin = mkdtempSync(join(folder, 'bin-'));
    symlinkSync('/bin/sh', join(bin, 'sh'));
    symlinkSync(toolPath('helm4'), join(bin, 'helm'));
    expect(() =>
      sh(`'${process.execPath}' tools/packages/release.mjs v${version}`, join(folder, 'clone'), { PATH: bin }),
    ).toThrow('Go is not installed. Install it from https://go.dev/dl');
    expect(existsSync(join(folder, 'clone/dist/release'))).toBe(false);
  });
});
