import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { mergeUnit } from '../../../apps/cli/src/programs/machines/upgrade/unit-merge.ts';
import { withMemberSettings } from '../../../apps/server/src/base/process-settings.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';

const unit = readFileSync('deploy/env-cli-server.service', 'utf8');
const source = withMemberSettings({ execArgv: [], env: {} });
const defaults = { ...source.env, NODE_OPTIONS: source.execArgv.join(' ') };

/** As in systemd, the last line for a variable applies. */
function settingsIn(text: string): object {
  const lines = text.matchAll(/^Environment="?(NODE_OPTIONS|MALLOC_\w+)=([^"\n]*)/gm);
  return Object.fromEntries([...lines].map(([, name, value]) => [name!, value]));
}

test('the unit has the memory settings of process-settings.ts', () => expect(settingsIn(unit)).toEqual(defaults));

test.each([
  ['Environment=MALLOC_ARENA_MAX=8', { MALLOC_ARENA_MAX: '8' }],
  ['Environment=NODE_OPTIONS=--max-semi-space-size=8', { NODE_OPTIONS: '--max-semi-space-size=8' }],
  ['Environment="NODE_OPTIONS=--max-semi-space-size=8 --cpu-prof"', { NODE_OPTIONS: '--max-semi-space-size=8 --cpu-prof' }],
])('an edited unit without memory settings gets them in an upgrade, and its line %s still applies', (line, own) => {
  const earlier = unit.replaceAll(/^Environment=(NODE_OPTIONS|MALLOC_).*\n/gm, '').replace(/^# The memory.*\n/m, '');
  const edited = earlier.replace('[Service]\n', `$&${line}\n`).replace(/^ExecStart=.*/m, '$& --log-level debug');
  const { text } = mergeUnit(edited, earlier, unit);
  expect(settingsIn(text)).toEqual({ ...defaults, ...own });
  expect(mergeUnit(text, unit, earlier).text).toBe(edited);
});

describeWhere('the command env-cli-server of the image', linuxMissing, () => {
  let folder: string;

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'env-cli launcher-'));
    mkdirSync(join(folder, 'bin'));
    copyFileSync('apps/server/bin/env-cli-server.sh', join(folder, 'env-cli-server.sh'));
    writeFileSync(
      join(folder, 'env-cli-server.js'),
      `const { execArgv, argv, env: { PATH, PWD, SHLVL, _, ...env } } = process;
      console.log(JSON.stringify({ execArgv, env, args: argv.slice(2) }));`,
    );
    symlinkSync('../env-cli-server.sh', join(folder, 'bin/env-cli-server'));
    symlinkSync(process.execPath, join(folder, 'bin/node'));
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  const started = (args: readonly string[], env: NodeJS.ProcessEnv): unknown =>
    JSON.parse(execFileSync('env-cli-server', args, { env: { ...env, PATH: join(folder, 'bin') }, encoding: 'utf8' }));

  test.each<[NodeJS.ProcessEnv]>([
    [{}],
    [{ NODE_OPTIONS: '--max-old-space-size=1024' }],
    [{ NODE_OPTIONS: '--no-deprecation --max-semi-space-size=8' }],
    [{ NODE_OPTIONS: '--max_semi_space_size=64' }],
    [{ MALLOC_ARENA_MAX: '8', MALLOC_TRIM_THRESHOLD_: '' }],
  ])('with the variables %j, the image gives a member the settings of process-settings.ts', (env) => {
    for (const args of [[], ['--config', 'a b']])
      expect(started(args, env)).toEqual({ ...withMemberSettings({ execArgv: [], env }), args });
  });

  test('the image gives no memory settings to a subcommand of the server', () => {
    expect(started(['restore'], {})).toEqual({ execArgv: [], env: {}, args: ['restore'] });
  });
});
