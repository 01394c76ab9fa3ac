import { expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run } from '../../testing/run-program.ts';

const stdin = ['a', 'b']
  .map((name) => `{apiVersion: env-cli.io/v1, kind: Environment, spec: {name: ${name}, variables: []}}`)
  .join('\n---\n');

/** Returns the messages of a plan with two writes, of which the member refuses the one for `environment`. */
async function applyWith(environment: string, refusal: FakeRefusal): Promise<string> {
  const write = ({ operations }: { operations: { environment: string }[] }): object => {
    if (operations.length > 1) return new FakeRefusal('INVALID_ARGUMENT', 'TOO_LARGE', 'the write is too large');
    const isRefused = operations[0]!.environment === environment;
    return isRefused ? refusal : { changed: true };
  };
  const member = await FakeMember.start({
    'Environments.BatchGet': () => ({}),
    'Access.CanI': () => ({ allowed: true }),
    'Environments.Write': write,
  });
  const { stderr } = await run(['apply', '-f', '-', '--split', '--timeout=1s', '-e', member.address], { stdin }).finally(() =>
    member.stop(),
  );
  return stderr;
}

test.each([
  ['a', 'a is protected, and changes only by an approved request. Nothing was written.'],
  ['b', 'b is protected, and changes only by an approved request. The plan was applied in part: the first 1 of 2 objects.'],
])('apply says once how much it has written before the refusal of %s', async (environment, sentences) => {
  const stderr = await applyWith(environment, new FakeRefusal('FAILED_PRECONDITION', 'PROTECTED', 'refused', { environment }));
  expect(stderr).toContain(sentences);
  expect(stderr.match(/Nothing was|applied in part/g)).toHaveLength(1);
});

test('after a part of the plan, apply does not repeat the statement of a busy member that nothing was written', async () => {
  const stderr = await applyWith('b', new FakeRefusal('UNAVAILABLE', 'TOO_BUSY', 'the deadline passed. Nothing was written.'));
  expect(stderr).toContain('the cluster is too busy. The plan was applied in part: the first 1 of 2 objects.');
  expect(stderr).not.toContain('Nothing was');
});
