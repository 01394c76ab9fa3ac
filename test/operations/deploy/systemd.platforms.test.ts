import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { describe, expect, test } from '@jest/globals';

import { useFolder } from '../../kit/folder.ts';

const unit = readFileSync('deploy/env-cli-server.service', 'utf8');

/** All values of a setting in the unit file. */
function settings(name: string): readonly string[] {
  return [...unit.matchAll(new RegExp(`^${name}=(.*)$`, 'gm'))].map(([, value]) => value!);
}

const folder = useFolder();

describe('the systemd unit file', () => {
  test.each(['env-cli-server.service', 'env-cli-rotate@.service', 'env-cli-rotate@.timer'])('systemd accepts %s', (name) => {
    const copy = join(folder, name);
    writeFileSync(copy, readFileSync(join('deploy', name), 'utf8').replaceAll('/opt/env-cli/', `${resolve('.')}/`));
    const verify = () =>
      execFileSync('systemd-analyze', ['verify', copy], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    try {
      output = verify();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      if (process.env['CI'] === 'true') throw new Error('systemd-analyze is not installed', { cause: error });
      process.stderr.write('skipped: systemd-analyze is not installed\n');
    }
    expect(output).toBe('');
  });

  test('the unit file disables core files, which would contain keys and secrets', () => {
    expect(settings('LimitCORE')).toEqual(['0']);
  });

  test('the unit file starts the same program as the image, and does not restart a member that needs an operator', () => {
    const paths = [...unit.matchAll(/\/opt\/env-cli\/(\S+\.js|\S+\.md|\S+bin\/node)/g)].map(([, path]) => path!);
    expect(paths.length).toBeGreaterThan(2);
    for (const path of paths) expect([path, existsSync(path)]).toEqual([path, true]);
    expect(settings('RestartPreventExitStatus')).toEqual(['2 4 5']);
  });

  test('the unit file runs a single command, because systemd 252 gives the credentials only to the first command', () => {
    expect(unit.match(/^Exec\w+=/gm)).toEqual(['ExecStart=']);
  });
});
