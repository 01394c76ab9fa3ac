import { expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import { python } from '../../clients/grpc/tools.ts';
import { HttpUser } from '../http/requests.ts';
import { describeWhere } from '../../support/capability.ts';
import { ClientMachine } from './client-machine.ts';
import { values } from './recipes.ts';
import { VaultUser } from './vault-user.ts';

const tool = python('hvac', ['hvac==2.4.0']);

const machine = await ClientMachine.start();

async function outputAfterRecipe(...lines: string[]): Promise<string> {
  if ('missing' in tool) throw new Error(tool.missing);
  return (await machine.run(tool.path, ['-c', machine.recipe('hvac') + lines.join('\n')])).output;
}

describeWhere('hvac', 'missing' in tool ? tool.missing : null, () => {
  test('hvac reads the values, and lists only the names that its token can see', async () => {
    expect(JSON.parse(await outputAfterRecipe('import json', 'print(json.dumps([values, names]))'))).toEqual([values, ['prod']]);
  });

  test('hvac lists with the method LIST directly after other requests of the same connection', async () => {
    const both = '(kv.read_secret_metadata("payments/prod") and kv.list_secrets("payments")["data"]["keys"][0])';
    expect(await outputAfterRecipe(`print({${both} for _ in range(40)})`)).toBe("{'prod'}\n");
  });

  test('hvac logs in by JWT, Kubernetes and AppRole', async () => {
    const output = await outputAfterRecipe(
      'token = client.token',
      'for login in client.auth.jwt.jwt_login, client.auth.kubernetes.login, client.auth.approle.login:',
      '    client.token = "wrong"',
      '    before = client.is_authenticated()',
      '    login("unused", token)',
      '    print(before, client.is_authenticated())',
    );
    expect(output).toBe('False True\n'.repeat(3));
  });

  test('hvac reports a missing right as Forbidden', async () => {
    expect(await outputAfterRecipe('kv.read_secret_metadata("payments/other")')).toContain('Forbidden: ACCESS_DENIED');
  });
});

test('with the inputs of the workflow, only a job of the production environment gets the values', async () => {
  const { ca, cluster } = machine;
  const github = new TestIssuer(`${cluster.origins[0]}/github`);
  await github.replaceKeys('first', 'RS256');
  machine.write('keys.json', JSON.stringify(github.keySet));
  await cluster.admin.runAll(
    `issuer create github --preset github --audience env-cli --require repository_owner_id=1234 --url ${github.url} --keys ${machine.folder}/keys.json`,
    'access grant github:5678/environment/production consumer payments/prod',
  );
  const job = parse(machine.recipe('GitHub Actions')).jobs.deploy;
  const { url, method, role, jwtGithubAudience: aud, secrets } = job.steps[0].with;
  const http = new HttpUser(url, { ca });
  const readIn = async (environment: string): Promise<unknown> => {
    const jwt = await github.sign({ aud, environment, repository_owner_id: '1234', repository_id: '5678' });
    const { auth } = (await new VaultUser(http, '').send(`POST auth/${method}/login`, { jwt, role })).json;
    return new VaultUser(http, auth.client_token).read(/^secret\/(\S+) \*$/.exec(secrets)![1]!);
  };
  expect([await readIn(job.environment), await readIn('staging')]).toEqual([values, '403 ACCESS_DENIED']);
});
