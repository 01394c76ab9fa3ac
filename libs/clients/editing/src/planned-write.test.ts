import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { canRebase, isConflict, rebased } from './conflict.ts';
import { type Edit, type PendingChanges, type SeenEnvironment, type SeenVariable, startOf, withEdits } from './pending-change.ts';
import { conditionsMax, type PlannedEnvironment, planWrite } from './planned-write.ts';

const blank = { value: '', secret: false, type: 0, comment: '', valueBytes: 0n, valueHash: '' };

/** One environment, with the rules of the API for writes and masked reads. */
class Model {
  readonly variables = new Map<string, SeenVariable>();
  #revision = 1n;

  change(name: string, edit: Omit<Edit, 'template'> | null): void {
    this.#revision++;
    if (edit === null) this.variables.delete(name);
    else this.variables.set(name, { ...blank, ...this.variables.get(name), ...edit, modifyRevision: this.#revision });
  }

  read(): SeenEnvironment {
    const masked = [...this.variables].map(([name, each]) => [name, each.secret ? { ...each, value: undefined } : each] as const);
    return { name: 'shop', home: '', modifyRevision: this.#revision, variables: new Map(masked) };
  }

  write({ conditions, set, unset }: PlannedEnvironment): boolean {
    const revisionOf = (name?: string): bigint =>
      name === undefined ? this.#revision : (this.variables.get(name)?.modifyRevision ?? 0n);
    if (conditions.some(({ name, revision }) => revisionOf(name) !== revision)) return false;
    for (const name of unset) this.change(name, null);
    for (const { name, keepValue, ...edit } of set) this.change(name, keepValue ? edit : { value: '', ...edit });
    return true;
  }
}

const edits = fc.option(
  fc.record(
    { value: fc.constantFrom('', 'a', ' b\r\n'), secret: fc.boolean(), comment: fc.constantFrom('', 'c') },
    { requiredKeys: [] },
  ),
);
const steps = (maxLength: number) =>
  fc.uniqueArray(fc.tuple(fc.constantFrom('A', 'B', 'C', '__proto__'), edits), { maxLength, selector: ([name]) => name });
const contentOf = (variable: Partial<SeenVariable> | undefined) =>
  variable && [variable.value, variable.secret, variable.comment];
const staged = (model: Model, name: string, edit: Edit | null, pending: PendingChanges = new Map()): PendingChanges =>
  withEdits(pending, [{ ...startOf(model.read(), name), edit }]);

test('a save changes exactly the touched properties, or reports a conflict if another write changed a touched variable', () => {
  const outcomes = new Set<boolean>();
  fc.assert(
    fc.property(steps(4), steps(3), steps(1), steps(1), (initial, own, seenOthers, unseenOthers) => {
      const model = new Model();
      for (const step of initial) model.change(...step);
      const atStart = new Map(model.variables);
      const changes = [...own.reduce<PendingChanges>((pending, step) => staged(model, ...step, pending), new Map()).values()];
      const hasConflict = (): boolean => changes.some(({ name }) => model.variables.get(name) !== atStart.get(name));
      for (const step of seenOthers) model.change(...step);
      const plan = planWrite(changes, [model.read()]);
      expect(plan === null).toBe(hasConflict());
      if (plan === null) return;
      for (const step of unseenOthers) model.change(...step);
      const [before, isSaved] = [new Map(model.variables), !hasConflict()];
      expect(model.write(plan[0]!)).toBe(isSaved);
      outcomes.add(isSaved);
      for (const name of ['A', 'B', 'C', '__proto__'] as const) {
        const [earlier, edit] = [before.get(name), new Map(own).get(name)];
        const applies = isSaved && edit !== undefined && earlier === atStart.get(name) && (earlier ?? edit?.value) !== undefined;
        const edited = edit ? { ...blank, secret: true, ...earlier, ...edit } : undefined;
        expect(contentOf(model.variables.get(name))).toEqual(contentOf(applies ? edited : earlier));
      }
    }),
    { numRuns: 2000 },
  );
  expect(outcomes.size).toBe(2);
});

test('a second edit of a variable does not hide a write since the first edit', () => {
  const model = new Model();
  const first = staged(model, 'A', { value: 'mine' });
  model.change('A', { value: 'theirs' });
  expect(planWrite([...staged(model, 'A', { value: 'mine again' }, first).values()], [model.read()])).toBeNull();
});

test('above the limit of conditions, the revision of the environment protects the write', () => {
  const model = new Model();
  const changes = Array.from({ length: conditionsMax + 1 }, (_, at) => ({
    ...startOf(model.read(), `V${at}`),
    edit: { value: '' },
  }));
  const [plan] = planWrite(changes, [model.read()])!;
  model.change('V7', { value: 'theirs' });
  expect([plan!.conditions.length, model.write(plan!)]).toEqual([1, false]);
});

test('a new variable that is not secret is still stored encrypted', () => {
  const model = new Model();
  const [plan] = planWrite([...staged(model, 'A', { value: 'a', secret: false }).values()], [model.read()])!;
  expect(plan!.set).toEqual([{ name: 'A', value: 'a', keepValue: false }]);
});

test.each<[string, Edit | null, Edit, Edit | null, unknown[]]>([
  ['a deleted secret returns as a secret', { secret: true, comment: 'c' }, { value: 'mine' }, null, ['mine', true, 'c']],
  [
    'a secret that the other side added stays marked',
    null,
    { value: 'mine', secret: false },
    { secret: true },
    ['mine', true, ''],
  ],
  ['an own secret stays marked', { secret: true }, { value: 'mine' }, { secret: false }, ['mine', true, '']],
  ['a comment keeps the other value', { value: 'old' }, { comment: 'c' }, { value: 'theirs' }, ['theirs', false, 'c']],
])('after the choice of the own side, %s', (_rule, initial, own, theirs, expected) => {
  const model = new Model();
  model.change('A', initial);
  const [change] = staged(model, 'A', own).values();
  model.change('A', theirs);
  model.write(planWrite([rebased(change!, model.read())], [model.read()])![0]!);
  expect(contentOf(model.variables.get('A'))).toEqual(expected);
});

test('a comment cannot bring back a deleted secret', () => {
  const model = new Model();
  model.change('A', { secret: true });
  const [change] = staged(model, 'A', { comment: 'c' }).values();
  model.change('A', null);
  expect(canRebase(change!, model.read())).toBe(false);
});

test.each([{ modifyRevision: 0n }, { home: 'us' }])(
  'a deleted or moved environment is a conflict for a new variable: %p',
  (since) => {
    const seen = new Model().read();
    expect(isConflict({ ...startOf(seen, 'A'), edit: { value: '' } }, { ...seen, ...since })).toBe(true);
  },
);

test('the original value stays a pending change if another write has replaced it', () => {
  const model = new Model();
  model.change('A', { value: 'original' });
  const first = staged(model, 'A', { value: 'mine' });
  model.change('A', { value: 'theirs' });
  expect([...staged(model, 'A', { value: 'original' }, first).values()]).toMatchObject([{ edit: { value: 'original' } }]);
});
