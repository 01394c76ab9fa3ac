import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { describeWhere, missingOf } from '../support/capability.ts';
import { condaPrograms } from '../support/conda-programs.ts';

interface Job {
  readonly permissions?: object;
  readonly steps?: readonly { readonly run?: string; readonly uses?: string }[];
}

const paths = globSync('.github/workflows/*.yml');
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
    ['pack', 'release', 'test:long', '.ci/run', 'test/windows/smoke.ts'].map((name) => [name, true]),
  );
});

test('only one job of the workflows can write, and it does not check out the repository', () => {
  for (const { permissions } of workflows) expect(permissions).toEqual({ contents: 'read' });
  expect(jobs.filter(({ permissions }) => permissions !== undefined)).toMatchObject([
    { steps: [{ uses: expect.stringMatching(/^actions\/download-artifact@/) }, { run: expect.stringMatching(/^gh release /) }] },
  ]);
});

test.each(['', 'v0.0.1', 'main'])("a release is refused for the tag '%s', which is not the version", (tag) => {
  const { status, stderr } = spawnSync(process.execPath, ['tools/packages/release.mjs', tag], {
    encoding: 'utf8',
    env: { PATH: '' },
  });
  expect([status, stderr]).toEqual([2, expect.stringContaining(`the tag '${tag}' does not match the version`)]);
});
