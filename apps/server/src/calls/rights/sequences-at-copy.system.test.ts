import { env } from 'node:process';

import { readProgress } from '@env-cli/keyspace';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { textOf } from '../../testing/guarded-api.ts';
import { childOperations, grantOperation, revokeOperation, templateOperation } from '../../testing/link-operations.ts';
import { keepOperation, setOperation, unsetOperation } from '../../testing/operations.ts';
import { PlacedRegions } from '../../testing/placed-regions.ts';
import { internalProposal } from '../requests/internal-proposal.ts';

/** A sequence with two regions takes ten times as long as one with a single member. */
const requested = env['ACCESS_SEQUENCES'];
const runs = requested === undefined ? { numRuns: 8, seed: 25 } : { numRuns: Math.ceil(Number(requested) / 10) };

const writes = ['set', 'mark', 'unset', 'recreate', 'delete', 'inherit', 'refer', 'unlink'] as const;
/** How the copy learns of some writes: one by one, by a fill after an outage, or by a fill after it was dropped. */
const ways = ['feed', 'outage', 'drop'] as const;
/** `freeze` is no random step, because a frozen dependent keeps its plain values. */
type Write = (typeof writes)[number] | 'freeze';
type Phase = [(typeof ways)[number], Write[]];

let regions: PlacedRegions;
let scenarioCount = 0;

beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us']);
  await regions.place('p/');
  await switchAccessOn(regions.all.get('us').member, [grantOf('bob', 'viewer', 'p/')]);
});
afterAll(() => regions.close());

/** A source and a dependent with the home `eu`, and a copy in `us`. */
class Scenario {
  /** The values of the source before its last mark. */
  secrets: readonly string[] = [];
  readonly #prefix = `p/${++scenarioCount}/`;
  readonly #values: string[] = [];
  /** Revisions of the copy. */
  readonly #revisions: bigint[] = [];

  static async after(phases: readonly Phase[]): Promise<Scenario> {
    const scenario = new Scenario();
    await scenario.#run(['feed', ['set']]);
    for (const phase of phases) await scenario.#run(phase);
    return scenario;
  }

  /** The values that masked reads at the copy show. */
  async seenBy(caller: string): Promise<string[]> {
    const prefix = this.#prefix;
    const responses = await Promise.all([
      ...this.#revisions.map((revision) => regions.callAs(caller, 'us', 'list', { prefix, options: { revision } })),
      ...['base', 'child'].map((name) => regions.callAs(caller, 'us', 'history', { name: prefix + name })),
    ]);
    return this.#values.filter((value) => textOf(responses).includes(value));
  }

  async #run([way, steps]: Phase): Promise<void> {
    if (way === 'outage') regions.all.cut('us');
    if (way === 'drop') await regions.place('p/', { copies: [] });
    for (const step of steps) await this.#write(step);
    if (way === 'drop') await regions.place('p/', { copies: 'all' });
    if (way === 'outage') {
      const { member } = regions.all.get('eu');
      const { revision } = readProgress(member.tables);
      await member.propose(internalProposal({ kind: 'compact', revision }, { principal: 'root' }), performance.now() + 20_000);
      regions.heal();
    }
    const { header } = await regions.set('eu', 'p/end', `${this.#prefix}${this.#revisions.length}`);
    const copy = regions.all.get('us');
    await copy.until(({ holdings }) =>
      [...holdings.values()].every((each) => each.kind === 'copy' && each.fill === null && each.position >= header!.revision),
    );
    this.#revisions.push(BigInt(readProgress(copy.member.tables).revision));
  }

  async #write(step: Write): Promise<void> {
    const [base, child, value] = [`${this.#prefix}base`, `${this.#prefix}child`, `<value ${this.#values.length}>`];
    const set = [setOperation(base, { KEY: value }, false), grantOperation(base, 'p/')];
    const deletion = { environment: base, action: { case: 'delete', value: {} } } as const;
    const operations = {
      set,
      mark: [keepOperation(base, 'KEY', { secret: true })],
      unset: [unsetOperation(base, 'KEY')],
      recreate: [deletion, ...set],
      freeze: [revokeOperation(base, 'p/')],
      delete: [deletion],
      inherit: childOperations(child, base),
      refer: [templateOperation(child, 'URL', `u\${${base}:KEY}`)],
      unlink: [...childOperations(child), setOperation(child, { URL: 'own' }, false)],
    }[step];
    try {
      await regions.call('eu', 'write', { operations });
    } catch (error) {
      // A random step can lack its variable or its source.
      if (/NOT_FOUND|INVALID|LINK|REFERENCE|SOURCE/.test((error as { reason?: string }).reason ?? '')) return;
      throw error;
    }
    if (step === 'set' || step === 'recreate') this.#values.push(value);
    if (step === 'mark') this.secrets = [...this.#values];
  }
}

test.each<Phase>([
  ['outage', ['mark', 'unset']],
  ['outage', ['mark', 'delete']],
  ['drop', ['mark', 'unset']],
  // The new environment reaches the version that follows the one of the copy.
  ['outage', ['mark', 'recreate', 'unset']],
])('a copy hides an earlier value from a viewer after the gap "%s" with the writes %j', async (way, steps) => {
  const scenario = await Scenario.after([
    ['feed', ['inherit', 'refer', 'unlink']],
    [way, steps],
  ]);
  expect([await scenario.seenBy('bob'), await scenario.seenBy('root')]).toEqual([[], ['<value 0>']]);
});

test('a copy hides the value that a frozen dependent kept through a gap of its source', async () => {
  const scenario = await Scenario.after([
    ['feed', ['inherit', 'freeze']],
    ['outage', ['mark', 'unset']],
    ['feed', ['unlink']],
  ]);
  expect([await scenario.seenBy('bob'), await scenario.seenBy('root')]).toEqual([[], ['<value 0>']]);
});

test('a copy shows a viewer the plain values since its last gap', async () => {
  const scenario = await Scenario.after([
    ['outage', ['set', 'set']],
    ['feed', ['set', 'recreate', 'delete', 'set']],
  ]);
  expect(await scenario.seenBy('bob')).toEqual([2, 3, 4, 5].map((at) => `<value ${at}>`));
});

test('no sequence of writes and fills lets a viewer at a copy read a value that was marked', async () => {
  const steps = fc.array(fc.constantFrom<Write>('set', 'mark', ...writes), { minLength: 2, maxLength: 5 });
  await fc.assert(
    fc.asyncProperty(fc.array(fc.tuple(fc.constantFrom(...ways), steps), { minLength: 2, maxLength: 4 }), async (phases) => {
      const scenario = await Scenario.after(phases);
      expect((await scenario.seenBy('bob')).filter((value) => scenario.secrets.includes(value))).toEqual([]);
    }),
    runs,
  );
}, 3_600_000);
