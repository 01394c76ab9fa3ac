import { afterEach, expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal, type FakeResponse } from '../testing/fake-member.ts';
import { run, type RunResult } from '../testing/run-program.ts';

const secret = { environment: { name: 'e', variables: [{ name: 'KEY', secret: true, valueBytes: 11, modifyRevision: 9n }] } };
const plain = { environment: { name: 'e', variables: [{ name: 'KEY', value: 'a', valueBytes: 1, modifyRevision: 8n }] } };
const refusal = new FakeRefusal('PERMISSION_DENIED', 'PERMISSION_DENIED', 'the read is refused');

let member: FakeMember;
afterEach(() => member.stop());

/** `KEY` is a secret of revision 9 when the write arrives. `reads` are the responses before, and the last one repeats. */
async function emptied(name: string, reads: readonly FakeResponse[]): Promise<RunResult & { readonly isWritten: boolean }> {
  let isWritten = false;
  member = await FakeMember.start({
    'Environments.Get': () => reads[Math.min(member.writes.length, reads.length - 1)]!,
    'Environments.Write': ({ conditions }) => {
      for (const { demand } of conditions)
        if (demand.value.name === 'KEY' && demand.value.demand.value !== 9n)
          return new FakeRefusal('FAILED_PRECONDITION', 'CONDITION_FAILED', 'a condition has failed');
      isWritten = true;
      return { revision: 15n, changed: true };
    },
  });
  return { ...(await run(['set', 'e', `${name}=`], { env: { ENV_CLI_ENDPOINT: member.address } })), isWritten };
}

test('set does not empty a variable that becomes a secret after its read', async () => {
  expect(await emptied('KEY', [plain, secret])).toMatchObject({
    isWritten: false,
    stderr: expect.stringContaining('the secret KEY would become empty'),
  });
});

test('set does not empty a variable that it cannot read, and names the refusal of the read', async () => {
  expect(await emptied('KEY', [refusal])).toMatchObject({
    isWritten: false,
    stderr: expect.stringContaining('the read is refused'),
  });
});

test('set adds an empty variable although its read is refused', async () => {
  expect(await emptied('NEW', [refusal])).toMatchObject({ isWritten: true, exitCode: 0 });
});

test.each([
  ['set e URL=-', '', 'URL is empty'],
  ['set e URL=-', '[REDACTED]\n', 'URL is a placeholder'],
  ['set e KEY= --secret', '', 'KEY is empty'],
  ['create e URL=-', '\n', 'URL is empty'],
])('%s with the input %j writes only with --allow-empty', async (line, stdin, problem) => {
  member = await FakeMember.start({ 'Environments.Get': () => plain, 'Environments.Write': () => ({ changed: true }) });
  const options = { stdin, env: { ENV_CLI_ENDPOINT: member.address } };
  expect(await run(line.split(' '), options)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(problem) });
  expect(member.writes).toHaveLength(0);
  expect(await run([...line.split(' '), '--allow-empty'], options)).toMatchObject({ exitCode: 0 });
  expect(member.writes).toHaveLength(1);
});
