import { resolve } from 'node:path';

import { expect, test } from '@jest/globals';

import type { Cost } from '../../tools/tests/costs.ts';
import { readsPages } from '../../tools/tests/page-readers.ts';
import { useFolder } from '../kit/folder.ts';
import { attemptProgram, runProgram } from '../kit/program.ts';
import { SampleProject } from './sample-project.ts';

const passing = "test('a', () => {});";
const failing = "test('a', () => expect(1).toBe(2));";

test('a turn runs exactly five suites from the place of its commit, and can be repeated although they have passed', () => {
  const project = new SampleProject({ a: passing, b: passing, c: passing, d: passing, e: passing, bad: failing });
  const failed = project.run('--turn=bad.test.ts', '--minutes', '60');
  expect([failed.status, failed.started[0], failed.started.length]).toEqual([1, 'bad', 5]);

  const first = project.run('--turn=0000000');
  const second = project.run('--turn=0000001abc', '--continue');
  expect(second.started.slice(0, -1)).toEqual(first.started.slice(1));
  const repetition = /--turn=\S+\.ts/.exec(second.output)![0].replace('=', '=./');
  expect(project.run(repetition, '--continue').started).toEqual(second.started);
  expect(project.run(`--turn=${failed.started[1]}.test.ts`).status).toBe(0);
});

test('a turn passes over the suites whose recorded cost does not fit into its time', () => {
  const project = new SampleProject({ a: passing, b: passing, slow: passing, busy: passing });
  const costs = { 'slow.test.ts': { processor: 1, duration: 300 }, 'busy.test.ts': { processor: 600, duration: 1 } };
  project.write('test/costs.json', JSON.stringify(costs));
  expect(project.run('--turn=0000000', '--minutes-max=10').started.toSorted()).toEqual(['a', 'b']);
  expect(project.run('--turn=0000000', '--minutes-max=30').started).toHaveLength(4);
  expect(project.run('--turn=0000000', '--minutes-max=0')).toMatchObject({
    status: 1,
    output: expect.stringContaining('No suite fits'),
  });
});

test('the suites with the longest recorded duration run first', () => {
  const testSequencer = resolve('tools/tests/longest-first.mjs');
  const project = new SampleProject({ short: passing, long: passing, unknown: passing }, { testSequencer });
  const costs = { 'short.test.ts': { processor: 0, duration: 0 }, 'long.test.ts': { processor: 1, duration: 300 } };
  project.write('test/costs.json', JSON.stringify(costs));
  expect(project.run().started).toEqual(['long', 'unknown', 'short']);
});

test('a run records the processor time of the programs that a suite starts, and nothing for a suite that fails', () => {
  const busy = 'while (process.cpuUsage().user < 2e6);';
  const starting = `import { execFileSync } from 'node:child_process'; ${passing} execFileSync(process.execPath, ['-e', '${busy}']);`;
  const project = new SampleProject({ starting, bad: failing });
  project.write('test/costs.json', '{ "deleted.test.ts": { "processor": 1, "duration": 1 } }');
  project.run('--record-costs');
  const costs = JSON.parse(project.read('test/costs.json')) as Record<string, Cost>;
  expect(Object.keys(costs)).toEqual(['starting.test.ts']);
  expect(costs['starting.test.ts']!.processor).toBeGreaterThan(2);
});

const list = (...args: string[]) =>
  attemptProgram([process.execPath, 'tools/tests/test.mjs', '--changed', '--listTests', ...args]);

test('test:changed prints its choice, and refuses an unknown commit', async () => {
  expect(await Promise.all([list(), list('--since=no-such-commit'), list('main')])).toMatchObject([
    {
      exitCode: 0,
      stdout: expect.stringContaining('libs/consensus/raft/src/writes.test.ts'),
      stderr: expect.stringContaining('Expected time'),
    },
    { exitCode: 2, stderr: expect.stringContaining('--since=no-such-commit is no commit') },
    { exitCode: 2, stderr: expect.stringContaining('use --since=COMMIT') },
  ]);
});

test('test:changed counts new, deleted and renamed files, but not the later commits of another branch', async () => {
  const cwd = useFolder();
  const changed = () =>
    attemptProgram([process.execPath, resolve('tools/tests/test.mjs'), '--since=main', '--listTests'], { cwd });
  expect(await changed()).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('needs Git and a clone') });
  const history = `commit() { git add . && git -c user.name=a -c user.email=a@example.com commit -m a; }
    git init -b main; echo {} >package.json; echo 1 >deleted; echo 2 >old; commit
    git branch work; touch foreign; commit
    git checkout work; git mv old renamed; commit; rm deleted; touch new`;
  await runProgram(['sh', '-ec', history], { cwd });
  expect((await changed()).stderr).toContain('depend on deleted, old, renamed, new.');
});

test('a run continues after its time limit or a kill with the suites that have not passed, until a source changes', () => {
  const project = new SampleProject({
    a: passing,
    b: passing,
    skipping: `${passing} test.skip('b', () => {});`,
    bad: failing,
    killing: `${passing} if (!fs.existsSync('kill.log')) process.kill(process.ppid, 'SIGKILL');`,
  });
  expect(project.run('--continue', '--minutes=0', '--forceExit')).toMatchObject({ status: 3, started: ['a'] });
  expect(project.run('--continue')).toMatchObject({ status: null, started: ['b', 'skipping', 'bad', 'killing'] });
  project.write('kill.log', '');
  expect(project.run('--continue')).toMatchObject({ status: 1, started: ['skipping', 'bad', 'killing'] });
  expect(project.run('--continue', '--full', '--minutes=0').started).toEqual(['a']);
  project.write('settings.yaml', 'changed');
  expect(project.run('--continue', '--minutes=0').started).toEqual(['a']);
});

test('after a change of only Markdown, a run repeats the suites that read, copy or pack pages, also through other files', () => {
  const exec = "import { execSync } from 'node:child_process';";
  const readers = {
    direct: `${passing} fs.readFileSync('README.md');`,
    helper: `${passing} import './outer.ts';`,
    sharing: `${passing} await import('./inner.ts');`,
    copying: `${passing} if (fs.existsSync('docs')) fs.cpSync('docs', '.cache/copy', { recursive: true });`,
    cloning: `${passing} ${exec} execSync('git ls-files');`,
    packing: `${passing} ${exec} execSync('sh archive.sh');`,
  };
  const project = new SampleProject({ plain: `${passing}\n// See README.md.`, ...readers });
  project.write('outer.ts', "import './inner.ts';");
  project.write('inner.ts', "import './outer.ts'; import fs from 'node:fs'; fs.readFileSync(`${'README'}.md`);");
  project.write('archive.sh', 'tar cf archive.log *.md');
  project.write('README.md', 'first');
  expect(project.run('--continue').status).toBe(0);
  project.write('README.md', 'second');
  expect(project.run('--continue')).toMatchObject({ status: 0, started: Object.keys(readers) });
  expect(project.run('--continue')).toMatchObject({ status: 0, started: [] });
});

test.each([
  ['test/clients/rotation/page.long', true],
  ['test/operations/deploy/git-url.long', true],
  ['test/operations/machines/renew.long', true],
  ['libs/consensus/raft/src/writes', false],
  ['test/consensus/cluster/leader-loss', false],
  ['libs/consensus/simulation/src/standard-seeds.long', false],
])('a change of a page repeats %s: %s', (suite, isRepeated) => {
  expect(readsPages(`${suite}.test.ts`)).toBe(isRepeated);
});

test('a run that can be continued is not complete while a test is skipped', () => {
  const project = new SampleProject({ a: `${passing} test.skip('b', () => {});` });
  expect(project.run('--continue')).toMatchObject({
    status: 3,
    output: expect.stringContaining('skipped tests: 1\n  a.test.ts'),
  });
});

test('a full run records no costs', () => {
  const { status, output } = new SampleProject({ a: passing }).run('--full', '--record-costs');
  expect([status, output]).toEqual([2, expect.stringContaining('without --full')]);
});

test.each(['--minutes=soon', '--minutes=', '--tier=slow', '--turn=missing.test.ts'])(
  '%s is refused before a suite starts',
  (option) => {
    const project = new SampleProject({ a: passing });
    const { status, started, output } = project.run(option);
    expect([status === 0, started]).toEqual([false, []]);
    expect(output).toContain(option.split('=')[0]);
  },
);
