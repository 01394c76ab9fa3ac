import { execFile } from 'node:child_process';
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, test } from '@jest/globals';

import { FakeMember } from '../../apps/cli/src/testing/fake-member.ts';
import { describeWhere } from '../support/capability.ts';

const user = 54_321;
const program = join(import.meta.dirname, '../../apps/cli/bin/env-cli.js');

describeWhere('a run as root with the home of a user', process.getuid?.() === 0 ? null : 'it needs root', () => {
  test('root leaves no cache in the home of a user, and the settings that it writes there belong to the user', async () => {
    const home = mkdtempSync(join(tmpdir(), 'env-cli-home-'));
    const member = await FakeMember.start({ 'Environments.Get': () => ({ environment: { name: 'e' } }) });
    try {
      chownSync(home, user, user);
      for (const line of ['get e', 'version', `context set test --endpoint ${member.address}`])
        await promisify(execFile)(process.execPath, [program, ...line.split(' ')], {
          env: { HOME: home, ENV_CLI_ENDPOINT: member.address },
        });
      expect(existsSync(join(home, '.cache'))).toBe(false);
      const owners = readdirSync(home, { recursive: true, encoding: 'utf8' }).map((name) => [
        name,
        statSync(join(home, name)).uid,
      ]);
      expect(Object.fromEntries(owners)).toEqual({
        '.config': user,
        '.config/env-cli': user,
        '.config/env-cli/contexts.json': user,
      });
    } finally {
      member.stop();
      rmSync(home, { recursive: true });
    }
  });
});
