import { EnvCliError } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { UpdateNotices } from './update-notices.ts';

test('each problem of a restored member is reported once', () => {
  const printed: string[] = [];
  const notices = new UpdateNotices((sentence) => printed.push(sentence));
  const { details } = new EnvCliError({ reason: 'HOME_UNREACHED', message: '' });
  for (const problem of ['no leader', 'no leader', 'no rejoin', 'no rejoin']) {
    const metadata = { cause: 'not-rejoined', history: 'other', problem };
    notices.stopped(new EnvCliError({ reason: 'HOME_UNREACHED', message: problem, details: { ...details, metadata } }));
  }
  expect(printed).toEqual([expect.stringContaining('no leader'), expect.stringContaining('no rejoin')]);
});
