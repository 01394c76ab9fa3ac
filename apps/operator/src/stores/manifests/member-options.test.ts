import { expect, test } from '@jest/globals';

import { exampleStore } from '../../testing/example-store.ts';
import { memberEnv } from './member-options.ts';

test('the command line in the pod of a member needs no DNS to reach it', () => {
  expect(memberEnv(exampleStore(), 2)).toContainEqual({ name: 'ENV_CLI_ENDPOINT', value: 'localhost:7371' });
});
