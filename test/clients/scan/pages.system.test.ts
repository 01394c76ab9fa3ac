import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { User } from '../../kit/user.ts';
import { blocksOf } from '../../support/page-blocks.ts';
import { Workspace } from './workspace.ts';

const { admin, folder } = await useCluster({ access: true, http: true, users: { lea: ['developer shop/'] } });
await admin.runAll(
  'set shop/dev --create --secret STRIPE_KEY=otter-of-today',
  'set shop/prod --create --secret DB_PASSWORD=otter-password STRIPE_KEY=otter-revoked',
  'set shop/prod --secret STRIPE_KEY=otter-of-today',
);

test('docs/security/scan.md shows the real output, its next steps work, and its hook refuses a commit', async () => {
  const [search, hook, , grant, job, ...others] = blocksOf('docs/security/scan.md');
  expect(others).toEqual([]);
  const workspace = new Workspace(admin);
  await workspace.shell(`git init -q; : > .git/config; mkdir src; echo .env > .gitignore; echo DB_PASSWORD=otter-password > .env
    printf 'deploying\\ncurl -u otter-revoked: api.example.com\\n' > deploy.log; echo "connect('shop:otter-password');" > src/db.js`);
  expect(await workspace.shell(search!.input, 7)).toBe(search!.output);
  expect(await workspace.shell(/run '(.*)'/.exec(search!.output)![1]!)).toMatch(/shop\/prod +DB_PASSWORD +source/);
  const [ofPresent, ofEarlier] = search!.output.match(/--allow \S+\w/g)!;
  await workspace.run(`scan shop/ src ${ofPresent}`);
  await workspace.run(`scan shop/ deploy.log ${ofEarlier}`);

  await workspace.shell(`${hook!.input}git add .gitignore; git commit -m clean`);
  expect(await workspace.shell('git add src; git commit -m leak', 1)).toContain('src/db.js:1: shop/prod:DB_PASSWORD');
  // With -a, Git gives the hook another index.
  expect(await workspace.shell('git reset -q; cat .env >> .gitignore; git commit -am leak', 1)).toContain('.gitignore:2');
  // An old credential does not stop each change of its file.
  await workspace.shell(`git checkout -q .; echo ghp_${'Ab12'.repeat(9)} > fixture; git add fixture`);
  expect(await workspace.run('scan --hook', 7)).toContain('fixture:1: has the form of a credential');
  await workspace.shell('git commit -q --amend -m clean --no-verify; echo more >> fixture; git add fixture');
  await workspace.run('scan --hook');
  expect(await workspace.shell('cat .env >> .gitignore; git log --format=%s')).toBe('clean\n');
  await admin.runAll(
    'issuer create github --preset github --audience env-cli --require repository_owner_id=1234',
    grant!.input.trim(),
  );
  const inCi = /env-cli scan .*sarif/.exec(job!.input)![0].replace(/ >.*/, '');
  await workspace.run(inCi);
  await workspace.shell('git commit -qam leak --no-verify');
  await workspace.run(inCi, 7);
});

test('docs/security/coding-agents.md limits an agent as it says', async () => {
  const [token, mask, request, hook, undo] = blocksOf('docs/security/coding-agents.md');
  await admin.run('set shop/dev --secret DB_PASSWORD=otter-development');
  await new Workspace(admin).shell(token!.input);
  const agent = new Workspace(new User({ env: { HOME: folder, ENV_CLI_CONNECTION_FILE: join(folder, 'agent.connection') } }));
  for (const { input, output } of [mask!, request!]) expect(await agent.shell(input)).toBe(output);
  expect(await agent.shell('env-cli export shop/dev --reveal')).toContain('otter-development');
  expect(await agent.shell('env-cli export shop/prod --reveal', 1)).not.toContain('otter');
  expect(await agent.shell('env-cli set shop/prod POOL_SIZE=1', 1)).toContain('protected');
  await agent.shell('env-cli set shop/dev LOG_LEVEL=debug');
  expect(await admin.output('history shop/dev')).toContain('service:default/shop/agent');

  await agent.shell(`git init -q; ${hook!.input}env-cli run shop/dev --mask -- sh -c 'echo $DB_PASSWORD > notes'`);
  expect(await agent.shell('git add .; git commit -m notes', 1)).toContain('notes:1: shop/dev:DB_PASSWORD (in use)');

  expect(await new Workspace(admin).shell(undo!.input)).toMatch(/- LOG_LEVEL=debug[^]*open requests[^]*were undone/);
  expect(await admin.output('get shop/dev')).not.toContain('LOG_LEVEL');
});
