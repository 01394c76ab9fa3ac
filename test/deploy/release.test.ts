import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { toolPath } from '../kubernetes/support/requirements.ts';
import { installMsMax, repositoryOfWorkingTree, sh, userEnv, version } from '../readme/installation.ts';
import { describeWhere, missingOf } from '../support/capability.ts';

/** A real build would pull its base images from a registry. container.test.ts builds the image on substitutes. */
const fakeDocker = `#!/bin/sh
case "$1" in
  build) test -f "$3" && echo "$5" >"$0.built" ;;
  save) grep -Fx "$4" "$0.built" >"$3" ;;
  *) exit 1 ;;
esac
`;

describeWhere('npm run release in a new clone', missingOf('git', 'micromamba'), () => {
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
    sh(`git clone --quiet '${repositoryOfWorkingTree(folder)}' clone`, folder, env);
    release(fakeDocker);
  }, installMsMax);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test('a release has three packages, the chart and the image, each with its checksum', () => {
    const names = ['%.tgz', 'chart-%.tgz', 'client-%.tgz', 'image-%.tar.gz', 'slim-%.tgz'].map(
      (form) => `env-cli-${form.replace('%', version)}`,
    );
    expect(readdirSync(join(folder, 'clone/dist/release'))).toEqual(['SHA256SUMS', ...names]);
    expect(inRelease('sha256sum --check SHA256SUMS')).toBe(names.map((name) => `${name}: OK\n`).join(''));
  });

  test('the file pattern of the manual selects only the full package of a release', () => {
    const [pattern] = /env-cli-\S+\.tgz/.exec(readFileSync('docs/manual-cluster.md', 'utf8'))!;
    expect(inRelease(`tar -tzf ${pattern}`)).toContain('package/dist/lib/main.js\n');
  });

  test('the chart of a release uses its image', () => {
    const image = inRelease('gzip -dc env-cli-image-*').trim();
    const manifests = inRelease('helm template env-cli ./env-cli-chart-* --set global.imageRegistry=registry.example.com');
    expect([...new Set(manifests.match(/registry\.example\.com[\w/:.-]+/g))]).toEqual([`registry.example.com/${image}`]);
  });

  test('a release that fails keeps no files', () => {
    expect(() => release('#!/bin/sh\nexit 1\n')).toThrow(/release: docker build .* failed/);
    expect(existsSync(join(folder, 'clone/dist/release'))).toBe(false);
  });
});
