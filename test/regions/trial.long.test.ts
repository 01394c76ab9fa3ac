import { expect, test } from '@jest/globals';

import { trialSettings } from '../../apps/trial/src/settings.ts';
import { Program } from '../../apps/server/src/testing/program.ts';
import { useFolder } from '../kit/folder.ts';
import { stoppedAtEnd } from '../kit/lifetime.ts';
import { User } from '../kit/user.ts';

const folder = useFolder();
/** The regions need ports that are 100 apart. These lie between those of `freePorts` and the ephemeral ones. */
const port = 32_000 + (process.pid % 20) * 5;
const [eu, ap] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 200}`];

function start(regions = 'eu,us,ap', ...flags: string[]): Program {
  const ports = ['api', 'peer', 'metrics', 'region', 'http'].map((name, at) => `--${name}-port=${port + at}`);
  return stoppedAtEnd(
    new Program([`--regions=${regions}`, '--delay=20ms', `--data-dir=${folder}`, ...ports, ...flags], {}, 'cluster'),
  );
}

/** Runs `env-cli` as the package contains it, and returns all its output. Rejects with the output unless the exit code is 0. */
async function envCli(endpoint: string, line: string): Promise<string> {
  return (await new User({ env: { ENV_CLI_ENDPOINT: endpoint } }).spawn(line).result()).expecting(0, line).output;
}

test('the commands that a trial of regions proposes work, and its data survives a restart', async () => {
  const first = start();
  await first.waitForOutput('Ctrl-C stops');
  const lines = [...first.output.matchAll(/^ {2}(?:npx )?env-cli (.+)/gm)].map(([, line]) => line!);
  const heal = lines.pop()!;
  for (const line of lines) expect(await envCli(eu, line)).toContain(line.includes(' get ') ? 'debug' : '');
  expect(await envCli(eu, 'region status').catch(String)).toContain('the region ap cannot be reached');
  await envCli(eu, heal);
  await envCli(ap, 'set payments/prod LOG_LEVEL=healed');
  await expect(envCli(eu, `trial cut mars --data-dir ${folder}`)).rejects.toThrow('Use one of eu, us, ap');
  expect(await first.stop('SIGINT')).toBe(0);
  await expect(envCli(eu, `trial heal --data-dir ${folder}`)).rejects.toThrow('no trial of regions runs');

  const other = start('us,eu');
  expect(await other.exited).toBe(1);
  expect(other.output).toContain('was created with --regions eu,us,ap');
  const second = start('eu,us,ap', '--example');
  await second.waitForOutput('Ctrl-C stops');
  expect(await envCli(ap, 'get payments/prod')).toContain('healed');
  expect(second.output).toContain(`ap  http://127.0.0.1:${port + 204}/ui/`);
  expect(await envCli(eu, 'placement list')).toMatch(/stores\/us\/ +us /);
  expect(await envCli(ap, 'get stores/us/chicago')).toContain('USD');
}, 300_000);

test.each([
  ['--regions=eu', 'not 2 to 8 different names'],
  ['--regions=eu,eu', 'different names'],
  ['--regions=eu,../us', 'names of a-z'],
  ['--delay=100ms', '--delay needs --regions'],
  ['--regions=eu,us --delay=1m', 'from 0ms to 500ms'],
  ['--regions=eu,us --members=2', 'not 1 or 3'],
  ['--regions=eu,us --api-port=65500', 'from 1 to 65435'],
])('a trial refuses %s', (line, message) => {
  expect(() => trialSettings(line.split(' '))).toThrow(message);
});
