import { readFileSync } from 'node:fs';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { type KitOptions, useCluster } from '../../kit/cluster.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';
import { type LocalCluster, loopback } from '../../support/cluster.ts';

/** Starts the member with a script of bash, in which `"$@"` is its command. */
const startedBy = (script: string): KitOptions => ({
  network: { ...loopback, launcherOf: () => ['bash', '-c', script, 'bash'] },
});

describeWhere('the process of a member', linuxMissing, () => {
  let cluster: LocalCluster;

  /** Resolves when the member is ready, with the arguments and variables of its process. */
  async function start(options: KitOptions): Promise<readonly string[]> {
    cluster = (await useCluster({ shortLived: false, ...options })).processes;
    const { pid } = cluster.member(1).process!;
    return ['cmdline', 'environ'].flatMap((file) => readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0'));
  }

  test('env-cli-server gives its own process the settings for memory, and still stops gracefully', async () => {
    const words = await start({ program: () => 'apps/server/bin/env-cli-server.js', nodeFlags: () => ['--no-deprecation'] });
    const expected = ['--max-semi-space-size=32', '--no-deprecation', 'MALLOC_ARENA_MAX=2'];
    expect(expected.filter((word) => !words.includes(word))).toEqual([]);
    await cluster.end(1, 'SIGTERM');
    expect(cluster.member(1).log).toContain('the member has stopped');
    expect(cluster.member(1).log).not.toContain('Warning');
    expect(cluster.member(1).log).not.toContain('could not apply its memory settings');
  });

  test.each([
    ['the output of a command', 'exec "$@" --config <(echo)'],
    ['a named pipe', 'pipe=$(mktemp -u); mkfifo "$pipe"; (echo >"$pipe"; rm "$pipe") & exec "$@" --config "$pipe"'],
    ['an open file', 'file=$(mktemp); exec 9<"$file"; rm "$file"; ENV_CLI_CONFIG=/dev/fd/9 exec "$@"'],
  ])('a member starts with a configuration from %s, which a new program could not read again', async (_source, script) => {
    expect((await start(startedBy(script))).includes('--max-semi-space-size=32')).toBe(false);
    await until(() => cluster.member(1).log.includes('could not apply its memory settings'));
  });

  test('the variables of --env-file do not appear in the list of processes', async () => {
    const file = writeIn(useFolder(), '.env', 'CLOUD_PASSWORD=example\n');
    const words = await start({ nodeFlags: () => [`--env-file=${file}`] });
    expect(words.includes('CLOUD_PASSWORD=example')).toBe(false);
  });

  test('a variable that names the standard output of a container does not prevent the settings', async () => {
    expect((await start(startedBy('LOG=/proc/1/fd/1 exec "$@"'))).includes('--max-semi-space-size=32')).toBe(true);
  });
});
