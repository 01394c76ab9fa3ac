import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { create } from '@bufbuild/protobuf';
import { masterKeyFile } from '@env-cli/encryption';
import { encodeCommand, getEnvironment } from '@env-cli/environments';
import { variableTypes } from '@env-cli/keyspace';
import { WriteRequestSchema } from '@env-cli/wire';
import { beforeAll, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import type { CallContext } from '../admission/call-context.ts';
import { AccessControl } from '../rights/access-control.ts';
import { Keyring } from '../secrets/keyring.ts';
import { Writes } from './writes.ts';

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
const variables = ['A', 'B'] as const;
/** The type `string` and no type. Every value conforms to them. */
const types = [0, 1] as const;

const folder = useFolder();

beforeAll(() => {
  writeFileSync(join(folder, 'master.key'), `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
});

/** A write of one variable, at the leader or at a lagging follower. */
const steps = fc.record({
  at: fc.constantFrom('leader', 'follower'),
  variable: fc.constantFrom(...variables),
  secret: fc.constantFrom(undefined, undefined, true, false),
  type: fc.constantFrom(undefined, ...types),
  /** Whether the next write starts in the same turn of the event loop. */
  waits: fc.boolean(),
});

/** The last declared value, in the order of the revisions. */
function lastOf<T>(values: readonly (T | undefined)[], before: T): T {
  return values.findLast((value) => value !== undefined) ?? before;
}

test('in any order of writes and with any lag, no write fails, no undeclared value is in the log in plain text, and secret marks and types are the last declared ones', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(steps, { minLength: 2, maxLength: 8 }), async (schedule) => {
      const leader = FakeMember.alone();
      const options = { masterKeys: masterKeyFile(join(folder, 'master.key')), settleMs: 0, log };
      const keyrings = [await Keyring.open(leader, options)];
      // The follower has applied the keys, but none of the following writes.
      const follower = leader.follower(2);
      const follow = (): (() => void) => leader.onApplied(() => setImmediate(() => follower.catchUp()));
      const stopFollowing = follow();
      keyrings.push(await Keyring.open(follower, options));
      await keyrings[1]!.ensureSeals(1);
      stopFollowing();
      const commands: Buffer[] = [];
      for (const member of [leader, follower]) {
        member.tamper = (proposal) => {
          commands.push(Buffer.from(encodeCommand({ ...proposal, requestId: { member: 0, startNonce: 0, counter: 0 } })));
          return proposal;
        };
      }
      const writes = {
        leader: new Writes(leader, keyrings[0]!, new AccessControl(leader)),
        follower: new Writes(follower, keyrings[1]!, new AccessControl(follower)),
      };
      const context = {
        principal: 'test',
        identity: { principal: 'test', groups: [] },
        deadline: performance.now() + 30_000,
      } as unknown as CallContext;
      const running = [];
      for (const [place, { at, variable, secret, type, waits }] of schedule.entries()) {
        const update = {
          name: variable,
          value: `pl4nted-${place}`,
          ...(secret !== undefined && { secret }),
          ...(type !== undefined && { type }),
        };
        const action = { case: 'set' as const, value: { createIfAbsent: true, variables: [update] } };
        const done = writes[at].write(context, create(WriteRequestSchema, { operations: [{ environment: 'a', action }] }));
        running.push(done);
        if (waits && at === 'leader') await done;
      }
      follow();
      setImmediate(() => follower.catchUp());
      const revisions = await Promise.all(running.map((done) => done.then(({ revision }) => revision)));
      for (const keyring of keyrings) keyring.stop();

      const sent = Buffer.concat(commands);
      for (const [place, { secret }] of schedule.entries()) expect(sent.includes(`pl4nted-${place}`)).toBe(secret === false);
      const ordered = schedule
        .map((step, place) => ({ ...step, revision: revisions[place]! }))
        .toSorted((a, b) => a.revision - b.revision);
      const result = getEnvironment(leader.tables, { namespace: 'default', name: 'a', revision: null });
      for (const variable of variables) {
        const own = ordered.filter((step) => step.variable === variable);
        if (own.length === 0) continue;
        const cursor = result.kind === 'found' ? result.environment.cursorAt(variable) : null;
        const type = lastOf(
          own.map((step) => step.type),
          0,
        );
        expect({ secret: cursor?.secret, type: cursor?.type }).toEqual({
          secret: lastOf(
            own.map(({ secret }) => secret),
            false,
          ),
          type: type === 0 ? null : variableTypes[type - 1],
        });
      }
    }),
    { numRuns: 40 },
  );
});
