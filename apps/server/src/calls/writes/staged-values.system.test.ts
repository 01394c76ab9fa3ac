import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { create } from '@bufbuild/protobuf';
import { masterKeyFile } from '@env-cli/encryption';
import { WriteRequestSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import type { CallContext } from '../admission/call-context.ts';
import { AccessControl } from '../rights/access-control.ts';
import { Keyring } from '../secrets/keyring.ts';
import { Writes } from './writes.ts';

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };

test.each([
  // earlier write, its secret mark, whether the next write must wait for its commit
  ['a plain write', false, true],
  ['an undeclared write', undefined, false],
  ['a secret', true, false],
])('an undeclared write with the value of %s that is still staged changes nothing', async (_earlier, secret, isAwaited) => {
  const folder = useFolder();
  writeFileSync(join(folder, 'master.key'), `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
  const member = FakeMember.alone();
  const keyring = await Keyring.open(member, { masterKeys: masterKeyFile(join(folder, 'master.key')), log });
  try {
    // The follower stands for the published state, which advances only if a read names a later entry.
    const published = member.follower(2);
    published.catchUp();
    const readNewest = member.read.bind(member);
    let commits = 0;
    member.read = (need, work) => {
      if (need.skipsStaged !== true) return readNewest(need, work);
      if (need.appliedIndex > published.view().appliedIndex) {
        commits++;
        published.catchUp();
      }
      return published.read(need, work);
    };
    const writes = new Writes(member, keyring, new AccessControl(member));
    const identity = { principal: 'test', groups: [] };
    const context = { principal: 'test', identity, deadline: performance.now() + 30_000 } as unknown as CallContext;
    const write = (mark: boolean | undefined): Promise<{ readonly changed: boolean }> => {
      const variables = [{ name: 'A', value: 'same', ...(mark !== undefined && { secret: mark }) }];
      const action = { case: 'set' as const, value: { createIfAbsent: true, variables } };
      return writes.write(context, create(WriteRequestSchema, { operations: [{ environment: 'a', action }] }));
    };

    expect((await write(secret)).changed).toBe(true);
    expect((await write(undefined)).changed).toBe(false);
    expect(commits).toBe(Number(isAwaited));
  } finally {
    keyring.stop();
  }
});
