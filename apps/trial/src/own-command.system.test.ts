import { expect, test } from '@jest/globals';

import { ownCommand } from './own-command.ts';

test('a trial proposes npx only if npm has started it', () => {
  expect([ownCommand({}), ownCommand({ npm_execpath: 'npm-cli.js' })]).toEqual(['env-cli', 'npx env-cli']);
});
