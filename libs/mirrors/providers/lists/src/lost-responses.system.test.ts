import { describe, expect, test } from '@jest/globals';

import { inWorld, type ListWorld } from './testing/list-world.ts';
import { platformsUnderTest } from './testing/platform-under-test.ts';

function many(prefix: string, value: string): Record<string, string> {
  return Object.fromEntries(Array.from({ length: 15 }, (_, at) => [`${prefix}_${at}`, value]));
}

/** The platform executes each write. With `first`, it loses the first response, and otherwise the second. */
function loseEverySecond({ fake }: ListWorld, calls: 'writes' | 'calls', start: 'first' | 'second'): void {
  let count = start === 'first' ? 1 : 0;
  const respond = (): undefined => {
    if (++count % 2 === 0) throw new Error('the response is lost');
  };
  fake.afterChange = respond;
  fake.intercept = ({ method }) => (method === 'GET' && calls === 'calls' ? respond() : undefined);
}

describe.each(await platformsUnderTest())('a mirror to $platform.name', (underTest) => {
  test.each([
    ['writes', 'first'],
    ['writes', 'second'],
    ['calls', 'first'],
    ['calls', 'second'],
  ] as const)(
    'variables are created, changed and removed although every second response to %s is lost, starting with the %s',
    inWorld(underTest, async (world, calls: 'writes' | 'calls', start: 'first' | 'second') => {
      await world.mirror();
      await world.write({ OLD: 'first-value' });
      loseEverySecond(world, calls, start);
      const two = { A: 'first-value', B: 'first-value' };
      for (const [secrets, plain] of [
        [{ OLD: 'first-value', ...two }, {}],
        [many('KEY', 'first-value'), many('LEVEL', 'info')],
        [many('KEY', 'second-value'), many('LEVEL', 'debug')],
        [{}, {}],
      ] as const) {
        await world.write(secrets, plain);
        expect([world.values(true), world.values(false), world.status]).toEqual([secrets, plain, null]);
      }
    }),
  );

  test(
    'a variable that another program creates after a lost request stays',
    inWorld(underTest, async (world) => {
      await world.mirror();
      world.fake.intercept = ({ method, body }) => {
        if (method === 'GET' || !JSON.stringify(body).includes('"LEVEL"') || 'LEVEL' in world.values()) return undefined;
        world.edit({ LEVEL: 'theirs' }, false);
        throw new Error('the request is lost');
      };
      world.commit({}, { LEVEL: 'info' });
      await world.harness.until(() => world.harness.events.length > 0);
      expect(world.values()).toEqual({ LEVEL: 'theirs' });
    }),
  );
});
