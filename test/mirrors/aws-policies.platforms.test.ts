import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { RawParameters, RawSecrets } from '../../libs/providers/aws/src/testing/aws-stores.ts';
import { RawServices } from '../../libs/providers/aws/src/testing/ecs-services.ts';
import { type EmulatedAccount, startAccount } from '../../libs/providers/aws/src/testing/emulated-account.ts';
import { RawFunctions } from '../../libs/providers/aws/src/testing/lambda-functions.ts';
import { manualBlocks, manualPolicy } from '../../libs/providers/aws/src/testing/policy.ts';
import { emulatorOrSkip } from '../support/aws-emulators.ts';
import { LocalCluster } from '../support/cluster.ts';

const ministack = emulatorOrSkip('ministack');

(ministack === null ? describe.skip : describe)('a member with only the AWS policies of the manual (ministack)', () => {
  let aws: EmulatedAccount;
  let cluster: LocalCluster;
  const cli = (line: string) => run([...line.split(/ +/), '--timeout', '60s'], { env: { ENV_CLI_ENDPOINT: cluster.addresses } });
  const succeed = async (...lines: readonly string[]) => {
    for (const line of lines) {
      const { exitCode, stdout, stderr } = await cli(line);
      expect([line, exitCode === 0 || stdout + stderr, aws.proxy.denials]).toEqual([line, true, []]);
    }
  };

  beforeAll(async () => {
    aws = await startAccount(ministack!, manualPolicy());
    cluster = await LocalCluster.start({ memberCount: 1, env: aws.memberEnv });
  });
  afterAll(async () => {
    await cluster.close();
    await aws.close();
  });
  beforeEach(() => {
    aws.proxy.reset();
    aws.proxy.policy = manualPolicy();
  });

  test('the mirrors in the examples of the AWS pages deliver, and pass their tests', async () => {
    const [functions, services] = [new RawFunctions(aws), new RawServices(aws, 'prod')];
    await functions.create('shop-api');
    await services.create('shop-api');
    const examples = manualBlocks('sh').join('').replaceAll('123456789012', aws.account).trim().split('\n');
    await succeed(
      'create payments/prod PORT=80',
      'create shop/api PORT=80',
      ...examples.map((line) => line.replace('env-cli ', '')),
      'mirror wait',
      ...['params', 'vault', 'functions', 'services'].flatMap((name) => [`mirror test ${name}`, `cloud list --mirror ${name}`]),
    );
    expect([await functions.variables('shop-api'), await services.variables('shop-api')]).toEqual([
      { PORT: '80' },
      { PORT: '80' },
    ]);
    for (const { client } of [functions, services]) client.destroy();
  }, 180_000);

  test.each([
    ['params', RawParameters, '/env-cli/params/old/A', '1'],
    ['vault', RawSecrets, 'env-cli/vault/old', '{"A":"1"}'],
  ] as const)(
    'the policy allows every cloud command at the target of %s',
    async (mirror, Raw, key, value) => {
      const raw = new Raw(aws, key);
      await raw.put(key, value);
      raw.client.destroy();
      const atPlace = [
        'list',
        'get payments/prod --reveal',
        'compare payments/prod',
        'create by-hand A=1 B=2',
        'update by-hand A=2 --unset B',
        'delete by-hand',
        `import ${mirror}/old --yes`,
      ];
      const lines = [
        ...atPlace.map((words) => `cloud ${words} --mirror ${mirror}`),
        ...['push', 'check', 'pull --yes'].map((words) => `cloud sync ${words} payments/prod --mirrors ${mirror}`),
        'cloud cost',
        'cloud advise',
        'cloud route payments/prod',
      ];
      await succeed(...lines);
      expect((await cli(`get ${mirror}/old -o json`)).stdout).toContain('"A"');
    },
    180_000,
  );

  test('a policy without the ARN of the path itself denies cloud list', async () => {
    aws.proxy.policy = manualPolicy({ '"arn:aws:ssm:eu-west-1:123456789012:parameter/env-cli",': '' });
    await succeed('set payments/prod PORT=81 --wait mirrored');
    expect((await cli('cloud list --mirror params')).stderr).toContain('AccessDeniedException');
    expect((await cli('mirror test params')).stdout).toMatch(/list +ok +ssm:GetParametersByPath/);
  });
});
