import { expect, test } from '@jest/globals';
import { adoptPlacement, rejoin, removePlacement } from '@env-cli/federation';
import { hasMovedSince } from '@env-cli/regions';
import { encodeUtf8 } from '@env-cli/support';

import { namespace, setOf } from '../commands.ts';
import { pay, Scenario } from '../scenario.ts';
import { liveIn } from '../write-record.ts';
import { conflictsOfName, keptIn } from './shared-record.ts';

/** The rules for one home do not apply. Each test states its own. */
class SharedScenario extends Scenario {
  protected override check(): void {}
  protected override noteLoss(): void {}

  override async heal(): Promise<void> {
    this.links.heal();
    // Enough for a feed that has not noticed the cut, and for the removal of tombstones.
    await this.pass(40);
  }
}

/** Begins with `pay/a=1`, shared by eu and us. */
function scenario(steps: (world: SharedScenario) => Promise<void>): () => Promise<void> {
  return () => {
    const world = new SharedScenario(1);
    const run = async (): Promise<void> => {
      await world.federate(['eu', 'us']);
      world.set('eu', 'pay/a', '1');
      await world.place('eu', { merge: 'variable' });
      await world.pass(3);
      await steps(world);
    };
    return world.scheduler.run(run());
  };
}

test(
  'a write replaces the value of a clock that is a year ahead, and other variables do not inherit that time',
  scenario(async (world) => {
    world.cluster('us').clockOffsetMs = 365 * 86_400_000;
    world.set('us', 'pay/a', 'ahead');
    world.cluster('us').clockOffsetMs = 0;
    await world.pass(3);
    world.links.isolate('us');
    world.set('us', 'pay/b', 'earlier');
    await world.pass(1);
    for (const name of ['pay/a', 'pay/b']) world.set('eu', name, 'later');
    await world.heal();
    expect([world.get('us', 'pay/a'), world.get('us', 'pay/b')]).toEqual(['later', 'later']);
  }),
);

test(
  'a restored region accepts no write until it has deleted what the others have deleted and forgotten',
  scenario(async (world) => {
    const names = Array.from({ length: 600 }, (_, at) => `pay/many-${at}`);
    for (const name of names) world.set('us', name, '1');
    const backup = world.backup('us');
    const deleted = names.filter((_, at) => at % 2 === 0);
    for (const environment of deleted) world.write('us', [{ kind: 'delete', environment }]);
    await world.heal();
    // A row and an entry of the index for each environment, and the progress.
    expect(world.cluster('eu').first.tables.size('shared')).toBe(2 * 301 + 1);
    world.restore(backup);
    await rejoin(world.admin('us'), { alone: false });
    expect(world.set('us', 'pay/a', '2')).toMatchObject({ refusal: { code: 'not-home' } });
    await world.heal();
    for (const region of ['eu', 'us']) expect(names.filter((name) => world.get(region, name) === null)).toEqual(deleted);
    expect(world.set('us', 'pay/a', '2').kind).toBe('applied');
  }),
);

test(
  'a region that loses or gains its shared copy refuses earlier sessions',
  scenario(async (world) => {
    for (const copies of [[], ['us']]) {
      const { version } = world.cluster('us').federation!;
      await world.place('eu', { copies });
      await world.pass(3);
      expect(hasMovedSince(world.cluster('us').federation!, version, namespace, 'pay/a')).toBe(true);
    }
  }),
);

test(
  'a winner that a rotation has encrypted stays encrypted, and keeps its conflict',
  scenario(async (world) => {
    const [eu, us] = [world.cluster('eu'), world.cluster('us')];
    const place = { namespace, environment: 'pay/a', variable: 'VALUE' };
    world.write('us', [setOf('pay/a', 'VALUE', '', { secret: true, ...us.keys.seal(place, encodeUtf8('lost')) })]);
    for (const value of ['2', 'won']) world.set('eu', 'pay/a', value);
    await world.pass(3);
    const nonce = liveIn(eu, 'pay/a')!.variable('VALUE')!.hash!.subarray(0, 12);
    const { value, hash } = eu.keys.seal(place, encodeUtf8('won'));
    if (value.kind === 'sealed') eu.commit({ kind: 'reseal', values: [{ ...place, keyId: 0, nonce, value, hash: hash! }] });
    for (const region of ['eu', 'us']) world.write(region, [setOf('pay/a', region, '1')]);
    await world.pass(3);
    expect(liveIn(eu, 'pay/a')!.cursorAt('VALUE')!.sealed).toBe(true);
    expect(keptIn(eu, 'pay/a')).toEqual(expect.arrayContaining(['VALUE=won', 'VALUE=lost']));
  }),
);

test(
  'the removal of a placement keeps a lost deletion and a lost value, and a later conflict replaces neither',
  scenario(async (world) => {
    const deletion = { kind: 'delete', environment: 'pay/a' } as const;
    world.write('eu', [deletion]);
    world.write('us', [deletion, setOf('pay/a', 'VALUE', '2')]);
    await world.pass(3);
    world.set('eu', 'pay/a', 'lost');
    for (const value of ['3', 'won']) world.set('us', 'pay/a', value);
    await world.pass(3);
    await removePlacement(world.admin('eu'), pay);
    await world.pass(3);
    expect([world.get('eu', 'pay/a'), ...world.conflicts('eu')]).toEqual(['won', 'pay/a=lost', 'pay/a=deleted']);
    await world.place('us', { force: true });
    await world.pass(3);
    await adoptPlacement(world.admin('eu'), pay);
    await world.pass(3);
    expect(world.conflicts('eu')).toEqual(['pay/a=won', 'pay/a=lost', 'pay/a=deleted']);
  }),
);

test(
  'the lost values of a region have a limit',
  scenario(async (world) => {
    const large = 'x'.repeat(100 * 1024);
    for (const variable of ['A', 'B']) {
      world.write('eu', [setOf('pay/a', variable, large)]);
      for (const value of ['1', '2']) world.write('us', [setOf('pay/a', variable, value)]);
      await world.pass(3);
    }
    expect(conflictsOfName(world.cluster('eu'), 'pay/a')).toHaveLength(2);
    expect(world.write('eu', [setOf('pay/a', 'C', large)])).toMatchObject({ refusal: { limit: 'sharedBytesWithConflictsMax' } });
  }),
);
