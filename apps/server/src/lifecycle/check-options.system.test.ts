import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { readOptions } from '../base/options/read.ts';
import { checkOptions } from './check-options.ts';

function check(...args: readonly string[]): Promise<void> {
  return checkOptions(readOptions({ args: ['--insecure', ...args], env: {}, readFile: () => '' }).values);
}

describe('an election timeout above 10 seconds is refused unless it is confirmed', () => {
  test('an election timeout above 10 seconds is refused with its effect and the option that confirms it', async () => {
    await expect(check('--heartbeat-interval=3s', '--election-ticks=10')).rejects.toThrow(
      /accepts no writes for 30s to 1m\..*confirm it: distributed\.election_timeout_max = "30s"/,
    );
  });

  test.each([
    ['the default', []],
    ['exactly 10 seconds', ['--heartbeat-interval=1s']],
    ['a long one that is confirmed', ['--heartbeat-interval=3s', '--election-timeout-max=30s']],
  ])('a configuration with %s is accepted', async (_why, args) => {
    await expect(check(...args)).resolves.toBeUndefined();
  });
});

describe('files for the export of audit records are checked at the start, and no message contains a header value', () => {
  let folder: string;
  const endpoint = '--audit-otlp-endpoint=http://127.0.0.1:4318';
  beforeAll(() => {
    folder = useFolder();
    writeFileSync(join(folder, 'open'), 'X-API-Key: hunter2\n', { mode: 0o644 });
    writeFileSync(join(folder, 'own'), '\nContent-Length: 1\n', { mode: 0o600 });
    writeFileSync(join(folder, 'value'), 'X-API-Key: hunter2\u0001\n', { mode: 0o600 });
    writeFileSync(join(folder, 'correct'), 'X-API-Key: hunter2\n', { mode: 0o600 });
  });

  test.each([
    ['a missing file with headers', 'headers', 'none', /none: it cannot be read \(ENOENT\)\. Check the path/],
    ['headers that other users can read', 'headers', 'open', /other users can read it\. Run: chmod 0600/],
    ['a header that the member sets', 'headers', 'own', /line 2 sets content-length/],
    ['an invalid header', 'headers', 'value', /line 1 is not a header such as "X-API-Key: value"$/],
    ['a file without a certificate', 'ca', 'correct', /contains no certificate in PEM\. Name a file/],
  ])('%s', async (_why, kind, file, message) => {
    await expect(check(endpoint, `--audit-otlp-${kind}-file=${join(folder, file)}`)).rejects.toThrow(message);
  });

  test('headers without a receiver', async () => {
    await expect(check(`--audit-otlp-headers-file=${join(folder, 'correct')}`)).rejects.toThrow(/without audit\.otlp_endpoint/);
  });

  test('a correct file', async () => {
    await expect(check(endpoint, `--audit-otlp-headers-file=${join(folder, 'correct')}`)).resolves.toBeUndefined();
  });
});

test.each([
  ['--heartbeat-interval=4s', 'is an election timeout of 12s'],
  ['--autoscaling-max-replicas=1', 'autoscaling.min_replicas 2 exceeds autoscaling.max_replicas 1'],
  ['--distributed=false --join', 'distributed.enabled = false excludes server.join'],
  ['--distributed=false --members=1=127.0.0.1:1,2=127.0.0.1:2', 'excludes other members'],
  ['--distributed=false --region=eu', 'excludes distributed.region'],
])('a member refuses %s', async (line, message) => {
  await expect(check(...line.split(' '))).rejects.toThrow(message);
});

test('a member accepts all keys of deploy/cloud-member.toml', async () => {
  const file = readFileSync('deploy/cloud-member.toml', 'utf8').replaceAll(
    /your-(tenant|subscription)-id/g,
    '00000000-0000-0000-0000-000000000001',
  );
  await expect(
    checkOptions(readOptions({ args: ['--config=file', '--insecure'], env: {}, readFile: () => file }).values),
  ).resolves.toBeUndefined();
});
