import { readFileSync } from 'node:fs';

import { parseConnection } from '@env-cli/connections';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../../kit/cluster.ts';
import { writeIn } from '../../../kit/folder.ts';
import { User } from '../../../kit/user.ts';
import { describeWhere } from '../../../support/capability.ts';
import { chromiumMissing } from '../browser.ts';
import { Stage } from '../stage.ts';
import type { Visitor } from '../visitor.ts';
import { output, proposalsOf, request, secret, seesAtField } from './environment-steps.ts';

async function copied(visitor: Visitor, button: string): Promise<string> {
  await visitor.push(button);
  await visitor.button('Copied').waitFor();
  return await visitor.page.evaluate<string>('navigator.clipboard.readText()');
}

describeWhere('tokens, grants and proposals in the console', chromiumMissing, () => {
  const stage = new Stage(1);
  const withToken = (token: string, line: string) => stage.site.as(null).attempt(line, { env: { ENV_CLI_TOKEN: token } });

  test.each(['shop/', 'solo/prod'])(
    'a maintainer of %s gets a token that reads one environment, in five steps',
    async (scope) => {
      const name = scope.replace(/\/$/, '/prod');
      await stage.admin.environments.create(name, { variables: { KEY: secret } });
      await stage.admin.environments.create(`${name}-eu`);
      await stage.admin.protections.put([{ scope: name, selfApproval: true }]);
      const visitor = await stage.holder('maintainer', scope);
      await visitor.visit(`/environments/${name}`);
      await visitor.page.getByRole('link', { name: 'Use', exact: true }).click();
      await visitor.inspect('use');
      await visitor.push('New token');
      await visitor.inspect('token');
      await visitor.push('Create');
      const token = await copied(visitor, 'Copy the token');
      const command = await copied(visitor, 'Copy the command');
      expect(command).toContain(`env-cli run ${name} --mask -- npm start`);
      const [ca] = await Promise.all([visitor.page.waitForEvent('download'), visitor.push('Download ca.pem')]);
      expect(readFileSync(await ca.path(), 'utf8')).toBe(readFileSync(stage.site.pem('ca'), 'utf8'));
      expect(await visitor.page.getByText('require client certificates').count()).toBe(0);
      expect(command).not.toContain(token);
      await visitor.inspect('connection');
      const env = { ENV_CLI_CONNECTION: await copied(visitor, 'Copy the connection') };
      expect((await new User({ env }).run(`export ${name} --reveal`)).stdout).toContain(secret.value);
      expect(parseConnection(env.ENV_CLI_CONNECTION, 'it').urls).toEqual([new URL(visitor.page.url()).origin]);
      expect(await visitor.page.content()).not.toContain(token);
      await visitor.fill('HTTP addresses', 'http://env.example');
      await visitor.sees('Write the addresses as');
      await visitor.fill('HTTP addresses', 'https://env.example/');
      expect(parseConnection(await copied(visitor, 'Copy the connection'), 'it')).toMatchObject({
        urls: ['https://env.example'],
        token,
      });
      expect((await withToken(token, `export ${name}-eu --reveal`)).stderr).toContain('right');
      expect((await withToken(token, `set ${name} A=1`)).exitCode).not.toBe(0);
    },
  );

  test("'env-cli console' warns that members require certificates, and offers only the certificates of its CA file", async () => {
    const { admin, folder, pem } = await useCluster({ tls: 'required' });
    const ca = readFileSync(pem('ca'), 'utf8');
    const env = { ENV_CLI_CA: writeIn(folder, 'ca-with-key.pem', ca + readFileSync(pem('ca-key'), 'utf8')) };
    const [interruption, link] = [new AbortController(), Promise.withResolvers<string>()];
    await admin.run('create shop/prod', { env });
    const served = admin.attempt('console', { env, interrupted: interruption.signal, onOutput: link.resolve });
    try {
      const visitor = await stage.open((await link.promise).trim());
      await visitor.visit('/environments/shop/prod?tab=use');
      await visitor.push('New token');
      await visitor.sees('no client can connect with a token alone');
      await visitor.push('Create');
      const [file] = await Promise.all([visitor.page.waitForEvent('download'), visitor.push('Download ca.pem')]);
      expect(readFileSync(await file.path(), 'utf8')).toBe(ca);
      await visitor.sees('no client can connect with a token alone');
      await visitor.inspect('token-needs-certificate');
    } finally {
      interruption.abort();
      await served;
    }
  });

  test('a token whose grant fails does not remain, and one without grants gets a warning', async () => {
    await stage.admin.environments.create('ci/prod', { variables: { PORT: '80' } });
    const visitor = await stage.person('/environments/ci/?tab=access');
    await visitor.push('New token');
    await visitor.page.getByLabel('Role').selectOption('');
    await visitor.sees('so the token can read nothing');
    await visitor.page.getByLabel('Role').selectOption('viewer');
    for (const [label, wrong, message, right] of [
      ['Ends after', '30', 'with a unit', '30d'],
      ['Ends after', '9000d', /^Must be in the future/, '30d'],
      ['Service', 'Not valid', /./, 'ci/build'],
    ] as const) {
      await visitor.fill(label, wrong);
      await visitor.press('Enter');
      await seesAtField(visitor, label, message);
      await visitor.inspect('token-refused');
      await visitor.fill(label, right);
    }
    await visitor.page.route('**/Change', (route) => route.abort(), { times: 1 });
    await visitor.push('Create');
    await visitor.sees('No token was created. The grant failed');
    expect(await output(stage, 'token list')).not.toContain('ci/build');
    await visitor.push('Create');
    expect((await withToken(await copied(visitor, 'Copy the token'), 'get ci/prod')).stdout).toContain('PORT');
    await visitor.press('Escape');
    await visitor.push('New token');
    await visitor.fill('Service', 'ci/build');
    await visitor.sees('present grants of this service: viewer for ci/');
    await visitor.sees('also reaches 1 existing token');
    await visitor.sees('Choose another service, or accept its grants');
    await visitor.tick('Give the token these grants too');
    await visitor.page.getByText('Choose another service').waitFor({ state: 'detached' });
    const developer = await stage.holder('developer', 'ci/');
    await developer.visit('/environments/ci/prod?tab=use');
    expect(await developer.button('New token').getAttribute('title')).toBe('You need the “grant” right for ci/prod.');
  });

  test('a user without grants learns the role to ask for, and a grant proposes the slash of a folder', async () => {
    await stage.admin.environments.create('team/dev', { variables: { PORT: '80' } });
    const newcomer = await stage.person('/environments/team/', 'corp:new@example.com');
    await newcomer.sees('You have no access yet');
    await newcomer.sees('env-cli access grant corp:new@example.com viewer team/');
    await newcomer.inspect('no-access');
    const admin = await stage.person('/access');
    await admin.push('Grant a role');
    await proposalsOf(admin, 'corp:bob@example.com');
    await admin.fill('Subject', 'no subject');
    await admin.fill('Scope', 'team');
    await admin.sees('team is a folder');
    await admin.press('Enter');
    await seesAtField(admin, 'Subject', /^Must be the name in a certificate/);
    await admin.inspect('grant-refused');
    await admin.fill('Subject', 'corp:new@example.com');
    await admin.push('Use team/');
    await proposalsOf(admin, 'team/dev');
    await admin.push('Grant');
    await newcomer.row('PORT').waitFor();
    const grants = (await stage.admin.access.show().pages().next()).value!.items;
    expect(grants).toContainEqual(expect.objectContaining({ subject: 'corp:new@example.com', environments: 'team/' }));
  });

  test('a viewer of a protected environment learns the role for a proposal, and an editor proposes a change', async () => {
    await stage.admin.environments.create('bank/prod', { variables: { POOL: '8' } });
    await stage.admin.protections.put([{ scope: 'bank/prod', selfApproval: true }]);
    const viewer = await stage.holder('viewer', 'bank/prod');
    await viewer.sees('To propose a change, ask for the role editor');
    await viewer.select('POOL');
    await viewer.press('Enter');
    await viewer.sees('You need the “write” right for bank/prod. Ask for the role editor.');
    await viewer.inspect('propose-viewer');
    const editor = await stage.holder('editor', 'bank/prod');
    await editor.edit('POOL', '16');
    const approve = await request(stage, editor);
    expect(await stage.stored('bank/prod')).toEqual({ POOL: '8' });
    await approve();
    expect(await stage.stored('bank/prod')).toEqual({ POOL: '16' });
  });
});
