import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { useFolder } from '../../kit/folder.ts';
import { runProgram } from '../../kit/program.ts';

interface Service {
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly volumes?: readonly string[];
  readonly ulimits?: { readonly core?: number };
}

const { services, volumes } = parse(readFileSync('deploy/compose.yaml', 'utf8'), { merge: true }) as {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: Readonly<Record<string, unknown>>;
};

const folder = useFolder();
const keys = join(folder, 'keys');

/** Replaces the paths below /keys in the container with paths in the directory of the test. */
const here = (text: string): string => text.replaceAll('/keys', keys);

/** Returns a value as Compose does when no variables are set: `${NAME:-default}` becomes the default. */
const interpolated = (text: string): string => text.replaceAll(/\$\{\w+:-([^}]*)\}/g, '$1');

beforeAll(() => {
  const bin = join(folder, 'bin');
  for (const path of [keys, bin]) mkdirSync(path);
  symlinkSync(resolve('node_modules/.bin/env-cli'), join(bin, 'env-cli'));
  // There is no container, and therefore no user who could own the files.
  const command = here(services['keys']!.command!.join('\n').replace(/^chown .*$/m, ''));
  const env = { ...process.env, PATH: `${bin}:${resolve('node_modules/.bin')}:${process.env['PATH']}` };
  // The second run must keep all existing files.
  const run = (): Buffer => execFileSync('sh', ['-ec', command], { env, cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
  run();
  run();
});

describe('deploy/compose.yaml', () => {
  test('deploy/compose.yaml creates keys that only their owner can read', () => {
    const secret = readdirSync(keys).filter((name) => name.endsWith('key') || name.endsWith('-key.pem'));
    expect(secret.toSorted()).toEqual([
      'ca-key.pem',
      'master.key',
      'member-1-key.pem',
      'member-2-key.pem',
      'member-3-key.pem',
      'user-admin-key.pem',
    ]);
    for (const name of secret) expect([name, statSync(join(keys, name)).mode & 0o777]).toEqual([name, 0o600]);
  });

  test.each(['member-1', 'member-2', 'member-3'])(
    '%s in deploy/compose.yaml has valid options and existing files',
    async (name) => {
      const options = Object.entries(services[name]!.environment!).map(
        ([key, value]) => [key, here(interpolated(value))] as const,
      );
      for (const [key, value] of options.filter(([option]) => option.endsWith('_FILE')))
        expect([key, statSync(value).isFile()]).toEqual([key, true]);
      const { stdout } = await runProgram([process.execPath, 'apps/server/bin/env-cli-server.js', '--check-config'], {
        env: { PATH: process.env['PATH'], NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'], ...Object.fromEntries(options) },
      });
      expect(stdout).toBe('The configuration is accepted.\n');
    },
  );

  test.each(Object.keys(services))(
    '%s in deploy/compose.yaml writes no core files, which would contain keys and secrets',
    (name) => {
      expect(services[name]!.ulimits).toEqual({ core: 0 });
    },
  );

  test('deploy/compose.yaml mounts only declared volumes, and a separate data volume for each member', () => {
    const used = Object.values(services).flatMap((service) => (service.volumes ?? []).map((mount) => mount.split(':')[0]!));
    expect([...new Set(used)].toSorted()).toEqual(Object.keys(volumes).toSorted());
    for (const name of Object.keys(volumes).filter((volume) => volume.startsWith('data-')))
      expect([name, used.filter((one) => one === name)]).toEqual([name, [name]]);
  });
});
