import { expect, test } from '@jest/globals';

import { examples, useProviderHome } from './machine.ts';
import { cli, environment, key, machine, resource, revisionOf, valuesOf, variables } from './provider-suite.ts';
import { hasSecret, secret } from './workspace.ts';

const withPool = (pool: number, ...lines: string[]): string => variables('warned/a', `values = { POOL = "${pool}" }`, ...lines);

const part = (label: string, ...lines: string[]): string => resource('variables', label, 'environment = "move/a"', ...lines);
const retries = 'values = { RETRIES = "3" }';

const replaceable = (values: string): string =>
  environment('again/a', `values = { A = "1" }`, key(1).replaceAll('KEY', 'OWN')) +
  variables('${envcli_environment.a.name}', `values = { ${values} }`, key(1));
const keptVariables = async (): Promise<unknown> =>
  (await machine.client.environments.get('again/a', { variables: ['A', 'B'] })).environment.variables;

/** The last test stops a member. */
export function mainCases(): void {
  test('the examples of the manual work', async () => {
    const [identity, configuration, commands] = examples('First configuration');
    const workspace = machine.emptyWorkspace();
    workspace.write(machine.ca, 'ca.pem');
    workspace.write(secret, 'signing-key.pem');
    workspace.write(configuration!);
    workspace.write(examples('Secrets')[0]!, 'worker.tf');
    expect(await workspace.run(`${identity}${commands}tofu show -json plan`)).toContain('5 added');
    const log = workspace.read('trace.log');
    const token = workspace.read('connection').split('.')[4]!;
    expect([log.includes('tf_rpc=ApplyResourceChange'), log.includes(token)]).toEqual([true, false]);
    expect(await valuesOf('payments/prod')).toEqual({
      DB_HOST: 'db.prod',
      DB_URL: 'postgres://db.prod/pay',
      LOG_LEVEL: 'info',
      SIGNING_KEY: 'SECRET',
    });
    expect(await cli('can-i reveal payments/prod --as service:default/payments/api')).toMatch(/^yes/);

    // The further commands use the other arguments of the provider in place of the connection.
    workspace.write(token, 'token');
    const settings = [`addresses = ${JSON.stringify(machine.origins)}`, 'ca_file = "ca.pem"', 'token_file = "token"'];
    workspace.write(`provider "envcli" {\n${settings.join('\n')}\n}\n`, 'provider.tf');
    await cli('create payments/legacy PORT=8080 OTHER=1 --generate API_KEY');
    workspace.write(examples('Import')[0]!, 'more.tf');
    expect(await workspace.apply()).toContain('1 imported, 0 added, 0 changed');
    expect(await valuesOf('payments/worker')).toEqual({ KEY: 'SECRET' });
    expect(await workspace.run('tofu destroy -auto-approve')).toContain('6 destroyed');
    expect((await cli('list payments/')).match(/payments\/\w+/g)).toEqual(['payments/legacy']);
    expect(await valuesOf('payments/legacy')).toEqual({ OTHER: '1' });
  });

  test('the search finds a secret in a plan, a state, the output and the log', async () => {
    const workspace = await machine.workspace('leak', 'editor');
    const leaks = async (configuration: string, script: string): Promise<readonly string[]> => {
      workspace.write(`variable "stored" {}\n${configuration}`);
      return (await workspace.shell(`export TF_VAR_stored="$TF_VAR_secret"; ${script}`)).leaks;
    };
    expect(await leaks(environment('leak/a', key(1).replace('var.secret', 'var.stored')), 'tofu plan -out plan')).toEqual([
      'plan',
    ]);
    const found = await leaks(
      environment('leak/a', 'values = { KEY = base64encode(var.stored) }'),
      'rm plan; tofu apply -auto-approve',
    );
    expect(found).toEqual(['output', 'terraform.tfstate']);
    expect(await leaks('', 'tofu plan -var "stored=$TF_VAR_secret"')).toContain('trace.log');
  });

  test('an editor finds and corrects drift without the right reveal', async () => {
    const workspace = await machine.workspace('drift', 'editor');
    await workspace.apply(
      environment('drift/a', 'values = { A = "1", B = "" }', 'labels = { a = "1" }', 'description = "text"', key(1)),
    );
    await cli('set drift/a A=2 KEY=other FOREIGN=1');
    await cli('unset drift/a B');
    await machine.client.environments.write({ operations: [{ kind: 'label', environment: 'drift/a', set: { b: '2' } }] });
    expect(await workspace.run('TF_VAR_secret= tofu apply -auto-approve', 1)).toContain('SECRET_MISSING');
    expect(await valuesOf('drift/a')).toEqual({ A: '2', KEY: 'other', FOREIGN: '1' });
    expect(await workspace.apply()).toMatch(/"b" = "2" -> null.*"KEY" = 0 -> 1/);
    expect(await valuesOf('drift/a')).toEqual({ A: '1', B: '', KEY: 'SECRET', FOREIGN: '1' });

    await cli('mark drift/a KEY --no-secret');
    expect(await workspace.apply()).toContain('"KEY" = 0 -> 1');
    expect(hasSecret(await cli('get drift/a -o json'))).toBe(false);
    // The same value under a new version keeps its revision.
    await workspace.apply(environment('drift/a', 'values = {}', key(2)));
    expect(await workspace.refused('')).toMatch(/ENVIRONMENT_NOT_EMPTY.*FOREIGN/);
    await cli('delete drift/a');
    expect(await workspace.apply(environment('drift/a', key(2)))).toContain('1 added');
    expect(
      await workspace.refused('ephemeral "envcli_values" "a" { environment = "drift/a" }\n' + environment('drift/a', key(2))),
    ).toContain('ACCESS_DENIED');
  });

  test('a plan shows the warnings of the member, and the command that keeps a declared temporary value', async () => {
    const workspace = await machine.workspace('warned', 'editor');
    await cli('create warned/a');
    expect(await workspace.apply(withPool(10, key(1)))).not.toContain('Warning');
    await cli('set warned/a POOL=50 --for 1h');
    workspace.write(withPool(10, key(1), 'lifecycle { ignore_changes = [values] }'));
    await workspace.run('tofu plan -detailed-exitcode');
    expect(await workspace.run('tofu plan -destroy')).toContain('Warning: RETURN_CANCELLED in warned/a');
    await cli(/'env-cli ([^']+)'/.exec((await workspace.apply(withPool(50, key(1)))).replaceAll(/\s+/g, ' '))![1]!);
    expect((await machine.client.requests.temporaryValues({ scope: 'warned/a' }).pages().next()).value!.items).toEqual([]);

    workspace.write(withPool(50, key(2)) + environment('warned/b', 'values = { DB_PASSWORD = "x8Kq2mVz" }'));
    expect(await workspace.run('tofu plan')).toContain('Warning: LOOKS_LIKE_SECRET in warned/b');
    // The apply plans again, so it also warns of a value that the first plan did not have.
    for (const command of ["TF_VAR_secret='[SENSITIVE]' tofu plan", "tofu plan -out plan; TF_VAR_secret='\n' tofu apply plan"])
      expect(await workspace.run(command)).toContain('Warning: PLACEHOLDER_REPLACES_SECRET in warned/a');
  });

  test('a plan that moves variables to another resource is refused, and the steps of the refusal move them without a write', async () => {
    const workspace = await machine.workspace('move', 'editor');
    await cli('create move/a');
    await workspace.apply(part('mail', 'values = { HOST = "mx", RETRIES = "3" }', key(1)) + part('queue'));
    const revision = await revisionOf('move/a');
    const moved = part('mail', 'values = { HOST = "mx" }') + part('queue', retries, key(1));
    expect(await workspace.refused(moved)).toContain("'tofu state rm ADDRESS'");
    await workspace.run('tofu state rm envcli_variables.queue; tofu import envcli_variables.queue move/a:KEY,RETRIES');
    expect(await workspace.refused(moved)).toMatch(/VARIABLE_MOVED.*KEY, RETRIES/);
    await workspace.run('tofu state rm envcli_variables.mail; tofu import envcli_variables.mail move/a:HOST');
    await workspace.apply();
    expect(await valuesOf('move/a')).toEqual({ HOST: 'mx', RETRIES: '3', KEY: 'SECRET' });
    expect(await revisionOf('move/a')).toBe(revision);
  });

  test('a replaced resource keeps the variables that it still has, and writes its secrets again', async () => {
    const workspace = await machine.workspace('again', 'editor');
    await workspace.apply(replaceable('B = "1", C = "1"'));
    workspace.write(replaceable('B = "1", D = "1"'));
    const before = await keptVariables();
    const replace = '-replace envcli_environment.a -replace envcli_variables.it';
    await workspace.run(
      `export TF_VAR_secret=next; tofu plan -out plan ${replace}; tofu apply plan; tofu plan -detailed-exitcode`,
    );
    expect(await valuesOf('again/a')).toEqual({ A: '1', B: '1', D: '1', KEY: 'next', OWN: 'next' });
    expect(await keptVariables()).toEqual(before);
  });

  test('a state of the released provider plans without changes', async () => {
    const workspace = await machine.workspace('released', 'maintainer');
    await cli('access grant service:default/released maintainer released/ --namespace staging');
    workspace.write(
      environment('released/base', 'values = { A = "1" }', 'templates = { T = "$${A}" }', 'link_grants = { "*" = ["*"] }') +
        environment('released/a', 'parents = [envcli_environment.base.name]', 'labels = { a = "1" }', key(1)) +
        variables('${envcli_environment.a.name}', 'values = { B = "2" }') +
        resource('grant', 'it', 'subject = "bob"', 'role = "viewer"', 'scope = "released/"', 'expires = "2099-01-01T00:00:00Z"'),
    );
    const init = 'rm -r .terraform .terraform.lock.hcl; tofu init';
    const home = await useProviderHome('level-4-f1b3e8d');
    // Only the released provider leaves the namespace unknown.
    expect(await workspace.run(`export HOME='${home}' ENV_CLI_NAMESPACE=staging; ${init}; tofu apply -auto-approve`)).toMatch(
      /namespace = \(known after apply\).*4 added/,
    );
    await workspace.run(`${init}; tofu plan -detailed-exitcode -refresh=false; tofu plan -detailed-exitcode`);
    expect(await workspace.run('tofu plan -replace envcli_grant.it', 1)).toContain('NAMESPACE_AMBIGUOUS');
  });

  test('the provider calls the members also on a machine with an agent', async () => {
    const workspace = await machine.workspace('agent', 'editor');
    workspace.write(environment('agent/a'));
    expect(await workspace.run('ENV_CLI_AGENT_URL=http://127.0.0.1:0 tofu apply -auto-approve')).toContain('1 added');
  });

  test('a connection works as a variable and as an argument, and reaches no plan, state or log', async () => {
    const workspace = await machine.workspace('line', 'editor');
    const line = await cli('token create line -o connection');
    workspace.write(line, 'line');
    workspace.write(environment('line/a'));
    const alone = 'unset ENV_CLI_URL ENV_CLI_CA ENV_CLI_TOKEN; export ENV_CLI_AGENT_URL=http://127.0.0.1:0';
    expect(await workspace.run(`${alone}; ENV_CLI_CONNECTION=$(cat line) tofu apply -auto-approve`)).toContain('1 added');
    workspace.write(examples('Arguments')[0]! + environment('line/b'), 'more.tf');
    const output = await workspace.run(
      `${alone} TF_VAR_env_cli_connection=$(cat line); tofu plan -out plan; tofu apply plan; unzip -p plan; cat *.tfstate`,
    );
    const token = line.split('.')[4]!;
    expect([output.includes('1 added'), (output + workspace.read('trace.log')).includes(token)]).toEqual([true, false]);
  });

  test('an apply works without the first member, and no member has logged the secret', async () => {
    const workspace = await machine.workspace('outage', 'editor');
    await machine.processes.end(1);
    // A write that is in progress during an election can have an unknown outcome.
    await cli('create outage/a');
    await workspace.apply(variables('outage/a', key(1)));
    expect(await valuesOf('outage/a')).toEqual({ KEY: 'SECRET' });
    expect(machine.processes.members.some(({ log }) => hasSecret(log))).toBe(false);
  });
}
