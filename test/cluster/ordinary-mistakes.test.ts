import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { run, type RunResult } from '../../apps/cli/src/testing/run-program.ts';
import { GuardedCluster } from '../agent/guarded-cluster.ts';

const world = new GuardedCluster();

function envOf(user: string): Record<string, string> {
  const pem = (name: string): string => join(world.folder, `${name}.pem`);
  const identity = { ENV_CLI_CA: pem('ca'), ENV_CLI_CERT: pem(`user-${user}`), ENV_CLI_KEY: pem(`user-${user}-key`) };
  return { ...identity, HOME: world.folder, ENV_CLI_ENDPOINT: world.cluster.addresses, ENV_CLI_TIMEOUT: '30s' };
}

function attempt(command: string, { user = 'admin', stdin = '', env = {} } = {}): Promise<RunResult> {
  const words = command.replace(/^env-cli /, '').split(' ');
  return run(words, { env: { PATH: process.env['PATH']!, ...envOf(user), ...env }, stdin, now: () => new Date() });
}

/** Returns the result of the last command. */
async function given(...commands: readonly string[]): Promise<RunResult> {
  const results: RunResult[] = [];
  for (const command of commands) {
    const result = await attempt(command);
    if (result.exitCode !== 0) throw new Error(`${command}: ${result.stderr}`);
    results.push(result);
  }
  return results.at(-1)!;
}

const ends = (exitCode: number, message: string | RegExp) => ({
  exitCode,
  stderr: typeof message === 'string' ? expect.stringContaining(message) : expect.stringMatching(message),
});

beforeAll(async () => {
  await world.start();
  await given(...['eve', 'ada'].map((name) => `certs user ${name} --directory ${world.folder}`));
  await given('access grant eve editor shop/', 'access grant ada auditor');
}, 120_000);
afterAll(() => world.close());

describe('times', () => {
  test('a time of deletion in the past is refused, and the proposed 0s lets an environment expire', async () => {
    for (const day of ['2026-01-05', new Date().toISOString().slice(0, 10)])
      expect(await attempt(`create pr/412 PORT=8080 --delete-after ${day}`)).toMatchObject(ends(2, /in the past.* write 0s/));
    await given('create pr/412 PORT=8080 --delete-after 0s');
    expect((await given('delete --expired pr/ --dry-run')).stdout).toContain('pr/412');
  });

  test('each command prints the time that it understood, also beside data, and warns of a past expiry', async () => {
    const created = await given('create times/a A=1 --expires 6m -o json');
    expect(created.stderr).toMatch(/^--expires 6m is \d{4}-.*Z.*, in 6 minutes\.\n$/);
    expect(JSON.parse(created.stdout)).toMatchObject({ changed: true });
    expect(await given('set times/a A=2 --at 2099-01-01T03:00+02:00 --dry-run')).toMatchObject(ends(0, '2099-01-01 01:00:00Z'));
    expect(await given('mark times/a A --expires 2020-01-01')).toMatchObject(ends(0, /^Warning: .*in the past/m));
    expect(await given('set times/a --delete-after never')).toMatchObject({ exitCode: 0 });
  });

  test.each([
    ['12.01.2031', 'ambiguous'],
    ['2031-02-30T10:00', 'does not exist'],
  ])('all options and the file of grants refuse the time %s', async (time, problem) => {
    const commands = [
      'set a A=1 --at',
      'set a A=1 --expires',
      'set a --delete-after',
      'audit search --since',
      'audit export --until',
    ];
    for (const command of commands) expect(await attempt(`${command} ${time}`)).toMatchObject(ends(2, problem));
    const stdin = `grants:\n  - subject: contractor\n    role: consumer\n    environments: shop/\n    until: ${time}\n`;
    expect(await attempt('access apply - --dry-run', { stdin })).toMatchObject(ends(1, new RegExp(`line 5: .*${problem}`)));
  });

  // At each hour, one of the zones has another date than UTC.
  test.each([
    ['Pacific/Kiritimati', '+14:00'],
    ['Pacific/Pago_Pago', '-11:00'],
  ])('a search of the audit log takes a date as the local day in %s', async (timeZone, offset) => {
    const name = `zone/${timeZone.toLowerCase()}`;
    await given(`create ${name} PORT=8080`);
    const { time } = JSON.parse((await given(`audit export --environment ${name}`)).stdout) as { time: string };
    const dayAfter = (days: number): string =>
      new Date(Date.parse(time) + days * 86_400_000).toLocaleDateString('sv', { timeZone });
    const words = ['audit', 'search', '--environment', name, '--since', dayAfter(0), '--until', dayAfter(1)];
    const program = ['--conditions=@env-cli/source', join(import.meta.dirname, '../../apps/cli/src/main.ts')];
    const { stdout, stderr } = await promisify(execFile)(process.execPath, [...program, ...words], {
      env: { ...envOf('ada'), TZ: timeZone },
    });
    expect(stdout).toContain(name);
    expect(stderr).toContain(`(${dayAfter(0)} 00:00:00${offset})`);
  });
});
