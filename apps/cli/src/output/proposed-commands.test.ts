import { expect, test } from '@jest/globals';

import { FakeMember } from '../testing/fake-member.ts';
import { run } from '../testing/run-program.ts';
import { proposedNamespaceOf, withNamespace } from './proposed-commands.ts';

test.each([
  "Run 'env-cli mirror resume files§'.",
  "See 'env-cli get a§', or 'env-cli set a NAME=value§' and 'env-cli doctor'",
  'then run `env-cli mirror retry§`',
  `Run 'env-cli get "a b" 'it'\\''s $1'§'.`,
  "Run 'env-cli run a§ -- sort -n -- FILE'.",
  "Run 'env-cli check --namespace other' or 'env-cli link revoke a b -n default'.",
  "See 'env-cli mirror create --help', or run 'env-cli access grant NAME admin'.",
])('the namespace is added at each § of: %s', (marked) => {
  expect(withNamespace(marked.replaceAll('§', ''), 'shop')).toBe(marked.replaceAll('§', ' --namespace shop'));
});

test('a message and an error repeat the flag, but not the variable', async () => {
  const member = await FakeMember.start({ 'Mirrors.List': () => ({ mirrors: [] }) });
  const messageOf = async (line: string): Promise<string> =>
    (await run(line.split(' '), { env: { ENV_CLI_ENDPOINT: member.address, ENV_CLI_NAMESPACE: 'team' } })).stderr;
  try {
    expect(await messageOf('mirror list -n shop')).toContain("--file DIRECTORY --scope SCOPE --namespace shop'");
    expect(await messageOf('mirror update m --drift report -n default')).toContain("'env-cli mirror list --namespace default'");
    expect(await messageOf('mirror update m --drift report')).toContain("'env-cli mirror list'");
  } finally {
    member.stop();
  }
});

test('a verb that reports on several namespaces adds none', () => {
  expect(['mirror status', 'access revoke', 'doctor'].map((verb) => proposedNamespaceOf(verb, 'shop'))).toEqual([
    'shop',
    undefined,
    undefined,
  ]);
});
