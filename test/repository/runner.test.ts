import { expect, test } from '@jest/globals';

import { SampleProject } from './sample-project.ts';

test('each kind of failure fails its own suite and the run, and the next suite still runs', () => {
  const failing = {
    assertion: "test('a', () => expect(1n).toBe(2n));",
    count: "test('a', () => expect.assertions(1));",
    snapshot: "test('a', () => expect(1).toMatchInlineSnapshot(`2`));",
    hang: "jest.setTimeout(1); test('a', () => new Promise(() => {}));",
    uncaught: "test('a', () => new Promise(() => setImmediate(() => { throw new Error('late'); })));",
    rejection: "test('a', () => new Promise(() => void Promise.reject(new Error('lost'))));",
    hook: "test('a', () => {}); afterAll(() => { throw new Error('hook'); });",
    load: "throw new Error('not loadable');",
    exit: "test('a', () => process.exit(0));",
    empty: '',
  };
  // A suite that passes comes before each one, so that it fails in a process that was used before.
  const suites = Object.entries(failing).flatMap((suite) => [[`before-${suite[0]}`, "test('a', () => {});"], suite]);
  using project = new SampleProject(Object.fromEntries(suites) as Record<string, string>);
  const { status, output } = project.run();
  expect([...new Set(output.match(/(?<=^FAIL \W*)[\w-]+/gm))]).toEqual(Object.keys(failing));
  for (const text of [
    '10 failed, 10 passed',
    'Expected: 2n',
    'timeout of 1 ms',
    'not loadable',
    'the exit code 0',
    'assertion.test.ts:3:',
  ])
    expect(output).toContain(text);
  expect(status).toBe(1);
});

test('suites share their modules, but not their spies, hooks, clock or working directory', () => {
  const seeing = (count: number): string =>
    `import { shared } from './shared.ts'; test('a', () => expect([++shared.count, shared.name()]).toEqual([${count}, 'real']));`;
  using project = new SampleProject({
    spy: `${seeing(1)} afterAll(() => void jest.spyOn(shared, 'name').mockReturnValue('spy'));`,
    second: seeing(2),
    clock: `${seeing(1)} jest.useFakeTimers();`,
    directory: `${seeing(3)} process.chdir('.git');`,
    last: seeing(1),
  });
  project.write('shared.ts', "export const shared = { count: 0, name: (): string => 'real' };");
  expect(project.run()).toMatchObject({ status: 0, output: expect.stringContaining('5 passed, 5 total') });
});
