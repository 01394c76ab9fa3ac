import { join, resolve } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { SampleProject } from '../repository/sample-project.ts';
import { isAlive } from '../support/descendants.ts';
import { useCluster } from './cluster.ts';
import { atEnd, beginScope, describeParts, endScope } from './lifetime.ts';
import { attemptProgram, Program } from './program.ts';
import { cliCommand, User, wordsOf } from './user.ts';

test('each user of a cluster with access control has exactly the given rights', async () => {
  const cluster = await useCluster({ access: true, users: { lea: ['developer shop/'] } });
  await cluster.as('lea').run('set shop/dev A=1 --create');
  await expect(cluster.as('lea').run('set bank/dev A=1 --create')).rejects.toThrow(/exited with \d+:\n.*lea/s);
  expect((await cluster.as(null).attempt('get shop/dev A')).exitCode).not.toBe(0);
  const service = await cluster.addService('shop', 'consumer shop/dev');
  expect(await service.spawn('get shop/dev A').result()).toMatchObject({ exitCode: 0, stdout: '1\n' });
  await expect((await service.client()).environments.set('shop/dev', { A: '2' })).rejects.toThrow(/service:default\/shop/);
  await expect(service.run('get shop/dev A', { hides: '1' })).rejects.toThrow('shows 1');

  const backup = join(cluster.folder, 'backup');
  await cluster.admin.runAll(['backup', backup], 'set shop/dev A=3');
  await cluster.restore(backup, '--access=keep');
  expect((await cluster.admin.run('get shop/dev A')).stdout).toBe('1\n');
});

test('a cluster without options serves the command line and the SDK', async () => {
  const { admin, client } = await useCluster();
  await admin.run("set shop/dev 'A=two words' --create");
  expect((await client.environments.get('shop/dev')).environment.variables).toMatchObject([{ value: 'two words' }]);
});

test('the words of a command are split like those of a shell', () => {
  expect(wordsOf(String.raw`env-cli set  a 'B=c d' C='it'\''s' '' D={"e":1}`)).toEqual([
    'set',
    'a',
    'B=c d',
    "C=it's",
    '',
    'D={"e":1}',
  ]);
});

test('a failed wait for a program shows both of its outputs', async () => {
  const program = new Program(['sh', '-c', 'echo first; echo second >&2']);
  await expect(program.waitFor('third')).rejects.toThrow(/third did not appear.*stdout: first\n\nstderr: second/s);
});

test('a wait for a command fails at once if the command shows a hidden text', async () => {
  const waiting = new User({ hides: 'env-cli' }).waitFor('help', 'another text');
  await expect(waiting).rejects.toMatchObject({ cause: { message: 'help shows env-cli' } });
});

test('the report of a failure has the output of a program that crashed, but no result that the test took', async () => {
  await new Program(['sh', '-c', 'echo crashed >&2; exit 1']).exited;
  await attemptProgram(['echo', 'taken']);
  expect(describeParts()).toMatch(/stderr: crashed\n$/);
});

test('a clean-up that hangs is an error, and the earlier parts still close', async () => {
  const closed: string[] = [];
  beginScope();
  atEnd(() => closed.push('earlier'));
  atEnd(() => new Promise(() => undefined));
  expect(await endScope(1)).toMatchObject([{ message: expect.stringContaining('has not ended after 1 ms') }]);
  expect(closed).toEqual(['earlier']);
});

test('a clean-up that throws fails its test, block or file', () => {
  const start = `const { atEnd } = await import('${resolve('test/kit/lifetime.ts')}'); const part = () => atEnd(() => fs.readFileSync('none'));`;
  const suites = {
    test: `${start} test('a', part);`,
    block: `${start} beforeAll(part); test('a', () => {});`,
    file: `${start} part(); test('a', () => {});`,
  };
  const project = new SampleProject(suites, { setupFilesAfterEnv: [resolve('test/kit/setup.ts')] });
  expect(project.run().output).toContain('Test Suites: 3 failed, 3 total');
});

test('a failed attempt to connect fails its test, in this process and in a program, unless the test allows it', async () => {
  const [port] = await freePorts(1);
  const kit = resolve('test/kit');
  const project = new SampleProject(
    {
      attempts: `const [attempts, { userAt }] = await Promise.all(['failed-attempts', 'user'].map((name) => import('${kit}/' + name + '.ts')));
        attempts.forbidFailedAttempts();
        const user = userAt('127.0.0.1:${port}', { ENV_CLI_TIMEOUT: '1s' });
        test('here', async () => void (await user.attempt('list')));
        test('allowed', async () => void (attempts.allowFailedAttempts(), await user.attempt('list')));
        test('program', async () => void (await user.start(${JSON.stringify([...cliCommand, 'list'])}).result()));
        test('none', () => {});`,
    },
    { setupFilesAfterEnv: [join(kit, 'setup.ts')] },
  );
  expect(project.run().output).toMatch(/● here.*connection refused.*● program.*connection refused.*2 failed, 2 passed/s);
});

test('a failed test shows the output of its programs, and leaves no process and no folder behind', async () => {
  const kit = resolve('test/kit');
  const project = new SampleProject(
    {
      failing: `import { spawn } from 'node:child_process';
        const [{ useFolder }, { Program }] = await Promise.all(['folder', 'program'].map((name) => import('${kit}/' + name + '.ts')));
        const isRunning = (pid) => fs.existsSync('/proc/' + pid + '/cwd');
        let pids, folder;
        test('fails', async () => {
          folder = useFolder();
          const program = new Program(['sh', '-c', 'sleep 600 & echo child $!; wait']);
          pids = [program.pid, (await program.waitFor(/child (\\d+)/))[1]];
          console.log('outside the kit ' + spawn('sleep', ['600']).pid);
          throw new Error('planned');
        });
        test('follows', () => expect([...pids.map(isRunning), fs.existsSync(folder)]).toEqual([false, false, false]));`,
    },
    { setupFilesAfterEnv: [join(kit, 'setup.ts')] },
  );
  const { output } = project.run();
  expect(output).toMatch(/planned.*stdout: child \d+.*1 failed, 1 passed/s);
  const outside = Number(/outside the kit (\d+)/.exec(output)![1]);
  await until(() => !isAlive(outside));
});
