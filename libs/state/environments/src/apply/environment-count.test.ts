import { EnvironmentCount } from '@env-cli/keyspace';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { positionOf } from '../reads/state-position.ts';
import { input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const action = fc.tuple(
  fc.constantFrom('set', 'set', 'delete', 'refused', 'compact', 'step'),
  fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f'),
);

test('the number of environments is exact, whichever writes run between the steps of the count', () => {
  fc.assert(
    fc.property(fc.array(action, { minLength: 40, maxLength: 80 }), fc.nat(30), (actions, startAt) => {
      const member = TestMember.bootstrapped();
      const count = new EnvironmentCount();
      const names = new Set<string>();
      for (const [at, [kind, environment]] of actions.entries()) {
        if (at === startAt) member.count = count;
        const set = setOf(environment, input('A', String(at)));
        if (kind === 'set') {
          member.apply(writeOf([set]));
          names.add(environment);
        } else if (kind === 'delete') {
          member.apply(writeOf([{ kind, environment }]));
          names.delete(environment);
        } else if (kind === 'refused') member.apply(writeOf([set, { kind: 'delete', environment: 'missing' }]));
        else if (kind === 'compact') member.apply({ kind, revision: positionOf(member.tables).revision });
        else member.count?.step(member.tables, 1);
        expect([null, names.size]).toContain(count.value);
      }
      count.step(member.tables, 100);
      expect(count.value).toBe(names.size);
    }),
  );
});
