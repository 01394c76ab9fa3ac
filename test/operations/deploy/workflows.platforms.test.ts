import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { describeWhere, missingOf } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';

interface Job {
  readonly permissions?: object;
  readonly steps?: readonly { readonly run?: string; readonly uses?: string; readonly with?: object }[];
  readonly container?: { readonly options: string };
  readonly strategy?: { readonly matrix: { readonly part: readonly number[] } };
  readonly 'timeout-minutes'?: number;
}

const paths = globSync('.github/workflows/*.yml').toSorted();
const workflows = paths.map((path) => parse(readFileSync(path, 'utf8')) as { permissions: object; jobs: Record<string, Job> });
const jobs = workflows.flatMap((workflow) => Object.values(workflow.jobs));
const commands = jobs.flatMap(({ steps = [] }) => steps.flatMap(({ run }) => run ?? []));
const namedBy = (pattern: RegExp): string[] => commands.flatMap((command) => pattern.exec(command)?.[1] ?? []).toSorted();

describeWhere('actionlint', missingOf('micromamba'), () => {
  test('the workflows for GitHub pass actionlint', () => {
    const found = condaPrograms('actionlint=1.7.12');
    if ('missing' in found) throw new Error(found.missing);
    const { status, stdout, stderr } = spawnSync(join(found.bin, 'actionlint'), paths, { encoding: 'utf8' });
    expect([status, stdout + stderr]).toEqual([0, '']);
  });
});

test('every script that a workflow calls exists', () => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { scripts: object };
  const called = namedBy(/^npm run (\S+)/).map((name) => [name, name in scripts]);
  const files = namedBy(/^(?:node )?(\S+\/\S+)/).map((path) => [path, existsSync(path)]);
  expect([...called, ...files]).toEqual(
    ['docs:site', 'pack', 'release', 'test:all', 'verify:site', '.ci/run', 'test/operations/windows/smoke.ts'].map((name) => [
      name,
      true,
    ]),
  );
});

const jobOf = (command: string): Job => jobs.find(({ steps }) => steps?.some(({ run }) => run?.startsWith(command)))!;

test.each(['.ci/run', 'npm run test:all'])(
  'the job of %s has the Git history, the tools, the rights and the time for long suites',
  (command) => {
    const job = jobOf(command);
    expect(job.steps!.slice(0, 2)).toMatchObject([{ with: { 'fetch-depth': 0 } }, { uses: './.github/actions/test-tools' }]);
    for (const option of ['--privileged', '--cgroupns=host']) expect(job.container!.options).toContain(option);
    expect(job['timeout-minutes']).toBeGreaterThan(75);
  },
);

test('each part of .ci/run is a job of its own, which caches the tools of the tests', () => {
  const { strategy, steps } = jobOf('.ci/run');
  const parts = /^parts='(.+)'$/m.exec(readFileSync('.ci/run', 'utf8'))?.[1]?.split(' ');
  expect(strategy).toEqual({ 'fail-fast': false, matrix: { part: parts } });
  expect(steps!.slice(-2)).toMatchObject([{ with: { path: '~/.cache/env-cli-tests' } }, { run: '.ci/run ${{ matrix.part }}' }]);
});

test('the workflows exclude only the real node', () => {
  const excluded = namedBy(/--testPathIgnorePatterns=(.*)/).map((folder) => globSync(`${folder}/*.test.ts`).map(dirname));
  expect(excluded.map((folders) => [...new Set(folders)])).toEqual([['test/operator/kubernetes/real-node']]);
});

test('the nightly workflow runs every part of the tests, also if one fails', () => {
  const { strategy, steps } = jobOf('npm run test:all');
  expect(strategy).toEqual({ 'fail-fast': false, matrix: { part: strategy!.matrix.part.map((_, at) => at + 1) } });
  expect(steps!.at(-1)!.run).toContain('--shard=${{ matrix.part }}/${{ strategy.job-total }}');
});

test('the workflows install every program and Debian package that a suite names as its requirement', () => {
  const action = readFileSync('.github/actions/test-tools/action.yml', 'utf8');
  expect(action).toMatch(/^ +\.ci\/packages$/m);
  const sources = globSync('{apps,libs,test}/**/*.ts', { exclude: ['**/node_modules', '**/dist'] });
  const requirement = /(?<=missingOf\()'[^)]+|(?<=needs the Debian packages? |\(Debian packages: )[a-z\d, -]+?(?=, or |['")])/g;
  const lists = sources.flatMap((path) => readFileSync(path, 'utf8').match(requirement) ?? []);
  const required = new Set(lists.flatMap((list) => list.replaceAll("'", '').split(/, | and /)));
  expect([...required]).toEqual(expect.arrayContaining(['firefox-esr', 'mvn', 'nftables']));
  // The container of the jobs has the first three. The next two are in the packages systemd and wine.
  const installed = [
    'dpkg',
    'go',
    'util-linux',
    'systemd-creds',
    'wineserver',
    ...readFileSync('.ci/packages', 'utf8').split(/[^\w+-]+/),
    ...action.match(/(?<=setup-)\w+/g)!,
  ];
  expect([...required].filter((name) => !installed.includes(name))).toEqual([]);
});

test('only the jobs that publish a release or the site can write, and they do not check out the repository', () => {
  for (const { permissions } of workflows) expect(permissions).toEqual({ contents: 'read' });
  expect(jobs.filter(({ permissions = {} }) => JSON.stringify(permissions).includes('write'))).toMatchObject([
    { steps: [{ uses: expect.stringMatching(/^actions\/download-artifact@/) }, { run: expect.stringMatching(/^gh release /) }] },
    { permissions: { pages: 'write' }, steps: [{ uses: expect.stringMatching(/^actions\/deploy-pages@/) }] },
  ]);
});

test.each(['', 'v0.0.1', 'main'])("a release is refused for the tag '%s', which is not the version", (tag) => {
  const { status, stderr } = spawnSync(process.execPath, ['tools/packages/release.mjs', tag], {
    encoding: 'utf8',
    env: { PATH: '' },
  });
  expect([status, stderr]).toEqual([2, expect.stringContaining(`the tag '${tag}' does not match the version`)]);
});
