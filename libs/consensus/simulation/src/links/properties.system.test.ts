import { linkLimits } from '@env-cli/environments';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { isFullRun } from '../../../../../test/support/full-run.ts';
import { Random } from '../random.ts';
import { populate, takeStep } from './steps.ts';
import { readStoredLinks } from './stored-links.ts';
import { readEnvironment, viewOfRow } from './views.ts';
import { bases, grantOf, setOf, unconstrained, Workload, writeOf } from './workload.ts';
import { LinkWorld } from './world.ts';

const children = ['app/0/x', 'app/1/y', 'app/1/z'];
const situations = [
  ...['link-cycle', 'link-not-granted', 'reference-missing', 'schema-violation', 'source-in-use'].map((code) => `write: ${code}`),
  ...['check-missing', 'definition-required', 'entry-full', 'inherited', 'no-space'].map((code) => `write: ${code}`),
  ...['link-not-granted', 'reference-missing', 'schema-violation'].map((code) => `frozen: ${code}`),
  ...['set', 'unset', 'replace', 'delete', 'restore', 'set-parents', 'link-grants'].map((kind) => `${kind} with dependents`),
  'thawed by a source',
  'thawed by its own write',
  'diamond',
  'nested template',
  'override in an inherited template',
  'secret through a part',
  'reseal: applied',
];

test('random writes, schemas and faults have the results of a model that resolves everything from the start', () => {
  const counts: Record<string, number> = {};
  // Each number determines one step, which depends on the state. Shrinking removes steps.
  const schedules = fc.array(fc.noShrink(fc.noBias(fc.nat())), { maxLength: 120, size: 'max' });
  const property = fc.property(fc.noBias(schedules), (schedule) => {
    const world = new LinkWorld(counts);
    populate(world, children);
    for (const step of schedule) takeStep(world, new Workload(new Random(step), world.model, children));
    world.settle();
    for (const name of [...bases, ...children]) world.history.checkPast(world.tables, name);
  });
  // The short run has a fixed seed, because not all seeds reach each situation.
  fc.assert(property, { numRuns: isFullRun ? 1_000 : 20, seed: isFullRun ? Date.now() : 1 });
  expect(situations.filter((situation) => !(situation in counts))).toEqual([]);
}, 900_000);

test('a dependent that still waits for the encrypted form of a value is checked against a later schema', () => {
  const world = new LinkWorld({});
  // These children fill the first command, so base/b waits.
  populate(
    world,
    Array.from({ length: linkLimits.dependentsMax }, (_, at) => `app/${at}`),
  );
  world.submit(world.proposalOf(writeOf(setOf('base/a', 'A', '1', { secret: null }))));
  const variables = [{ ...unconstrained, name: 'A', required: false, secret: true, pattern: '' }];
  const policy = { kind: 'schema', name: 'late', scope: '', partial: [], closed: false, variables } as const;
  world.submit({ body: { kind: 'set-policy', name: 'late', policy, scopeBefore: null } });
  world.settle();
  expect([...readStoredLinks(world.tables).frozen]).toEqual(['base/b', 'base/c']);
});

test('a value that is not declared as a template returns unchanged, also if it is inherited or inserted', () => {
  const piece = fc.oneof(fc.constantFrom('${A}', '${base:A|url}', '$${', '${', '$&', '\ufeff'), fc.string({ unit: 'grapheme' }));
  const world = new LinkWorld({});
  const parents = { kind: 'set-parents', environment: 'child', parents: ['base'] } as const;
  const links = [grantOf('base'), setOf('child', 'B', '${A}', { isTemplate: true }), parents];
  world.submit(world.proposalOf(writeOf(setOf('base', 'A', ''), ...links)));
  fc.assert(
    fc.property(fc.string({ unit: piece }), fc.constantFrom(false, null), (text, secret) => {
      world.submit(world.proposalOf(writeOf(setOf('base', 'A', text, { secret }))));
      expect(viewOfRow(readEnvironment(world.tables, 'child')!)).toBe(`A=${text} (from base)\nB=${text} (from child)`);
    }),
  );
});
