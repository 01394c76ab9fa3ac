import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import { DockerEngine, dockerOrSkip, testImage } from './docker-engine.ts';

const root = dockerOrSkip();

/** The command lines of all processes. */
function commandLines(): readonly string[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      return /^\d+$/.test(pid) ? [readFileSync(`/proc/${pid}/cmdline`, 'utf8')] : [];
    } catch {
      // The process has ended.
      return [];
    }
  });
}

(root === null ? describe.skip : describe)('a Docker engine for tests', () => {
  test('a Docker engine of a test leaves no process, mount, control group or file', async () => {
    const engine = await DockerEngine.start(root!);
    const folder = dirname(engine.socketPath);
    const TaskTemplate = {
      ContainerSpec: { Image: testImage, Command: ['/bin/busybox', 'sleep', '600'] },
      Networks: [{ Target: 'host' }],
    };
    await engine.call('POST', '/services/create', { Name: 'web', TaskTemplate });
    await until(async () => (await engine.call<readonly object[]>('GET', '/containers/json'))?.length === 1);
    expect(commandLines().some((line) => line.includes(folder))).toBe(true);
    await engine.stop();
    expect(existsSync(folder)).toBe(false);
    expect(commandLines().filter((line) => line.includes(folder))).toEqual([]);
    expect(readFileSync('/proc/mounts', 'utf8')).not.toContain(folder);
    const hierarchies = ['.', ...readdirSync('/sys/fs/cgroup')];
    expect(hierarchies.filter((name) => existsSync(join('/sys/fs/cgroup', name, basename(folder))))).toEqual([]);
  });
});
