import { readFileSync, writeFileSync } from 'node:fs';
import { env } from 'node:process';

import { binaryString } from '@env-cli/keyspace';
import { expect, test } from '@jest/globals';

import type { Operation } from '../commands/operation.ts';
import { hashOf, input, secretInput, setOf, writeOf } from '../testing/commands.ts';
import { formatGolden } from '../testing/golden.ts';
import { sampleBodies } from '../testing/sample-bodies.ts';
import { TestMember } from '../testing/test-member.ts';

const file = 'libs/state/environments/src/links/link-rows-1.hex';

function grantOf(scope: string): Operation {
  return { kind: 'link-grants', environment: 'base', give: [{ scope, variables: [] }], revoke: [], replaces: true };
}

test('the rows of derived variables, links, frozen environments, propagations and policies keep their format', () => {
  const member = TestMember.bootstrapped();
  const policy = sampleBodies['set-policy']!;
  const template = input('T', 'x', { hash: hashOf('x'), references: [{ at: 1, environment: '', variable: 'S', isUrl: true }] });
  const results = [
    { kind: 'raise-level', featureLevel: 4 } as const,
    writeOf([setOf('base', secretInput('S', 'old')), grantOf('a/')]),
    writeOf([setOf('a/b', template), { kind: 'set-parents', environment: 'a/b', parents: ['base'] }]),
    writeOf([setOf('base', secretInput('S', 'new', { expireMs: 300 }))]),
    writeOf([grantOf('other')]),
    policy,
    { kind: 'set-policy', name: 'p', policy: null, scopeBefore: 'a/' } as const,
    policy,
  ].map((body) => member.apply(body).kind);
  expect(new Set(results)).toEqual(new Set(['applied']));
  const rows = (['environments', 'links', 'policies'] as const).flatMap((table) =>
    member.tables
      .range(table, { limit: 99 })
      .map(({ key, value }) => [`${table} ${binaryString(key).replaceAll('\0', '|')}`, value] as const),
  );
  const golden = formatGolden(Object.fromEntries(rows));
  if (env['GOLDEN'] === 'write') writeFileSync(file, golden);
  expect(golden).toBe(readFileSync(file, 'utf8'));
});
