import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { useFolder } from '../kit/folder.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { FakeGithub } from '../support/platforms/fake-github.ts';

const [github, tokens] = [closedAtEnd(await FakeGithub.start()), useFolder()];
writeFileSync(join(tokens, 'github-actions.default'), `URL=${github.url}\nTOKEN=${github.token}\n`);
const { admin, client, folder, restore } = await useCluster({
  needs: 'mirrors',
  memberFlags: () => ['--mirror-tokens-dir', tokens],
});
await admin.runAll('set shop/ci PORT=1 --create', 'set shop/ci KEY=not-real --secret');

const stored = async (name: string) => (await client.mirrors.list()).mirrors.find((mirror) => mirror.name === name)!;

test('the SDK gets the kinds, and a released kind returns with its own type', async () => {
  const { kinds } = await client.mirrors.kinds();
  expect(kinds.find(({ name }) => name === 'github-actions')).toMatchObject({ vendor: 'GitHub', adoptable: false });
  const options = { directory: join(folder, 'files'), format: 'json' };
  const { mirror } = await client.mirrors.preview({
    name: 'files',
    scope: '/',
    target: { provider: 'generic', kind: 'file', options },
  });
  expect(mirror.target).toEqual({ provider: 'file', ...options });
});

test('the preview, the plan and the status of a mirror have the notes of the member', async () => {
  github.place('repos/acme/notes').set('KEY', 'older', { isSecret: true });
  const create = 'mirror create notes --to github-actions --option repository=acme/notes --scope shop/ci';
  expect(await admin.output(`${create} --existing-variables replace --dry-run`)).toContain(
    'replaces the existing values of: KEY.',
  );
  await admin.run(create);
  await admin.waitFor('mirror status notes', /--existing-variables replace[^]*next run of a workflow/);
  await admin.runAll('mirror pause notes', 'mirror update notes --existing-variables replace');
  expect(await admin.output('mirror plan notes')).toMatch(/KEY +update .* it replaces the value of another program/);
  expect(await admin.output('cloud list --to github-actions --option repository=acme/notes')).toContain('shop/ci');
  expect(await admin.output('cloud list')).toMatch(/notes +GitHub +acme\/notes/);
  await admin.run('mirror update notes --option existing-variables=');
  expect((await stored('notes')).target).toEqual({
    provider: 'generic',
    kind: 'github-actions',
    options: { repository: 'acme/notes' },
  });
  await admin.run('mirror delete notes --abandon --yes');
});

test('the listed target of a generic mirror is a manifest without differences, and a changed option is one', async () => {
  github.place('repos/acme/manifest');
  await admin.run(
    'mirror create listed --to github-actions --option repository=acme/manifest --empty-values skip --prefix none/',
  );
  const [{ target }] = JSON.parse((await admin.run('mirror list -o json')).stdout).mirrors;
  const apply = (flags: string, options: object) => {
    const spec = { prefix: 'none/', target: { ...target, options } };
    const stdin = JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Mirror', metadata: { name: 'listed' }, spec });
    return admin.attempt(`${flags} -f -`, { stdin });
  };
  expect(await apply('diff', target.options)).toMatchObject({ exitCode: 0, stdout: '' });
  const changed = { repository: 'acme/manifest', plain_as: 'secret' };
  const { stdout } = await apply('diff', changed);
  expect(stdout).toMatch(/target\.options\.empty_values .*skip → none/);
  expect(stdout).toMatch(/target\.options\.plain_as .*none → secret/);
  expect(await apply('apply', changed)).toMatchObject({ exitCode: 0 });
  expect((await stored('listed')).target).toEqual({ ...target, options: changed });
  await admin.run('mirror delete listed --abandon --yes');
});

test('after a restore, doctor proposes a pull only for the values that the target returns', async () => {
  github.place('repos/acme/restored');
  const backup = join(folder, 'backup');
  await admin.runAll(
    'mirror create restored --to github-actions --option repository=acme/restored --scope shop/ci',
    'mirror wait --timeout 1m',
    `backup ${backup}`,
    'set shop/ci KEY=lost --wait mirrored',
  );
  await restore(backup);
  const { stdout } = await admin.waitFor('doctor', 'mirror-newer-hidden');
  expect(stdout).toMatch(/newer values of KEY in shop\/ci .* `env-cli cloud sync push shop\/ci --mirrors restored --overwrite`/);
  expect(stdout).not.toMatch(/pull|mirror-failed/);
  await admin.run('set shop/ci KEY=again --wait mirrored');
  expect((await admin.attempt('doctor')).stdout).toMatch(/ok +mirrors/);
  await admin.run('mirror delete restored --abandon --yes');
});

test('doctor names the expired token of idle mirrors, also of one without environments', async () => {
  for (const [name, prefix] of Object.entries({ idle: 'shop/ci', empty: 'none/' })) {
    github.place(`repos/acme/${name}`);
    await admin.run(
      `mirror create ${name} --to github-actions --option repository=acme/${name} --prefix ${prefix} --yes --scan-interval 1s`,
    );
  }
  await admin.run('mirror wait --timeout 1m');
  github.token = 'another-token';
  await admin.waitFor('doctor', 'mirror-failed');
  const { stdout } = await admin.waitFor('doctor', 'mirror-scan-failed');
  expect(stdout).toMatch(/idle could not deliver 1 environment\. shop\/ci: .*token has expired/);
  expect(stdout).toMatch(/The last scan of empty failed: .*token has expired/);
});
