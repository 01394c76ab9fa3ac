import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { oldestNode } from '../client/oldest-node.ts';
import { pathOf } from '../clients/tools.ts';
import { chromiumMissing, launchChromium } from '../console/browser.ts';
import { firstVisit } from '../console/first-visit.ts';
import { Visitor } from '../console/visitor.ts';
import { describeWhere } from '../support/capability.ts';
import { isFullRun } from '../support/full-run.ts';
import { GlobalPrefix } from './global-prefix.ts';
import { describeGlobalPackages } from './global-tests.ts';
import { git, install, installMsMax, repositoryOfWorkingTree, sh, StartedCluster, userEnv, version } from './installation.ts';
import { describeOutsideCalls } from './outside-tests.ts';
import { allocatedBytes, excessBytes, filesBelow } from './package-size.ts';

const firstSteps = readFileSync('docs/first-steps.md', 'utf8');
const tour = /## Tour[\s\S]*?```sh\n([\s\S]*?)```/.exec(firstSteps)?.[1]?.trimEnd().split('\n') ?? [];

/** For some commands, a pattern that the output must match and one that it must not match. */
const shows: readonly (readonly [start: string, shown: RegExp, hidden: RegExp])[] = [
  ['env-cli get ', /DB_URL[\s\S]*postgres:\/\/db\.internal\/shop/, /sk_demo_1234/],
  ['env-cli run ', /^postgres:\/\/db\.internal\/shop\n$/, /sk_demo_1234/],
  ['env-cli history ', /LOG_LEVEL/, /sk_demo_1234/],
  ['env-cli export ', /STRIPE_KEY=.?sk_demo_1234/, /<masked>/],
  ['env-cli mirror list', /file/, /sk_demo_1234/],
  ['env-cli cluster status', /leader/, /sk_demo_1234/],
];

/** docs/first-steps.md states 28 MB for the data of a new cluster. */
const dataBytesMax = 32e6;

/** A package in a bill of materials. */
interface Component {
  readonly group?: string;
  readonly name: string;
  readonly licenses?: readonly unknown[];
}

/** A way to install the package: the Node.js of the user, and the argument of `npm install`. */
interface Installation {
  readonly node: string | null;
  readonly spec: () => string;
}

let folder: string;
const packed: Installation = {
  node: pathOf(oldestNode()),
  spec: () => join(folder, `env-cli-${version}.tgz`),
};
/** npm installs all tools of the repository for this installation, so only a full run has it. */
const cloned: Installation = {
  node: isFullRun ? pathOf(git()) && process.execPath : null,
  spec: () => `git+file://${repositoryOfWorkingTree(folder)}`,
};
const installations = {
  'the file that npm run pack makes, with the oldest Node.js': packed,
  'a Git URL, with the Node.js of this repository': cloned,
};
const users = new Map<Installation, string>();

/** The directory that npm has installed the package into. The first call installs it. */
function userOf(installation: Installation): string {
  const user = users.get(installation) ?? install(installation.spec(), folder, userEnv(installation.node ?? process.execPath));
  users.set(installation, user);
  return user;
}

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'env-cli-readme-'));
  sh(`flock tools/packages/pack.mjs "${process.execPath}" tools/packages/pack.mjs "${folder}"`, resolve(), process.env);
}, installMsMax);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Hashes of the files of the installed package. From a Git URL, it also has the manifest of the repository and bundled dependencies. */
function contentOf(user: string): Readonly<Record<string, string>> {
  const root = join(user, 'node_modules', 'env-cli');
  const hashed = filesBelow(root).map((path) => [
    relative(root, path),
    createHash('sha256').update(readFileSync(path)).digest('hex'),
  ]);
  return Object.fromEntries(hashed.filter(([path]) => !/^(package\.json$|node_modules\/)/.test(path!))) as Readonly<
    Record<string, string>
  >;
}

if (cloned.node !== null) {
  test(
    'an installation from a Git URL has the same files as one from the packed file',
    () => {
      expect(contentOf(userOf(cloned))).toEqual(contentOf(userOf(packed)));
    },
    installMsMax,
  );
}

describe.each(Object.entries(installations).filter(([, { node }]) => node !== null))(
  'the package, installed from %s',
  (_name, installation) => {
    let cluster: StartedCluster | null = null;
    let env: NodeJS.ProcessEnv;
    let user: string;

    beforeAll(async () => {
      user = userOf(installation);
      cluster = await StartedCluster.start(user, userEnv(installation.node!));
      env = cluster.clientEnv;
      await cluster.ready();
    }, installMsMax);
    afterAll(() => cluster?.stop());

    test('the package needs at most the disk space that the manual states', () => {
      expect(excessBytes(join(user, 'node_modules'))).toEqual({ manual: 0, programs: 0 });
    });

    test('env-cli-server starts, or names the Node.js version that it needs', () => {
      const runsMember = installation.node === process.execPath;
      const output = sh(`npx env-cli-server --help 2>&1${runsMember ? '' : ' || true'}`, user, env);
      expect(output).toContain(runsMember ? '--data-dir' : 'Install Node.js 22.19 or newer');
    });

    test('the bill of materials names every package with its licence', () => {
      const path = join(user, 'node_modules', 'env-cli', 'dist', 'sbom.cdx.json');
      const { components } = JSON.parse(readFileSync(path, 'utf8')) as { components: readonly Component[] };
      const names = components.map(({ group, name }) => (group === undefined ? name : `${group}/${name}`));
      // The programs contain the first package, the console the second, and npm installs the third.
      expect(names).toEqual(expect.arrayContaining(['@grpc/grpc-js', 'react', 'lmdb']));
      expect(components.filter(({ licenses = [] }) => licenses.length === 0)).toEqual([]);
    });

    test('every verb of the installed package can be loaded', () => {
      const programs = join(user, 'node_modules', 'env-cli', 'dist', 'lib');
      const verbs = readFileSync(join(programs, 'env-cli.js'), 'utf8').matchAll(/import\("(\.\/[^"]+)"\)/g);
      const paths = [...new Set([...verbs].map(([, path]) => join(programs, path!)))];
      expect(paths.length).toBeGreaterThan(15);
      writeFileSync(join(user, 'verbs.mjs'), `for (const path of ${JSON.stringify(paths)}) await import(path);`);
      expect(sh('node verbs.mjs', user, env)).toBe('');
    });

    test('every SDK of a cloud in the installed package can be loaded', () => {
      const programs = join(user, 'node_modules', 'env-cli', 'dist', 'lib');
      // The providers load these modules with their first call.
      const paths = readdirSync(programs).filter((name) => /^[a-z-]+-(calls|client)-\w+\.js$/.test(name));
      expect(paths.length).toBeGreaterThan(3);
      const imports = paths.map((name) => `await import(${JSON.stringify(join(programs, name))});`);
      writeFileSync(join(user, 'sdks.mjs'), imports.join('\n'));
      expect(sh('node sdks.mjs', user, env)).toBe('');
    });

    describeWhere('its console', chromiumMissing, () => {
      test('a newcomer imports files at the printed address, and a change reaches the mirror', async () => {
        const browser = await launchChromium();
        try {
          const visitor = await Visitor.open(browser, /http:\S+\/ui\//.exec(cluster!.output)![0]);
          await firstVisit(visitor, 'app/');
          expect(await visitor.faults()).toEqual([]);
          expect(readFileSync(join(user, '.data/mirror/app/prod.env'), 'utf8')).toContain('PORT=443');
        } finally {
          await browser.close();
        }
      });
    });

    test('this Node.js can bundle the console, as the first start of a clone does', () => {
      const code =
        "const { bundleConsole } = await import('./tools/build/bundle-console.mjs'); console.log((await bundleConsole()).files.length > 0)";
      expect(execFileSync(packed.node!, ['--input-type=module', '--eval', code], { encoding: 'utf8' })).toBe('true\n');
    });

    test('all files of the console together are smaller than 450 KB', () => {
      expect(allocatedBytes(join(user, 'node_modules/env-cli/dist/console'))).toBeLessThan(450e3);
    });

    test.each(tour)('the command of the first steps works: %s', (line) => {
      const output = sh(`PATH="$PWD/node_modules/.bin:$PATH"; ${line}`, user, env);
      const [, shown = /^/, hidden = /sk_demo_1234/] = shows.find(([start]) => line.startsWith(start)) ?? [];
      expect(output).toMatch(shown);
      expect(output).not.toMatch(hidden);
    });

    test('a trial cluster needs at most the disk space that the manual states, and Ctrl-C stops it', async () => {
      expect(tour.length).toBeGreaterThan(8);
      expect(allocatedBytes(join(user, '.data'))).toBeLessThan(dataBytesMax);
      await cluster!.stop();
      expect(cluster!.output).toContain('all members have stopped');
    }, 60_000);
  },
);

describeGlobalPackages(
  () => folder,
  () => new GlobalPrefix(folder, userEnv(packed.node ?? process.execPath)),
);
describeOutsideCalls(() => join(userOf(packed), 'node_modules', '.bin', 'env-cli-server'));
