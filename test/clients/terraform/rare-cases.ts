import { expect, test } from '@jest/globals';

import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import { FakeTokenServices, platformSecret } from '../sdks/fake-token-services.ts';
import { examples } from './machine.ts';
import { cli, environment, key, machine, resource, revisionOf, valuesOf, variables } from './provider-suite.ts';
import { secret } from './workspace.ts';

const numbered = (n: number): string => environment('late/a', `values = { A = ${n}, B = ${n} }`, `labels = { a = ${n} }`, key(1));
const grantToBob = (line = ''): string =>
  resource('grant', 'it', 'subject = "bob"', 'role = "viewer"', 'scope = "rights/"', line);
const family = (name: string, line = ''): string =>
  resource('environment', 'parent', `name = "${name}"`, `values = { A = "${name}" }`, 'link_grants = { "*" = ["*"] }', line) +
  environment('rename/child', 'parents = [envcli_environment.parent.name]');
const oneOfEach = (role: string, line = ''): string =>
  resource('grant', 'it', 'subject = "dora"', `role = "${role}"`, 'scope = "space/"', line) +
  resource('environment', 'it', `name = "space/${role}"`, line) +
  variables('${envcli_environment.it.name}', 'values = { A = "1" }', line);
const group = (members: string, line = ''): string =>
  resource('group', 'it', 'name = "devs"', `members = [${members}]`, line) +
  resource('grant', 'it', 'subject = "group:${envcli_group.it.name}"', 'role = "viewer"', 'scope = "teams/"');
const importing = (to: string, id: string): string => `import {\nto = envcli_${to}\nid = "${id}"\n}\n`;

const child = (...lines: readonly string[]): string => environment('link/a', 'parents = ["link/base"]', ...lines);
const templates = (text: string): string =>
  child('values = { A = "own" }', `templates = { URL = "${text}$\${HOST}", DSN = "${text}$\${KEY}" }`);

const events = (): Promise<string> => cli('audit search --who service:default/viewed');

const whole = (...lines: string[]): string => environment('moves/a', ...lines);
const part = (...lines: string[]): string => variables('${envcli_environment.a.name}', ...lines);
const taker = (input: string, values = 'terraform_data.x.output'): string =>
  `resource "terraform_data" "x" { input = { ${input} } }\n${variables('hidden/a', `values = ${values}`)}`;
const giver = (...lines: string[]): string => resource('variables', 'old', 'environment = "hidden/a"', ...lines);

export function rareCases(): void {
  test('a saved plan overwrites no later change, and ignores those of other variables', async () => {
    const workspace = await machine.workspace('late', 'editor');
    await workspace.apply(numbered(1));
    workspace.write(numbered(2));
    await workspace.run('tofu plan -out plan');
    await cli('set late/a A=urgent');
    await machine.client.environments.write({ operations: [{ kind: 'label', environment: 'late/a', set: { a: 'urgent' } }] });
    const output = await workspace.run('tofu apply plan', 1);
    for (const subject of ['A in', 'The labels of']) expect(output).toContain(`${subject} late/a changed after the plan`);
    expect(await valuesOf('late/a')).toEqual({ A: 'urgent', B: '1', KEY: 'SECRET' });

    await workspace.run('tofu plan -out plan');
    await cli('set late/a KEY=other');
    expect(await workspace.run('tofu apply plan; tofu plan -detailed-exitcode', 2)).toContain('"KEY" = 0 -> 1');
    expect(await valuesOf('late/a')).toEqual({ A: '2', B: '2', KEY: 'other' });
  });

  test('concurrent resources share an environment, and only one of them gets a variable', async () => {
    const workspace = await machine.workspace('many', 'maintainer');
    await cli('create many/a');
    const grants = resource('grant', 'it', 'count = 12', 'subject = "user${count.index}"', 'role = "viewer"', 'scope = "many/"');
    await workspace.apply(grants + variables('many/a', 'count = 12', 'values = { "V${count.index}" = "1" }'));
    const output = await workspace.refused(variables('many/a', 'count = 12', 'values = { SAME = count.index }'));
    expect(output.match(/VARIABLE_EXISTS/g)).toHaveLength(11);
  });

  test('no kind of move or rename removes a variable, an environment or a grant', async () => {
    const workspace = await machine.workspace('moves', 'maintainer');
    const [a, b] = ['values = { A = "1" }', 'templates = { B = "$${A}" }'];
    const grant = resource('grant', 'it', 'subject = "bob"', 'role = "viewer"', 'scope = "moves/"');
    const original = whole(a) + part(b, key(1)) + grant;
    await workspace.apply(original);
    const revision = await revisionOf('moves/a');
    const unknown = 'resource "terraform_data" "x" { input = "1" }\n';
    for (const [configuration, refusal] of [
      [whole() + part(a, b, key(1)) + grant, /VARIABLE_(EXISTS|MOVED)/],
      [whole(a, key(1)) + part(b) + grant, /VARIABLE_(EXISTS|MOVED)/],
      [whole(a, b, key(1)) + grant, /VARIABLE_(EXISTS|MOVED)/],
      [unknown + whole() + part('values = { A = terraform_data.x.output }', b, key(1)) + grant, /VARIABLE_(EXISTS|MOVED)/],
      [original.replace('"envcli_variables" "it"', '"envcli_variables" "next"'), /VARIABLE_(EXISTS|MOVED).*moved block/],
      [original.replace('"envcli_environment" "a"', '"envcli_environment" "b"').replace('.a.name', '.b.name'), /moved block/],
      [original.replace('"envcli_grant" "it"', '"envcli_grant" "next"'), /GRANT_EXISTS.*moved block/],
    ] as const) {
      workspace.write(configuration);
      expect(await workspace.run('tofu plan', 1)).toMatch(refusal);
    }
    workspace.write(original);
    const tainted = await workspace.run('tofu taint envcli_variables.it; tofu plan', 1);
    expect(tainted).toMatch(/'untaint'.*moved block.*import it/);
    expect(tainted).not.toContain('state rm');
    await workspace.run('tofu untaint envcli_variables.it; tofu apply -auto-approve -replace envcli_grant.it');
    const block = 'moved {\nfrom = envcli_variables.it\nto = envcli_variables.next\n}\n';
    await workspace.apply(original.replace('"envcli_variables" "it"', '"envcli_variables" "next"') + block);
    expect(await revisionOf('moves/a')).toBe(revision);
  });

  test('a removal beside a map with unknown names needs two steps, and no hidden move removes a variable', async () => {
    const workspace = await machine.workspace('hidden', 'editor');
    await cli('create hidden/a');
    await workspace.apply(giver('values = { A = "1", B = "1", C = "1" }') + taker('Q = "1"'));
    await workspace.apply(giver('values = { A = "1", B = "1" }') + taker('Q = "2"', '{ Q = terraform_data.x.output.Q }'));
    for (const rest of [giver('values = { B = "1" }'), giver('depends_on = [envcli_variables.it]'), '']) {
      workspace.write(rest + taker('Q = "2", A = "1"'));
      expect(await workspace.run('tofu plan', 1)).toMatch(/NAMES_UNKNOWN.*hidden\/a.*: A\b.*-target/);
    }
    await workspace.refused(giver('values = { A = "1" }') + taker('Q = "3"'));
    await workspace.run('tofu apply -auto-approve -target terraform_data.x; tofu apply -auto-approve');
    expect(await valuesOf('hidden/a')).toEqual({ A: '1', Q: '3' });

    workspace.write(giver('values = { for name, value in terraform_data.x.output : name => value if false }') + taker('A = "1"'));
    // The order of the two writes decides whether the apply succeeds.
    await workspace.shell('tofu apply -auto-approve');
    expect(await valuesOf('hidden/a')).toMatchObject({ A: '1' });
  });

  test('the plan of a viewer records no denial, unlike its apply', async () => {
    const workspace = await machine.workspace('viewed', 'viewer');
    await cli('create viewed/a');
    workspace.write(variables('viewed/a', 'values = { A = "1" }'));
    const output = await workspace.run('tofu plan -out plan -detailed-exitcode', 2);
    expect(await events()).not.toContain('refused');
    expect(output).not.toContain('Warning');
    expect(await workspace.run('tofu apply plan', 1)).toContain('ACCESS_DENIED');
    expect(await events()).toContain('refused');
  });

  test('a variable that is marked as a secret later stops the plan, and leaves the state', async () => {
    const workspace = await machine.workspace('mark', 'editor');
    await workspace.apply(environment('mark/a', 'values = { KEY = "once-plain" }'));
    await cli('mark mark/a KEY --secret');
    const output = await workspace.run('tofu plan', 1);
    expect(output).toContain('VARIABLE_IS_SECRET');
    expect(output).not.toContain('once-plain');
    await workspace.apply(environment('mark/a', 'secret_versions = { KEY = 0 }'));
    expect(workspace.read('terraform.tfstate')).not.toContain('once-plain');
    await workspace.apply(environment('mark/a', key(1)));
    await workspace.apply(environment('mark/a', 'secret_versions = { KEY = 0 }'));
    // A new name would delete the only copy of the value.
    const renamed = resource('environment', 'a', 'name = "mark/b"', 'secret_versions = { KEY = 0 }');
    expect(await workspace.refused(renamed)).toContain('SECRET_MISSING');
    expect(await workspace.refused(renamed.replace('0 }', '1 }\nsecrets_wo = { KEY = null }'))).toContain('SECRET_MISSING');
    expect(await valuesOf('mark/a')).toEqual({ KEY: 'SECRET' });
  });

  test('an inherited change is no drift, and an override is no conflict', async () => {
    const workspace = await machine.workspace('link', 'developer');
    await cli('create link/base A=base HOST=one --generate KEY');
    await cli('link grant link/base link/');
    expect(await workspace.refused(child('values = { KEY = "plain" }'))).toContain('VARIABLE_IS_SECRET');
    await workspace.apply(child());
    await workspace.apply(templates('a:'));
    await cli('set link/base A=next HOST=two KEY=other');
    expect(await workspace.run('tofu plan -detailed-exitcode')).not.toContain('Warning');
    await cli('access grant service:default/planner viewer link/');
    workspace.write(await cli('token create planner'), 'token');
    expect(await workspace.run('ENV_CLI_TOKEN=$(cat token) tofu plan -detailed-exitcode')).toMatch(/not compared.*: DSN\./);

    workspace.write(templates('b:'));
    await workspace.run('tofu plan -out plan');
    await cli('set link/base HOST=three KEY=-', secret);
    await workspace.run('tofu apply plan');
    await cli('set link/a --template DSN=-', `${secret}\${KEY}`);
    await cli('unset link/a A');
    expect(await workspace.apply()).toContain('"DSN" = "(hidden)" ->');
    expect(await valuesOf('link/a')).toEqual({ A: 'own', HOST: 'three', KEY: 'SECRET', URL: 'b:three', DSN: 'b:SECRET' });
    await workspace.apply(child('values = { DSN = "plain" }'));
    expect(await valuesOf('link/a')).toEqual({ A: 'next', HOST: 'three', KEY: 'SECRET', DSN: 'plain' });
    await workspace.apply(environment('link/a'));
    expect(await valuesOf('link/a')).toEqual({});
  });

  test('an environment is created and deleted together with its required variables', async () => {
    const workspace = await machine.workspace('schema', 'editor');
    const spec = { scope: 'schema/', variables: { KEY: { required: true, secret: true }, PIN: { type: 'number' } } };
    await cli('apply -f -', JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Schema', metadata: { name: 'schema' }, spec }));
    expect(await workspace.refused(environment('schema/a', key(1).replaceAll('KEY', 'PIN')))).toMatch(
      /SCHEMA_VIOLATION.*KEY is required; PIN/,
    );
    await workspace.apply(environment('schema/a', key(1)));
    expect(await workspace.apply('')).toContain('1 destroyed');
  });

  test('a protected environment refuses an apply with the cause, and leaves nothing in the state', async () => {
    const workspace = await machine.workspace('guarded', 'editor');
    await cli('protect guarded/ --approvers lea --authors dev');
    expect(await workspace.refused(environment('guarded/a'))).toMatch(/PROTECTED.*guarded\/a is protected/);
    await cli('unprotect guarded/ --yes');
    expect(await workspace.apply(environment('guarded/a'))).toContain('1 added');
  });

  test('the refusal of a protected environment leads to the exemption of the manual, with which an apply works', async () => {
    const [identity, configuration, commands, exemption] = ['First configuration', 'Protected environments']
      .flatMap((heading) => examples(heading))
      // Another test uses the folder of the manual.
      .map((block) => block.replaceAll('payments/', 'locked/'));
    const workspace = machine.emptyWorkspace();
    workspace.write(secret, 'signing-key.pem');
    workspace.write(configuration!);
    await cli('protect locked/prod locked/base --approvers lea,leo');
    expect(await workspace.run(`${identity}${commands}`, 1)).toMatch(/PROTECTED.*--exempt/);

    await workspace.run(exemption!);
    expect(await workspace.run(`${commands}tofu plan -detailed-exitcode`)).toContain('4 added');
    expect(await valuesOf('locked/prod')).toMatchObject({ DB_URL: 'postgres://db.prod/pay', SIGNING_KEY: 'SECRET' });
    expect(await workspace.run('env-cli set locked/prod A=1', 1)).toContain('is protected');
    expect(await workspace.run('ENV_CLI_CONNECTION_FILE=connection tofu destroy -auto-approve')).toContain('4 destroyed');
  });

  test('a job of GitHub Actions applies with its own identity', async () => {
    const issuer = await TestIssuer.start(`${machine.origins[0]}/jobs`);
    const settings = issuer.settings({ name: 'jobs', keys: JSON.stringify(issuer.keySet) });
    await machine.client.identities.setIssuer({ ...settings, tokenAgeMaxSeconds: 3_600 });
    await cli('access grant jobs:deploy editor job/');
    const workspace = await machine.workspace('job', 'viewer');
    workspace.write(environment('job/a'));
    const services = new FakeTokenServices((aud) => issuer.sign({ aud, sub: 'deploy' }));
    await services.start();
    const job = {
      ...services.env,
      ENV_CLI_TOKEN: '',
      ENV_CLI_IDENTITY: 'github',
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: platformSecret,
    };
    const words = Object.entries(job).map(([name, value]) => `${name}='${value}'`);
    expect(await workspace.run(`${words.join(' ')} tofu apply -auto-approve`).finally(() => services.close())).toContain(
      '1 added',
    );
  });

  test('existing objects need an import, which changes nothing', async () => {
    const workspace = await machine.workspace('old', 'maintainer');
    await cli('create old/a A=1 --label a=1 --template T=${A}');
    await cli('set old/a --secret KEY=-', secret);
    await cli('link grant old/a old/b --only A');
    await cli('access grant group:corp/a,b viewer old/ --for 1d');
    const grant = resource('grant', 'it', 'subject = "group:corp/a,b"', 'role = "viewer"', 'scope = "old/"');
    const output = await workspace.refused(environment('old/a') + variables('old/a', key(1)) + grant);
    const grantId = 'viewer,default@old/,group:corp/a,b';
    for (const id of ['old/a', 'old/a:KEY', grantId]) expect(output).toContain(`import it with the id "${id}"`);
    expect(await workspace.run('tofu import envcli_variables.it old/a:NONE', 1)).toContain('VARIABLE_NOT_FOUND');

    workspace.write(importing('environment.a', 'old/a:*') + importing('grant.it', grantId) + 'provider "envcli" {}');
    await workspace.run('tofu plan -generate-config-out generated.tf');
    expect(await workspace.apply()).toContain('2 imported, 0 added, 0 changed');
    expect(workspace.read('generated.tf')).toMatch(/"old\/b" = \["A"\][^]*KEY = 0[^]*T = "\$\$\{A\}"/);
  });

  test('a grant follows the configuration, and an invisible one does not count as revoked', async () => {
    const workspace = await machine.workspace('rights', 'maintainer');
    await workspace.apply(grantToBob('expires = "2099-01-01T02:00:00+02:00"'));
    workspace.write(grantToBob());
    await workspace.run('tofu plan -out plan');
    await cli('access revoke bob viewer rights/');
    expect(await workspace.run('tofu apply plan', 1)).toContain('PLAN_OUTDATED');
    expect(await workspace.apply()).toContain('1 added');
    await cli('access revoke bob viewer rights/');
    await cli('access grant bob viewer rights/ --for 1h');
    expect(await workspace.apply()).toContain('1 changed');
    await cli('access revoke service:default/rights maintainer rights/');
    expect(await workspace.run('tofu plan', 1)).toContain('You cannot see the grants of bob');
  });

  test('a group has exactly the members of the configuration, and takes earlier grants only with a claim', async () => {
    const workspace = await machine.workspace('teams', 'maintainer');
    for (const line of ['invite gia', 'invite gus', 'access grant group:devs editor teams/']) await cli(line);
    expect(await workspace.refused(group('"gia"'))).toContain('You cannot see the group devs');
    await cli('access grant service:default/teams admin');
    expect(await workspace.refused(group('"gia"'))).toMatch(/GROUP_NAME_IN_USE[^]*claim = true/);
    await workspace.apply(group('"gia"', 'claim = true'));
    workspace.write(group('"gus"'));
    await workspace.run('tofu plan -out plan');
    await cli('group remove devs gia');
    expect(await workspace.run('tofu apply plan', 1)).toContain('PLAN_OUTDATED');
    await cli('group add devs gia');
    await workspace.apply();
    expect(await machine.client.access.groups()).toEqual([{ name: 'devs', members: ['gus'] }]);
    await workspace.apply(group(''));
    await workspace.run('tofu state rm envcli_group.it');
    expect(await workspace.run('tofu plan', 1)).toContain('GROUP_EXISTS');
    await workspace.run('tofu import envcli_group.it devs && tofu plan -detailed-exitcode && tofu destroy -auto-approve');
    expect(await machine.client.access.groups()).toEqual([]);
  });

  test('names, values and arguments of the provider can be unknown in a plan', async () => {
    const workspace = await machine.workspace('unknown', 'developer');
    const later =
      'resource "terraform_data" "x" { input = { name = "unknown/a", values = { A = "1" }, n = 1, space = "other" } }\nlocals { x = terraform_data.x.output }\n';
    const { ENV_CLI_CERT: cert, ENV_CLI_KEY: certKey } = machine.admin.env;
    await workspace.apply(
      `${later}provider "envcli" {\nalias = "admin"\nnamespace = local.x.space\ncert_file = "${cert}"\nkey_file = "${certKey}"\n}\n` +
        resource('environment', 'a', 'name = local.x.name', 'values = local.x.values', key(1).replace('1', 'local.x.n')) +
        'ephemeral "envcli_values" "a" { environment = envcli_environment.a.name }\n' +
        environment(
          'unknown/b',
          'values = { N = local.x.n }',
          key(1).replace('var.secret', 'ephemeral.envcli_values.a.values.KEY'),
        ) +
        environment('unknown/c', 'provider = envcli.admin', 'values = { A = "1" }') +
        resource(
          'grant',
          'it',
          'provider = envcli.admin',
          'subject = "carol"',
          'role = "auditor"',
          'scope = "*"',
          'namespace = "*"',
        ),
    );
    expect(await valuesOf('unknown/b')).toEqual({ N: '1', KEY: 'SECRET' });
    expect(await valuesOf('unknown/c --namespace other')).toEqual({ A: '1' });
    expect(await workspace.run('tofu plan -replace terraform_data.x', 1)).toContain('PROVIDER_UNKNOWN');
  });

  test('mistakes in a configuration are refused with their names', async () => {
    const workspace = await machine.workspace('wrong', 'maintainer');
    const mistakes = {
      'KEY is in values and in secret_versions': environment('wrong/a', 'values = { KEY = "1" }', key(1)),
      'KEY is in secrets_wo, but would never be written': environment('wrong/b', 'secrets_wo = { KEY = var.secret }'),
      'KEY has the version 1': environment('wrong/c', 'secret_versions = { KEY = 1 }'),
      'values contains null': environment('wrong/d', 'values = { A = null }'),
      'link_grants has an empty key': environment('wrong/e', 'link_grants = { "" = ["*"] }'),
      'scope is empty': resource('grant', 'a', 'subject = "bob"', 'role = "viewer"', 'scope = ""'),
      'expires is "2h"': resource('grant', 'b', 'subject = "bob"', 'role = "viewer"', 'scope = "*"', 'expires = "2h"'),
    };
    const mistakesInApply = {
      'The link grant for wrong/ has no variables': environment('wrong/a', 'link_grants = { "wrong/" = [] }'),
      'has no environment wrong/none': variables('wrong/none', key(1)),
      'The variable is "2 B"': environment('wrong/b', 'values = { "2 B" = "1" }', key(1)),
    };
    const mistakesInProvider = { 'addresses is empty': `provider "envcli" { addresses = [] }\n${environment('wrong/a')}` };
    for (const table of [mistakes, mistakesInApply, mistakesInProvider]) {
      const output = await workspace.refused(Object.values(table).join(''));
      for (const message of Object.keys(table)) expect(output).toContain(message);
    }
  });

  test('a parent can be renamed in the way that the refusal names', async () => {
    const workspace = await machine.workspace('rename', 'maintainer');
    await workspace.apply(family('rename/old'));
    expect(await workspace.refused(family('rename/new'))).toMatch(/SOURCE_IN_USE.*create_before_destroy/);
    await workspace.apply(family('rename/new', 'lifecycle { create_before_destroy = true }'));
    expect(await valuesOf('rename/child')).toEqual({ A: 'rename/new' });
  });

  test('a replacement moves no resource into the namespace of the provider', async () => {
    const workspace = await machine.workspace('space', 'maintainer');
    await cli('access grant service:default/space maintainer space/ --namespace staging');
    workspace.write(oneOfEach('viewer'));
    const created = await workspace.run('ENV_CLI_NAMESPACE=staging tofu apply -auto-approve; tofu plan -detailed-exitcode');
    expect(created.match(/\+ namespace = "staging"/g)).toHaveLength(3);
    expect(await workspace.run('tofu plan -replace envcli_variables.it', 1)).toContain('NAMESPACE_AMBIGUOUS');
    expect((await workspace.refused(oneOfEach('consumer'))).match(/from the namespace staging to default/g)).toHaveLength(2);
    await workspace.apply(oneOfEach('consumer', 'namespace = "staging"'));
    expect(await valuesOf('space/consumer --namespace staging')).toEqual({ A: '1' });
    expect(await cli('can-i reveal space/consumer --as dora --namespace staging')).toMatch(/^yes/);
  });

  test('the values of an environment include a secret that the same apply adds', async () => {
    const workspace = await machine.workspace('after', 'developer');
    await workspace.apply(environment('after/a'));
    await workspace.apply(
      environment('after/a', key(1)) +
        'ephemeral "envcli_values" "a" {\nenvironment = "after/a"\nafter = [envcli_environment.a.revisions]\n}\n' +
        environment('after/b', key(1).replace('var.secret', 'ephemeral.envcli_values.a.values.KEY')),
    );
    expect(await valuesOf('after/b')).toEqual({ KEY: 'SECRET' });
  });

  test('the values of an environment come with a warning while it is frozen', async () => {
    const workspace = await machine.workspace('ice', 'developer');
    await cli('create ice/base A=1');
    await cli('link grant ice/base ice/app');
    await machine.client.environments.create('ice/app', { parents: ['ice/base'] });
    workspace.write('ephemeral "envcli_values" "a" { environment = "ice/app" }');
    expect(await workspace.run('tofu plan')).not.toContain('frozen');
    await cli('link revoke ice/base ice/app');
    expect(await workspace.run('tofu plan')).toContain('Warning: The environment ice/app is frozen');
  });
}
