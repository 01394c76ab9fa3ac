import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { isFullRun } from '../support/full-run.ts';
import type { GlobalPrefix } from './global-prefix.ts';
import { installMsMax, type StartedCluster, version } from './installation.ts';
import { allocatedBytes, filesBelow } from './package-size.ts';
import { replayTranscript, transcript } from './transcript.ts';

const slimBytesMax = 5e6;
const fullFile = `env-cli-${version}.tgz`;
const slimFile = `env-cli-slim-${version}.tgz`;
const clusterInit = 'env-cli cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice';

const programsOf = ({ packageFolder }: GlobalPrefix): string[] => filesBelow(join(packageFolder, 'dist/lib'));

/** Tests the global installations of the files that `npm run pack` has written into `packedFolder`. */
export function describeGlobalPackages(packedFolder: () => string, newPrefix: () => GlobalPrefix): void {
  describe('the packed files, installed globally', () => {
    let full: GlobalPrefix;
    let slim: GlobalPrefix;

    beforeAll(() => {
      [full, slim] = [newPrefix(), newPrefix()];
      if (isFullRun) full.install(join(packedFolder(), fullFile));
      slim.install(join(packedFolder(), slimFile), '--offline');
    }, installMsMax);

    describeSlimFiles(() => slim);
    if (!isFullRun) return;

    test('a global installation of the full package runs the session of the README', async () => {
      expect(await full.session()).toBe(transcript);
    });

    test('every page that a program names is in the folder that help manual shows', () => {
      const folder = full.sh('env-cli help manual').trim().split('\n  ').at(-1)!;
      expect(folder).toBe(join(full.packageFolder, 'docs'));
      // The bundler continues long strings on the next line.
      const programs = programsOf(full).map((path) => readFileSync(path, 'utf8').replaceAll('\\\n', ''));
      const pages = programs.flatMap((program) => program.match(/(?<![\w/-])docs\/[\w/-]+\.md/g) ?? []);
      expect(pages).toContain('docs/mirrors-aws.md');
      expect([...pages, 'SECURITY.md', 'deploy/member.toml'].filter((page) => !existsSync(join(folder, '..', page)))).toEqual([]);
    });

    describeSlimCalls(() => ({ slim, full }));

    test('the full package replaces the slim one', () => {
      slim.install(join(packedFolder(), fullFile));
      slim.sh(clusterInit);
      expect(existsSync(join(slim.home, 'prod/member-1/package/docs/operating.md'))).toBe(true);
    });
  });
}

function describeSlimFiles(slim: () => GlobalPrefix): void {
  test('the slim package needs less than 5 MB, and has no native code, scripts or dependencies', () => {
    expect(allocatedBytes(slim().folder)).toBeLessThan(slimBytesMax);
    expect(filesBelow(slim().folder).filter((path) => /\.(node|gyp|wasm)$/.test(path))).toEqual([]);
    const manifest = JSON.parse(readFileSync(join(slim().packageFolder, 'package.json'), 'utf8')) as object;
    expect(Object.keys(manifest).filter((key) => /scripts|dependencies/i.test(key))).toEqual([]);
  });

  test.each(['sbom.cdx.json', 'THIRD-PARTY-LICENSES.txt'])('%s of the slim package names its own packages', (name) => {
    const text = readFileSync(join(slim().packageFolder, 'dist', name), 'utf8');
    const named = ['grpc-js', 'react-dom', 'lmdb', 'aws-sdk'].filter((each) => text.includes(each));
    expect(named).toEqual(['grpc-js', 'react-dom']);
  });

  test('every module of the slim package can be loaded', () => {
    const paths = programsOf(slim()).filter((path) => !path.endsWith('/env-cli.js'));
    expect(paths.length).toBeGreaterThan(50);
    // The library for certificates needs reflect-metadata first.
    const ordered = [...paths.filter((path) => /\/Reflect[^/]*$/.test(path)), ...paths];
    writeFileSync(join(slim().home, 'load.mjs'), `for (const path of ${JSON.stringify(ordered)}) await import(path);`);
    expect(slim().sh('node load.mjs')).toBe('');
  });

  test.each([
    'env-cli start',
    'env-cli trial cut eu',
    'env-cli trial heal',
    'env-cli backup list s3://bucket?endpoint=http://127.0.0.1:1',
    clusterInit,
  ])('the slim package refuses %s, and names the full package', (line) => {
    expect(() => slim().sh(line)).toThrow(new RegExp(`exit code 1\\): env-cli: .* needs the full package.* Install ${fullFile}`));
    expect(['.data', 'prod'].filter((name) => existsSync(join(slim().home, name)))).toEqual([]);
  });
}

function describeSlimCalls(prefixes: () => Record<'slim' | 'full', GlobalPrefix>): void {
  describe('the slim package with a cluster', () => {
    let cluster: StartedCluster | null = null;
    let slim: GlobalPrefix;

    beforeAll(async () => {
      slim = prefixes().slim;
      cluster = await prefixes().full.startFor(slim);
    });
    afterAll(() => cluster?.stop());

    test('the slim package runs the session of the README', () => {
      expect(replayTranscript(slim.home, slim.env)).toBe(transcript);
    });

    test.each([
      ['env-cli version', `env-cli ${version}`],
      ['env-cli help manual', `full package ${fullFile}`],
      ['env-cli certs create certs && cat certs/ca.pem', 'BEGIN CERTIFICATE'],
      ['env-cli backup copy >&2 && env-cli backup verify copy -o json', '"revision"'],
      ['env-cli export payments/prod -o yaml --reveal', 'LOG_LEVEL'],
      ['env-cli cloud cost -o json', '"mirrors"'],
      ['env-cli mirror delete files --dry-run --yes -o json', '"deletesData": true'],
      ['env-cli mirror delete files --dry-run --abandon 2>&1', 'and leave its data'],
      ['env-cli mirror delete none --dry-run 2>&1 || true', 'no mirror none'],
      ['env-cli mirror create --help', 'aws-ssm'],
    ])('the slim package runs %s', (line, shown) => {
      expect(slim.sh(line)).toContain(shown);
    });

    test('the slim package serves the console', async () => {
      const child = spawn('env-cli', ['console'], { cwd: slim.home, env: slim.env, stdio: ['ignore', 'pipe', 'ignore'] });
      const closed = once(child, 'close');
      try {
        const [link] = await Promise.race([once(child.stdout, 'data'), closed]);
        expect(await (await fetch(String(link))).text()).toContain('/ui/assets/');
      } finally {
        child.kill('SIGINT');
        await closed;
      }
    });
  });
}
