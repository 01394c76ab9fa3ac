import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../../test/kit/folder.ts';
import { trialSettings } from './settings.ts';
import { addressLines, endpointLine } from './welcome.ts';

test('a trial says with its addresses that it is open to all local users', () => {
  expect(addressLines(trialSettings([])!, [1, 2, 3])).toContain('every user of this machine can read and change everything');
});

test('a trial warns of a saved connection, and proposes a context of its own', () => {
  const folder = useFolder();
  const lines = (env: NodeJS.ProcessEnv = {}): string => endpointLine(trialSettings([])!, { XDG_CONFIG_HOME: folder, ...env });
  const selection =
    /another cluster.*\n.* context set env-cli-trial --endpoint '?127.0.0.1:7371.*\n.*ENV_CLI_CONTEXT=env-cli-trial\n$/;
  expect(lines()).toBe('');
  expect(lines({ ENV_CLI_ENDPOINT: 'prod:7371' })).toContain('ENV_CLI_ENDPOINT=127.0.0.1:7371');
  expect(lines({ ENV_CLI_CONTEXT: 'prod' })).toMatch(selection);
  expect(lines({ ENV_CLI_CONNECTION: 'line' })).toMatch(/another cluster.*\n.*ENV_CLI_CONNECTION=""\n$/);
  mkdirSync(join(folder, 'env-cli'));
  writeFileSync(join(folder, 'env-cli/contexts.json'), JSON.stringify({ current: 'prod', contexts: { prod: {} } }));
  expect(lines()).toMatch(selection);
});
