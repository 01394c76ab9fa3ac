import { execFileSync } from 'node:child_process';

import { expect, test } from '@jest/globals';

/** Prints the packages that a member loads for its mirrors before any of them makes a call. */
const script = `
  import { registerHooks } from 'node:module';
  const loaded = new Set();
  registerHooks({ resolve: (name, context, next) => (loaded.add(name), next(name, context)) });
  const { targetKinds, TargetAdapters } = await import('./index.ts');
  await TargetAdapters.load(targetKinds);
  console.log(JSON.stringify([...loaded]));
`;

test('a member loads the SDK of a cloud only for a mirror to that cloud', () => {
  const args = ['--conditions=@env-cli/source', '--disable-warning=ExperimentalWarning', '--input-type=module', '--eval', script];
  const loaded = JSON.parse(execFileSync(process.execPath, args, { cwd: import.meta.dirname, encoding: 'utf8' })) as string[];
  expect(loaded).toContain('@env-cli/provider-common');
  expect(loaded.filter((name) => /^(@(aws-sdk|azure|google-cloud)\/|libsodium)/.test(name))).toEqual([]);
});
