import assert from 'node:assert/strict';
import { dirname, resolve } from 'node:path';

import { parseConnection } from '@env-cli/connections';
import { until } from '@env-cli/support/testing';
import { afterEach, beforeAll, expect, jest, test } from '@jest/globals';

import { forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import { writeIn } from '../../kit/folder.ts';
import { runProgram } from '../../kit/program.ts';
import { type Env, keyHash } from '../../clients/sdks/driver.ts';
import { buildDrivers, pythonEnv, sdksMissing } from '../../clients/sdks/tools.ts';
import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { useProviderHome } from '../../clients/terraform/machine.ts';
import { requirements } from '../../clients/terraform/provider-suite.ts';
import { type ProxiedCluster, useProxiedCluster } from './proxied-cluster.ts';
import { gatewayResponse, usePublicConnection } from './public-connection.ts';

forbidFailedAttempts();

jest.setTimeout(900_000);

const program = `import { connect } from ${JSON.stringify(resolve('libs/clients/client/src/index.ts'))};
const client = await connect();
console.log((await client.live('shop/prod').ready).current.LEVEL);
await client.close();`;
const configuration = `terraform {
  required_providers { envcli = { source = "env-cli.invalid/env-cli/envcli" } }
}
variable "headers" {
  type      = map(string)
  ephemeral = true
  default   = null
}
provider "envcli" {
  headers = var.headers
}
ephemeral "envcli_values" "it" {
  environment = "shop/prod"
  lifecycle {
    postcondition {
      condition     = self.values.LEVEL == "info"
      error_message = "Another value."
    }
  }
}`;
const plan = 'tofu plan -no-color';
const clients: readonly (readonly [name: string, script: string, output: string, address: string])[] = [
  ['the command line', 'env-cli run shop/prod -- printenv LEVEL', 'info', '203.0.113.1'],
  ['the TypeScript SDK', 'node --conditions=@env-cli/source main.mjs', 'info', '203.0.113.2'],
  ['env-cli-run', 'env-cli-run shop/prod -- printenv LEVEL', 'info', '203.0.113.3'],
  ['the Python SDK', '$PYTHON_DRIVER 60 load shop/prod', keyHash, '203.0.113.4'],
  ['the Go SDK', '$GO_DRIVER 60 load shop/prod', keyHash, '203.0.113.5'],
  ['Terraform', plan, 'Open complete', '203.0.113.6'],
];

describeWhere('one connection that was created through a proxy with a public certificate', sdksMissing, () => {
  let proxied: ProxiedCluster;
  let home: string;
  let env: Env;

  const outputOf = async (script: string, more: Env = {}): Promise<string> =>
    (await runProgram(['sh', '-c', script], { cwd: home, env: { ...env, ...more } })).output;

  function requireHeader(): void {
    proxied.proxy.gateway = ({ headers }) => (headers['x-gate'] === 'planted=1' ? null : gatewayResponse(403));
  }

  beforeAll(async () => {
    home = await useProviderHome();
    const tofu = condaPrograms(requirements.tofu);
    assert.ok('bin' in tofu);
    const PATH = [dirname(await buildEnvCliRun()), resolve('node_modules/.bin'), tofu.bin, process.env['PATH']].join(':');
    const [python, go] = (await buildDrivers(home)).map(({ command }) => command.join(' '));
    proxied = await useProxiedCluster();
    const connection = await usePublicConnection(proxied);
    assert.equal(parseConnection(connection['ENV_CLI_CONNECTION']!, 'it').ca, '');
    env = { ...connection, ...pythonEnv, HOME: home, PATH, CHECKPOINT_DISABLE: '1', PYTHON_DRIVER: python!, GO_DRIVER: go! };
    writeIn(home, 'main.tf', configuration);
    writeIn(home, 'main.mjs', program);
    await outputOf('tofu init');
  });

  afterEach(() => {
    Object.assign(proxied.proxy, { headers: {}, gateway: () => null });
  });

  test.each(clients)('%s reads through the proxy, and the audit log has its address', async (_, script, expected, address) => {
    proxied.proxy.headers = { 'x-forwarded-for': address };
    expect(await outputOf(script)).toContain(expected);
    await until(async () => {
      for await (const { records } of proxied.cluster.client.access.audit({ environment: 'shop/prod' }))
        if (records.some((record) => record.address.split(':')[0] === address)) return true;
      return false;
    });
  });

  test.each(clients)('%s passes a gateway with ENV_CLI_HEADERS', async (_, script, expected) => {
    requireHeader();
    const output = await outputOf(script, { ENV_CLI_HEADERS: 'X-Other=2, X-Gate = planted=1,' });
    expect(output).toContain(expected);
    expect(output).not.toContain('planted');
  });

  test('the argument headers of Terraform replaces the variable, and no log shows it', async () => {
    requireHeader();
    const output = await outputOf(plan, {
      TF_VAR_headers: '{"X-Gate":"planted=1"}',
      ENV_CLI_HEADERS: 'X-Gate=0',
      TF_LOG: 'trace',
    });
    expect(output).toContain('Open complete');
    expect(output).not.toContain('planted');
  });

  test('Terraform names the login page of a gateway', async () => {
    requireHeader();
    expect(await outputOf(`! ${plan}`)).toMatch(/UNREACHABLE.*login\s+page/s);
  });
});
