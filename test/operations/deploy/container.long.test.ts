import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { validate } from 'dockerfile-utils';

import { stoppedAtEnd } from '../../kit/lifetime.ts';
import { billedFor, installedBelow, specOf } from '../../manual/readme/bill-of-materials.ts';
import { version } from '../../manual/readme/installation.ts';
import { describeWhere, missingOf, rootMissing } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { DockerEngine, dockerOrSkip } from '../../support/docker-engine.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { goMissing } from '../../support/go-checks.ts';
import { packedFile } from '../../support/packed.ts';
import { buildMsMax, prepareBuild } from './image/build.ts';

jest.setTimeout(400_000);

type Packages = Readonly<Record<string, { readonly version: string; readonly integrity: string; readonly dev?: boolean }>>;

const packagesIn = (path: string): Packages => (JSON.parse(readFileSync(path, 'utf8')) as { packages: Packages }).packages;
const locked = packagesIn('package-lock.json');
const page = readFileSync('docs/platforms/compose.md', 'utf8');
const [start, firstCommands, openConsole, stop] = [...page.matchAll(/^```sh\n(.*?)\n```/gms)].map(([, block]) => block!);
const compose = 'docker compose -f deploy/compose.yaml';
const curl = 'curl --silent --show-error --fail';

let engine: DockerEngine;

// Compose would otherwise ask for a newer API than this engine has.
const forCompose = { DOCKER_API_VERSION: '1.41', COMPOSE_PROGRESS: 'quiet' };
const sh = (script: string, env: NodeJS.ProcessEnv = {}): Promise<string> =>
  engine.sh(`cd sources\n${script}`, { ...forCompose, ...env });
const inImage = (script: string): Promise<string> =>
  sh('docker run --rm --entrypoint sh env-cli -ec "$SCRIPT"', { SCRIPT: script });

test('deploy/Containerfile passes the linter', () => expect(validate(readFileSync('deploy/Containerfile', 'utf8'))).toEqual([]));

test('the image, the release workflow and the tests on GitHub use the same version of Go', () => {
  const [, inImageBuild] = /golang:([\d.]+)-/.exec(readFileSync('deploy/Containerfile', 'utf8'))!;
  expect(readFileSync('.github/workflows/release.yml', 'utf8')).toContain(`go-version: '${inImageBuild}'`);
  expect(readFileSync('.github/workflows/ci.yml', 'utf8')).toContain(`golang:${inImageBuild}-`);
});

describeWhere(
  'docs/platforms/compose.md on a real Docker engine',
  rootMissing ?? goMissing ?? missingOf('git', 'curl', 'micromamba'),
  () => {
    let output: string;

    beforeAll(async () => {
      const plugin = condaPrograms('docker-compose=5.5.1');
      if ('missing' in plugin) throw new Error(plugin.missing);
      engine = stoppedAtEnd(await DockerEngine.start(dockerOrSkip()!, 'bridges'));
      await engine.sh('mkdir -p .docker/cli-plugins; ln -s "$BIN/docker-compose" .docker/cli-plugins', { BIN: plugin.bin });
      await prepareBuild(engine);
      await sh(start!);
      output = await sh(firstCommands!);
      await sh(`for path in /opt/env-cli /keys; do docker cp "$(${compose} ps -q member-1):$path" ~; done`);
      process.stderr.write(await sh(`docker images --format 'The image has {{.Size}}.' env-cli`));
    }, buildMsMax);

    test('the files of the image equal the package, and its programs are those that the other tests run', async () => {
      const differences = await engine.sh(
        'tar -xzf "$PACKAGE"; diff -rq package env-cli || :; diff -rq "$PROGRAMS" env-cli/dist/lib || :',
        { PACKAGE: await packedFile('full'), PROGRAMS: resolve('dist/lib') },
      );
      expect(differences).toBe('Only in env-cli: node_modules\n');
    });

    test('the image has the locked versions and hashes of Node.js and all packages, and no tools or sources', async () => {
      expect(await inImage('node --version')).toBe(`v${locked[`node_modules/node-linux-${process.arch}`]!.version}\n`);
      const root = join(engine.folder, 'env-cli');
      const installed = packagesIn(join(root, 'node_modules/.package-lock.json'));
      expect(Object.keys(installed)).toContain('node_modules/lmdb');
      const allowed = new Set(Object.values(locked).flatMap(({ dev, integrity }) => (dev ? [] : [integrity])));
      expect(Object.entries(installed).filter(([, { integrity }]) => !allowed.has(integrity))).toEqual([]);
      expect(installedBelow(root)).toEqual(billedFor(root).map(specOf).toSorted());
      const unwanted =
        /^(apps\/\w+\/src|libs|node_modules\/(typescript|jest|@swc|oxlint|react-dom|lucide-react|dockerfile-utils|@env-cli))$/;
      expect(readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((path) => unwanted.test(path))).toEqual([]);
    });

    test('another image can copy env-cli-run from the image, and gets the bytes that the other tests run', async () => {
      const dockerfile = 'FROM scratch\nCOPY --from=env-cli /usr/local/bin/env-cli-run /usr/local/bin/';
      await sh('echo "$DOCKERFILE" | docker build --tag copied -', { DOCKERFILE: dockerfile });
      expect(await sh('docker run --rm --user 4711 copied env-cli-run --version')).toContain(version);
      const sum = await sh('sha256sum <"$PROGRAM"', { PROGRAM: await buildEnvCliRun() });
      expect(await inImage('sha256sum </usr/local/bin/env-cli-run')).toBe(sum);
      expect(await inImage('cat /usr/local/share/doc/env-cli-run/THIRD-PARTY-LICENSES.txt')).toContain('The Go Authors');
    });

    test('the image runs as the user 10001, who can write the private data directory and no program', async () => {
      const script = 'id -u; id -g; stat -c "%a %u" "$ENV_CLI_SERVER_DATA_DIR"; find /opt/env-cli -writable -o ! -readable';
      expect(await inImage(script)).toBe('10001\n10001\n700 10001\n');
    });

    test.each([
      ['env-cli help manual', '/opt/env-cli/docs\n'],
      ['env-cli-server --help', '--data-dir'],
      ['env-cli-operator --help', '--store-config'],
    ])('the image runs %s, also with only the path that the jobs for Nomad add', async (command, text) => {
      for (const prefix of ['', 'PATH=/opt/env-cli/node_modules/.bin;']) expect(await inImage(prefix + command)).toContain(text);
    });

    test('the image passes the memory settings to a member, and to none of its other programs', async () => {
      const script = `echo 'console.log(...process.execArgv, process.env.MALLOC_ARENA_MAX); process.exit()' >/tmp/print.cjs
        for name in env-cli-server env-cli env-cli-operator; do NODE_OPTIONS=--require=/tmp/print.cjs $name; done`;
      expect(await inImage(script)).toMatch(/^--max-semi-space-size=\d+ \d+\nundefined\nundefined\n$/);
    });

    test('three members of Compose accept calls of the command line', async () => {
      for (const text of ['revision 2', 'member-1:', 'member-2:', 'member-3:']) expect(output).toContain(text);
      expect(await sh(`${compose} run --rm cli create a`)).toContain('created');
      expect(await sh(`${compose} run --rm cli get payments/prod LOG_LEVEL`)).toBe('info\n');
    });

    test.each([1, 2, 3])('member %d of Compose publishes its metrics, its HTTP API and the files of the console', async (id) => {
      const trusting = `${curl} --cacert ~/keys/ca.pem`;
      await eventually('the ready member', () => sh(`${trusting} https://localhost:909${id}/readyz; echo ready`));
      expect(await sh(`${trusting} https://localhost:909${id}/metrics`)).toContain('env_cli_');
      const get = `${trusting} --cert ~/keys/user-admin.pem --key ~/keys/user-admin-key.pem https://localhost:739${id}`;
      const [script = '/absent'] = /\/ui\/assets\/[\w-]+\.js/.exec(await sh(`${get}/ui/`)) ?? [];
      for (const path of [script, '/openapi.json', '/v1/environments/payments/prod'])
        expect([path, await sh(`${get}${path} -o /dev/null -w '%{http_code}'`)]).toEqual([path, '200']);
    });

    test('the link of the service console logs in as admin, and reads a variable', async () => {
      engine.removeAtEnd('console');
      const served = engine.spawn(`cd sources\n${openConsole}`, forCompose);
      await served.waitFor('as admin');
      const [, origin, code] = await served.waitFor(/(http:\S+)\/ui\/#code=(\S+)\s/);
      expect(await sh(`${curl} ${origin}/ui/`)).toContain('/ui/assets/');
      const post = (path: string, body: object, key: string): Promise<string> =>
        sh(`${curl} -H 'x-env-cli: ${key}' --json '${JSON.stringify(body)}' ${origin}${path}`);
      const { key } = JSON.parse(await post('/login/code', { code }, 'none')) as { key: string };
      expect(await post('/envcli.v1.Environments/Get', { name: 'payments/prod' }, key)).toContain('LOG_LEVEL');
      await sh('docker kill --signal INT "$(docker ps -qf name=console)"');
      await eventually('the end of the console', async () => (await sh('docker ps -aqf name=console')) === '');
    });

    test('the members of Compose stop gracefully, and a secret survives down and up with the id of the cluster', async () => {
      await sh(`${compose} stop`);
      expect(await sh(`docker inspect --format '{{.State.ExitCode}}' $(docker ps -aqf name=member)`)).toBe('0\n0\n0\n');
      const logs = await sh(`${compose} logs`);
      expect(logs).toContain('"level":"info"');
      expect(logs).not.toContain('ExperimentalWarning');
      await sh(stop!);
      expect(await sh('docker ps -aq')).toBe('');
      const setting = `ENV_CLI_SERVER_CLUSTER_ID=${/Cluster (\w+),/.exec(output)![1]}`;
      await sh(`echo ${setting} >deploy/.env; ${compose} up --detach`);
      expect(await sh(`${compose} run --rm cli get payments/prod API_KEY --reveal --timeout 2m`)).toBe('example\n');
      expect(await sh(`${compose} exec member-1 env`)).toContain(setting);
    });
  },
);
