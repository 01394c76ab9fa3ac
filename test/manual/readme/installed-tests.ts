import { existsSync, globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { chromiumMissing, launchChromium } from '../../clients/console/browser.ts';
import { firstVisit } from '../../clients/console/first-visit.ts';
import { Visitor } from '../../clients/console/visitor.ts';
import { describeWhere } from '../../support/capability.ts';
import { billedForNpm, componentsOf, installedBelow } from './bill-of-materials.ts';
import { installMsMax, sh, StartedCluster, userEnv } from './installation.ts';
import { allocatedBytes, excessBytes, fileBytes, packageBytesMax } from './package-size.ts';
import { commandsOf, sessionOf, writeShopFiles } from './page-session.ts';

const tour = commandsOf(sessionOf('docs/guide/first-steps.md') + sessionOf('docs/install/installation.md'));

/** For some commands, a pattern that the output must match and one that it must not match. */
const shows: readonly (readonly [start: string, shown: RegExp, hidden: RegExp])[] = [
  ['env-cli get ', /DB_URL[\s\S]*postgres:\/\/localhost\/shop/, /sk_demo_1234/],
  ['env-cli run ', /^postgres:\/\/localhost\/shop\n$/, /sk_demo_1234/],
  ['env-cli history ', /LOG_LEVEL/, /sk_demo_1234/],
  ['env-cli export ', /STRIPE_KEY=.?sk_demo_1234/, /<masked>/],
  ['env-cli mirror list', /file/, /sk_demo_1234/],
  ['env-cli cluster status', /leader/, /sk_demo_1234/],
];

/** docs/install/installation.md states 28 MB for the data of a new cluster. */
const dataBytesMax = 32e6;

/** Tests the package that npm has installed into the directory `installed` of a user with the Node.js `node`. */
export function describeInstalledPackage(source: string, node: string, installed: () => string): void {
  describe(`the package, installed from ${source}`, () => {
    let cluster: StartedCluster | null = null;
    let env: NodeJS.ProcessEnv;
    let user: string;

    beforeAll(async () => {
      user = installed();
      cluster = await StartedCluster.start(user, userEnv(node));
      // `setup` must not write to the settings of the person who runs the tests.
      env = { ...cluster.clientEnv, XDG_CONFIG_HOME: join(user, '.config') };
      writeShopFiles(user);
      await cluster.ready();
    }, installMsMax);
    afterAll(() => cluster?.stop());

    test('the programs and the manual of the package are within their size limits', () => {
      expect(excessBytes(join(user, 'node_modules'))).toEqual({ manual: 0, programs: 0 });
    });

    test('the package has the files of deploy/ that a rotation needs, and each one that the manual takes from it', () => {
      const pages = globSync('docs/!(decisions)/*.md');
      const manual = pages.map((page) => readFileSync(page, 'utf8')).join('');
      const taken = [...manual.matchAll(/(?<=\/opt\/env-cli\/)deploy\/[\w/.-]+(?=[\s`])/g)].map(([path]) => path);
      const ofRotation = readdirSync('deploy').flatMap((name) => (name.includes('rotate') ? [`deploy/${name}`] : []));
      const paths = [...taken, ...ofRotation];
      expect(paths).toEqual(expect.arrayContaining(['deploy/rotate-cronjob.yaml', 'deploy/env-cli-server.service']));
      expect(paths.filter((path) => !existsSync(join(user, 'node_modules/env-cli', path)))).toEqual([]);
    });

    test('env-cli-server downloads nothing: it starts, or names the Node.js version that it needs', () => {
      const runsMember = node === process.execPath;
      const cache = join(user, 'empty-cache');
      const output = sh(`npx env-cli-server --help 2>&1${runsMember ? '' : ' || true'}`, user, { ...env, XDG_CACHE_HOME: cache });
      expect(output).toContain(runsMember ? '--data-dir' : 'Install Node.js 22.21, 24.9 or newer');
      expect(existsSync(join(cache, 'env-cli'))).toBe(false);
    });

    test('env-cli-server runs on the Node.js that env-cli start has downloaded, and passes its exit code on', () => {
      expect(sh('npx env-cli-server --help', user, env)).toContain('--data-dir');
      expect(sh('npx env-cli-server --no-such-flag 2>/dev/null || echo $?', user, env).trim()).toBe('2');
    });

    test('the bill of materials names every package with its licence', () => {
      const components = componentsOf(join(user, 'node_modules/env-cli'));
      const names = components.map(({ name }) => name);
      // The programs contain the first package, the console the second, and npm installs the third.
      expect(names).toEqual(expect.arrayContaining(['@grpc/grpc-js', 'react', 'lmdb']));
      expect(components.filter(({ licenses = [] }) => licenses.length === 0)).toEqual([]);
    });

    test('npm installs exactly the versions of the bill of materials', () => {
      expect(installedBelow(join(user, 'node_modules'))).toEqual(billedForNpm(join(user, 'node_modules/env-cli')));
    });

    test('the package has no imitation of a cloud, and start --clouds says that it needs a clone', () => {
      expect(() => sh('npx env-cli start --clouds', user, env)).toThrow(/exit code 1\): env-cli: --clouds needs a clone/);
      const root = join(user, 'node_modules/env-cli');
      const programs = readdirSync(join(root, 'dist/lib')).filter((name) => name.endsWith('.js'));
      const imitation = /AzureFake|KeyVaultFake|FakeSecretManager|RunningEmulator|moto\[server]/;
      expect(programs.filter((name) => imitation.test(readFileSync(join(root, 'dist/lib', name), 'utf8')))).toEqual([]);
      expect(['test', 'libs'].filter((name) => existsSync(join(root, name)))).toEqual([]);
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

    test('all files of the console together are within their size limit', () => {
      expect(fileBytes(join(user, 'node_modules/env-cli/dist/console'))).toBeLessThan(packageBytesMax.console);
    });

    // The visit of the console has used the first revisions.
    let importedRevision: string | undefined;
    test.each(tour)('the command of the first steps works: %s', (line) => {
      const command = line.replace('rollback . 1', `rollback . ${importedRevision}`);
      const output = sh(`PATH="$PWD/node_modules/.bin:$PATH"; ${command}`, user, env);
      importedRevision ??= /^ *(\d+) .* created /m.exec(output)?.[1];
      const [, shown = /^/, hidden = /sk_demo_1234/] = shows.find(([start]) => line.startsWith(start)) ?? [];
      expect(output).toMatch(shown);
      expect(output).not.toMatch(hidden);
    });

    test('a trial cluster needs at most the disk space that the manual states, and Ctrl-C stops it', async () => {
      expect(tour.length).toBeGreaterThan(8);
      expect(allocatedBytes(join(user, '.data'))).toBeLessThan(dataBytesMax);
      await cluster!.stop();
      expect(cluster!.output).toContain('all members have stopped');
    });
  });
}
