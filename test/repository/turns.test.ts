import { expect, test } from '@jest/globals';

import { SampleProject } from './sample-project.ts';

const passing = "test('a', () => {});";
const failing = "test('a', () => expect(1).toBe(2));";

test('a turn without time runs five suites from the place of its commit, names the others, and fails if it reaches a failure', () => {
  using project = new SampleProject({ a: passing, b: passing, c: passing, d: passing, e: passing, bad: failing });
  const whole = project.run('--turn=0000000', '--minutes', '60');
  expect([whole.status, whole.started.toSorted()]).toEqual([1, ['a', 'b', 'bad', 'c', 'd', 'e']]);

  const first = whole.started.indexOf('bad') + 1;
  const turn = project.run(`--turn=000000${first}abc`, '--minutes=0');
  expect([turn.status, turn.started]).toEqual([0, [...whole.started, ...whole.started].slice(first, first + 5)]);
  expect(turn.output).toContain('Suites that were not reached: 1\n  bad.test.ts\n');
  expect(project.run(/--turn=\S+\.ts/.exec(turn.output)![0].replace('=', '=./'), '--minutes=0').started).toEqual(turn.started);
});

test('a run continues after its time limit or a kill with the suites that have not passed, until a source changes', () => {
  using project = new SampleProject({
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
  project.write('README.md', 'changed');
  expect(project.run('--continue', '--minutes=0').started).toEqual(['a']);
});

test('a run that can be continued is not complete while a test is skipped', () => {
  using project = new SampleProject({ a: `${passing} test.skip('b', () => {});` });
  expect(project.run('--continue')).toMatchObject({
    status: 3,
    output: expect.stringContaining('skipped tests: 1\n  a.test.ts'),
  });
});

test.each(['--minutes=soon', '--minutes=', '--tier=slow', '--turn=missing.test.ts'])(
  '%s is refused before a suite starts',
  (option) => {
    using project = new SampleProject({ a: passing });
    const { status, started, output } = project.run(option);
    expect([status === 0, started]).toEqual([false, []]);
    expect(output).toContain(option.split('=')[0]);
  },
);
