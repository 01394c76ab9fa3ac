import { parseTime } from '@env-cli/support';
import { Command } from 'commander';
import { expect, test } from '@jest/globals';

import { readSettings } from '../settings/settings.ts';
import { addTargetOptions } from '../mirrors/target-options.ts';
import { durationArgument } from './argument-parsers.ts';

test.each([
  ['1.5s', 1_500],
  ['1m30s', 90_000],
  ['1.1h', 3_960_000],
])('flags, settings and options of mirrors read %s as %d ms', (text, expectedMs) => {
  expect(durationArgument(text)).toBe(expectedMs);
  expect(parseTime(text, { now: { ms: expectedMs, direction: 'before' } })).toMatchObject({ ms: 0 });
  expect(readSettings({}, { ENV_CLI_TIMEOUT: text }).timeoutMs).toBe(expectedMs);
  const command = addTargetOptions(new Command()).exitOverride().parse(['--write-interval', text], { from: 'user' });
  expect(command.opts()).toEqual({ writeInterval: expectedMs });
});
