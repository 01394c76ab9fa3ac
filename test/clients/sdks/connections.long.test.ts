import assert from 'node:assert/strict';
import { dirname, resolve } from 'node:path';

import { beforeAll, describe, expect, jest, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import { runProgram } from '../../kit/program.ts';
import { describeWhere } from '../../support/capability.ts';
import { condaPrograms } from '../../support/conda-programs.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { useProviderHome } from '../terraform/machine.ts';
import { requirements } from '../terraform/provider-suite.ts';
import { Driver, keyHash } from './driver.ts';
import { useSdkCluster } from './sdk-cluster.ts';
import { buildDrivers, type Sdk, sdksMissing } from './tools.ts';

jest.setTimeout(900_000);

const program = `import { connect } from ${JSON.stringify(resolve('libs/clients/client/src/index.ts'))};
const client = await connect();
console.log((await client.live('shop/prod').ready).current.LEVEL);
await client.close();`;
const configuration = `terraform {
  required_providers { envcli = { source = "env-cli.invalid/env-cli/envcli" } }
}
ephemeral "envcli_values" "it" {
  environment = "shop/prod"
  lifecycle {
    postcondition {
      condition     = self.values.LEVEL == "connected"
      error_message = "Another value."
    }
  }
}`;

describeWhere('clients that have nothing but ENV_CLI_CONNECTION', sdksMissing, () => {
  let home: string;
  let sdks: readonly Sdk[];
  let path: string;

  beforeAll(async () => {
    home = await useProviderHome();
    const tofu = condaPrograms(requirements.tofu);
    assert.ok('bin' in tofu);
    path = [dirname(await buildEnvCliRun()), resolve('node_modules/.bin'), tofu.bin, process.env['PATH']].join(':');
    sdks = await buildDrivers(home);
    writeIn(home, 'main.tf', configuration);
    writeIn(home, 'main.mjs', program);
  });

  describe('after the first member was killed', () => {
    let ENV_CLI_CONNECTION: string;

    beforeAll(async () => {
      const cluster = await useSdkCluster({ members: 3 });
      await cluster.set('shop/prod', 'connected');
      await cluster.kill(1);
      await cluster.set('shop/other', 'after the election');
      ENV_CLI_CONNECTION = (await cluster.admin.run('token create shop/web --read shop/prod -o connection')).stdout;
    });

    test.each([
      ['env-cli run shop/prod -- printenv LEVEL', 'connected'],
      ['env-cli agent shop/prod --once --file app.json && grep LEVEL app.json && rm app.json', 'connected'],
      ['env-cli-run shop/prod -- printenv LEVEL', 'connected'],
      ['node --conditions=@env-cli/source main.mjs', 'connected'],
      ['tofu init && tofu plan -no-color', 'Open complete'],
    ])('%s reads the environment', async (script, expected) => {
      const env = { HOME: home, PATH: path, CHECKPOINT_DISABLE: '1', ENV_CLI_CONNECTION };
      expect((await runProgram(['sh', '-c', script], { cwd: home, env })).stdout).toContain(expected);
    });

    test('the SDKs for Python and Go read the environment', async () => {
      const options = { args: ['load', 'shop/prod'], env: { ENV_CLI_CONNECTION } };
      expect(await Promise.all(sdks.map((sdk) => Driver.result(sdk, options)))).toMatchObject([{ keyHash }, { keyHash }]);
    });
  });
});
