import { expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run } from '../../testing/run-program.ts';

const stdin = ['a', 'b']
  .map((name) => `{apiVersion: env-cli.io/v1, kind: Environment, spec: {name: ${name}, variables: []}}`)
  .join('\n---\n');

test.each([
  ['a', 'a is protected, and changes only by an approved request. Nothing was written.'],
  ['b', 'b is protected, and changes only by an approved request. The plan was applied in part: the first 1 of 2 objects.'],
])('apply says once how much it has written before the refusal of %s', async (environment, sentences) => {
  const write = ({ operations }: { operations: { environment: string }[] }): object => {
    if (operations.length > 1) return new FakeRefusal('INVALID_ARGUMENT', 'TOO_LARGE', 'the write is too large');
    const isRefused = operations[0]!.environment === environment;
    return isRefused ? new FakeRefusal('FAILED_PRECONDITION', 'PROTECTED', 'refused', { environment }) : { changed: true };
  };
  const member = await FakeMember.start({
    'Environments.BatchGet': () => ({}),
    'Access.CanI': () => ({ allowed: true }),
    'Environments.Write': write,
  });
  const { stderr } = await run(['apply', '-f', '-', '--split', '-e', member.address], { stdin }).finally(() => member.stop());
  expect(stderr).toContain(sentences);
  expect(stderr.match(/Nothing was|applied in part/g)).toHaveLength(1);
});
