import { expect, test } from '@jest/globals';

import { systemError } from './log-file-error.ts';

test.each(['EMFILE', 'ENFILE'])('after %s, the log names the limit on open files and does not blame the disk', (code) => {
  const { message } = systemError('opening', '/data/log', { code, message: code });
  expect(message).toContain('ulimit -n');
  expect(message).not.toContain('disk');
});
