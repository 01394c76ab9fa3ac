import { encodeUtf8 } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { previewCommand } from '../apply/preview.ts';
import type { CommandBody } from '../commands/command.ts';
import type { Operation, VariableInput } from '../commands/operation.ts';
import { defaultLimits } from '../limits/cluster-limits.ts';
import type { ValueCheck } from '../policies/value-check.ts';
import { bytesOf, hashOf, input, mirrorOf, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import { type ParsedTemplate, parseTemplate } from './template-syntax.ts';

const largeValue = 'x'.repeat(256 * 1024);

function names(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}`);
}

function template(name: string, text: string): VariableInput {
  return input(name, '', { hash: hashOf(''), references: (parseTemplate(text) as ParsedTemplate).references });
}

function sourceOf(environment: string, ...variables: VariableInput[]): CommandBody {
  const give = [{ scope: '', variables: [] }];
  return writeOf([setOf(environment, ...variables), { kind: 'link-grants', environment, give, revoke: [], replaces: false }]);
}

function childOf(environment: string, ...variables: VariableInput[]): CommandBody {
  return writeOf([setOf(environment, ...variables), { kind: 'set-parents', environment, parents: ['base'] }]);
}

function freezing(operation: Operation, checks: readonly ValueCheck[] = []): CommandBody {
  return { kind: 'write', conditions: [], operations: [operation], options: { freezes: true, isAtomic: false, checks } };
}

/** A schema in which `T` is a number. */
function schemaOf(name: string): CommandBody {
  const rule = { name: 'T', type: 'number', min: '', max: '', allowed: [], pattern: '' } as const;
  const variables = [{ ...rule, required: false, secret: false, local: false, maxAgeMs: 0, description: '' }];
  return {
    kind: 'set-policy',
    name,
    scopeBefore: null,
    policy: { kind: 'schema', name, scope: '', partial: [], closed: false, variables },
  };
}

function memberAfter(...bodies: CommandBody[]): TestMember {
  const member = TestMember.bootstrapped();
  for (const featureLevel of [2, 3, 4]) member.apply({ kind: 'raise-level', featureLevel });
  for (const body of bodies) expect(member.apply(body).kind).toBe('applied');
  return member;
}

test('failed value checks free no rows for dependents that the preview has not reached', () => {
  const member = memberAfter(
    sourceOf('base', input('A', '1')),
    ...names('child', 60).map((name) => childOf(name, input('B', name), template('T', '${A}${B}'))),
    ...names('mirror', 20).map((name): CommandBody => ({ kind: 'create-mirror', definition: mirrorOf(name) })),
    schemaOf('numbers'),
  );
  const set = setOf('base', input('A', 'x'));
  const { missingChecks } = previewCommand(member.tables, bytesOf(freezing(set)), { stampMs: member.stampMs, isAtCopy: false });
  const checks = missingChecks.map(({ id }): ValueCheck => ({ id, result: 'type' }));
  expect(member.apply(freezing(set, checks))).toMatchObject({ kind: 'applied', dependents: { changed: 0, isPending: true } });
});

test('the bytes of templates count as work, also if their environment is then frozen', () => {
  const templates = names('T', 6).map((name) => template(name, '${A}'));
  const member = memberAfter(
    { kind: 'set-limits', limits: { ...defaultLimits, variablesMax: 7 } },
    sourceOf('base', input('A', '1')),
    ...names('child', 50).map((name) => childOf(name, ...templates)),
  );
  const result = member.apply(freezing(setOf('base', input('A', largeValue), input('B', '1'))));
  expect(result).toMatchObject({ kind: 'applied', dependents: { changed: 0, isPending: true } });
});

test('the comparison of an unchanged value counts as work for each schema', () => {
  const member = memberAfter(sourceOf('base', input('T', largeValue)), ...names('schema', 110).map(schemaOf));
  const result = member.apply(writeOf([setOf('base', input('T', largeValue, { comment: encodeUtf8('new') }))]));
  expect(result).toMatchObject({ refusal: { code: 'link-limit', detail: 'commandRowsMax 800' } });
});

test('the parts in the row of a source count as work, also if the dependent takes none of them', () => {
  const templates = names('T', 128).map((name) => template(name, '${A}'.repeat(64)));
  const member = memberAfter(sourceOf('base', input('A', '1'), ...templates));
  const { outcomes } = member.entry(names('user', 30).map((name) => bytesOf(writeOf([setOf(name, template('T', '${base:A}'))]))));
  expect(outcomes[0]!.result.kind).toBe('applied');
  expect(outcomes.at(-1)!.result).toEqual({ kind: 'refused', refusal: { code: 'entry-full' } });
});

test('a write cannot decode the same templates without a limit', () => {
  const member = memberAfter(
    sourceOf('base', input('A', ''), ...names('T', 64).map((name) => template(name, '${A}'.repeat(64)))),
  );
  const kept = setOf('base', ...names('T', 64).map((name) => input(name, '', { value: null })));
  expect(member.apply(writeOf(Array.from({ length: 1_000 }, () => kept)))).toMatchObject({
    refusal: { limit: 'commandRowsMax' },
  });
});
