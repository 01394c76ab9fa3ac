import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';

import { oldestNode } from '../../clients/client/oldest-node.ts';
import { pathOf } from '../../clients/grpc/tools.ts';
import { useFolder } from '../../kit/folder.ts';
import { Program } from '../../kit/program.ts';
import { packedFile } from '../../support/packed.ts';
import { billedForNpm, installedBelow } from './bill-of-materials.ts';
import { GlobalPrefix } from './global-prefix.ts';
import { installMsMax, type StartedCluster, userEnv, version } from './installation.ts';
import { describeOutsideCalls } from './outside-tests.ts';
import { filesBelow } from './package-size.ts';
import { replayTranscript, transcript } from './transcript.ts';

// Several tests install a package or Node.js.
jest.setTimeout(installMsMax);

const fullFile = `env-cli-${version}.tgz`;
const folder = useFolder();
let full: GlobalPrefix;
let slim: GlobalPrefix;

beforeAll(async () => {
  // With an empty cache, the first start installs its Node.js.
  const env = { ...userEnv(pathOf(oldestNode()) ?? process.execPath), XDG_CACHE_HOME: folder };
  [full, slim] = [new GlobalPrefix(folder, env), new GlobalPrefix(folder, env)];
  full.install(await packedFile('full'));
  slim.install(await packedFile('slim'), '--offline');
});

test('a global installation has exactly the versions of the bill of materials', () => {
  expect(installedBelow(full.folder)).toEqual(billedForNpm(full.packageFolder));
});

test('a global installation of the full package runs the session of the README', async () => {
  expect(await full.session()).toBe(transcript);
});

test('every page that a program names is in the folder that help manual shows', () => {
  const manual = full.sh('env-cli help manual').trim().split('\n  ').at(-1)!;
  expect(manual).toBe(join(full.packageFolder, 'docs'));
  // The bundler continues long strings on the next line.
  const programs = filesBelow(join(full.packageFolder, 'dist/lib')).map((path) =>
    readFileSync(path, 'utf8').replaceAll('\\\n', ''),
  );
  const pages = programs.flatMap((program) => program.match(/(?<![\w/-])docs\/[\w/-]+\.md/g) ?? []);
  expect(pages).toContain('docs/mirrors/aws.md');
  expect([...pages, 'SECURITY.md', 'deploy/member.toml'].filter((page) => !existsSync(join(manual, '..', page)))).toEqual([]);
});

describe('the slim package with a cluster', () => {
  let cluster: StartedCluster | null = null;

  beforeAll(async () => {
    cluster = await full.startFor(slim);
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
    ['env-cli export shop/dev -o yaml --reveal', 'LOG_LEVEL'],
    ['env-cli cloud cost -o json', '"mirrors"'],
    ['env-cli mirror delete files --dry-run --yes -o json', '"deletesData": true'],
    ['env-cli mirror delete files --dry-run --abandon 2>&1', 'and leave its data'],
    ['env-cli mirror delete none --dry-run 2>&1 || true', 'no mirror none'],
    ['env-cli mirror create --help', 'aws-ssm'],
  ])('the slim package runs %s', (line, shown) => {
    expect(slim.sh(line)).toContain(shown);
  });

  test('the slim package serves the console', async () => {
    const served = new Program(['env-cli', 'console'], { cwd: slim.home, env: slim.env });
    await served.waitFor(/^http\S+\n/);
    expect(await (await fetch(served.stdout)).text()).toContain('/ui/assets/');
  });
});

test('the full package replaces the slim one', async () => {
  slim.install(await packedFile('full'));
  slim.sh('env-cli cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice');
  expect(existsSync(join(slim.home, 'prod/member-1/package/docs/operate/operating.md'))).toBe(true);
});

describeOutsideCalls('direct', () => join(full.folder, 'bin/env-cli-server'));
