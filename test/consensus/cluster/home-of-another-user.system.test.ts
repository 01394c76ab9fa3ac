import { chownSync, existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { FakeMember } from '../../../apps/cli/src/testing/fake-member.ts';
import { useFolder } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { runProgram } from '../../kit/program.ts';
import { cliCommand, wordsOf } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';

const user = 54_321;

describeWhere('a run as root with the home of a user', process.getuid?.() === 0 ? null : 'it needs root', () => {
  test('root leaves no cache in the home of a user, and the settings that it writes there belong to the user', async () => {
    const home = useFolder();
    const member = await FakeMember.start({ 'Environments.Get': () => ({ environment: { name: 'e' } }) });
    atEnd(() => member.stop());
    chownSync(home, user, user);
    for (const line of ['get e', 'version', `context set test --endpoint ${member.address}`])
      await runProgram([...cliCommand, ...wordsOf(line)], { env: { HOME: home, ENV_CLI_ENDPOINT: member.address } });
    expect(existsSync(join(home, '.cache'))).toBe(false);
    const owners = readdirSync(home, { recursive: true, encoding: 'utf8' }).map((name) => [name, statSync(join(home, name)).uid]);
    expect(Object.fromEntries(owners)).toEqual({
      '.config': user,
      '.config/env-cli': user,
      '.config/env-cli/contexts.json': user,
    });
  });
});
