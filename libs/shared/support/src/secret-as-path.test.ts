import { expect, test } from '@jest/globals';

import { isFileContent, shownPath } from './secret-as-path.ts';

test.each(['certs/ci-key.pem', '/run/secrets/token', './token', '~/token', 'C:\\Program Files (x86)\\key', '/Users/zoë/token'])(
  'a message shows the path %s',
  (path) => expect([shownPath(path), isFileContent(path)]).toEqual([path, false]),
);

test.each(['token', 'otter.lake', 'envcli_data', 'ab'.repeat(32), '/Ot7erRiverLake9x/q2', 'https://hooks.test/a.json', '/ot!er'])(
  '%s can be a path or a secret, so it is accepted but not shown',
  (value) => expect([shownPath(value), isFileContent(value)]).toEqual(['***', false]),
);
