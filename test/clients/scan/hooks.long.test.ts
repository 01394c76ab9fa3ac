/** `scan --install-hook` with the real Git, Husky and pre-commit, for the developer of docs/guide/team.md. */
import { dirname, join } from 'node:path';

import { expect, test } from '@jest/globals';

import { pathOf, python } from '../grpc/tools.ts';
import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { describeWhere } from '../../support/capability.ts';
import { npmPackage } from '../../support/npm-packages.ts';
import { blocksOf } from '../../support/page-blocks.ts';
import { Workspace } from './workspace.ts';

const interpreter = pathOf(python('pre-commit', ['pre-commit==4.7.0', 'jsonschema==4.26.0']));
const cluster = await useCluster({
  access: true,
  users: { lea: ['developer shop/dev', 'viewer shop/prod'], tom: ['developer shop/dev'] },
});
const liveKey = `sk_live_${'Zy98'.repeat(6)}`;
await cluster.admin.runAll(
  'set shop/dev --create --secret DB_PASSWORD=otter-development',
  `set shop/prod --create --secret STRIPE_KEY=${liveKey}`,
  'set plain --create LOG_LEVEL=info',
);
const install = 'env-cli scan shop/ --install-hook';

async function repository(script: string, user = cluster.as('lea'), ...programs: string[]): Promise<Workspace> {
  const workspace = new Workspace(user, ...programs);
  await workspace.shell(`git init -q repo; cd repo; git commit -qm first --allow-empty; ${script}`);
  return workspace;
}

/** A clean commit passes, and one with a secret of development and a key of production does not. Returns the output of the first. */
async function expectWorkingHook(workspace: Workspace, folder = 'repo'): Promise<string> {
  const clean = await workspace.shell(`cd ${folder}; date +%N > clean; git add .; git commit -m clean`);
  const leak = `cd ${folder}; printf 'otter-development\\n${liveKey}\\n' > leak; git add leak; git commit -m leak`;
  const output = await workspace.shell(leak, 1);
  expect(output).toContain('leak:1: shop/dev:DB_PASSWORD (in use)\nleak:2: has the form of a credential\n');
  expect(output).not.toContain(liveKey);
  expect(await workspace.shell(`cd ${folder}; git rm -qf leak; git log -1 --format=%s`)).toBe('clean\n');
  return clean;
}

test('an existing hook stays and runs, also in a worktree, and is the same after the removal', async () => {
  const own = '#!/bin/sh\necho own check; touch ../ran; exit 0\n';
  const workspace = await repository(
    `printf '${own}' > .git/hooks/pre-commit; chmod +x .git/hooks/pre-commit; git worktree add -q ../second`,
  );
  expect(await workspace.shell(`cd second; ${install}; ${install}; test ! -e ../ran`)).toMatch(
    /Installed the hook[^]*is already/,
  );
  expect(await expectWorkingHook(workspace, 'second')).toMatch(/^Note: .*shop\/prod.*\nNo findings.*\nown check/);
  expect(await workspace.shell('cd repo; env-cli scan --uninstall-hook 2> ../log; cat .git/hooks/pre-commit')).toBe(own);
});

test('the hook follows core.hooksPath from any folder, and needs no right for production', async () => {
  const workspace = await repository(
    'git config core.hooksPath "my hooks"; mkdir sub; cd sub; env-cli scan --install-hook',
    cluster.as('tom'),
  );
  expect(await expectWorkingHook(workspace)).toContain('environments that you cannot list');
  expect(await workspace.shell('cd repo; env-cli scan --uninstall-hook 2> ../log; ls "my hooks"')).toBe('');
});

test('a hook that names production works for a developer who may not list it', async () => {
  const workspace = await repository('env-cli scan shop/dev,shop/prod --install-hook', cluster.as('tom'));
  expect(await expectWorkingHook(workspace)).toContain('does not know the secrets of shop/prod');
  await workspace.run('scan shop/dev,shop/prod --staged', 1, { folder: 'repo' });
});

test('an installation that would not work changes nothing', async () => {
  const workspace = await repository('mkdir -p node_modules/.bin; mv "$(command -v env-cli)" node_modules/.bin');
  const asNpx = 'cd repo; PATH=$PWD/node_modules/.bin:/usr/bin:/bin';
  expect(await workspace.shell(`${asNpx}; ${install}`, 1)).toMatch(/did not refuse a made-up key .*not found/);
  await workspace.run('scan typo --install-hook', 3, { folder: 'repo' });
  await workspace.run('scan typo --install-hook', 3, { folder: 'repo', env: cluster.admin.env });
  expect(await workspace.run('scan --install-hook', 1)).toContain('not a git repository');
  expect(await workspace.run('scan plain --install-hook', 1, { folder: 'repo', env: cluster.admin.env })).toContain(
    'env-cli mark',
  );
  await workspace.shell(`cd repo; test ! -e .git/hooks/pre-commit; printf '#!/bin/sh\\n' > .git/hooks/pre-commit`);
  expect(await workspace.run(install, 1, { folder: 'repo' })).toContain('is not executable');
});

test('the hook runs under Husky, and outlasts its next installation', async () => {
  const workspace = await repository(
    'husky; echo "echo own check" > .husky/pre-commit; git add .; git commit -qm husky; git worktree add -q ../second',
    cluster.as('lea'),
    join(npmPackage('husky@9.1.7'), '.bin'),
  );
  expect(await workspace.shell(`cd second; ${install}`, 1)).toContain('npx husky');
  expect(await workspace.shell(`cd repo; HUSKY=0 ${install}`, 1)).toContain('did not refuse');
  expect(await workspace.shell(`cd repo; ${install}; husky`)).toContain('Installed the hook in .husky/pre-commit.');
  expect(await expectWorkingHook(workspace)).toContain('own check');
  expect(await workspace.shell('cd repo; env-cli scan --uninstall-hook 2> ../log; cat .husky/pre-commit')).toBe(
    'echo own check\n',
  );
});

describeWhere('the hook under pre-commit', interpreter === null ? 'it needs Python' : null, () => {
  test('pre-commit refuses a commit, and finds a committed secret with --all-files', async () => {
    const config = 'repos:\n  - repo: local\n    hooks:\n      - { id: own, name: own check, entry: "true", language: system }\n';
    const workspace = await repository(
      `echo -n '${config}' > .pre-commit-config.yaml; git add .; git commit -qm config; pre-commit install; ${install}`,
      cluster.as('lea').with({ env: { PRE_COMMIT_HOME: join(cluster.folder, 'pre-commit') } }),
      dirname(interpreter!),
    );
    const shown = blocksOf('docs/security/scan.md').find(
      ({ language, input }) => language === 'yaml' && input.startsWith('repos:'),
    )!.input;
    expect(await workspace.shell('grep -v "#" repo/.pre-commit-config.yaml')).toContain(shown);
    expect(await expectWorkingHook(workspace)).toMatch(/shop\/prod[^]*own check\.+Passed/);
    await workspace.shell(`cd repo; printf 'otter-development\\n${liveKey}' > old; git add .; git commit -qm old --no-verify`);
    expect(await workspace.shell('cd repo; pre-commit run --all-files', 1)).toMatch(/old:1: shop\/dev[^]*old:2: has the form/);
    await workspace.shell('cd repo; git commit -m empty --allow-empty; env-cli scan --uninstall-hook');
    expect(await workspace.shell('cat repo/.pre-commit-config.yaml')).toBe(config);
    writeIn(workspace.folder, 'repo/.pre-commit-config.yaml', shown.replace('shop/ --hook', 'shop/dev --staged'));
    expect(await workspace.shell('cd repo; pre-commit run --all-files', 1)).toContain('old:1: shop/dev');
  });
});
